# For a cluster with the production values. See README.md for the images.
apiVersion: ottla.dev/v1alpha1
kind: Topic
metadata:
  name: metrics.samples
spec:
  partitions: 6
  replicas: 3
  config: { retention.ms: '86400000' }
---
apiVersion: ottla.dev/v1alpha1
kind: Topic
metadata:
  name: metrics.alerts
spec:
  partitions: 6
  replicas: 3
  config: { retention.ms: '86400000' }
---
apiVersion: ottla.dev/v1alpha1
kind: Topic
metadata:
  name: metrics.rollups
spec:
  partitions: 6
  replicas: 3
  config: { retention.ms: '86400000' }
---
apiVersion: ottla.dev/v1alpha1
kind: User
metadata:
  name: metrics
spec:
  password: {}
  acls:
    - { resourceType: Topic, name: metrics., patternType: Prefixed, operations: [Read, Write] }
    - { resourceType: Group, name: metrics., patternType: Prefixed, operations: [Read] }
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: metrics-hosts
spec:
  replicas: 1
  selector:
    matchLabels: { app: metrics-hosts }
  template:
    metadata:
      labels: { app: metrics-hosts }
    spec:
      containers:
        - name: app
          image: registry.example.com/example-clients:1
          args: [metrics/pod.ts, hosts, /etc/kafka-user]
          volumeMounts: [{ name: kafka, mountPath: /etc/kafka-user }]
      volumes: [{ name: kafka, secret: { secretName: metrics-kafka-user } }]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: metrics-alerts
spec:
  replicas: 2
  selector:
    matchLabels: { app: metrics-alerts }
  template:
    metadata:
      labels: { app: metrics-alerts }
    spec:
      containers:
        - name: app
          image: registry.example.com/example-clients:1
          args: [metrics/pod.ts, alerts, /etc/kafka-user]
          volumeMounts: [{ name: kafka, mountPath: /etc/kafka-user }]
      volumes: [{ name: kafka, secret: { secretName: metrics-kafka-user } }]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: metrics-rollups
spec:
  replicas: 2
  selector:
    matchLabels: { app: metrics-rollups }
  template:
    metadata:
      labels: { app: metrics-rollups }
    spec:
      containers:
        - name: app
          image: registry.example.com/example-clients:1
          args: [metrics/pod.ts, rollups, /etc/kafka-user]
          volumeMounts: [{ name: kafka, mountPath: /etc/kafka-user }]
      volumes: [{ name: kafka, secret: { secretName: metrics-kafka-user } }]

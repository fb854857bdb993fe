# For a cluster with the production values. See README.md for the images.
apiVersion: ottla.dev/v1alpha1
kind: Topic
metadata:
  name: activity.events
spec:
  partitions: 6
  replicas: 3
  config: { retention.ms: '86400000' }
---
apiVersion: ottla.dev/v1alpha1
kind: Topic
metadata:
  name: activity.counts
spec:
  partitions: 6
  replicas: 3
  config: { retention.ms: '86400000' }
---
apiVersion: ottla.dev/v1alpha1
kind: User
metadata:
  name: activity
spec:
  password: {}
  acls:
    - { resourceType: Topic, name: activity., patternType: Prefixed, operations: [Read, Write] }
    - { resourceType: Topic, name: activity.counter-, patternType: Prefixed, operations: [All] }
    - { resourceType: Group, name: activity.counter, patternType: Prefixed, operations: [Read] }
    - { resourceType: TransactionalId, name: activity.counter-, patternType: Prefixed, operations: [Write] }
---
apiVersion: batch/v1
kind: Job
metadata:
  name: activity-events
spec:
  template:
    metadata:
      labels: { app: activity-events }
    spec:
      restartPolicy: OnFailure
      containers:
        - name: app
          image: registry.example.com/example-clients:1
          args: [activity/pod.ts, /etc/kafka-user]
          volumeMounts: [{ name: kafka, mountPath: /etc/kafka-user }]
      volumes: [{ name: kafka, secret: { secretName: activity-kafka-user } }]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: activity-counter
spec:
  replicas: 2
  selector:
    matchLabels: { app: activity-counter }
  template:
    metadata:
      labels: { app: activity-counter }
    spec:
      containers:
        - name: app
          image: registry.example.com/example-streams:1
          args: [/etc/kafka-user/client.properties]
          volumeMounts: [{ name: kafka, mountPath: /etc/kafka-user }]
      volumes: [{ name: kafka, secret: { secretName: activity-kafka-user } }]
---
apiVersion: ottla.dev/v1alpha1
kind: ConnectCluster
metadata:
  name: activity-sink
spec:
  image: apache/kafka:4.3.1
  workers: 1
  plugins:
    - { name: debezium-jdbc, image: 'registry.example.com/connect-plugins:1', path: /plugins/debezium-jdbc }
  acls:
    - { resourceType: Topic, name: activity.counts, operations: [Read] }
---
apiVersion: v1
kind: Secret
metadata:
  name: activity-postgres
  labels: { ottla.dev/connector-secret: 'true' }
stringData:
  password: change-me
---
apiVersion: ottla.dev/v1alpha1
kind: Connector
metadata:
  name: activity-counts
spec:
  connectCluster: activity-sink
  class: io.debezium.connector.jdbc.JdbcSinkConnector
  tasksMax: 1
  state: running
  config:
    topics: activity.counts
    connection.url: jdbc:postgresql://postgres:5432/postgres
    connection.username: postgres
    collection.name.format: activity_counts
    schema.evolution: basic
    # Each record is a window's total so far, so writing it twice changes nothing.
    insert.mode: upsert
    primary.key.mode: record_key
  secretConfig:
    connection.password: { name: activity-postgres, key: password }

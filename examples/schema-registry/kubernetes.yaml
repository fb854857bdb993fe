# Apicurio Registry, which keeps its schemas in topics of a cluster with the production values.
# Apply it in the Cluster's namespace. docs/use/schemas.md creates the Secrets that it names.

# The only copy of the schemas, which the registry replays at each start. Never compact it, expire it or add partitions.
apiVersion: ottla.dev/v1alpha1
kind: Topic
metadata:
  name: schema-registry.journal
spec:
  partitions: 1
  replicas: 3
  adminAccess: ReadOnly
  deletionPolicy: Retain
  config: { cleanup.policy: delete, retention.ms: '-1', retention.bytes: '-1', min.insync.replicas: '2' }
---
# Stays empty, because snapshots are off. The registry does not start without it.
apiVersion: ottla.dev/v1alpha1
kind: Topic
metadata:
  name: schema-registry.snapshots
spec:
  partitions: 1
  replicas: 3
  config: { cleanup.policy: delete, retention.ms: '-1', retention.bytes: '-1' }
---
# Notifications of changes, for other applications.
apiVersion: ottla.dev/v1alpha1
kind: Topic
metadata:
  name: schema-registry.events
spec:
  partitions: 1
  replicas: 3
  config: { cleanup.policy: delete, retention.ms: '604800000' }
---
apiVersion: ottla.dev/v1alpha1
kind: User
metadata:
  name: schema-registry
spec:
  password: {}
  acls:
    - { resourceType: Topic, name: schema-registry.journal, operations: [Read, Write, DescribeConfigs] }
    - { resourceType: Topic, name: schema-registry.snapshots, operations: [Read, DescribeConfigs] }
    - { resourceType: Topic, name: schema-registry.events, operations: [Write, DescribeConfigs] }
    - { resourceType: Group, name: schema-registry., patternType: Prefixed, operations: [Read] }
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: schema-registry
spec:
  replicas: 2
  selector:
    matchLabels: { app: schema-registry }
  template:
    metadata:
      labels: { app: schema-registry }
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: registry
          image: quay.io/apicurio/apicurio-registry:3.3.3
          env:
            # Storage
            - { name: APICURIO_STORAGE_KIND, value: kafkasql }
            - { name: APICURIO_KAFKASQL_TOPIC, value: schema-registry.journal }
            - { name: APICURIO_KAFKASQL_SNAPSHOTS_TOPIC, value: schema-registry.snapshots }
            - { name: APICURIO_EVENTS_KAFKA_TOPIC, value: schema-registry.events }
            - { name: APICURIO_KAFKASQL_TOPIC_AUTO_CREATE, value: 'false' }
            # Each start uses new groups. Without commits they leave nothing behind.
            - { name: APICURIO_KAFKASQL_CONSUMER_GROUP_PREFIX, value: schema-registry. }
            - { name: APICURIO_KAFKASQL_CONSUMER_ENABLE_AUTO_COMMIT, value: 'false' }
            # The login to the brokers
            - name: APICURIO_KAFKASQL_BOOTSTRAP_SERVERS
              valueFrom: { secretKeyRef: { name: schema-registry-kafka-user, key: bootstrap.servers } }
            - name: KAFKA_USERNAME
              valueFrom: { secretKeyRef: { name: schema-registry-kafka-user, key: username } }
            - name: KAFKA_PASSWORD
              valueFrom: { secretKeyRef: { name: schema-registry-kafka-user, key: password } }
            - { name: APICURIO_KAFKA_COMMON_SECURITY_PROTOCOL, value: SASL_SSL }
            - { name: APICURIO_KAFKA_COMMON_SASL_MECHANISM, value: SCRAM-SHA-512 }
            - name: APICURIO_KAFKA_COMMON_SASL_JAAS_CONFIG
              value: org.apache.kafka.common.security.scram.ScramLoginModule required username="$(KAFKA_USERNAME)" password="$(KAFKA_PASSWORD)";
            - { name: APICURIO_KAFKA_COMMON_SSL_TRUSTSTORE_TYPE, value: PEM }
            - { name: APICURIO_KAFKA_COMMON_SSL_TRUSTSTORE_LOCATION, value: /etc/kafka-user/ca.crt }
            # Apicurio's default skips the check of the brokers' host names.
            - { name: APICURIO_KAFKA_COMMON_SSL_ENDPOINT_IDENTIFICATION_ALGORITHM, value: https }
            # HTTPS only
            - { name: QUARKUS_HTTP_INSECURE_REQUESTS, value: disabled }
            - { name: QUARKUS_HTTP_SSL_CERTIFICATE_FILES, value: /etc/tls/tls.crt }
            - { name: QUARKUS_HTTP_SSL_CERTIFICATE_KEY_FILES, value: /etc/tls/tls.key }
            # The registry's own logins: admin, apps and console
            - { name: QUARKUS_HTTP_AUTH_BASIC, value: 'true' }
            - { name: APICURIO_AUTH_ROLE_BASED_AUTHORIZATION, value: 'true' }
            - { name: QUARKUS_SECURITY_USERS_EMBEDDED_PLAIN_TEXT, value: 'true' }
            - { name: QUARKUS_SECURITY_USERS_EMBEDDED_ROLES_ADMIN, value: sr-admin }
            - name: QUARKUS_SECURITY_USERS_EMBEDDED_USERS_ADMIN
              valueFrom: { secretKeyRef: { name: schema-registry-admin, key: password } }
            - { name: QUARKUS_SECURITY_USERS_EMBEDDED_ROLES_APPS, value: sr-developer }
            - name: QUARKUS_SECURITY_USERS_EMBEDDED_USERS_APPS
              valueFrom: { secretKeyRef: { name: schema-registry-apps, key: password } }
            - { name: QUARKUS_SECURITY_USERS_EMBEDDED_ROLES_CONSOLE, value: sr-readonly }
            - name: QUARKUS_SECURITY_USERS_EMBEDDED_USERS_CONSOLE
              valueFrom: { secretKeyRef: { name: schema-registry-console, key: password } }
            # Only admin may delete. Apicurio's own switch for this does not cover its Confluent API.
            - { name: QUARKUS_HTTP_AUTH_POLICY_ADMINS_ROLES_ALLOWED, value: sr-admin }
            - { name: QUARKUS_HTTP_AUTH_PERMISSION_DELETES_PATHS, value: '/*' }
            - { name: QUARKUS_HTTP_AUTH_PERMISSION_DELETES_METHODS, value: DELETE }
            - { name: QUARKUS_HTTP_AUTH_PERMISSION_DELETES_POLICY, value: admins }
            # Other requests pass on to Apicurio's check of the login.
            - { name: QUARKUS_HTTP_AUTH_PERMISSION_OTHERS_PATHS, value: '/*' }
            - { name: QUARKUS_HTTP_AUTH_PERMISSION_OTHERS_POLICY, value: permit }
            # Apicurio's default accepts any change of a schema.
            - { name: APICURIO_RULES_GLOBAL_COMPATIBILITY, value: BACKWARD }
          ports:
            - { name: https, containerPort: 8443 }
            - { name: management, containerPort: 9000 }
          # The registry is not live until it has replayed the journal.
          startupProbe:
            httpGet: { path: /health/ready, port: management }
            periodSeconds: 5
            failureThreshold: 120
          readinessProbe:
            httpGet: { path: /health/ready, port: management }
          livenessProbe:
            httpGet: { path: /health/live, port: management }
          resources:
            requests: { cpu: 100m, memory: 1Gi }
            limits: { memory: 1Gi }
          securityContext:
            allowPrivilegeEscalation: false
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: kafka, mountPath: /etc/kafka-user }
            - { name: tls, mountPath: /etc/tls }
      volumes:
        - { name: kafka, secret: { secretName: schema-registry-kafka-user } }
        - { name: tls, secret: { secretName: schema-registry-tls } }
---
apiVersion: v1
kind: Service
metadata:
  name: schema-registry
spec:
  selector: { app: schema-registry }
  ports: [{ name: https, port: 8443, targetPort: https }]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: schema-registry
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app: schema-registry }
---
# Admits the brokers and their clients. The management port has no login, so it stays closed.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: schema-registry
spec:
  podSelector:
    matchLabels: { app: schema-registry }
  ingress:
    - ports: [{ port: https }]
      from:
        - podSelector: {}
        - namespaceSelector:
            matchLabels: { ottla.dev/kafka-client: 'true' }

# Convert with: ottla import strimzi examples/strimzi/kafka.yaml
apiVersion: kafka.strimzi.io/v1beta2
kind: Kafka
metadata:
  name: shop
spec:
  kafka:
    version: 4.1.0
    listeners:
      - { name: plain, port: 9092, type: internal, tls: false }
      - name: external
        port: 9094
        type: nodeport
        tls: false
        configuration:
          bootstrap: { nodePort: 32100 }
    rack:
      topologyKey: topology.kubernetes.io/zone
    config:
      default.replication.factor: 2
      log.retention.hours: 72
      num.io.threads: 8
  entityOperator:
    topicOperator: {}
---
apiVersion: kafka.strimzi.io/v1beta2
kind: KafkaNodePool
metadata:
  name: controllers
  labels: { strimzi.io/cluster: shop }
spec:
  replicas: 3
  roles: [controller]
  storage: { type: persistent-claim, size: 5Gi }
---
apiVersion: kafka.strimzi.io/v1beta2
kind: KafkaNodePool
metadata:
  name: brokers
  labels: { strimzi.io/cluster: shop }
spec:
  replicas: 4
  roles: [broker]
  resources:
    requests: { cpu: 0.5, memory: 2Gi }
  jvmOptions: { -Xmx: 1g }
  storage:
    type: jbod
    volumes:
      - { id: 0, type: persistent-claim, size: 100Gi, deleteClaim: false }
---
apiVersion: kafka.strimzi.io/v1beta2
kind: KafkaTopic
metadata:
  name: payment-events
  labels: { strimzi.io/cluster: shop, team: payments }
spec:
  topicName: Payment_Events
  partitions: 2
  config:
    retention.ms: 9223372036854775807
    cleanup.policy: [compact, delete]

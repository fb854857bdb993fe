# Events, kept for a week. The Kafka name is not a valid Kubernetes name.
apiVersion: ottla.dev/v1alpha1
kind: Topic
metadata:
  name: orders-v2
spec:
  topicName: Orders_v2
  partitions: 3
  replicationFactor: 2
  config:
    retention.ms: 604800000
    unclean.leader.election.enable: false
---
# The latest value of each key. Managed in Git: clients cannot alter it, and pruning it keeps the records.
apiVersion: ottla.dev/v1alpha1
kind: Topic
metadata:
  name: customers
spec:
  partitions: 3
  replicas: 3
  adminAccess: ReadOnly
  deletionPolicy: Retain
  config:
    cleanup.policy: compact
    min.cleanable.dirty.ratio: 0.05
    max.compaction.lag.ms: 9223372036854775807

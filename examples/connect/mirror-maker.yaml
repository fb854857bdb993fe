# Copies the topics orders* and the offsets of the group billing from an existing Kafka, under the same names.
# MirrorMaker 2 is part of the image. See docs/start/migrating.md#mirrormaker-2 for the cutover.
apiVersion: ottla.dev/v1alpha1
kind: ConnectCluster
metadata:
  name: mirror
spec:
  image: apache/kafka:4.3.1
  workers: 2
  config:
    exactly.once.source.support: enabled
  acls:
    - {
        resourceType: Topic,
        name: orders,
        patternType: Prefixed,
        operations: [Create, Read, Write, Alter, AlterConfigs],
      }
    - { resourceType: Topic, name: mm2-offset-syncs.kafka.internal, operations: [Create, Read, Write] }
    - { resourceType: Topic, name: kafka.checkpoints.internal, operations: [Create, Read, Write] }
    - { resourceType: Group, name: billing, operations: [Read] }
---
apiVersion: ottla.dev/v1alpha1
kind: Connector
metadata:
  name: mirror-records
spec:
  connectCluster: mirror
  class: org.apache.kafka.connect.mirror.MirrorSourceConnector
  tasksMax: 2
  clientConfigPrefixes: [target.cluster.]
  config:
    source.cluster.alias: kafka
    source.cluster.bootstrap.servers: my-kafka:9092
    target.cluster.alias: ottla
    topics: orders.*
    key.converter: org.apache.kafka.connect.converters.ByteArrayConverter
    value.converter: org.apache.kafka.connect.converters.ByteArrayConverter
    replication.policy.class: org.apache.kafka.connect.mirror.IdentityReplicationPolicy
    offset-syncs.topic.location: target
    source.consumer.isolation.level: read_committed
    replication.factor: 3
    sync.topic.acls.enabled: false
    heartbeats.replication.enabled: false
    offset.lag.max: 0
    # A copied flush.messages or flush.ms would relax Ottla's fsync.
    config.properties.exclude: >-
      flush.*, .*throttled.replicas, .*message.timestamp.*, unclean.leader.election.enable, min.insync.replicas
---
apiVersion: ottla.dev/v1alpha1
kind: Connector
metadata:
  name: mirror-offsets
spec:
  connectCluster: mirror
  class: org.apache.kafka.connect.mirror.MirrorCheckpointConnector
  clientConfigPrefixes: [target.cluster.]
  config:
    source.cluster.alias: kafka
    source.cluster.bootstrap.servers: my-kafka:9092
    target.cluster.alias: ottla
    topics: orders.*
    key.converter: org.apache.kafka.connect.converters.ByteArrayConverter
    value.converter: org.apache.kafka.connect.converters.ByteArrayConverter
    replication.policy.class: org.apache.kafka.connect.mirror.IdentityReplicationPolicy
    offset-syncs.topic.location: target
    groups: billing
    sync.group.offsets.enabled: true

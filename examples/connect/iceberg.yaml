# Appends the JSON records of the topic events to an Iceberg table on HDFS.
# The plugin needs iceberg-kafka-connect, iceberg-parquet, iceberg-orc and Hadoop's client.
apiVersion: ottla.dev/v1alpha1
kind: ConnectCluster
metadata:
  name: iceberg
spec:
  image: apache/kafka:4.3.1
  workers: 2
  plugins:
    - { name: iceberg, image: 'registry.example.com/connect-plugins:1', path: /plugins/iceberg }
  config:
    # An idle task answers the commit coordinator only this often.
    offset.flush.interval.ms: 1000
  acls:
    - { resourceType: Topic, name: events, operations: [Read] }
    - { resourceType: Topic, name: control-iceberg, operations: [Read, Write] }
    - { resourceType: Group, name: cg-control, patternType: Prefixed, operations: [Read] }
    - { resourceType: TransactionalId, name: iceberg-, patternType: Prefixed, operations: [Write] }
---
apiVersion: ottla.dev/v1alpha1
kind: Topic
metadata:
  name: events
spec:
  partitions: 3
---
apiVersion: ottla.dev/v1alpha1
kind: Topic
metadata:
  name: control-iceberg
spec:
  partitions: 1
---
apiVersion: ottla.dev/v1alpha1
kind: Connector
metadata:
  name: events-iceberg
spec:
  connectCluster: iceberg
  class: org.apache.iceberg.connect.IcebergSinkConnector
  clientConfigPrefixes: [iceberg.kafka.]
  config:
    topics: events
    key.converter: org.apache.kafka.connect.storage.StringConverter
    value.converter: org.apache.kafka.connect.json.JsonConverter
    value.converter.schemas.enable: false
    iceberg.tables: shop.events
    iceberg.tables.auto-create-enabled: true
    iceberg.catalog.type: hadoop
    iceberg.catalog.warehouse: hdfs://namenode:8020/warehouse
    iceberg.control.commit.interval-ms: 60000
    iceberg.coordinator.transactional.prefix: iceberg-
    iceberg.kafka.auto.offset.reset: earliest

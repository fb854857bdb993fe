# Indexes the JSON records of the topic products by their keys, with Aiven's OpenSearch sink 3.1.1.
# In its version 4, the class is spelled OpenSearchSinkConnector.
apiVersion: ottla.dev/v1alpha1
kind: ConnectCluster
metadata:
  name: search
spec:
  image: apache/kafka:4.3.1
  workers: 2
  plugins:
    - { name: opensearch, image: 'registry.example.com/connect-plugins:1', path: /plugins/opensearch }
  acls:
    - { resourceType: Topic, name: products, operations: [Read] }
---
apiVersion: v1
kind: Secret
metadata:
  name: opensearch
  labels: { ottla.dev/connector-secret: 'true' }
stringData:
  password: change-me
---
apiVersion: ottla.dev/v1alpha1
kind: Topic
metadata:
  name: products
spec:
  partitions: 3
---
apiVersion: ottla.dev/v1alpha1
kind: Connector
metadata:
  name: products-search
spec:
  connectCluster: search
  class: io.aiven.kafka.connect.opensearch.OpensearchSinkConnector
  config:
    topics: products
    key.converter: org.apache.kafka.connect.storage.StringConverter
    value.converter: org.apache.kafka.connect.json.JsonConverter
    value.converter.schemas.enable: false
    connection.url: http://opensearch:9200
    connection.username: connect
    schema.ignore: true
    behavior.on.null.values: delete
    # Records that are repeated after a crash.
    behavior.on.version.conflict: ignore
  secretConfig:
    connection.password: { name: opensearch, key: password }

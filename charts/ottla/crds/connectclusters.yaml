# Generated from crds/schemas by `npm run generate`.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: connectclusters.ottla.dev
  annotations:
    helm.sh/resource-policy: keep
    ottla.dev/definition: 122e0ead76c951db
spec:
  group: ottla.dev
  scope: Namespaced
  names:
    kind: ConnectCluster
    listKind: ConnectClusterList
    plural: connectclusters
    singular: connectcluster
    shortNames:
      - olcc
    categories:
      - ottla
  versions:
    - name: v1alpha1
      served: true
      storage: true
      schema:
        openAPIV3Schema:
          description: Apache Kafka Connect workers in distributed mode.
          type: object
          required:
            - spec
          properties:
            apiVersion:
              type: string
            kind:
              type: string
            metadata:
              type: object
            spec:
              description: The workers and their plugins.
              type: object
              required:
                - image
              properties:
                clusterNamespace:
                  description: "The namespace of the Cluster. Default: the ConnectCluster's namespace. Immutable."
                  type: string
                  pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                  minLength: 1
                  maxLength: 63
                adopt:
                  description: Continues an existing Connect. Its topics must exist. Immutable.
                  type: object
                  properties:
                    groupId:
                      description: Its `group.id`.
                      type: string
                      pattern: ^[a-zA-Z0-9._-]+$
                      minLength: 1
                      maxLength: 200
                    configTopic:
                      description: Its `config.storage.topic`.
                      type: string
                      pattern: ^[a-zA-Z0-9._-]+$
                      minLength: 1
                      maxLength: 249
                    offsetTopic:
                      description: Its `offset.storage.topic`.
                      type: string
                      pattern: ^[a-zA-Z0-9._-]+$
                      minLength: 1
                      maxLength: 249
                    statusTopic:
                      description: Its `status.storage.topic`.
                      type: string
                      pattern: ^[a-zA-Z0-9._-]+$
                      minLength: 1
                      maxLength: 249
                image:
                  description: An image with `java`, `bash` and the jars of Kafka 4 in /opt/kafka/libs, such as apache/kafka.
                  type: string
                  minLength: 1
                  maxLength: 1024
                workers:
                  description: The number of worker pods.
                  type: integer
                  format: int64
                  default: 1
                  minimum: 0
                  maximum: 100
                plugins:
                  description: Connectors, converters and transformations to add to the image.
                  type: array
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - name
                  maxItems: 32
                  items:
                    type: object
                    required:
                      - name
                    properties:
                      name:
                        description: The name of the plugin directory.
                        type: string
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                        minLength: 1
                        maxLength: 50
                      image:
                        description: An image that contains the jars and `cp`. An init container copies `path` from it.
                        type: string
                        minLength: 1
                        maxLength: 1024
                      volume:
                        description: A volume source as in a Pod, such as `persistentVolumeClaim` or `image`.
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                      path:
                        description: 'The directory of the jars in the image or volume. Default for a volume: its root.'
                        type: string
                        minLength: 1
                        maxLength: 1024
                    x-kubernetes-validations:
                      - rule: has(self.image) != has(self.volume)
                        message: set either image or volume
                      - rule: '!has(self.image) || has(self.path)'
                        message: image requires path
                config:
                  description: Kafka Connect worker configs. A change restarts the workers.
                  type: object
                  maxProperties: 200
                  additionalProperties:
                    x-kubernetes-preserve-unknown-fields: true
                    maxLength: 10000
                acls:
                  description: What the connectors may access on a secured Cluster. The operator adds Connect's own topics and groups.
                  type: array
                  maxItems: 200
                  items:
                    type: object
                    required:
                      - resourceType
                      - operations
                    properties:
                      resourceType:
                        description: The type of the resource.
                        type: string
                        enum:
                          - Topic
                          - Group
                          - Cluster
                          - TransactionalId
                          - DelegationToken
                          - User
                      name:
                        description: The resource name or prefix. The literal `*` matches every name. Omit it for Cluster.
                        type: string
                        minLength: 1
                        maxLength: 512
                      patternType:
                        description: 'How `name` is matched. Default: Literal.'
                        type: string
                        enum:
                          - Literal
                          - Prefixed
                      operations:
                        description: Kafka operations, such as Read, Write, Describe or All.
                        type: array
                        minItems: 1
                        maxItems: 14
                        items:
                          type: string
                          enum:
                            - All
                            - Read
                            - Write
                            - Create
                            - Delete
                            - Alter
                            - Describe
                            - ClusterAction
                            - DescribeConfigs
                            - AlterConfigs
                            - IdempotentWrite
                            - CreateTokens
                            - DescribeTokens
                            - TwoPhaseCommit
                      permission:
                        description: 'Deny takes precedence over Allow. Default: Allow.'
                        type: string
                        enum:
                          - Allow
                          - Deny
                      host:
                        description: 'The client IP address that the rule applies to. Default: `*`.'
                        type: string
                        minLength: 1
                        maxLength: 64
                    x-kubernetes-validations:
                      - rule: "self.resourceType == 'Cluster' ? !has(self.name) || self.name == 'kafka-cluster' : has(self.name)"
                        message: name is required, except for Cluster, whose only name is kafka-cluster
                logLevel:
                  description: 'Of the workers. At INFO and DEBUG, plugins log their configs. Default: WARN.'
                  type: string
                  enum:
                    - ERROR
                    - WARN
                    - INFO
                    - DEBUG
                resources:
                  description: Compute resources of the worker container.
                  type: object
                  properties:
                    requests:
                      description: Resource requests, as in a Pod.
                      type: object
                      additionalProperties:
                        x-kubernetes-int-or-string: true
                    limits:
                      description: Resource limits, as in a Pod.
                      type: object
                      additionalProperties:
                        x-kubernetes-int-or-string: true
                template:
                  description: Overrides merged into the worker pod template.
                  type: object
                  properties:
                    metadata:
                      description: Pod metadata.
                      type: object
                      properties:
                        labels:
                          description: Additional pod labels.
                          type: object
                          additionalProperties:
                            type: string
                        annotations:
                          description: Additional pod annotations.
                          type: object
                          additionalProperties:
                            type: string
                    spec:
                      description: A partial Pod spec. The container is named `worker`.
                      type: object
                      x-kubernetes-preserve-unknown-fields: true
              x-kubernetes-validations:
                - rule: has(self.clusterNamespace) == has(oldSelf.clusterNamespace) && (!has(self.clusterNamespace) || self.clusterNamespace == oldSelf.clusterNamespace)
                  message: clusterNamespace is immutable
                - rule: has(self.adopt) == has(oldSelf.adopt) && (!has(self.adopt) || self.adopt == oldSelf.adopt)
                  message: adopt is immutable
            status:
              description: The observed state of the workers.
              type: object
              properties:
                observedGeneration:
                  description: The metadata.generation that this status reflects.
                  type: integer
                  format: int64
                conditions:
                  description: Standard Kubernetes conditions.
                  type: array
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - type
                  items:
                    type: object
                    required:
                      - type
                      - status
                      - reason
                      - message
                      - lastTransitionTime
                    properties:
                      type:
                        description: The condition type.
                        type: string
                      status:
                        description: Whether the condition holds.
                        type: string
                        enum:
                          - 'True'
                          - 'False'
                          - Unknown
                      reason:
                        description: A machine-readable reason.
                        type: string
                      message:
                        description: The cause, and how to fix it.
                        type: string
                      observedGeneration:
                        description: The metadata.generation that this condition reflects.
                        type: integer
                        format: int64
                      lastTransitionTime:
                        description: When `status` last changed.
                        type: string
                workers:
                  description: Worker pods that exist.
                  type: integer
                  format: int64
                readyWorkers:
                  description: Worker pods that pass Connect's health check.
                  type: integer
                  format: int64
                selector:
                  description: The label selector of the pods.
                  type: string
                groupId:
                  description: The workers' group id, and the prefix of the internal topics that are not adopted.
                  type: string
          x-kubernetes-validations:
            - rule: "!self.metadata.name.contains('.') && size(self.metadata.name) <= 50"
              message: the name of a ConnectCluster has no dots and at most 50 characters
      subresources:
        status: {}
        scale:
          specReplicasPath: .spec.workers
          statusReplicasPath: .status.workers
          labelSelectorPath: .status.selector
      additionalPrinterColumns:
        - name: Workers
          type: integer
          jsonPath: .spec.workers
        - name: Ready
          type: integer
          jsonPath: .status.readyWorkers
        - name: Reason
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].reason
        - name: Message
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].message
          priority: 1
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp

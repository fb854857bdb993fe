# Generated from crds/schemas by `npm run generate`.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: connectors.ottla.dev
  annotations:
    helm.sh/resource-policy: keep
    ottla.dev/definition: de09bf4d21ff7603
spec:
  group: ottla.dev
  scope: Namespaced
  names:
    kind: Connector
    listKind: ConnectorList
    plural: connectors
    singular: connector
    shortNames:
      - olcn
    categories:
      - ottla
  versions:
    - name: v1alpha1
      served: true
      storage: true
      schema:
        openAPIV3Schema:
          description: A source or sink connector that runs on a ConnectCluster.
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
              description: The connector and its desired state.
              type: object
              required:
                - connectCluster
                - class
              properties:
                connectCluster:
                  description: The name of a ConnectCluster in the same namespace. Immutable.
                  type: string
                  pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                  minLength: 1
                  maxLength: 50
                class:
                  description: The Java class of the connector.
                  type: string
                  pattern: ^[A-Za-z_][A-Za-z0-9_.$]*$
                  minLength: 1
                  maxLength: 512
                tasksMax:
                  description: The maximum number of tasks.
                  type: integer
                  format: int64
                  default: 1
                  minimum: 1
                  maximum: 500
                state:
                  description: A paused connector keeps its tasks; a stopped one has none.
                  type: string
                  default: running
                  enum:
                    - running
                    - paused
                    - stopped
                config:
                  description: Connector configs.
                  type: object
                  maxProperties: 200
                  additionalProperties:
                    x-kubernetes-preserve-unknown-fields: true
                    maxLength: 10000
                secretConfig:
                  description: Connector configs whose values come from Secrets with the label `ottla.dev/connector-secret`.
                  type: object
                  maxProperties: 32
                  additionalProperties:
                    type: object
                    required:
                      - name
                      - key
                    properties:
                      name:
                        description: The name of the Secret.
                        type: string
                        pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                        minLength: 1
                        maxLength: 253
                      key:
                        description: The key in the Secret.
                        type: string
                        minLength: 1
                        maxLength: 253
                clientConfigPrefixes:
                  description: Config prefixes, such as `target.cluster.`, under which the operator adds the Cluster's address and the workers' credentials.
                  type: array
                  maxItems: 8
                  items:
                    type: string
                    pattern: \.$
                    maxLength: 200
                autoRestart:
                  description: 'Whether a failed connector or task is restarted, with back-off. Default: true.'
                  type: boolean
              x-kubernetes-validations:
                - rule: has(self.connectCluster) == has(oldSelf.connectCluster) && (!has(self.connectCluster) || self.connectCluster == oldSelf.connectCluster)
                  message: connectCluster is immutable
            status:
              description: The state that Connect reports.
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
                state:
                  description: RUNNING, PAUSED, STOPPED, FAILED, RESTARTING or UNASSIGNED.
                  type: string
                runningTasks:
                  description: Tasks in the state RUNNING.
                  type: integer
                  format: int64
                tasks:
                  description: The tasks.
                  type: array
                  items:
                    type: object
                    required:
                      - id
                      - state
                      - worker
                    properties:
                      id:
                        description: The task id.
                        type: integer
                        format: int64
                      state:
                        description: RUNNING, PAUSED, FAILED, RESTARTING or UNASSIGNED.
                        type: string
                      worker:
                        description: The pod that runs the task, or its address if the pod is not ready.
                        type: string
                      cause:
                        description: Why the task failed.
                        type: string
                restarts:
                  description: Automatic restarts. Cleared once the connector is healthy 10 minutes after the last.
                  type: object
                  required:
                    - count
                    - lastTime
                  properties:
                    count:
                      description: The number of restarts.
                      type: integer
                      format: int64
                    lastTime:
                      description: The time of the last restart.
                      type: string
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Connect
          type: string
          jsonPath: .spec.connectCluster
        - name: Tasks
          type: integer
          jsonPath: .status.runningTasks
        - name: Ready
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].status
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

# Generated from crds/schemas by `npm run generate`.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: partitionslices.ottla.dev
  annotations:
    helm.sh/resource-policy: keep
    ottla.dev/definition: 7abbf45877e6affc
spec:
  group: ottla.dev
  scope: Namespaced
  names:
    kind: PartitionSlice
    listKind: PartitionSliceList
    plural: partitionslices
    singular: partitionslice
    shortNames:
      - ols
    categories:
      - ottla
  versions:
    - name: v1alpha1
      served: true
      storage: true
      schema:
        openAPIV3Schema:
          description: Replica assignments and leaders for a set of partitions. Do not edit or delete it.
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
              description: Written by the operator and by leaders.
              type: object
              required:
                - allocationEpoch
                - entries
              properties:
                allocationEpoch:
                  description: Increases whenever entries are added or removed.
                  type: integer
                  format: int64
                  minimum: 0
                  maximum: 9007199254740991
                entries:
                  description: Partition state, keyed by topic and partition, such as `orders-0`.
                  type: object
                  x-kubernetes-map-type: atomic
                  maxProperties: 64
                  additionalProperties:
                    description: The state of one partition. Each update compares the whole entry and increments partitionEpoch.
                    type: object
                    x-kubernetes-preserve-unknown-fields: true
                    required:
                      - topicId
                      - leaderEpoch
                      - partitionEpoch
                    properties:
                      topicId:
                        type: string
                        pattern: ^[A-Za-z0-9_-]{22}$
                        maxLength: 22
                      leaderEpoch:
                        description: Increases with each leader change.
                        type: integer
                        format: int64
                        minimum: 0
                        maximum: 2147483647
                      partitionEpoch:
                        description: Increases with each update of the entry.
                        type: integer
                        format: int64
                        minimum: 0
                        maximum: 9007199254740991
                    x-kubernetes-validations:
                      - rule: self == oldSelf || (self.partitionEpoch > oldSelf.partitionEpoch && self.leaderEpoch >= oldSelf.leaderEpoch && self.topicId == oldSelf.topicId)
                        message: a change must raise partitionEpoch, and keep topicId and leaderEpoch or raise the latter
              x-kubernetes-validations:
                - rule: self.allocationEpoch >= oldSelf.allocationEpoch
                  message: allocationEpoch can only grow
                - rule: self.allocationEpoch > oldSelf.allocationEpoch || (size(self.entries) == size(oldSelf.entries) && self.entries.all(key, key in oldSelf.entries))
                  message: allocationEpoch must grow in a change that adds or removes entries
      additionalPrinterColumns:
        - name: Allocations
          type: integer
          jsonPath: .spec.allocationEpoch
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp

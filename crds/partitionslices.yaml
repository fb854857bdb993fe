# Generated from crds/schemas by `npm run generate`.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: partitionslices.ottla.dev
  annotations:
    helm.sh/resource-policy: keep
    ottla.dev/definition: d4cc33a39e54dafb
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
          description: 'Where partitions are and who leads them. It knows where the data of topics is: never delete or change it by hand.'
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
                  description: How often entries were added or removed.
                  type: integer
                  format: int64
                  minimum: 0
                  maximum: 9007199254740991
                entries:
                  description: 'By topic and partition: `orders-0`.'
                  type: object
                  x-kubernetes-map-type: atomic
                  maxProperties: 64
                  additionalProperties:
                    description: One partition. Each change tests all of it as it was read, and adds 1 to partitionEpoch.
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
                        description: How often the leader has changed.
                        type: integer
                        format: int64
                        minimum: 0
                        maximum: 2147483647
                      partitionEpoch:
                        description: How often the entry has changed.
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

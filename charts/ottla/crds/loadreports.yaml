# Generated from crds/schemas by `npm run generate`.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: loadreports.ottla.dev
  annotations:
    helm.sh/resource-policy: keep
    ottla.dev/definition: 69e53c103338acc9
spec:
  group: ottla.dev
  scope: Namespaced
  names:
    kind: LoadReport
    listKind: LoadReportList
    plural: loadreports
    singular: loadreport
    categories:
      - ottla
  versions:
    - name: v1alpha1
      served: true
      storage: true
      schema:
        openAPIV3Schema:
          description: The sizes and traffic of one broker's replicas.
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
              description: Written by a broker.
              type: object
              required:
                - brokerId
                - incarnation
                - measuredAt
                - capacityBytes
                - otherBytes
                - replicas
                - unlisted
              properties:
                brokerId:
                  description: The broker id.
                  type: integer
                  format: int64
                  minimum: 0
                  maximum: 2147483647
                incarnation:
                  description: The process that measured.
                  type: string
                  maxLength: 253
                measuredAt:
                  description: When it measured.
                  type: string
                  maxLength: 64
                capacityBytes:
                  description: The size of the volume's file system.
                  type: integer
                  format: int64
                  minimum: 0
                  maximum: 9007199254740991
                otherBytes:
                  description: Used space that belongs to no replica.
                  type: integer
                  format: int64
                  minimum: 0
                  maximum: 9007199254740991
                replicas:
                  description: The largest and the busiest in-sync replicas.
                  type: object
                  x-kubernetes-map-type: atomic
                  maxProperties: 400
                  additionalProperties:
                    type: object
                    required:
                      - sizeBytes
                      - bytesInPerSecond
                      - bytesOutPerSecond
                    properties:
                      sizeBytes:
                        description: Bytes on the volume.
                        type: integer
                        format: int64
                        minimum: 0
                        maximum: 9007199254740991
                      bytesInPerSecond:
                        description: The average rate of appends.
                        type: integer
                        format: int64
                        minimum: 0
                        maximum: 9007199254740991
                      bytesOutPerSecond:
                        description: The average rate of reads.
                        type: integer
                        format: int64
                        minimum: 0
                        maximum: 9007199254740991
                unlisted:
                  description: The average of the other in-sync replicas.
                  type: object
                  required:
                    - sizeBytes
                    - bytesInPerSecond
                    - bytesOutPerSecond
                  properties:
                    sizeBytes:
                      description: Bytes on the volume.
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    bytesInPerSecond:
                      description: The average rate of appends.
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    bytesOutPerSecond:
                      description: The average rate of reads.
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                queues:
                  description: Topics that share groups are reading.
                  type: array
                  x-kubernetes-list-type: atomic
                  maxItems: 1000
                  items:
                    type: string
      additionalPrinterColumns:
        - name: Measured
          type: string
          jsonPath: .spec.measuredAt
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp

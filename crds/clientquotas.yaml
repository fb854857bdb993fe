# Generated from crds/schemas by `npm run generate`.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: clientquotas.ottla.dev
  annotations:
    helm.sh/resource-policy: keep
    ottla.dev/definition: 5c92be5a928299fd
spec:
  group: ottla.dev
  scope: Namespaced
  names:
    kind: ClientQuota
    listKind: ClientQuotaList
    plural: clientquotas
    singular: clientquota
    categories:
      - ottla
  versions:
    - name: v1alpha1
      served: true
      storage: true
      schema:
        openAPIV3Schema:
          description: The quotas of a user, a client id or an IP address.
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
              description: Set by Kafka's tools.
              type: object
              required:
                - entity
                - quotas
              properties:
                entity:
                  description: 'The quota entity: a user, a client id, both, or an IP address. Immutable.'
                  type: array
                  x-kubernetes-list-type: atomic
                  minItems: 1
                  maxItems: 2
                  items:
                    type: object
                    required:
                      - type
                    properties:
                      type:
                        description: The entity type.
                        type: string
                        enum:
                          - user
                          - client-id
                          - ip
                      name:
                        description: The entity name. Omit it for the default quota of this type.
                        type: string
                        maxLength: 1000
                  x-kubernetes-validations:
                    - rule: size(self) == 1 || (self[0].type == 'user' && self[1].type == 'client-id')
                      message: two parts must be a user and a client-id, in this order
                quotas:
                  description: Quota values by name, such as `producer_byte_rate`.
                  type: object
                  maxProperties: 20
                  additionalProperties:
                    type: number
                    minimum: 0
                    exclusiveMinimum: true
              x-kubernetes-validations:
                - rule: self.entity == oldSelf.entity
                  message: entity is immutable
          x-kubernetes-validations:
            - rule: self.metadata.name.matches('^quota-[0-9a-f]{32}$')
              message: "metadata.name must follow from the entity: make quotas with Kafka's tools"
      additionalPrinterColumns:
        - name: Of
          type: string
          jsonPath: .spec.entity[*].type
        - name: Name
          type: string
          jsonPath: .spec.entity[*].name
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp

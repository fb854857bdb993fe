# Generated from crds/schemas by `npm run generate`.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: volumereports.ottla.dev
  annotations:
    helm.sh/resource-policy: keep
    ottla.dev/definition: 801f280d9d788f6a
spec:
  group: ottla.dev
  scope: Namespaced
  names:
    kind: VolumeReport
    listKind: VolumeReportList
    plural: volumereports
    singular: volumereport
    categories:
      - ottla
  versions:
    - name: v1alpha1
      served: true
      storage: true
      schema:
        openAPIV3Schema:
          description: One page of what a broker's volume holds. Exists only during a recovery.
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
                - recoveryId
                - brokerId
                - digest
                - page
                - data
              properties:
                recoveryId:
                  description: The recovery that the report belongs to.
                  type: string
                  maxLength: 253
                brokerId:
                  description: The broker whose volume it describes.
                  type: integer
                  format: int64
                  minimum: 0
                  maximum: 2147483647
                digest:
                  description: A checksum over all pages of the report.
                  type: string
                  maxLength: 64
                page:
                  description: The index of this page.
                  type: integer
                  format: int64
                  minimum: 0
                  maximum: 2147483647
                data:
                  description: 'A part of the report: gzipped JSON in base64.'
                  type: string
                  maxLength: 262144
      additionalPrinterColumns:
        - name: Broker
          type: integer
          jsonPath: .spec.brokerId
        - name: Page
          type: integer
          jsonPath: .spec.page
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp

# Generated from crds/schemas by `npm run generate`.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: clusters.ottla.dev
  annotations:
    helm.sh/resource-policy: keep
    ottla.dev/definition: 8bc39db28f42b009
spec:
  group: ottla.dev
  scope: Namespaced
  names:
    kind: Cluster
    listKind: ClusterList
    plural: clusters
    singular: cluster
    shortNames:
      - olc
    categories:
      - ottla
  versions:
    - name: v1alpha1
      served: true
      storage: true
      schema:
        openAPIV3Schema:
          description: A cluster of brokers. A namespace has at most one.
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
              description: The desired state of the cluster.
              type: object
              required:
                - storage
              properties:
                brokers:
                  description: The number of brokers. On scale-in, the highest-numbered brokers are drained first.
                  type: integer
                  format: int64
                  default: 3
                  minimum: 1
                  maximum: 1000
                image:
                  description: "The broker image. Default: the operator's image."
                  type: string
                  minLength: 1
                  maxLength: 1000
                storage:
                  description: The volume of each broker.
                  type: object
                  required:
                    - size
                  properties:
                    size:
                      description: The volume size, such as 100Gi. Existing volumes expand if their StorageClass allows it, and never shrink. New ones get this size.
                      type: string
                      maxLength: 32
                      x-kubernetes-validations:
                        - rule: isQuantity(self) && quantity(self).isGreaterThan(quantity('0'))
                          message: must be a quantity, such as 100Gi
                    maxSize:
                      description: 'The operator expands a volume before it fills, up to this size. Default: volumes grow only with size.'
                      type: string
                      maxLength: 32
                      x-kubernetes-validations:
                        - rule: isQuantity(self) && quantity(self).isGreaterThan(quantity('0'))
                          message: must be a quantity, such as 100Gi
                    storageClassName:
                      description: 'The StorageClass of new PVCs. Default: the default StorageClass.'
                      type: string
                      maxLength: 253
                    replaceVolumes:
                      description: 'Replaces volumes of another StorageClass, one broker at a time. Default: false.'
                      type: boolean
                    deletionPolicy:
                      description: Whether the volumes are kept when the Cluster is deleted.
                      type: string
                      default: Retain
                      enum:
                        - Retain
                        - Delete
                  x-kubernetes-validations:
                    - rule: '!has(self.replaceVolumes) || !self.replaceVolumes || has(self.storageClassName)'
                      message: replaceVolumes needs storageClassName
                    - rule: '!has(self.maxSize) || !isQuantity(self.maxSize) || !isQuantity(self.size) || !quantity(self.maxSize).isLessThan(quantity(self.size))'
                      message: maxSize must be at least size
                listeners:
                  description: Listeners besides the plaintext one on port 9092.
                  type: array
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - name
                  maxItems: 8
                  items:
                    type: object
                    required:
                      - name
                      - type
                    properties:
                      name:
                        description: The listener name, such as EXTERNAL. Used in lower case in Service names.
                        type: string
                        pattern: ^[A-Za-z]([-A-Za-z0-9]*[A-Za-z0-9])?$
                        minLength: 1
                        maxLength: 15
                        x-kubernetes-validations:
                          - rule: "!(self.upperAscii() in ['PLAINTEXT', 'HTTP'])"
                            message: the brokers have a port of this name
                      type:
                        description: Internal adds a port to the existing Services. The other types add a Service for each broker and one for bootstrap. TLSRoute, Ingress and Route also add an object of that kind for each Service, which routes by TLS server name.
                        type: string
                        enum:
                          - Internal
                          - ClusterIP
                          - NodePort
                          - LoadBalancer
                          - TLSRoute
                          - Ingress
                          - Route
                      port:
                        description: 'The container port. Default: assigned from 9094 in list order.'
                        type: integer
                        format: int64
                        minimum: 1024
                        maximum: 65535
                        x-kubernetes-validations:
                          - rule: '!(self in [8080, 9092])'
                            message: the brokers use this port themselves
                      tls:
                        description: Enables TLS. Requires `spec.security` and an explicit `port`.
                        type: object
                        properties:
                          secretName:
                            description: 'A Secret with `tls.crt` and `tls.key`. Default: a certificate from the cluster CA.'
                            type: string
                            pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                            minLength: 1
                            maxLength: 253
                          alternativeNames:
                            description: More DNS names or IP addresses for a certificate from the cluster CA.
                            type: array
                            x-kubernetes-list-type: set
                            maxItems: 100
                            items:
                              type: string
                              pattern: ^[-A-Za-z0-9.:]+$
                              maxLength: 253
                          clientCaSecretName:
                            description: A Secret whose `ca.crt` verifies MTLS clients, besides the clients CA.
                            type: string
                            pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                            minLength: 1
                            maxLength: 253
                          principalMappingRules:
                            description: "Kafka's `ssl.principal.mapping.rules`, for certificates of `clientCaSecretName`. Default: DEFAULT."
                            type: string
                            minLength: 1
                            maxLength: 8192
                      authentication:
                        description: SASL mechanisms, or MTLS alone. Requires `tls` or `allowSaslWithoutTls`. Without authentication, clients are `User:ANONYMOUS`.
                        type: array
                        x-kubernetes-list-type: set
                        minItems: 1
                        maxItems: 5
                        items:
                          type: string
                          enum:
                            - SCRAM-SHA-256
                            - SCRAM-SHA-512
                            - PLAIN
                            - OAUTHBEARER
                            - MTLS
                      allowSaslWithoutTls:
                        description: 'Permits SASL mechanisms in `authentication` without `tls` (SASL_PLAINTEXT). Records, PLAIN passwords and tokens then cross the network unencrypted. Default: false.'
                        type: boolean
                      advertisedHost:
                        description: "The host advertised to clients. {ordinal} expands to the broker id and {node} to its node name. It is also the host of the broker's route. Default: the address of the node, load balancer or Service, or the host that OpenShift assigns."
                        type: string
                        pattern: ^([-A-Za-z0-9.:]|\{ordinal\}|\{node\})+$
                        minLength: 1
                        maxLength: 253
                      advertisedPort:
                        description: "The port advertised to clients. A number is a base to which each broker adds its id. A string is used as is, with {ordinal} expanded. Default: the Service's port. With routes, a number is the port of all brokers and of bootstrap, and the default is 443."
                        x-kubernetes-int-or-string: true
                        maxLength: 32
                      annotations:
                        description: Annotations for the listener's Services, such as load balancer settings. With routes, for those instead.
                        type: object
                        maxProperties: 100
                        additionalProperties:
                          type: string
                          maxLength: 10000
                      bootstrap:
                        description: Settings for the bootstrap Service.
                        type: object
                        properties:
                          annotations:
                            description: Merged over the listener's annotations, such as a DNS name or a fixed address.
                            type: object
                            maxProperties: 100
                            additionalProperties:
                              type: string
                              maxLength: 10000
                          nodePort:
                            description: 'A fixed node port. Default: Kubernetes assigns one.'
                            type: integer
                            format: int64
                            minimum: 1
                            maximum: 65535
                          advertisedHost:
                            description: The host that clients use for this Service, and the host of its route.
                            type: string
                            pattern: ^[-A-Za-z0-9.:]+$
                            minLength: 1
                            maxLength: 253
                          advertisedPort:
                            description: The port that clients use for this Service.
                            type: integer
                            format: int64
                            minimum: 1
                            maximum: 65535
                      brokers:
                        description: Settings for the Services of single brokers.
                        type: array
                        x-kubernetes-list-type: map
                        x-kubernetes-list-map-keys:
                          - broker
                        maxItems: 1000
                        items:
                          type: object
                          required:
                            - broker
                          properties:
                            broker:
                              description: The broker id.
                              type: integer
                              format: int64
                              minimum: 0
                              maximum: 999
                            annotations:
                              description: Merged over the listener's annotations, such as a DNS name or a fixed address.
                              type: object
                              maxProperties: 100
                              additionalProperties:
                                type: string
                                maxLength: 10000
                            nodePort:
                              description: 'A fixed node port. Default: Kubernetes assigns one.'
                              type: integer
                              format: int64
                              minimum: 1
                              maximum: 65535
                            advertisedHost:
                              description: The host that clients use for this Service, and the host of its route.
                              type: string
                              pattern: ^[-A-Za-z0-9.:]+$
                              minLength: 1
                              maxLength: 253
                            advertisedPort:
                              description: The port that clients use for this Service.
                              type: integer
                              format: int64
                              minimum: 1
                              maximum: 65535
                      externalTrafficPolicy:
                        description: As in a Service. Local preserves the client's address.
                        type: string
                        enum:
                          - Cluster
                          - Local
                      loadBalancerClass:
                        description: As in a Service, where it is immutable. LoadBalancer only.
                        type: string
                        minLength: 1
                        maxLength: 317
                      loadBalancerSourceRanges:
                        description: The client address ranges that load balancers admit. LoadBalancer only.
                        type: array
                        maxItems: 100
                        items:
                          type: string
                          minLength: 1
                          maxLength: 49
                      parentRefs:
                        description: The Gateways that the routes attach to. TLSRoute only, and required.
                        type: array
                        minItems: 1
                        maxItems: 32
                        items:
                          type: object
                          required:
                            - name
                          properties:
                            group:
                              description: 'Default: gateway.networking.k8s.io.'
                              type: string
                              maxLength: 253
                            kind:
                              description: 'Default: Gateway.'
                              type: string
                              minLength: 1
                              maxLength: 63
                            namespace:
                              description: "Default: the Cluster's namespace."
                              type: string
                              pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                              minLength: 1
                              maxLength: 63
                            name:
                              description: The name of the Gateway.
                              type: string
                              minLength: 1
                              maxLength: 253
                            sectionName:
                              description: Selects one of the Gateway's listeners by name.
                              type: string
                              minLength: 1
                              maxLength: 253
                            port:
                              description: Selects the Gateway's listeners by port.
                              type: integer
                              format: int64
                              minimum: 1
                              maximum: 65535
                      ingressClassName:
                        description: 'Ingress only. Default: the default IngressClass.'
                        type: string
                        minLength: 1
                        maxLength: 253
                      networkPolicyPeers:
                        description: "Who may reach this listener's port, besides brokers. Unset: every source. Empty: none."
                        type: array
                        maxItems: 100
                        items:
                          type: object
                          properties:
                            podSelector:
                              description: Pods; in the Cluster's namespace unless namespaceSelector is set.
                              type: object
                              properties:
                                matchLabels:
                                  description: Labels that must all match.
                                  type: object
                                  maxProperties: 100
                                  additionalProperties:
                                    type: string
                                    maxLength: 63
                                matchExpressions:
                                  description: Requirements that must all hold.
                                  type: array
                                  maxItems: 100
                                  items:
                                    type: object
                                    required:
                                      - key
                                      - operator
                                    properties:
                                      key:
                                        description: The label.
                                        type: string
                                        maxLength: 317
                                      operator:
                                        description: How the label is compared.
                                        type: string
                                        enum:
                                          - In
                                          - NotIn
                                          - Exists
                                          - DoesNotExist
                                      values:
                                        description: For In and NotIn.
                                        type: array
                                        maxItems: 100
                                        items:
                                          type: string
                                          maxLength: 63
                            namespaceSelector:
                              description: Namespaces.
                              type: object
                              properties:
                                matchLabels:
                                  description: Labels that must all match.
                                  type: object
                                  maxProperties: 100
                                  additionalProperties:
                                    type: string
                                    maxLength: 63
                                matchExpressions:
                                  description: Requirements that must all hold.
                                  type: array
                                  maxItems: 100
                                  items:
                                    type: object
                                    required:
                                      - key
                                      - operator
                                    properties:
                                      key:
                                        description: The label.
                                        type: string
                                        maxLength: 317
                                      operator:
                                        description: How the label is compared.
                                        type: string
                                        enum:
                                          - In
                                          - NotIn
                                          - Exists
                                          - DoesNotExist
                                      values:
                                        description: For In and NotIn.
                                        type: array
                                        maxItems: 100
                                        items:
                                          type: string
                                          maxLength: 63
                            ipBlock:
                              description: An address range.
                              type: object
                              required:
                                - cidr
                              properties:
                                cidr:
                                  description: Such as 10.0.0.0/8.
                                  type: string
                                  minLength: 1
                                  maxLength: 49
                                except:
                                  description: Ranges to leave out.
                                  type: array
                                  maxItems: 100
                                  items:
                                    type: string
                                    minLength: 1
                                    maxLength: 49
                    x-kubernetes-validations:
                      - rule: has(self.tls) == has(oldSelf.tls) && has(self.authentication) == has(oldSelf.authentication)
                        message: 'tls and authentication cannot be added or removed: add another listener'
                  x-kubernetes-validations:
                    - rule: self.all(a, self.exists_one(b, a.name.lowerAscii() == b.name.lowerAscii()))
                      message: the names must differ by more than upper and lower case
                    - rule: self.all(a, !has(a.port) || self.exists_one(b, has(b.port) && a.port == b.port))
                      message: each listener needs a port of its own
                config:
                  description: 'Kafka broker configs, such as `log.retention.hours: 72`. Dynamic configs apply immediately; others trigger a rolling restart.'
                  type: object
                  maxProperties: 200
                  additionalProperties:
                    x-kubernetes-preserve-unknown-fields: true
                    maxLength: 10000
                rack:
                  description: Rack awareness for replica placement.
                  type: object
                  required:
                    - topologyKey
                  properties:
                    topologyKey:
                      description: The node label whose value is the broker's rack.
                      type: string
                      minLength: 1
                      maxLength: 317
                placementRepair:
                  description: Moves replicas of a partition that share a node to a free node.
                  type: object
                  properties:
                    enabled:
                      description: 'With false, such partitions are only reported. Default: true.'
                      type: boolean
                    delaySeconds:
                      description: 'How long no broker must have joined, left or restarted before replicas move. Default: 300.'
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 86400
                balancing:
                  description: Evens out replicas, disk use and traffic between brokers.
                  type: object
                  properties:
                    mode:
                      description: '`Report`, the default, only sets the Balanced condition. `Enabled` also moves replicas.'
                      type: string
                      enum:
                        - Report
                        - Enabled
                        - Disabled
                    minBytesPerSecond:
                      description: 'A broker with less traffic never counts as overloaded. Default: 10000000.'
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                healing:
                  description: Rebuilds the replicas of a broker that stays down. Off unless set.
                  type: object
                  required:
                    - delaySeconds
                  properties:
                    delaySeconds:
                      description: How long a broker must be down first.
                      type: integer
                      format: int64
                      minimum: 10
                      maximum: 604800
                paused:
                  description: Holds changes to pods, and the operator's moves of replicas. Failover continues.
                  type: boolean
                stopped:
                  description: Shuts all brokers down cleanly. Volumes and metadata stay.
                  type: boolean
                resources:
                  description: Compute resources of the broker container.
                  type: object
                  properties:
                    requests:
                      description: Resource requests, as in a Pod.
                      type: object
                      maxProperties: 20
                      additionalProperties:
                        x-kubernetes-preserve-unknown-fields: true
                        maxLength: 32
                    limits:
                      description: Resource limits, as in a Pod.
                      type: object
                      maxProperties: 20
                      additionalProperties:
                        x-kubernetes-preserve-unknown-fields: true
                        maxLength: 32
                template:
                  description: Overrides merged into the broker pod template.
                  type: object
                  properties:
                    metadata:
                      description: Pod metadata.
                      type: object
                      properties:
                        labels:
                          description: Additional pod labels.
                          type: object
                          maxProperties: 100
                          additionalProperties:
                            type: string
                            maxLength: 10000
                        annotations:
                          description: Additional pod annotations.
                          type: object
                          maxProperties: 100
                          additionalProperties:
                            type: string
                            maxLength: 10000
                    spec:
                      description: A partial Pod spec, such as `nodeSelector` or `tolerations`.
                      type: object
                      x-kubernetes-preserve-unknown-fields: true
                topicNamespaces:
                  description: Other namespaces whose Topics may belong to the cluster.
                  type: array
                  maxItems: 100
                  items:
                    type: object
                    required:
                      - namespace
                      - topicPrefix
                    properties:
                      namespace:
                        description: The namespace that receives the grant.
                        type: string
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                        minLength: 1
                        maxLength: 63
                      topicPrefix:
                        description: The topic name prefix reserved for this namespace.
                        type: string
                        pattern: ^[a-zA-Z0-9.-][a-zA-Z0-9._-]*$
                        minLength: 1
                        maxLength: 248
                      users:
                        description: 'Whether the namespace may also have Users, with ACLs inside the prefix. Default: false.'
                        type: boolean
                  x-kubernetes-validations:
                    - rule: self.all(a, self.exists_one(b, a.topicPrefix.startsWith(b.topicPrefix)))
                      message: no prefix may begin with another
                security:
                  description: Enables TLS listeners, Users and mutual TLS between brokers. It cannot be removed once it is in effect.
                  type: object
                  properties:
                    plaintext:
                      description: 'Disabled closes port 9092, and the console on port 8080. Default: Enabled.'
                      type: string
                      enum:
                        - Enabled
                        - Disabled
                    authorization:
                      description: 'Audit only logs what Enforce denies. Default: Disabled.'
                      type: string
                      enum:
                        - Disabled
                        - Audit
                        - Enforce
                    superUsers:
                      description: Principals that ACLs do not restrict, such as `User:admin`.
                      type: array
                      x-kubernetes-list-type: set
                      maxItems: 100
                      items:
                        type: string
                        pattern: ^User:.+$
                        maxLength: 1000
                    oidc:
                      description: OpenID Connect issuers whose tokens OAUTHBEARER accepts.
                      type: array
                      x-kubernetes-list-type: map
                      x-kubernetes-list-map-keys:
                        - issuer
                      maxItems: 8
                      items:
                        type: object
                        required:
                          - issuer
                          - principalPrefix
                        properties:
                          issuer:
                            description: The issuer URL, as in the `iss` claim.
                            type: string
                            pattern: ^https:\/\/[^\s?#]+$
                            maxLength: 1000
                          audience:
                            description: The value that the `aud` claim must contain.
                            type: string
                            minLength: 1
                            maxLength: 1000
                          audiences:
                            description: 'Instead of `audience`: `aud` must contain one of these.'
                            type: array
                            x-kubernetes-list-type: set
                            minItems: 1
                            maxItems: 100
                            items:
                              type: string
                              minLength: 1
                              maxLength: 1000
                          clientIds:
                            description: 'Instead of `audience`: `client_id` must be one of these, and `aud` is not checked.'
                            type: array
                            x-kubernetes-list-type: set
                            minItems: 1
                            maxItems: 100
                            items:
                              type: string
                              minLength: 1
                              maxLength: 1000
                          principalClaim:
                            description: 'The claim that names the user. Default: sub.'
                            type: string
                            minLength: 1
                            maxLength: 253
                          principalPrefix:
                            description: Prepended to the claim, such as `sso:`. Unique to this issuer.
                            type: string
                            minLength: 1
                            maxLength: 63
                          caSecretName:
                            description: "A Secret whose `ca.crt` verifies the issuer's certificate. Default: public CAs."
                            type: string
                            pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                            minLength: 1
                            maxLength: 253
                        x-kubernetes-validations:
                          - rule: '[has(self.audience), has(self.audiences), has(self.clientIds)].exists_one(isSet, isSet)'
                            message: set exactly one of audience, audiences and clientIds
                    certificateAuthority:
                      description: Rotation of the operator's CAs.
                      type: object
                      properties:
                        generation:
                          description: 'Raise it to rotate the CAs. Default: 0.'
                          type: integer
                          format: int64
                          minimum: 0
                          maximum: 2147483647
                        overlapSeconds:
                          description: 'How long clients get to trust a new CA, and then to load new certificates. Default: 30 days.'
                          type: integer
                          format: int64
                          minimum: 0
                          maximum: 31536000
                tieredStorage:
                  description: Where topics with `remote.storage.enable` keep their older records. Cannot be removed once a broker has written to the bucket.
                  type: object
                  properties:
                    s3:
                      description: An S3-compatible bucket that supports conditional writes.
                      type: object
                      required:
                        - bucket
                      properties:
                        bucket:
                          description: The name of an existing bucket. Immutable once a broker has written to it.
                          type: string
                          pattern: ^\w[-\w.]*$
                          minLength: 1
                          maxLength: 255
                        prefix:
                          description: A directory in the bucket, such as kafka/production. Immutable once a broker has written to it.
                          type: string
                          pattern: ^[/]?([-\w=][-\w=.]*([/][-\w=][-\w=.]*)*[/]?)?$
                          maxLength: 512
                        region:
                          description: "The bucket's region. Default: AWS_REGION in the pod, or us-east-1."
                          type: string
                          pattern: ^[A-Za-z0-9][-A-Za-z0-9]*$
                          maxLength: 63
                        endpoint:
                          description: 'The URL of the S3 API, without credentials or a query. Default: AWS.'
                          type: string
                          pattern: ^https?:[/][/]([-\w.]+|\[[0-9A-Fa-f:.]+\])(:[0-9]{1,5})?([/][-\w./]*)?$
                          maxLength: 2048
                        forcePathStyle:
                          description: 'Puts the bucket in the path instead of the host name. Default: false.'
                          type: boolean
                        kmsKeyId:
                          description: "The id, alias or ARN of the KMS key for new objects. Default: the bucket's encryption."
                          type: string
                          pattern: ^[-\w:/.]+$
                          maxLength: 2048
                        storageClass:
                          description: The storage class of new objects with records, such as STANDARD_IA. Not an archive class.
                          type: string
                          pattern: ^[-\w.]+$
                          maxLength: 64
                          x-kubernetes-validations:
                            - rule: '!(self.upperAscii() in ["GLACIER","DEEP_ARCHIVE","ARCHIVE"])'
                              message: must not be an archive class, whose objects brokers cannot read
                        caSecretName:
                          description: A Secret whose `ca.crt` verifies the endpoint's certificate, besides public CAs.
                          type: string
                          pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                          minLength: 1
                          maxLength: 253
                        credentialsSecretName:
                          description: "A Secret with `AWS_ACCESS_KEY_ID`, `AWS_SECRET_ACCESS_KEY` and optionally `AWS_SESSION_TOKEN`. Default: the AWS SDK's credential chain, which includes workload identity."
                          type: string
                          pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                          minLength: 1
                          maxLength: 253
                    gcs:
                      description: A bucket in Google Cloud Storage.
                      type: object
                      required:
                        - bucket
                      properties:
                        bucket:
                          description: The name of an existing bucket. Immutable once a broker has written to it.
                          type: string
                          pattern: ^\w[-\w.]*$
                          minLength: 1
                          maxLength: 255
                        prefix:
                          description: A directory in the bucket, such as kafka/production. Immutable once a broker has written to it.
                          type: string
                          pattern: ^[/]?([-\w=][-\w=.]*([/][-\w=][-\w=.]*)*[/]?)?$
                          maxLength: 512
                        endpoint:
                          description: 'The URL of the service, without credentials or a query. Default: `https://storage.googleapis.com`.'
                          type: string
                          pattern: ^https?:[/][/]([-\w.]+|\[[0-9A-Fa-f:.]+\])(:[0-9]{1,5})?([/][-\w./]*)?$
                          maxLength: 2048
                        kmsKeyName:
                          description: "The resource name of the Cloud KMS key for new objects. Default: the bucket's encryption."
                          type: string
                          pattern: ^projects[/][-\w.:]+[/]locations[/][-\w]+[/]keyRings[/][-\w]+[/]cryptoKeys[/][-\w]+$
                          maxLength: 512
                        storageClass:
                          description: "The storage class of new objects with records. Default: the bucket's."
                          type: string
                          enum:
                            - STANDARD
                            - NEARLINE
                            - COLDLINE
                        caSecretName:
                          description: A Secret whose `ca.crt` verifies the endpoint's certificate, besides public CAs.
                          type: string
                          pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                          minLength: 1
                          maxLength: 253
                        credentialsSecretName:
                          description: "A Secret with a service account's key as `key.json`. Default: Application Default Credentials, which include workload identity."
                          type: string
                          pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                          minLength: 1
                          maxLength: 253
                    azure:
                      description: A container in Azure Blob Storage.
                      type: object
                      required:
                        - account
                        - container
                      properties:
                        account:
                          description: The name of the storage account. Immutable once a broker has written to it.
                          type: string
                          pattern: ^[a-z0-9]{3,24}$
                          maxLength: 24
                        container:
                          description: The name of an existing container. Immutable once a broker has written to it.
                          type: string
                          pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
                          minLength: 3
                          maxLength: 63
                        encryptionScope:
                          description: "The encryption scope of new blobs. Default: the container's."
                          type: string
                          pattern: ^[A-Za-z0-9][-A-Za-z0-9]+$
                          maxLength: 63
                        accessTier:
                          description: "The access tier of new blobs with records. Default: the account's."
                          type: string
                          enum:
                            - Hot
                            - Cool
                            - Cold
                        prefix:
                          description: A directory in the bucket, such as kafka/production. Immutable once a broker has written to it.
                          type: string
                          pattern: ^[/]?([-\w=][-\w=.]*([/][-\w=][-\w=.]*)*[/]?)?$
                          maxLength: 512
                        endpoint:
                          description: 'The URL of the account, without credentials or a query. Default: `https://ACCOUNT.blob.core.windows.net`.'
                          type: string
                          pattern: ^https?:[/][/]([-\w.]+|\[[0-9A-Fa-f:.]+\])(:[0-9]{1,5})?([/][-\w./]*)?$
                          maxLength: 2048
                        caSecretName:
                          description: A Secret whose `ca.crt` verifies the endpoint's certificate, besides public CAs.
                          type: string
                          pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                          minLength: 1
                          maxLength: 253
                        credentialsSecretName:
                          description: "A Secret with `AZURE_STORAGE_KEY` or `AZURE_STORAGE_SAS_TOKEN`. Default: Azure's credential chain, which includes workload identity."
                          type: string
                          pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                          minLength: 1
                          maxLength: 253
                    restoreFrom:
                      description: The id of a lost cluster to restore from the bucket. It acts only on empty volumes, and fences that cluster.
                      type: string
                      pattern: ^[A-Za-z0-9_-]{1,64}$
                      maxLength: 64
                    drillFrom:
                      description: Like `restoreFrom`, but fences nothing and never writes to the bucket. Cannot be added or removed later.
                      type: string
                      pattern: ^[A-Za-z0-9_-]{1,64}$
                      maxLength: 64
                  x-kubernetes-validations:
                    - rule: '[has(self.s3), has(self.gcs), has(self.azure)].exists_one(isSet, isSet)'
                      message: set exactly one of s3, gcs and azure
                    - rule: '!has(self.drillFrom) || !has(self.restoreFrom)'
                      message: set only one of restoreFrom and drillFrom
                    - rule: has(self.drillFrom) == has(oldSelf.drillFrom)
                      message: 'drillFrom cannot be added or removed: a drill and a real restore each need a new Cluster'
                mirrorHosts:
                  description: 'The addresses that Mirrors may connect to, including those that a source advertises, as `HOST:PORT`. HOST is a lower-case name with at most one `*` in its first label, an IP address or a CIDR range; PORT may be `*`. Default: none. Adding the first or removing the last triggers a rolling restart.'
                  type: array
                  maxItems: 100
                  items:
                    type: string
                    pattern: ^(([a-z0-9_-]*\*[a-z0-9_-]*\.)?([a-z0-9_-]+\.)*[a-z][a-z0-9_-]*\.?|(25[0-5]|2[0-4][0-9]|1[0-9]{2}|[1-9]?[0-9])(\.(25[0-5]|2[0-4][0-9]|1[0-9]{2}|[1-9]?[0-9])){3}(\/(3[0-2]|[12]?[0-9]))?|\[[0-9a-f:]+\](\/(12[0-8]|1[01][0-9]|[1-9]?[0-9]))?):([1-9][0-9]{0,4}|\*)$
                    maxLength: 260
                schemaRegistry:
                  description: The schema registry that the console decodes records with. A change triggers a rolling restart; a change inside its Secrets does not.
                  type: object
                  required:
                    - url
                  properties:
                    url:
                      description: The URL of a Confluent-compatible API, with any path, and without credentials or a query.
                      type: string
                      pattern: ^https?:[/][/]([-\w.]+|\[[0-9A-Fa-f:.]+\])(:[0-9]{1,5})?([/][-\w./]*)?$
                      maxLength: 2048
                    credentialsSecretName:
                      description: A Secret with `username` and `password`, for HTTP Basic authentication. An http:// URL sends them unencrypted.
                      type: string
                      pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                      minLength: 1
                      maxLength: 253
                    caSecretName:
                      description: "A Secret whose `ca.crt` verifies the registry's certificate. Default: the public CAs."
                      type: string
                      pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                      minLength: 1
                      maxLength: 253
                  x-kubernetes-validations:
                    - rule: "!has(self.caSecretName) || self.url.startsWith('https:')"
                      message: caSecretName needs an https:// url
                serviceAccountAnnotations:
                  description: Annotations for the brokers' ServiceAccount, such as `eks.amazonaws.com/role-arn`. A change triggers a rolling restart.
                  type: object
                  maxProperties: 100
                  additionalProperties:
                    type: string
                    maxLength: 10000
                clusterDomain:
                  description: The DNS domain of the Kubernetes cluster, such as cluster.local. With it, brokers advertise fully qualified names, for clients without a pod's DNS search list.
                  type: string
                  pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                  maxLength: 120
                ipFamilyPolicy:
                  description: "As in a Service, for all of the Cluster's Services. Default: SingleStack."
                  type: string
                  enum:
                    - SingleStack
                    - PreferDualStack
                    - RequireDualStack
                networkPolicy:
                  description: Who can reach the brokers.
                  type: object
                  properties:
                    enabled:
                      description: 'Whether the operator creates a NetworkPolicy. Default: true.'
                      type: boolean
                    kafkaPeers:
                      description: 'Who may reach port 9092 and Internal listeners without peers of their own, besides brokers and the operator. Unset: every source. Empty: none.'
                      type: array
                      maxItems: 100
                      items:
                        type: object
                        properties:
                          podSelector:
                            description: Pods; in the Cluster's namespace unless namespaceSelector is set.
                            type: object
                            properties:
                              matchLabels:
                                description: Labels that must all match.
                                type: object
                                maxProperties: 100
                                additionalProperties:
                                  type: string
                                  maxLength: 63
                              matchExpressions:
                                description: Requirements that must all hold.
                                type: array
                                maxItems: 100
                                items:
                                  type: object
                                  required:
                                    - key
                                    - operator
                                  properties:
                                    key:
                                      description: The label.
                                      type: string
                                      maxLength: 317
                                    operator:
                                      description: How the label is compared.
                                      type: string
                                      enum:
                                        - In
                                        - NotIn
                                        - Exists
                                        - DoesNotExist
                                    values:
                                      description: For In and NotIn.
                                      type: array
                                      maxItems: 100
                                      items:
                                        type: string
                                        maxLength: 63
                          namespaceSelector:
                            description: Namespaces.
                            type: object
                            properties:
                              matchLabels:
                                description: Labels that must all match.
                                type: object
                                maxProperties: 100
                                additionalProperties:
                                  type: string
                                  maxLength: 63
                              matchExpressions:
                                description: Requirements that must all hold.
                                type: array
                                maxItems: 100
                                items:
                                  type: object
                                  required:
                                    - key
                                    - operator
                                  properties:
                                    key:
                                      description: The label.
                                      type: string
                                      maxLength: 317
                                    operator:
                                      description: How the label is compared.
                                      type: string
                                      enum:
                                        - In
                                        - NotIn
                                        - Exists
                                        - DoesNotExist
                                    values:
                                      description: For In and NotIn.
                                      type: array
                                      maxItems: 100
                                      items:
                                        type: string
                                        maxLength: 63
                          ipBlock:
                            description: An address range.
                            type: object
                            required:
                              - cidr
                            properties:
                              cidr:
                                description: Such as 10.0.0.0/8.
                                type: string
                                minLength: 1
                                maxLength: 49
                              except:
                                description: Ranges to leave out.
                                type: array
                                maxItems: 100
                                items:
                                  type: string
                                  minLength: 1
                                  maxLength: 49
                    httpPeers:
                      description: 'Who may reach ports 8080 and 8443 (metrics and the console), besides brokers. Unset: every source. Empty: none.'
                      type: array
                      maxItems: 100
                      items:
                        type: object
                        properties:
                          podSelector:
                            description: Pods; in the Cluster's namespace unless namespaceSelector is set.
                            type: object
                            properties:
                              matchLabels:
                                description: Labels that must all match.
                                type: object
                                maxProperties: 100
                                additionalProperties:
                                  type: string
                                  maxLength: 63
                              matchExpressions:
                                description: Requirements that must all hold.
                                type: array
                                maxItems: 100
                                items:
                                  type: object
                                  required:
                                    - key
                                    - operator
                                  properties:
                                    key:
                                      description: The label.
                                      type: string
                                      maxLength: 317
                                    operator:
                                      description: How the label is compared.
                                      type: string
                                      enum:
                                        - In
                                        - NotIn
                                        - Exists
                                        - DoesNotExist
                                    values:
                                      description: For In and NotIn.
                                      type: array
                                      maxItems: 100
                                      items:
                                        type: string
                                        maxLength: 63
                          namespaceSelector:
                            description: Namespaces.
                            type: object
                            properties:
                              matchLabels:
                                description: Labels that must all match.
                                type: object
                                maxProperties: 100
                                additionalProperties:
                                  type: string
                                  maxLength: 63
                              matchExpressions:
                                description: Requirements that must all hold.
                                type: array
                                maxItems: 100
                                items:
                                  type: object
                                  required:
                                    - key
                                    - operator
                                  properties:
                                    key:
                                      description: The label.
                                      type: string
                                      maxLength: 317
                                    operator:
                                      description: How the label is compared.
                                      type: string
                                      enum:
                                        - In
                                        - NotIn
                                        - Exists
                                        - DoesNotExist
                                    values:
                                      description: For In and NotIn.
                                      type: array
                                      maxItems: 100
                                      items:
                                        type: string
                                        maxLength: 63
                          ipBlock:
                            description: An address range.
                            type: object
                            required:
                              - cidr
                            properties:
                              cidr:
                                description: Such as 10.0.0.0/8.
                                type: string
                                minLength: 1
                                maxLength: 49
                              except:
                                description: Ranges to leave out.
                                type: array
                                maxItems: 100
                                items:
                                  type: string
                                  minLength: 1
                                  maxLength: 49
            status:
              description: The observed state of the cluster.
              type: object
              default:
                conditions:
                  - type: Ready
                    status: Unknown
                    reason: WaitingForOperator
                    message: no operator has reconciled this Cluster yet. If that lasts, check that the operator runs, and that its chart's watchNamespaces includes this namespace
                    lastTransitionTime: 1970-01-01T00:00:00Z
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
                brokers:
                  description: The number of brokers, ready or not.
                  type: integer
                  format: int64
                readyBrokers:
                  description: The number of brokers serving clients.
                  type: integer
                  format: int64
                selector:
                  description: The label selector for broker pods.
                  type: string
                version:
                  description: The Ottla version, once all brokers run it.
                  type: string
                versionSummary:
                  description: 'The versions that the brokers run, for display: `old -> new` during a rollout.'
                  type: string
                volumeSizes:
                  description: 'With spec.storage.maxSize, by broker id: the largest capacity so far, up to maxSize. A replaced volume is expanded to it.'
                  type: object
                  additionalProperties:
                    type: string
                volumeReplacement:
                  description: The volume that the operator is replacing.
                  type: object
                  required:
                    - brokerId
                    - cause
                    - step
                    - since
                    - generation
                    - former
                  properties:
                    brokerId:
                      description: Its broker.
                      type: integer
                      format: int64
                    cause:
                      description: Why it is replaced.
                      type: string
                      enum:
                        - StorageClass
                        - NodeLost
                    step:
                      description: How far that is.
                      type: string
                      enum:
                        - Stopping
                        - Copying
                        - Reverting
                        - Reattaching
                        - Failed
                    since:
                      description: When the step began.
                      type: string
                    generation:
                      description: The metadata.generation at which the replacement began.
                      type: integer
                      format: int64
                    failure:
                      description: Why it is taken back.
                      type: string
                    former:
                      description: The volume before the replacement.
                      type: object
                      required:
                        - claimUid
                        - volumeName
                        - storageClassName
                        - size
                        - reclaimPolicy
                        - directoryId
                      properties:
                        claimUid:
                          description: The UID of its PVC.
                          type: string
                        volumeName:
                          description: Its PersistentVolume.
                          type: string
                        storageClassName:
                          description: Its StorageClass.
                          type: string
                        size:
                          description: Its size.
                          type: string
                        reclaimPolicy:
                          description: Its reclaim policy, which is Retain during the replacement.
                          type: string
                        directoryId:
                          description: The broker's directory id on it.
                          type: string
                lastValidConfig:
                  description: The configs that apply while spec.config is invalid.
                  type: object
                  x-kubernetes-map-type: atomic
                  additionalProperties:
                    type: string
                tieredStorageInUse:
                  description: Whether a broker has written to the bucket, which fixes its name and prefix.
                  type: boolean
                clusterId:
                  description: The Kafka cluster id.
                  type: string
                listeners:
                  description: The bootstrap address of each listener.
                  type: array
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - name
                  items:
                    type: object
                    required:
                      - name
                      - bootstrapServers
                    properties:
                      name:
                        description: The listener name.
                        type: string
                      bootstrapServers:
                        description: The value for `bootstrap.servers`.
                        type: string
                routeKinds:
                  description: The kinds of routes that the operator manages for the listeners.
                  type: array
                  items:
                    type: string
                    enum:
                      - TLSRoute
                      - Ingress
                      - Route
          x-kubernetes-validations:
            - rule: self.metadata.name.matches('^[a-z]([-a-z0-9]*[a-z0-9])?$') && size(self.metadata.name) <= 52
              message: the name of a Cluster begins with a letter, has no dots, and at most 52 characters
            - rule: "!oldSelf.?status.?tieredStorageInUse.orValue(false) || !has(oldSelf.spec.tieredStorage) || [self.spec.?tieredStorage.?s3.?bucket.orValue(''), self.spec.?tieredStorage.?s3.?prefix.orValue(''), self.spec.?tieredStorage.?gcs.?bucket.orValue(''), self.spec.?tieredStorage.?gcs.?prefix.orValue(''), self.spec.?tieredStorage.?azure.?account.orValue(''), self.spec.?tieredStorage.?azure.?container.orValue(''), self.spec.?tieredStorage.?azure.?prefix.orValue('')] == [oldSelf.spec.?tieredStorage.?s3.?bucket.orValue(''), oldSelf.spec.?tieredStorage.?s3.?prefix.orValue(''), oldSelf.spec.?tieredStorage.?gcs.?bucket.orValue(''), oldSelf.spec.?tieredStorage.?gcs.?prefix.orValue(''), oldSelf.spec.?tieredStorage.?azure.?account.orValue(''), oldSelf.spec.?tieredStorage.?azure.?container.orValue(''), oldSelf.spec.?tieredStorage.?azure.?prefix.orValue('')]"
              message: 'brokers have written to the bucket: spec.tieredStorage cannot be removed, and its bucket and prefix are immutable, as are an account and container'
      subresources:
        status: {}
        scale:
          specReplicasPath: .spec.brokers
          statusReplicasPath: .status.brokers
          labelSelectorPath: .status.selector
      additionalPrinterColumns:
        - name: Brokers
          type: integer
          jsonPath: .spec.brokers
        - name: Ready
          type: integer
          jsonPath: .status.readyBrokers
        - name: Version
          type: string
          jsonPath: .status.versionSummary
        - name: Progressing
          type: string
          jsonPath: .status.conditions[?(@.type=="Progressing")].status
        - name: Reason
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].reason
        - name: Incident
          type: string
          jsonPath: .status.conditions[?(@.type=="Degraded")].reason
        - name: Message
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].message
          priority: 1
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp

# The image of the operator and, where a Cluster names none, of the brokers.
image:
  # This name is not published and is never pulled, whatever pullPolicy says. Load the image onto the nodes, or name your own repository.
  repository: docker.io/ottla/ottla
  # Default: the chart's appVersion.
  tag: ''
  # sha256:...; takes precedence over the tag.
  digest: ''
  pullPolicy: IfNotPresent

# Pull secrets of the operator, and of brokers whose Cluster's template has none: [{name: ...}]. Each Secret must exist in the
# release's namespace and in every Cluster's.
imagePullSecrets: []

# The namespaces that the operator watches and may change. Empty means all. The namespaces of `cluster` and of its
# topicNamespaces are always included.
watchNamespaces: []

# The user and group ids of all pods. fixed: 65532. platform: none are set, so that the platform can assign them.
# auto: platform on OpenShift, fixed elsewhere.
userIds: auto

# HOST:PORT of the control plane, which must be in the API server's certificate. The operator and all brokers then bypass the
# kubernetes Service, which can return up to a minute after an outage. A change restarts the brokers.
apiServer: ''

# Lets the built-in role view read Ottla's resources, and edit and admin write Topics, Users, ClientQuotas, GroupConfigs,
# ConnectClusters, Connectors and Mirrors.
aggregatedRoles:
  enabled: true

operator:
  # One replica leads, and the others stand by.
  replicas: 2
  # Lets the operator get, create, patch and delete Secrets where it watches, which secured Clusters, all ConnectClusters and
  # Mirrors with a Secret need. Implied by cluster.security and cluster.mirrorHosts.
  manageSecrets: false
  # Lets the operator read, create, patch and delete TLSRoutes, Ingresses and OpenShift Routes where it watches, for listeners of those
  # types. A listener in cluster.listeners implies it for its own kind.
  manageRoutes: false
  # Lets the operator get StorageClasses and PersistentVolumes, to replace volumes. It may patch the volume of any PVC named
  # data-NAME-NUMBER in a watched namespace. Implied by cluster.healing and cluster.storage.replaceVolumes.
  manageVolumes: false
  # Deadline of a write to the Kubernetes API. It grows up to four times while writes are slow: see docs/operate/failures.md.
  apiWriteTimeoutMs: 3500
  # Requests and limits of the operator's container.
  resources:
    requests: { cpu: 50m, memory: 256Mi }
    limits: { memory: 512Mi }
  # This and the next five values apply to the operator's pods.
  priorityClassName: ''
  podAnnotations: {}
  podLabels: {}
  nodeSelector: {}
  tolerations: []
  affinity: {}
  # Overrides fields of the securityContext of the operator and hook pods. For brokers: cluster.template.spec.securityContext.
  podSecurityContext: {}

# A first Cluster. All values except enabled, name and namespace become its spec: kubectl explain cluster.spec.
# Leave cluster.brokers (3) unset if you use kubectl scale.
cluster:
  enabled: true
  name: ottla
  # Created if it does not exist, and never deleted. Keep the operator in another namespace: see docs/start/kubernetes.md.
  namespace: kafka
  storage:
    size: 10Gi
    # To expand volumes before they fill, set a limit: see docs/operate/scaling.md.
    # maxSize: 100Gi
  # To move replicas when disk use or traffic is uneven: see docs/operate/balancing.md.
  # balancing: { mode: Enabled }
  # To rebuild the replicas of a broker that stays down: see docs/operate/failures.md.
  # healing: { delaySeconds: 1800 }
  # To hold all changes, or to shut the brokers down: see docs/operate/maintenance.md.
  # paused: true
  # stopped: true
  # For tiered storage, name a bucket: see docs/use/tiered-storage.md.
  # tieredStorage: { s3: { bucket: my-bucket } } # or gcs, or azure
  # To restore a lost cluster from it, add tieredStorage.restoreFrom: see docs/operate/backup.md.
  # For Mirrors, list the addresses that they may connect to: see docs/security/kubernetes.md.
  # mirrorHosts: ['b-*.kafka.example.com:9093']
  # To decode records in the console, name a schema registry: see docs/use/schemas.md.
  # schemaRegistry: { url: 'https://registry.example.com', credentialsSecretName: registry-login }

# Saves the Cluster's resources, its Secrets and these values to the bucket of cluster.tieredStorage: see docs/operate/backup.md.
backup:
  # The age public keys to encrypt to. Setting one turns backups on.
  recipients: []
  # In cron's format.
  schedule: '17 * * * *'
  # Keeps this many of the latest backups, and the last one of as many days and recoveries.
  keep: 7
  # OttlaResourceBackupStale fires when the last complete backup is older. Change it together with the schedule.
  maxAgeHours: 3
  # For workload identity. Default: cluster.serviceAccountAnnotations.
  serviceAccountAnnotations: {}
  # Overrides the requests of 50m and 256Mi, and the limit of 1Gi. The job takes the operator's nodeSelector, tolerations and
  # podSecurityContext.
  resources: {}
  # Variables of the job's container, such as HTTPS_PROXY: [{name: ..., value: ...}]
  env: []
  # As for hooks.
  podAnnotations: {}
  podLabels: {}

crds:
  # Updates the CRDs before an upgrade, which Helm does not do. With false, apply the chart's crds/ yourself.
  upgrade: true

# The Jobs that run before an upgrade and an uninstall. They also take the operator's nodeSelector, tolerations and podSecurityContext.
hooks:
  # Overrides the requests of 50m and 192Mi, and the limit of 512Mi. A ResourceQuota may require limits.cpu.
  resources: {}
  # Turn sidecar injection off with these two: a Job does not finish while a sidecar runs.
  podAnnotations: {}
  podLabels: {}

# Gives Leases and partition updates their own priority level, so that a busy API server does not get brokers fenced.
apiPriority:
  enabled: true
  # That level's share of the API server's concurrency. Other levels have 20 to 100.
  concurrencyShares: 20
  # Clusters besides the chart's own, so that their brokers' Leases get the priority too: [{name: ..., namespace: ...}]
  clusters: []
  # true: other service accounts get the priority only for what failover needs, so that bulk Topic writes do not compete with it.
  strict: false

# Rejects deleting PartitionSlices, Brokers, the ClusterState and internal Topics, unless annotated with ottla.dev/allow-deletion=true.
# Also rejects invalid Topic configs while a broker of 0.1.0 remains.
metadataGuard:
  enabled: true

monitoring:
  # PodMonitors and a PrometheusRule need the CRDs of the Prometheus operator.
  podMonitor:
    enabled: false
    # The scrape interval.
    interval: 30s
    # For a Prometheus that selects PodMonitors by label: {release: prometheus}
    labels: {}
  alerts:
    enabled: false
    # Where you host docs/operate/monitoring.md. Each alert then has a runbook_url that links to its section.
    runbookUrl: ''
    # For a Prometheus that selects rules by label.
    labels: {}
  # ConfigMaps that Grafana's sidecar finds by their label.
  dashboards:
    enabled: false
    labels: { grafana_dashboard: '1' }
    annotations: {}

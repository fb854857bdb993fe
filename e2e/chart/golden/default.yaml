---
# Source: ottla/templates/cluster.yaml
apiVersion: v1
kind: Namespace
metadata:
  name: "kafka"
  annotations:
    # It holds the data.
    helm.sh/resource-policy: keep
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
---
# Source: ottla/templates/operator.yaml
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: ottla-operator
  namespace: "ottla-system"
  labels:
    app.kubernetes.io/name: ottla
    app.kubernetes.io/instance: ottla
    app.kubernetes.io/managed-by: Helm
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      app.kubernetes.io/name: ottla
      app.kubernetes.io/instance: ottla
      app.kubernetes.io/component: operator
---
# Source: ottla/templates/operator.yaml
apiVersion: v1
kind: ServiceAccount
metadata:
  name: ottla-operator
  namespace: "ottla-system"
  labels:
    app.kubernetes.io/name: ottla
    app.kubernetes.io/instance: ottla
    app.kubernetes.io/managed-by: Helm
---
# Source: ottla/templates/rbac.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: ottla-ottla-system-operator
  labels:
    app.kubernetes.io/name: ottla
    app.kubernetes.io/instance: ottla
    app.kubernetes.io/managed-by: Helm
rules:
  - apiGroups: [ottla.dev]
    resources: [clusters, connectclusters, connectors, mirrors]
    verbs: [get, list, watch]
  - apiGroups: [ottla.dev]
    resources: [clusters/finalizers, connectclusters/finalizers]
    verbs: [update]
  - apiGroups: [ottla.dev]
    resources: [topics, brokers, partitionslices, clusterstates, clientquotas, groupconfigs, volumereports, loadreports, clusterbalances, users]
    verbs: [get, list, watch, create, patch, delete]
  - apiGroups: [ottla.dev]
    resources: [clusters/status, topics/status, brokers/status, users/status, connectclusters/status, connectors, connectors/status, mirrors/status, clusterbalances/status]
    verbs: [patch]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [get, list, watch, create, patch, delete]
  # With OwnerReferencesPermissionEnforcement, adopting a restored object takes the right to delete it.
  - apiGroups: [apps]
    resources: [deployments]
    verbs: [get, create, patch, delete]
  - apiGroups: [apps]
    resources: [statefulsets]
    verbs: [get, list, watch, create, patch, delete]
  - apiGroups: ['']
    resources: [services, configmaps, serviceaccounts]
    verbs: [get, list, watch, create, patch, delete]
  - apiGroups: [policy]
    resources: [poddisruptionbudgets]
    verbs: [get, list, watch, create, patch, delete]
  - apiGroups: [networking.k8s.io]
    resources: [networkpolicies]
    verbs: [get, list, watch, create, patch, delete]
  - apiGroups: [rbac.authorization.k8s.io]
    resources: [roles, rolebindings]
    verbs: [get, list, watch, create, patch, delete]
  - apiGroups: ['']
    resources: [persistentvolumeclaims]
    verbs: [get, list, watch, patch, delete]
  - apiGroups: ['']
    resources: [limitranges]
    verbs: [list]
  - apiGroups: ['']
    resources: [pods]
    verbs: [get, list, watch, patch, delete]
  - apiGroups: ['']
    resources: [pods/status]
    verbs: [patch]
  - apiGroups: ['']
    resources: [pods/eviction]
    verbs: [create]
  - apiGroups: ['', events.k8s.io]
    resources: [events]
    verbs: [create, patch]
---
# Source: ottla/templates/rbac.yaml
# Zones of nodes, and whether a namespace is being deleted.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: ottla-ottla-system-operator-nodes
  labels:
    app.kubernetes.io/name: ottla
    app.kubernetes.io/instance: ottla
    app.kubernetes.io/managed-by: Helm
rules:
  - apiGroups: ['']
    resources: [nodes, namespaces]
    verbs: [get, list, watch]
  # Topics that are deleted with their CRD keep their data, and Users their credentials.
  - apiGroups: [apiextensions.k8s.io]
    resources: [customresourcedefinitions]
    resourceNames: [topics.ottla.dev, users.ottla.dev, connectclusters.ottla.dev]
    verbs: [get]
---
# Source: ottla/templates/user-roles.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: ottla-ottla-system-view
  labels:
    app.kubernetes.io/name: ottla
    app.kubernetes.io/instance: ottla
    app.kubernetes.io/managed-by: Helm
    rbac.authorization.k8s.io/aggregate-to-view: 'true'
rules:
  - apiGroups: [ottla.dev]
    resources: [clusters, topics, brokers, partitionslices, clusterstates, volumereports, loadreports, clusterbalances, clientquotas, groupconfigs, users, connectclusters, connectors, mirrors]
    verbs: [get, list, watch]
---
# Source: ottla/templates/user-roles.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: ottla-ottla-system-edit
  labels:
    app.kubernetes.io/name: ottla
    app.kubernetes.io/instance: ottla
    app.kubernetes.io/managed-by: Helm
    rbac.authorization.k8s.io/aggregate-to-edit: 'true'
rules:
  - apiGroups: [ottla.dev]
    resources: [topics, clientquotas, groupconfigs, users, connectclusters, connectclusters/scale, connectors, mirrors]
    verbs: [create, update, patch, delete]
---
# Source: ottla/templates/rbac.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: ottla-ottla-system-operator
  labels:
    app.kubernetes.io/name: ottla
    app.kubernetes.io/instance: ottla
    app.kubernetes.io/managed-by: Helm
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: ottla-ottla-system-operator }
subjects:
  - { kind: ServiceAccount, name: ottla-operator, namespace: "ottla-system" }
---
# Source: ottla/templates/rbac.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: ottla-ottla-system-operator-nodes
  labels:
    app.kubernetes.io/name: ottla
    app.kubernetes.io/instance: ottla
    app.kubernetes.io/managed-by: Helm
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: ottla-ottla-system-operator-nodes }
subjects:
  - { kind: ServiceAccount, name: ottla-operator, namespace: "ottla-system" }
---
# Source: ottla/templates/rbac.yaml
# Which replica of the operator leads.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: ottla-operator
  namespace: "ottla-system"
  labels:
    app.kubernetes.io/name: ottla
    app.kubernetes.io/instance: ottla
    app.kubernetes.io/managed-by: Helm
rules:
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [get, list, watch, create, patch]
---
# Source: ottla/templates/rbac.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: ottla-operator
  namespace: "ottla-system"
  labels:
    app.kubernetes.io/name: ottla
    app.kubernetes.io/instance: ottla
    app.kubernetes.io/managed-by: Helm
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: ottla-operator }
subjects:
  - { kind: ServiceAccount, name: ottla-operator, namespace: "ottla-system" }
---
# Source: ottla/templates/operator.yaml
apiVersion: apps/v1
kind: Deployment
metadata:
  name: ottla-operator
  namespace: "ottla-system"
  labels:
    app.kubernetes.io/name: ottla
    app.kubernetes.io/instance: ottla
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/component: operator
spec:
  replicas: 2
  selector:
    matchLabels:
      app.kubernetes.io/name: ottla
      app.kubernetes.io/instance: ottla
      app.kubernetes.io/component: operator
  template:
    metadata:
      labels:
        app.kubernetes.io/name: ottla
        app.kubernetes.io/instance: ottla
        app.kubernetes.io/component: operator
    spec:
      serviceAccountName: ottla-operator
      securityContext:
        runAsGroup: 65532
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile:
          type: RuntimeDefault
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
          - podAffinityTerm:
              labelSelector:
                matchLabels:
                  app.kubernetes.io/component: operator
                  app.kubernetes.io/instance: ottla
                  app.kubernetes.io/name: ottla
              topologyKey: kubernetes.io/hostname
            weight: 100
      tolerations:
        # A standby on a dead node is replaced after ten seconds rather than five minutes.
        - { key: node.kubernetes.io/not-ready, operator: Exists, effect: NoExecute, tolerationSeconds: 10 }
        - { key: node.kubernetes.io/unreachable, operator: Exists, effect: NoExecute, tolerationSeconds: 10 }
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: ottla
              app.kubernetes.io/instance: ottla
              app.kubernetes.io/component: operator
      containers:
        - name: operator
          image: docker.io/ottla/ottla:0.9.0
          imagePullPolicy: Never
          args: [operator]
          env:
            - name: POD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - name: POD_NAMESPACE
              valueFrom: { fieldRef: { fieldPath: metadata.namespace } }
            - name: OTTLA_IMAGE
              value: docker.io/ottla/ottla:0.9.0
            - name: OTTLA_USER_IDS
              value: fixed
            - name: OTTLA_WATCH_NAMESPACES
              value: ""
            # There may be other releases in this namespace.
            - { name: OTTLA_LEASE, value: ottla-operator }
            - { name: OTTLA_API_WRITE_TIMEOUT_MS, value: "3500" }
            # Long lists are garbage soon: little room for it keeps the process small.
            - { name: NODE_OPTIONS, value: --max-semi-space-size=2 }
          ports:
            - { name: http, containerPort: 8080 }
          startupProbe:
            httpGet: { path: /livez, port: http }
            periodSeconds: 1
            failureThreshold: 60
          livenessProbe:
            httpGet: { path: /livez, port: http }
            timeoutSeconds: 5
          readinessProbe:
            httpGet: { path: /readyz, port: http }
            periodSeconds: 5
            timeoutSeconds: 5
          resources:
            limits:
              memory: 512Mi
            requests:
              cpu: 50m
              memory: 256Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: tmp, mountPath: /tmp }
      volumes:
        - name: tmp
          emptyDir: {}
---
# Source: ottla/templates/cluster.yaml
apiVersion: ottla.dev/v1alpha1
kind: Cluster
metadata:
  name: ottla
  namespace: "kafka"
  labels:
    app.kubernetes.io/name: ottla
    app.kubernetes.io/instance: ottla
    app.kubernetes.io/managed-by: Helm
  annotations:
    ottla.dev/helm-brokers: "unset"
spec:
  storage:
    size: 10Gi
---
# Source: ottla/templates/api-priority.yaml
# A flow for each account, so that a hundred brokers can't hold up the operator, which elects leaders.
apiVersion: flowcontrol.apiserver.k8s.io/v1
kind: FlowSchema
metadata:
  name: ottla-ottla-system
  labels:
    app.kubernetes.io/name: ottla
    app.kubernetes.io/instance: ottla
    app.kubernetes.io/managed-by: Helm
spec:
  priorityLevelConfiguration: { name: ottla-ottla-system }
  matchingPrecedence: 500
  distinguisherMethod: { type: ByUser }
  rules:
    # For the brokers of any Cluster, whose accounts the chart does not know.
    - subjects:
        - kind: Group
          group: { name: system:serviceaccounts }
      resourceRules:
        - apiGroups: [ottla.dev]
          resources: ['*']
          verbs: ['*']
          namespaces: ['*']
    - subjects:
        - kind: ServiceAccount
          serviceAccount: { name: ottla-operator, namespace: "ottla-system" }
        - kind: ServiceAccount
          serviceAccount: { name: ottla-broker, namespace: "kafka" }
      # clusterScope matches lists and watches across all namespaces.
      resourceRules:
        - apiGroups: [ottla.dev]
          resources: ['*']
          verbs: ['*']
          namespaces: ['*']
          clusterScope: true
---
# Source: ottla/templates/api-priority.yaml
# The brokers of a Cluster share an account, so without flows of their own, renewals would queue behind all of their lists.
apiVersion: flowcontrol.apiserver.k8s.io/v1
kind: FlowSchema
metadata:
  name: ottla-ottla-system-leases
  labels:
    app.kubernetes.io/name: ottla
    app.kubernetes.io/instance: ottla
    app.kubernetes.io/managed-by: Helm
spec:
  priorityLevelConfiguration: { name: ottla-ottla-system }
  matchingPrecedence: 500
  distinguisherMethod: { type: ByUser }
  rules:
    - subjects:
        - kind: ServiceAccount
          serviceAccount: { name: ottla-operator, namespace: "ottla-system" }
        - kind: ServiceAccount
          serviceAccount: { name: ottla-broker, namespace: "kafka" }
      resourceRules:
        - apiGroups: [coordination.k8s.io]
          resources: [leases]
          verbs: ['*']
          namespaces: ['*']
          clusterScope: true
---
# Source: ottla/templates/api-priority.yaml
apiVersion: flowcontrol.apiserver.k8s.io/v1
kind: PriorityLevelConfiguration
metadata:
  name: ottla-ottla-system
  labels:
    app.kubernetes.io/name: ottla
    app.kubernetes.io/instance: ottla
    app.kubernetes.io/managed-by: Helm
spec:
  type: Limited
  limited:
    nominalConcurrencyShares: 20
    lendablePercent: 50
    limitResponse:
      type: Queue
      queuing: { queues: 16, handSize: 4, queueLengthLimit: 100 }
---
# Source: ottla/templates/metadata-guard.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: ottla-ottla-system
  labels:
    app.kubernetes.io/name: ottla
    app.kubernetes.io/instance: ottla
    app.kubernetes.io/managed-by: Helm
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [ottla.dev]
        apiVersions: ['*']
        resources: [partitionslices, clusterstates, brokers, topics]
        operations: [DELETE]
  matchConditions:
    - name: metadata-or-internal-topic
      expression: >-
        request.resource.resource != 'topics' ||
        oldObject.?spec.?topicName.orValue('') in ['__consumer_offsets', '__transaction_state']
    - name: by-people
      expression: >-
        !request.userInfo.username.startsWith('system:serviceaccount:kube-system:') &&
        request.userInfo.username != 'system:kube-controller-manager' &&
        request.userInfo.username != 'system:serviceaccount:ottla-system:ottla-operator'
  validations:
    # A namespace that is deleted goes with all that is in it.
    - expression: >-
        namespaceObject.status.phase == 'Terminating' ||
        oldObject.metadata.?annotations[?'ottla.dev/allow-deletion'].orValue('') == 'true'
      message: >-
        This object holds the cluster's metadata or an internal topic. To delete it anyway, annotate it first with
        ottla.dev/allow-deletion=true.
      reason: Forbidden
---
# Source: ottla/templates/metadata-guard.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: ottla-ottla-system
  labels:
    app.kubernetes.io/name: ottla
    app.kubernetes.io/instance: ottla
    app.kubernetes.io/managed-by: Helm
spec:
  policyName: ottla-ottla-system
  validationActions: [Deny]
---
# Source: ottla/templates/hooks.yaml
apiVersion: v1
kind: ServiceAccount
metadata:
  name: ottla-hook
  namespace: "ottla-system"
  labels:
    app.kubernetes.io/name: ottla
    app.kubernetes.io/instance: ottla
    app.kubernetes.io/managed-by: Helm
  annotations:
    helm.sh/hook: pre-delete
    helm.sh/hook-weight: "-10"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
---
# Source: ottla/templates/hooks.yaml
apiVersion: v1
kind: ServiceAccount
metadata:
  name: ottla-hook-crds
  namespace: "ottla-system"
  labels:
    app.kubernetes.io/name: ottla
    app.kubernetes.io/instance: ottla
    app.kubernetes.io/managed-by: Helm
  annotations:
    helm.sh/hook: pre-upgrade
    helm.sh/hook-weight: "-10"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
---
# Source: ottla/templates/hooks.yaml
apiVersion: v1
kind: ConfigMap
metadata:
  name: ottla-hook-crds
  namespace: "ottla-system"
  labels:
    app.kubernetes.io/name: ottla
    app.kubernetes.io/instance: ottla
    app.kubernetes.io/managed-by: Helm
  annotations:
    helm.sh/hook: pre-upgrade
    helm.sh/hook-weight: "-10"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
data:
  brokers.ottla.dev.yaml: ...
  clientquotas.ottla.dev.yaml: ...
  clusterbalances.ottla.dev.yaml: ...
  clusters.ottla.dev.yaml: ...
  clusterstates.ottla.dev.yaml: ...
  connectclusters.ottla.dev.yaml: ...
  connectors.ottla.dev.yaml: ...
  groupconfigs.ottla.dev.yaml: ...
  loadreports.ottla.dev.yaml: ...
  mirrors.ottla.dev.yaml: ...
  partitionslices.ottla.dev.yaml: ...
  topics.ottla.dev.yaml: ...
  users.ottla.dev.yaml: ...
  volumereports.ottla.dev.yaml: ...
---
# Source: ottla/templates/hooks.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: ottla-ottla-system-hook
  labels:
    app.kubernetes.io/name: ottla
    app.kubernetes.io/instance: ottla
    app.kubernetes.io/managed-by: Helm
  annotations:
    helm.sh/hook: pre-delete
    helm.sh/hook-weight: "-10"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
rules:
  - apiGroups: [ottla.dev]
    resources: [topics]
    verbs: [list, patch]
---
# Source: ottla/templates/hooks.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: ottla-ottla-system-hook-crds
  labels:
    app.kubernetes.io/name: ottla
    app.kubernetes.io/instance: ottla
    app.kubernetes.io/managed-by: Helm
  annotations:
    helm.sh/hook: pre-upgrade
    helm.sh/hook-weight: "-10"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
rules:
  - apiGroups: [apiextensions.k8s.io]
    resources: [customresourcedefinitions]
    verbs: [create]
  - apiGroups: [apiextensions.k8s.io]
    resources: [customresourcedefinitions]
    resourceNames:
      - brokers.ottla.dev
      - clientquotas.ottla.dev
      - clusterbalances.ottla.dev
      - clusters.ottla.dev
      - clusterstates.ottla.dev
      - connectclusters.ottla.dev
      - connectors.ottla.dev
      - groupconfigs.ottla.dev
      - loadreports.ottla.dev
      - mirrors.ottla.dev
      - partitionslices.ottla.dev
      - topics.ottla.dev
      - users.ottla.dev
      - volumereports.ottla.dev
    verbs: [get, patch]
---
# Source: ottla/templates/hooks.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: ottla-ottla-system-hook
  labels:
    app.kubernetes.io/name: ottla
    app.kubernetes.io/instance: ottla
    app.kubernetes.io/managed-by: Helm
  annotations:
    helm.sh/hook: pre-delete
    helm.sh/hook-weight: "-9"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: ottla-ottla-system-hook }
subjects:
  - { kind: ServiceAccount, name: ottla-hook, namespace: "ottla-system" }
---
# Source: ottla/templates/hooks.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: ottla-ottla-system-hook-crds
  labels:
    app.kubernetes.io/name: ottla
    app.kubernetes.io/instance: ottla
    app.kubernetes.io/managed-by: Helm
  annotations:
    helm.sh/hook: pre-upgrade
    helm.sh/hook-weight: "-9"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: ottla-ottla-system-hook-crds }
subjects:
  - { kind: ServiceAccount, name: ottla-hook-crds, namespace: "ottla-system" }
---
# Source: ottla/templates/hooks.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: ottla-hook
  namespace: "ottla-system"
  labels:
    app.kubernetes.io/name: ottla
    app.kubernetes.io/instance: ottla
    app.kubernetes.io/managed-by: Helm
  annotations:
    helm.sh/hook: pre-delete
    helm.sh/hook-weight: "-10"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
rules:
  - apiGroups: [apps]
    resources: [deployments/scale]
    resourceNames: [ottla-operator]
    verbs: [patch]
  - apiGroups: ['']
    resources: [pods]
    verbs: [list]
---
# Source: ottla/templates/hooks.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: ottla-hook
  namespace: "ottla-system"
  labels:
    app.kubernetes.io/name: ottla
    app.kubernetes.io/instance: ottla
    app.kubernetes.io/managed-by: Helm
  annotations:
    helm.sh/hook: pre-delete
    helm.sh/hook-weight: "-9"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: ottla-hook }
subjects:
  - { kind: ServiceAccount, name: ottla-hook, namespace: "ottla-system" }
---
# Source: ottla/templates/hooks.yaml
apiVersion: batch/v1
kind: Job
metadata:
  name: ottla-hook-pre-upgrade
  namespace: "ottla-system"
  labels:
    app.kubernetes.io/name: ottla
    app.kubernetes.io/instance: ottla
    app.kubernetes.io/managed-by: Helm
  annotations:
    helm.sh/hook: pre-upgrade
    helm.sh/hook-weight: "0"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  backoffLimit: 3
  activeDeadlineSeconds: 240
  template:
    metadata:
      labels:
        app.kubernetes.io/name: ottla
        app.kubernetes.io/component: hook
    spec:
      restartPolicy: Never
      serviceAccountName: ottla-hook-crds
      securityContext:
        runAsGroup: 65532
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: hook
          image: docker.io/ottla/ottla:0.9.0
          imagePullPolicy: Never
          args: [hook, pre-upgrade, /crds]
          volumeMounts:
            - { name: crds, mountPath: /crds }
          resources:
            limits:
              memory: 512Mi
            requests:
              cpu: 50m
              memory: 192Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
      volumes:
        - name: crds
          configMap: { name: ottla-hook-crds }
---
# Source: ottla/templates/hooks.yaml
apiVersion: batch/v1
kind: Job
metadata:
  name: ottla-hook-pre-delete
  namespace: "ottla-system"
  labels:
    app.kubernetes.io/name: ottla
    app.kubernetes.io/instance: ottla
    app.kubernetes.io/managed-by: Helm
  annotations:
    helm.sh/hook: pre-delete
    helm.sh/hook-weight: "0"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  backoffLimit: 3
  activeDeadlineSeconds: 240
  template:
    metadata:
      labels:
        app.kubernetes.io/name: ottla
        app.kubernetes.io/component: hook
    spec:
      restartPolicy: Never
      serviceAccountName: ottla-hook
      securityContext:
        runAsGroup: 65532
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: hook
          image: docker.io/ottla/ottla:0.9.0
          imagePullPolicy: Never
          args:
            - hook
            - pre-delete
            - ottla-system/ottla-operator
            - app.kubernetes.io/name=ottla,app.kubernetes.io/instance=ottla,app.kubernetes.io/component=operator
          resources:
            limits:
              memory: 512Mi
            requests:
              cpu: 50m
              memory: 192Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
---
# Source: ottla/templates/topic-guard-0.1.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: ottla-ottla-system-topic-guard
  labels:
    app.kubernetes.io/name: ottla
    app.kubernetes.io/instance: ottla
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/component: topic-guard
  annotations:
    helm.sh/hook: pre-upgrade
    helm.sh/hook-delete-policy: before-hook-creation
    helm.sh/hook-weight: "-10"
spec:
  failurePolicy: Ignore
  paramKind: { apiVersion: ottla.dev/v1alpha1, kind: Broker }
  matchConstraints:
    resourceRules:
      - { apiGroups: [ottla.dev], apiVersions: ['*'], resources: [topics], operations: [CREATE, UPDATE] }
  matchConditions:
    - name: outdated-broker
      expression: has(params.status) && has(params.status.version) && !has(params.status.topicSpecVersion)
    - name: of-the-topics-cluster
      expression: params.metadata.namespace == object.spec.?clusterNamespace.orValue(request.namespace)
  variables:
    - name: patterns
      expression: >-
        {
        'cleanup.policy': '((compact|delete)( *, *(compact|delete))*)?',
        'compression.gzip.level': '-1|[1-9]',
        'compression.type': 'uncompressed|zstd|lz4|snappy|gzip|producer',
        'errors.deadletterqueue.group.enable': '(?i)false',
        'follower.replication.throttled.replicas': '[*]|([0-9]+:[0-9]+( *, *[0-9]+:[0-9]+)*)?',
        'leader.replication.throttled.replicas': '[*]|([0-9]+:[0-9]+( *, *[0-9]+:[0-9]+)*)?',
        'message.timestamp.type': 'CreateTime|LogAppendTime',
        'min.cleanable.dirty.ratio': '0|0?[.][0-9]+|1([.]0*)?',
        'preallocate': '(?i)true|false',
        'remote.log.copy.disable': '(?i)false',
        'remote.log.delete.on.disable': '(?i)false',
        'remote.storage.enable': '(?i)false',
        'unclean.leader.election.enable': '(?i)true|false'
        }
    - name: ranges
      expression: >-
        {
        'compression.lz4.level': [1, 17],
        'compression.zstd.level': [-131072, 22],
        'delete.retention.ms': [0],
        'file.delete.delay.ms': [0],
        'flush.messages': [1],
        'flush.ms': [0],
        'index.interval.bytes': [0, 2147483647],
        'local.retention.bytes': [-2],
        'local.retention.ms': [-2],
        'max.compaction.lag.ms': [1],
        'max.message.bytes': [0, 2147483647],
        'message.timestamp.after.max.ms': [0],
        'message.timestamp.before.max.ms': [0],
        'min.compaction.lag.ms': [0],
        'min.insync.replicas': [1, 2147483647],
        'retention.bytes': [-9223372036854775807],
        'retention.ms': [-1],
        'segment.bytes': [1048576, 2147483647],
        'segment.index.bytes': [4, 2147483647],
        'segment.jitter.ms': [0],
        'segment.ms': [1]
        }
    - name: config
      expression: object.spec.?config.orValue({})
    - name: before
      expression: 'oldObject == null ? {} : oldObject.spec.?config.orValue({})'
    # A value that is already stored passes, so that finalizers can be removed. kubectl apply rounds the largest long to a double.
    - name: invalid
      expression: >-
        variables.config.filter(name, [variables.config[name]].all(value,
        !(name in variables.before && variables.before[name] == value) &&
        (type(value) == list || type(value) == map ||
        [type(value) == double && value == 9223372036854775807.0 ? '9223372036854775807' : string(value).trim()].all(text,
        !(name in variables.patterns && text.matches('^(' + variables.patterns[name] + ')$')) &&
        !(name in variables.ranges && text.matches('^([+-]?[0-9]{1,18}|[0-9]{19})$') &&
        (size(text) < 19 || text <= '9223372036854775807') && int(text) >= variables.ranges[name][0] &&
        (size(variables.ranges[name]) == 1 || int(text) <= variables.ranges[name][1]))))))
  validations:
    - expression: size(variables.invalid) == 0
      messageExpression: >-
        'spec.config: ' + string(variables.invalid[0]) + ' is not a topic config, or its value is invalid. ' +
        string(params.metadata.name) + ' runs Ottla 0.1.0, which could delete records or fail to start'
---
# Source: ottla/templates/topic-guard-0.1.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: ottla-ottla-system-topic-guard
  labels:
    app.kubernetes.io/name: ottla
    app.kubernetes.io/instance: ottla
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/component: topic-guard
  annotations:
    helm.sh/hook: pre-upgrade
    helm.sh/hook-delete-policy: before-hook-creation
    helm.sh/hook-weight: "-10"
spec:
  policyName: ottla-ottla-system-topic-guard
  validationActions: [Deny]
  paramRef:
    selector: {}
    parameterNotFoundAction: Allow
---
# Source: ottla/templates/topic-guard-0.1.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: ottla-ottla-system-topic-guard.kafka
  labels:
    app.kubernetes.io/name: ottla
    app.kubernetes.io/instance: ottla
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/component: topic-guard
  annotations:
    helm.sh/hook: pre-upgrade
    helm.sh/hook-delete-policy: before-hook-creation
    helm.sh/hook-weight: "-10"
spec:
  policyName: ottla-ottla-system-topic-guard
  validationActions: [Deny]
  paramRef:
    namespace: "kafka"
    selector: {}
    parameterNotFoundAction: Allow

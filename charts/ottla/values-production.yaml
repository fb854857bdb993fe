# A cluster with TLS, authentication and ACLs, and no plaintext port. See docs/security/kubernetes.md, which also has the steps
# for a cluster that already has clients: applied at once, these values lock them out.

# Confines the operator's RBAC, which includes Secrets, to these namespaces and those in cluster.topicNamespaces.
# Change it together with cluster.namespace.
watchNamespaces: [kafka]

cluster:
  namespace: kafka
  storage:
    size: 100Gi
  resources:
    requests: { cpu: '1', memory: 2Gi }
    limits: { memory: 2Gi }
  security:
    plaintext: Disabled
    authorization: Enforce
    # Nobody has this name until you create the User admin.
    superUsers: ['User:admin']
  listeners:
    - name: SECURE
      type: Internal
      port: 9093
      tls: {}
      authentication: [SCRAM-SHA-512, OAUTHBEARER]
  networkPolicy:
    # The Cluster's own namespace, and those with this label.
    kafkaPeers:
      - podSelector: {}
      - namespaceSelector:
          matchLabels: { ottla.dev/kafka-client: 'true' }
    # Metrics and the web console.
    httpPeers:
      - namespaceSelector:
          matchLabels: { kubernetes.io/metadata.name: monitoring }
  # Moves replicas when disk use or traffic is uneven:
  # balancing: { mode: Enabled }
  # Rebuilds the replicas of a broker that stays down, and replaces a local volume whose node was deleted:
  # healing: { delaySeconds: 1800 }
  # Namespaces that manage their own Topics and Users:
  # topicNamespaces:
  #   - { namespace: shop, topicPrefix: shop., users: true }

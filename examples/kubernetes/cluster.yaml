# Install the chart with cluster.enabled=false, then: kubectl apply -n kafka -f examples/kubernetes/
apiVersion: ottla.dev/v1alpha1
kind: Cluster
metadata:
  name: ottla
spec:
  brokers: 3
  storage:
    size: 10Gi
  resources:
    requests: { cpu: 0.5, memory: 256Mi }
  config:
    log.retention.hours: 72
    log.cleaner.min.cleanable.ratio: 0.4
    unclean.leader.election.enable: false
    transaction.state.log.replication.factor: 3
    transaction.state.log.min.isr: 2

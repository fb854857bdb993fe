# docs/operate/monitoring.md has a section for each. Series of brokers carry `namespace`, `ottla_cluster` and `pod`.
groups:
  - name: ottla-brokers
    rules:
      - alert: OttlaOfflinePartitions
        expr: max by (namespace, ottla_cluster) (kafka_controller_kafkacontroller_offlinepartitionscount) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: '{{ $value }} partitions of {{ $labels.ottla_cluster }} have no leader'
          description: >-
            They can be neither written nor read. Bring back the brokers that held them: look for pods that don't run
            (kubectl get pods -n {{ $labels.namespace }}) and for the reason in kubectl describe topic.
          runbook: docs/operate/monitoring.md#ottlaofflinepartitions

      - alert: OttlaUnderMinIsr
        expr: sum by (namespace, ottla_cluster) (kafka_server_replicamanager_underminisrpartitioncount) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: '{{ $value }} partitions of {{ $labels.ottla_cluster }} refuse producers with acks=all'
          description: >-
            Fewer replicas are in sync than min.insync.replicas asks for. Reading goes on. Bring back the brokers that are
            missing, or find out why they lag.
          runbook: docs/operate/monitoring.md#ottlaunderminisr

      - alert: OttlaHangingTransaction
        expr: sum by (namespace, ottla_cluster) (kafka_server_replicamanager_partitionswithlatetransactionscount) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: 'The last stable offset of {{ $value }} partitions of {{ $labels.ottla_cluster }} is stuck'
          description: >-
            A transaction has outlived transaction.max.timeout.ms. It blocks read_committed consumers and compaction.
          runbook: docs/operate/monitoring.md#ottlahangingtransaction

      - alert: OttlaUnderReplicated
        expr: sum by (namespace, ottla_cluster) (kafka_server_replicamanager_underreplicatedpartitions) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: '{{ $value }} partitions of {{ $labels.ottla_cluster }} are under-replicated'
          description: >-
            They are available, but some replicas are out of the ISR. A broker is down, lags, or is out of disk space: see the
            brokers dashboard.
          runbook: docs/operate/monitoring.md#ottlaunderreplicated

      - alert: OttlaBrokerDown
        expr: max by (namespace, ottla_cluster) (kafka_controller_kafkacontroller_fencedbrokercount) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $value }} brokers of {{ $labels.ottla_cluster }} are down'
          description: >-
            Others have taken over. The next failure may stop producers, so bring them back: kubectl get brokers,pods -n
            {{ $labels.namespace }}.
          runbook: docs/operate/monitoring.md#ottlabrokerdown

      - alert: OttlaBrokerRestarts
        expr: changes(process_start_time_seconds{ottla_cluster!=""}[30m]) > 2
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.pod }} has started {{ $value }} times in half an hour'
          description: >-
            Its previous log has the cause: kubectl logs --previous -n {{ $labels.namespace }} {{ $labels.pod }}. Out of memory shows in
            kubectl describe pod.
          runbook: docs/operate/monitoring.md#ottlabrokerrestarts

      - alert: OttlaRunningOutOfSpace
        expr: ottla_data_volume_free_bytes / ottla_data_volume_size_bytes < 0.15
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'The volume of {{ $labels.pod }} has {{ $value | humanizePercentage }} free'
          description: >-
            Producers are refused before it is full. Raise spec.storage.size of the Cluster, or keep less: retention.ms and
            retention.bytes of the largest topics, or local.retention.* of tiered ones.
          runbook: docs/operate/monitoring.md#ottlarunningoutofspace

      - alert: OttlaOfflineLogDirectory
        # The broker is restarted after about a minute, which must not hide the failure.
        expr: max_over_time(kafka_log_logmanager_offlinelogdirectorycount[5m]) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: 'The disk of {{ $labels.pod }} has failed'
          description: >-
            The broker serves nothing from it any more. Its log names the error; check the node's disk and the volume.
          runbook: docs/operate/monitoring.md#ottlaofflinelogdirectory

      - alert: OttlaUncleanElection
        # The counter alone misses an election before a new pod's first scrape. Older brokers have only the counter.
        expr: >-
          sum by (namespace, ottla_cluster) (increase(kafka_controller_controllerstats_uncleanleaderelections_total[15m])) > 0
          or
          time() - max by (namespace, ottla_cluster) (max_over_time(ottla_last_unclean_election_timestamp_seconds[15m])) < 900
        labels: { severity: critical }
        annotations:
          summary: 'Partitions of {{ $labels.ottla_cluster }} may have lost acknowledged records'
          description: >-
            An out-of-sync replica became leader, through unclean.leader.election.enable or a manual unclean election. The
            operator's log names the partitions.
          runbook: docs/operate/monitoring.md#ottlauncleanelection

      - alert: OttlaDamagedSegment
        expr: ottla_damaged_segments > 0
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.pod }} has damaged or unreadable records'
          description: >-
            Consumers, followers and uploads stop at the damage. The broker's log names the partition, the file and the offset.
          runbook: docs/operate/monitoring.md#ottladamagedsegment

      - alert: OttlaCompactionFails
        expr: kafka_log_logcleaner_deadthreadcount > 0 or kafka_log_logcleanermanager_uncleanable_partitions_count > 0
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.pod }} can not compact all of its logs'
          description: >-
            Compacted topics, committed offsets among them, grow until it works again. The log cleaner keeps retrying; the
            broker's log names the partition and the error.
          runbook: docs/operate/monitoring.md#ottlacompactionfails

      - alert: OttlaProducersEvicted
        expr: increase(ottla_producer_states_evicted_total[15m]) > 0
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.pod }} forgot idle producers for lack of memory'
          description: >-
            A late retry of such a producer is stored twice. Reuse producers, lower producer.id.expiration.ms, or add memory.
          runbook: docs/operate/monitoring.md#ottlaproducersevicted

      - alert: OttlaScrapeProblem
        expr: up{ottla_cluster!=""} == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'Prometheus gets no metrics from {{ $labels.pod }}'
          description: >-
            Other alerts are blind for this broker. It is starting, hangs, or its port 8080 can't be reached from Prometheus.
          runbook: docs/operate/monitoring.md#ottlascrapeproblem

  - name: ottla-traffic
    rules:
      - alert: OttlaConsumerGroupLag
        # Lag over pace: the seconds that the group needs to catch up. A group that stands still needs for ever.
        expr: >-
          max by (namespace, ottla_cluster, consumergroup, topic) (
            kafka_consumergroup_lag_sum / rate(kafka_consumergroup_current_offset_sum[10m])
          ) > 600
          and on (namespace, ottla_cluster, consumergroup)
          max by (namespace, ottla_cluster, consumergroup) (kafka_consumergroup_members) > 0
          or max by (namespace, ottla_cluster, consumergroup, topic) (ottla_consumergroup_stalled_partitions{reason="NoProgress"})
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'The group {{ $labels.consumergroup }} is far behind in {{ $labels.topic }}'
          description: >-
            At its current rate it needs more than ten minutes to catch up, or it has stopped in a partition, which
            `ottla cluster status` names. Look at the logs of its members first; if they are busy, add members, up to the number of partitions.
          runbook: docs/operate/monitoring.md#ottlaconsumergrouplag

      - alert: OttlaGroupNotCommitting
        expr: max by (namespace, ottla_cluster, consumergroup, topic) (ottla_consumergroup_stalled_partitions{reason="NoCommit"})
        labels: { severity: warning }
        annotations:
          summary: 'The group {{ $labels.consumergroup }} has never committed in {{ $value }} partitions of {{ $labels.topic }}'
          description: >-
            Records arrived there over ten minutes ago, and no lag metric counts them. Look at the logs of its members. Silence
            this alert for a group that stores its offsets elsewhere.
          runbook: docs/operate/monitoring.md#ottlagroupnotcommitting

      - alert: OttlaShareGroupLag
        expr: >-
          max by (namespace, ottla_cluster, sharegroup, topic) (
            ottla_sharegroup_lag_sum / rate(ottla_sharegroup_start_offset_sum[10m])
          ) > 600
          and on (namespace, ottla_cluster, sharegroup)
          max by (namespace, ottla_cluster, sharegroup) (ottla_sharegroup_members) > 0
          or max by (namespace, ottla_cluster, sharegroup, topic) (ottla_sharegroup_stalled_partitions{reason!="UnknownStart"})
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'The share group {{ $labels.sharegroup }} is far behind in {{ $labels.topic }}'
          description: >-
            At its current rate it needs more than ten minutes to catch up, or it has stopped in a partition. If many records are redelivered,
            check the workers' logs. Otherwise add workers.
          runbook: docs/operate/monitoring.md#ottlasharegrouplag

      - alert: OttlaDeadLettersBlocked
        expr: >-
          max by (namespace, ottla_cluster, sharegroup, topic) (
            ottla_sharegroup_pending_dead_letters > 0
            unless on (namespace, ottla_cluster, sharegroup, topic, partition)
            increase(ottla_sharegroup_dead_lettered_records_total[5m]) > 0
          )
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'Dead letters of {{ $labels.sharegroup }} from {{ $labels.topic }} cannot be written'
          description: >-
            The records are kept, and delivery stops once the partition reaches its lock limit. The log of the partition's leader
            has the reason, such as a missing topic or ACL.
          runbook: docs/operate/monitoring.md#ottladeadlettersblocked

      - alert: OttlaDeliveryLimitReached
        # The second term covers a counter that is above zero at its first scrape.
        expr: >-
          sum by (namespace, ottla_cluster, sharegroup, topic) (
            increase(ottla_sharegroup_exhausted_records_total[15m]) > 0
            or (ottla_sharegroup_exhausted_records_total > 0 unless ottla_sharegroup_exhausted_records_total offset 15m)
          )
        labels: { severity: info }
        annotations:
          summary: 'The share group {{ $labels.sharegroup }} gave up on records of {{ $labels.topic }}'
          description: >-
            Records reached the delivery limit and are not delivered again. Look for them in the group's dead-letter topic, and for
            the cause in the workers' logs.
          runbook: docs/operate/monitoring.md#ottladeliverylimitreached

      - alert: OttlaNoMessages
        expr: >-
          sum by (namespace, ottla_cluster) (
            rate(kafka_server_brokertopicmetrics_messagesin_total{topic!~"__.+"}[15m])
          ) == 0
          and
          sum by (namespace, ottla_cluster) (
            rate(kafka_server_brokertopicmetrics_messagesin_total{topic!~"__.+"}[1h] offset 15m)
          ) > 0
          unless on (namespace) ottla_operator_cluster_stopped == 1
        labels: { severity: info }
        annotations:
          summary: 'Nobody writes to {{ $labels.ottla_cluster }} any more'
          description: >-
            No record was produced for fifteen minutes, although some were in the hour before. If that is unexpected, check that
            the producers are running and can reach the brokers.
          runbook: docs/operate/monitoring.md#ottlanomessages

  - name: ottla-tiered-storage
    rules:
      - alert: OttlaUploadLag
        expr: >-
          max by (namespace, ottla_cluster, topic) (
            ottla_tiered_upload_lag_seconds - ignoring (topic) group_left () ottla_tiered_upload_interval_seconds
          ) > 600
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'Uploads of {{ $labels.topic }} in {{ $labels.ottla_cluster }} are {{ $value | humanizeDuration }} overdue'
          description: >-
            Records stay on the volumes until they are uploaded, and a restore from the bucket would lack them. The store is
            failing or too slow, or uploads are throttled.
          runbook: docs/operate/monitoring.md#ottlauploadlag

      - alert: OttlaTieredStorageFails
        # The range bridges the moments in which a request succeeds, or fails for another reason.
        expr: max by (namespace, ottla_cluster, reason) (max_over_time(ottla_tiered_problem{reason!="Fenced"}[2m]))
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'Tiered storage of {{ $labels.ottla_cluster }} fails: {{ $labels.reason }}'
          description: >-
            Uploads or reads of old records fail, and the volumes may fill. The Cluster's conditions have the error: kubectl
            describe clusters -n {{ $labels.namespace }}.
          runbook: docs/operate/monitoring.md#ottlatieredstoragefails

      - alert: OttlaBucketBackupStale
        expr: min by (namespace, ottla_cluster) (ottla_tiered_backup_age_seconds - ottla_tiered_backup_interval_seconds) > 900
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'The metadata backup of {{ $labels.ottla_cluster }} is {{ $value | humanizeDuration }} overdue'
          description: >-
            A restore from the bucket would lack newer topics, configs and group offsets. The brokers' logs have the error.
          runbook: docs/operate/monitoring.md#ottlabucketbackupstale

      - alert: OttlaResourceBackupStale
        expr: min by (namespace, ottla_cluster) (ottla_resource_backup_age_seconds - ottla_resource_backup_max_age_seconds) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'The bucket of {{ $labels.ottla_cluster }} has no recent, complete backup of its resources and Secrets'
          description: >-
            A restore would lack newer Users, ACLs, credentials and Connectors. The log of the backup job, in the operator's
            namespace, has the cause.
          runbook: docs/operate/monitoring.md#ottlaresourcebackupstale

      - alert: OttlaBucketFenced
        expr: max by (namespace, ottla_cluster) (ottla_tiered_problem{reason="Fenced"})
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: 'Another cluster has taken over the bucket of {{ $labels.ottla_cluster }}'
          description: >-
            It was restored from this cluster's bucket. This cluster no longer uploads, so what clients write to it reaches
            neither the bucket nor the restored cluster.
          runbook: docs/operate/monitoring.md#ottlabucketfenced

  - name: ottla-mirroring
    rules:
      - alert: OttlaMirrorFails
        # The range bridges the moments in which a request succeeds, or fails for another reason.
        expr: >-
          max by (namespace, ottla_cluster, mirror, reason)
          (max_over_time(ottla_mirror_problem{reason!~"Diverged|Stale|SourceGone|SourceAdvanced"}[2m]))
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'The Mirror {{ $labels.mirror }} fails: {{ $labels.reason }}'
          description: >-
            Brokers keep retrying, and the copy falls behind. The status has the error: ottla mirror status {{ $labels.mirror }}
            -n {{ $labels.namespace }}.
          runbook: docs/operate/monitoring.md#ottlamirrorfails

      - alert: OttlaMirrorStopped
        expr: >-
          max by (namespace, ottla_cluster, mirror, topic, reason)
          (ottla_mirror_problem{reason=~"Diverged|Stale|SourceGone|SourceAdvanced"})
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: 'The Mirror {{ $labels.mirror }} no longer copies {{ $labels.topic }}: {{ $labels.reason }}'
          description: >-
            The copy keeps its records, but differs from the source, and that needs your decision: ottla mirror status
            {{ $labels.mirror }} -n {{ $labels.namespace }}.
          runbook: docs/operate/monitoring.md#ottlamirrorstopped

      - alert: OttlaMirrorLag
        # A copy that has never caught up has no age.
        expr: >-
          sum by (namespace, ottla_cluster, mirror, topic)
          (ottla_mirror_partitions unless ottla_mirror_caught_up_age_seconds < 60)
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'The copy of {{ $labels.topic }} has been behind its source for over ten minutes'
          description: >-
            A failover would lose the records that are not copied yet. The status shows the lag: ottla mirror status
            {{ $labels.mirror }} -n {{ $labels.namespace }}.
          runbook: docs/operate/monitoring.md#ottlamirrorlag

      - alert: OttlaMirrorLostRecords
        # The count starts anew with each leader, so an increase can precede the first scrape.
        expr: >-
          sum by (namespace, ottla_cluster, mirror, topic) (increase(ottla_mirror_lost_offsets_total[15m]) > 0
          or (ottla_mirror_lost_offsets_total > 0 unless ottla_mirror_lost_offsets_total offset 15m))
        labels: { severity: critical }
        annotations:
          summary: 'The source deleted records of {{ $labels.topic }} before they were copied'
          description: >-
            The copy continues after them. Raise the topic's retention on the source, or let the Mirror {{ $labels.mirror }} copy faster.
          runbook: docs/operate/monitoring.md#ottlamirrorlostrecords

      - alert: OttlaMirrorOffsetsStale
        expr: max by (namespace, ottla_cluster, mirror) (ottla_mirror_group_offsets_age_seconds) > 300
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: 'The group offsets of the Mirror {{ $labels.mirror }} are {{ $value | humanizeDuration }} old'
          description: >-
            After a failover, groups would process that much again, and a planned promotion cannot finish: ottla mirror status
            {{ $labels.mirror }} -n {{ $labels.namespace }}.
          runbook: docs/operate/monitoring.md#ottlamirroroffsetsstale

  - name: ottla-operator
    rules:
      - alert: OttlaNoOperator
        expr: absent(ottla_operator_leader == 1)
        for: 3m
        labels: { severity: critical }
        annotations:
          summary: No operator replica holds the leader Lease
          description: >-
            Brokers keep serving, but there is no leader failover, and topics cannot be created or changed. Check the
            operator's pods: kubectl get pods -A -l app.kubernetes.io/name=ottla,app.kubernetes.io/component=operator.
          runbook: docs/operate/monitoring.md#ottlanooperator

      - alert: OttlaNoBrokers
        # Pending pods are not scrape targets, so this starts from the operator's list of Clusters.
        expr: >-
          sum by (namespace) (ottla_operator_clusters{ready="false"}) > 0
          unless on (namespace) kafka_brokers
          unless on (namespace) ottla_operator_cluster_stopped == 1
        for: 3m
        labels: { severity: critical }
        annotations:
          summary: 'No broker in {{ $labels.namespace }} is running'
          description: >-
            The Cluster is not ready and no broker reports metrics, so the broker alerts cannot fire. Check why the pods are
            pending or failing: kubectl describe pods -n {{ $labels.namespace }}.
          runbook: docs/operate/monitoring.md#ottlanobrokers

      - alert: OttlaApiContactLost
        expr: ottla_broker_api_contact_age_seconds > 30 or ottla_operator_api_contact_age_seconds > 30
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.pod }} has had no contact with the Kubernetes API for {{ $value | humanizeDuration }}'
          description: >-
            If all pods report this, there is no failover: do not restart brokers or drain nodes. The pod's log has the error.
            Check the control plane, admission webhooks, RBAC and the node's network.
          runbook: docs/operate/monitoring.md#ottlaapicontactlost

      - alert: OttlaFailoverBlocked
        # OttlaBrokerDown and OttlaUnderMinIsr stay silent: they read metadata, which stands still without the API.
        # A broker on a node that is cut off reports both too, but its peers still have contact.
        expr: >-
          max by (namespace, ottla_cluster) (ottla_broker_unreachable_peers) > 0
          and
          min by (namespace, ottla_cluster) (ottla_broker_api_contact_age_seconds) > 15
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: 'A broker of {{ $labels.ottla_cluster }} is unreachable while the Kubernetes API is down'
          description: >-
            Producers with acks=all, offset commits and transactions stall on its partitions until the API returns. Restore the
            control plane first, and restart no broker.
          runbook: docs/operate/monitoring.md#ottlafailoverblocked

      - alert: OttlaNodeDown
        expr: >-
          max by (namespace, broker_pod, broker_node) (
            ottla_operator_broker_incident{reason=~"NodeNotReady|Unreachable"}
          ) > 0
          unless on (namespace) ottla_operator_cluster_stopped == 1
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.broker_pod }} on node {{ $labels.broker_node }} is unreachable'
          description: >-
            The node is down or cut off. Check it: kubectl describe node {{ $labels.broker_node }}.
          runbook: docs/operate/monitoring.md#ottlanodedown

      - alert: OttlaBrokerIsolated
        expr: >-
          max by (namespace, broker_pod, broker_node, reason) (
            ottla_operator_broker_incident{reason=~"Isolated|PeersUnreachable"}
          ) > 0
          unless on (namespace) ottla_operator_cluster_stopped == 1
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.broker_pod }} on node {{ $labels.broker_node }} is cut off from other brokers'
          description: >-
            Check NetworkPolicies, DNS and the node network. kubectl get brokers -o wide -n {{ $labels.namespace }} names the peers.
          runbook: docs/operate/monitoring.md#ottlabrokerisolated

      - alert: OttlaBrokerLeaseExpired
        expr: >-
          max by (namespace, broker_pod, broker_node, reason) (
            ottla_operator_broker_incident{reason=~"ApiUnreachable|LeaseExpired|DiskFailed"}
          ) > 0
          unless on (namespace) ottla_operator_cluster_stopped == 1
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.broker_pod }} on node {{ $labels.broker_node }} does not renew its Lease ({{ $labels.reason }})'
          description: >-
            The pod is reported as running. See kubectl logs -n {{ $labels.namespace }} {{ $labels.broker_pod }}.
          runbook: docs/operate/monitoring.md#ottlabrokerleaseexpired

      - alert: OttlaDiskFull
        expr: >-
          max by (namespace, broker_pod, broker_node) (
            ottla_operator_broker_incident{reason=~"DiskFull"}
          ) > 0
          unless on (namespace) ottla_operator_cluster_stopped == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: 'The disk of {{ $labels.broker_pod }} on node {{ $labels.broker_node }} is full'
          description: >-
            The broker refuses producers. Raise spec.storage.size of the Cluster, or reduce retention.
          runbook: docs/operate/monitoring.md#ottladiskfull

      - alert: OttlaVolumeNotExpanded
        expr: >-
          max by (namespace, broker_pod, broker_node) (
            ottla_operator_broker_incident{reason=~"VolumeResizeFailed|VolumeResizePending"}
          ) > 0
          unless on (namespace) ottla_operator_cluster_stopped == 1
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: 'The volume of {{ $labels.broker_pod }} on node {{ $labels.broker_node }} has not grown'
          description: >-
            Its expansion failed or is stuck. See kubectl describe pvc -n {{ $labels.namespace }} data-{{ $labels.broker_pod }}.
          runbook: docs/operate/monitoring.md#ottlavolumenotexpanded

      - alert: OttlaVolumeCannotGrow
        expr: >-
          max by (namespace, broker_pod, broker_node, reason) (
            ottla_operator_broker_incident{reason=~"VolumeAtMaxSize|VolumeExpansionRefused|FileSystemNotExpanded"}
          ) > 0
          unless on (namespace) ottla_operator_cluster_stopped == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'The volume of {{ $labels.broker_pod }} needs to grow and cannot ({{ $labels.reason }})'
          description: >-
            See the VolumesExpandable condition: kubectl describe cluster.ottla.dev -n {{ $labels.namespace }}.
          runbook: docs/operate/monitoring.md#ottlavolumecannotgrow

      - alert: OttlaCollocatedReplicas
        expr: >-
          max by (namespace) (ottla_operator_collocated_partitions) > 0
          unless on (namespace) ottla_operator_cluster_stopped == 1
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: '{{ $value }} partitions in {{ $labels.namespace }} have two replicas on one node'
          description: >-
            Another node is free, but they have not been moved. See the CollocatedReplicas condition in
            kubectl describe clusters -n {{ $labels.namespace }}.
          runbook: docs/operate/monitoring.md#ottlacollocatedreplicas

      - alert: OttlaUnbalanced
        expr: >-
          max by (namespace) (ottla_operator_balanced) == 0
          unless on (namespace) ottla_operator_cluster_stopped == 1
        for: 12h
        labels: { severity: info }
        annotations:
          summary: 'The brokers in {{ $labels.namespace }} have been unevenly loaded for 12 hours'
          description: >-
            One broker will reach its limits before the others. Preview the moves, and what prevents them: ottla rebalance
            -n {{ $labels.namespace }}.
          runbook: docs/operate/monitoring.md#ottlaunbalanced

      - alert: OttlaCertificateExpiring
        expr: min by (namespace, ottla_cluster, listener) (ottla_tls_certificate_expiry_timestamp_seconds) - time() < 7 * 86400
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: 'The certificate of listener {{ $labels.listener }} in {{ $labels.namespace }} expires within 7 days'
          description: >-
            It was not renewed, and connections will fail. See kubectl describe clusters -n {{ $labels.namespace }}.
          runbook: docs/operate/monitoring.md#ottlacertificateexpiring

      - alert: OttlaNotReady
        expr: >-
          (sum by (namespace) (ottla_operator_clusters{ready="false"}) > 0
          or sum by (namespace) (ottla_operator_topics{ready="false"}) > 0)
          unless on (namespace) ottla_operator_cluster_stopped == 1
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: 'Clusters or topics in {{ $labels.namespace }} are not ready'
          description: >-
            Their conditions say what is wrong and what to do: kubectl describe clusters,topics -n {{ $labels.namespace }}.
          runbook: docs/operate/monitoring.md#ottlanotready

      - alert: OttlaConnectorNotReady
        # The range bridges the moments in which a restarted task runs.
        expr: >-
          max by (namespace, connector, reason) (max_over_time(ottla_operator_connector_status{ready="false"}[2m]))
          unless on (namespace) ottla_operator_cluster_stopped == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'Connector {{ $labels.connector }} in {{ $labels.namespace }} is not ready: {{ $labels.reason }}'
          description: >-
            Its status has the task states and the cause: kubectl describe connector {{ $labels.connector }} -n {{ $labels.namespace }}.
          runbook: docs/operate/monitoring.md#ottlaconnectornotready

      - alert: OttlaReconciliationFails
        expr: >-
          sum by (controller) (rate(ottla_operator_reconciliations_failed_total[10m]))
          / sum by (controller) (rate(ottla_operator_reconciliations_total[10m])) > 0.5
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: 'Most reconciles of the controller {{ $labels.controller }} fail'
          description: >-
            The operator keeps retrying. Its log has the errors; the usual causes are a busy API server and missing RBAC permissions.
          runbook: docs/operate/monitoring.md#ottlareconciliationfails

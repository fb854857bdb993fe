/** All APIs of a broker, each with its authorization rule: what is listed here is what ApiVersions advertises. */
import type { ApiHandler } from '../network/api-handler.ts'
import type { BrokerContext } from './support/broker-context.ts'
import { produceHandler } from './00-produce.ts'
import { fetchHandler } from './01-fetch.ts'
import { listOffsetsHandler } from './02-list-offsets.ts'
import { metadataHandler } from './03-metadata.ts'
import { offsetCommitHandler } from './08-offset-commit.ts'
import { offsetFetchHandler } from './09-offset-fetch.ts'
import { findCoordinatorHandler } from './10-find-coordinator.ts'
import { joinGroupHandler } from './11-join-group.ts'
import { heartbeatHandler } from './12-heartbeat.ts'
import { leaveGroupHandler } from './13-leave-group.ts'
import { syncGroupHandler } from './14-sync-group.ts'
import { describeGroupsHandler } from './15-describe-groups.ts'
import { listGroupsHandler } from './16-list-groups.ts'
import { saslHandshakeHandler } from './17-sasl-handshake.ts'
import { apiVersionsHandler } from './18-api-versions.ts'
import { createTopicsHandler } from './19-create-topics.ts'
import { deleteTopicsHandler } from './20-delete-topics.ts'
import { deleteRecordsHandler } from './21-delete-records.ts'
import { initProducerIdHandler } from './22-init-producer-id.ts'
import { offsetForLeaderEpochHandler } from './23-offset-for-leader-epoch.ts'
import { addPartitionsToTxnHandler } from './24-add-partitions-to-txn.ts'
import { addOffsetsToTxnHandler } from './25-add-offsets-to-txn.ts'
import { endTxnHandler } from './26-end-txn.ts'
import { writeTxnMarkersHandler } from './27-write-txn-markers.ts'
import { txnOffsetCommitHandler } from './28-txn-offset-commit.ts'
import { describeAclsHandler } from './29-describe-acls.ts'
import { createAclsHandler } from './30-create-acls.ts'
import { deleteAclsHandler } from './31-delete-acls.ts'
import { describeConfigsHandler } from './32-describe-configs.ts'
import { alterConfigsHandler } from './33-alter-configs.ts'
import { alterReplicaLogDirsHandler } from './34-alter-replica-log-dirs.ts'
import { describeLogDirsHandler } from './35-describe-log-dirs.ts'
import { saslAuthenticateHandler } from './36-sasl-authenticate.ts'
import { createPartitionsHandler } from './37-create-partitions.ts'
import { createDelegationTokenHandler } from './38-create-delegation-token.ts'
import { renewDelegationTokenHandler } from './39-renew-delegation-token.ts'
import { expireDelegationTokenHandler } from './40-expire-delegation-token.ts'
import { describeDelegationTokenHandler } from './41-describe-delegation-token.ts'
import { deleteGroupsHandler } from './42-delete-groups.ts'
import { electLeadersHandler } from './43-elect-leaders.ts'
import { incrementalAlterConfigsHandler } from './44-incremental-alter-configs.ts'
import { alterPartitionReassignmentsHandler } from './45-alter-partition-reassignments.ts'
import { listPartitionReassignmentsHandler } from './46-list-partition-reassignments.ts'
import { offsetDeleteHandler } from './47-offset-delete.ts'
import { describeClientQuotasHandler } from './48-describe-client-quotas.ts'
import { alterClientQuotasHandler } from './49-alter-client-quotas.ts'
import { describeUserScramCredentialsHandler } from './50-describe-user-scram-credentials.ts'
import { alterUserScramCredentialsHandler } from './51-alter-user-scram-credentials.ts'
import { describeQuorumHandler } from './55-describe-quorum.ts'
import { describeClusterHandler } from './60-describe-cluster.ts'
import { describeProducersHandler } from './61-describe-producers.ts'
import { unregisterBrokerHandler } from './64-unregister-broker.ts'
import { describeTransactionsHandler } from './65-describe-transactions.ts'
import { listTransactionsHandler } from './66-list-transactions.ts'
import { consumerGroupHeartbeatHandler } from './68-consumer-group-heartbeat.ts'
import { consumerGroupDescribeHandler } from './69-consumer-group-describe.ts'
import { listConfigResourcesHandler } from './74-list-config-resources.ts'
import { describeTopicPartitionsHandler } from './75-describe-topic-partitions.ts'
import { shareGroupHeartbeatHandler } from './76-share-group-heartbeat.ts'
import { shareGroupDescribeHandler } from './77-share-group-describe.ts'
import { shareFetchHandler } from './78-share-fetch.ts'
import { shareAcknowledgeHandler } from './79-share-acknowledge.ts'
import { readShareGroupStateHandler } from './84-read-share-group-state.ts'
import { writeShareGroupStateHandler } from './85-write-share-group-state.ts'
import { streamsGroupHeartbeatHandler } from './88-streams-group-heartbeat.ts'
import { streamsGroupDescribeHandler } from './89-streams-group-describe.ts'
import { describeShareGroupOffsetsHandler } from './90-describe-share-group-offsets.ts'
import { alterShareGroupOffsetsHandler } from './91-alter-share-group-offsets.ts'
import { deleteShareGroupOffsetsHandler } from './92-delete-share-group-offsets.ts'
import * as clusterRules from './rules/cluster-rules.ts'
import * as groupRules from './rules/group-rules.ts'
import * as recordRules from './rules/record-rules.ts'
import * as shareGroupRules from './rules/share-group-rules.ts'
import * as topicRules from './rules/topic-rules.ts'
import * as transactionRules from './rules/transaction-rules.ts'
import { unrestricted, withRule, type Rule } from './rules/rule.ts'
import { withTopicNames } from './support/topic-ids.ts'

export function createHandlers(broker: BrokerContext): readonly ApiHandler[] {
  const apis: readonly (readonly [ApiHandler, Rule])[] = [
    [produceHandler(broker), recordRules.produce],
    [fetchHandler(broker), recordRules.fetch],
    [listOffsetsHandler(broker), recordRules.listOffsets],
    [metadataHandler(broker), topicRules.metadata],
    [offsetCommitHandler(broker), groupRules.offsetCommit],
    [offsetFetchHandler(broker), groupRules.offsetFetch],
    [findCoordinatorHandler(broker), groupRules.findCoordinator],
    [joinGroupHandler(broker), groupRules.joinGroup],
    [heartbeatHandler(broker), groupRules.heartbeat],
    [leaveGroupHandler(broker), groupRules.leaveGroup],
    [syncGroupHandler(broker), groupRules.syncGroup],
    [describeGroupsHandler(broker), groupRules.describeGroups],
    [listGroupsHandler(broker), groupRules.listGroups],
    [saslHandshakeHandler(), unrestricted],
    [apiVersionsHandler(() => handlers, broker.features), unrestricted],
    [createTopicsHandler(broker), topicRules.createTopics],
    [deleteTopicsHandler(broker), topicRules.deleteTopics],
    [deleteRecordsHandler(broker), recordRules.deleteRecords],
    [initProducerIdHandler(broker), transactionRules.initProducerId],
    [offsetForLeaderEpochHandler(broker), recordRules.offsetForLeaderEpoch],
    [addPartitionsToTxnHandler(broker), transactionRules.addPartitionsToTxn],
    [addOffsetsToTxnHandler(broker), transactionRules.addOffsetsToTxn],
    [endTxnHandler(broker), transactionRules.endTxn],
    [writeTxnMarkersHandler(broker), transactionRules.writeTxnMarkers],
    [txnOffsetCommitHandler(broker), transactionRules.txnOffsetCommit],
    [describeAclsHandler(broker), clusterRules.needs('Describe')],
    [createAclsHandler(broker), clusterRules.securityChange],
    [deleteAclsHandler(broker), clusterRules.securityChange],
    [describeConfigsHandler(broker), clusterRules.describeConfigs],
    [alterConfigsHandler(broker), clusterRules.alterConfigs],
    [alterReplicaLogDirsHandler(broker), clusterRules.needs('Alter')],
    [describeLogDirsHandler(broker), clusterRules.describeLogDirs],
    [saslAuthenticateHandler(), unrestricted],
    [createPartitionsHandler(broker), topicRules.createPartitions],
    [createDelegationTokenHandler(), clusterRules.createDelegationToken],
    [renewDelegationTokenHandler(), unrestricted],
    [expireDelegationTokenHandler(), unrestricted],
    [describeDelegationTokenHandler(), unrestricted],
    [deleteGroupsHandler(broker), groupRules.deleteGroups],
    [electLeadersHandler(broker), clusterRules.needs('Alter')],
    [incrementalAlterConfigsHandler(broker), clusterRules.incrementalAlterConfigs],
    [alterPartitionReassignmentsHandler(broker), clusterRules.needs('Alter')],
    [listPartitionReassignmentsHandler(broker), clusterRules.needs('Describe')],
    [offsetDeleteHandler(broker), groupRules.offsetDelete],
    [describeClientQuotasHandler(broker), clusterRules.needs('DescribeConfigs')],
    [alterClientQuotasHandler(broker), clusterRules.needs('AlterConfigs')],
    [describeUserScramCredentialsHandler(broker), clusterRules.needs('Describe')],
    [alterUserScramCredentialsHandler(broker), clusterRules.securityChange],
    [describeQuorumHandler(broker), clusterRules.needs('Describe')],
    [describeClusterHandler(broker), clusterRules.describeCluster],
    [describeProducersHandler(broker), recordRules.describeProducers],
    [unregisterBrokerHandler(broker), clusterRules.needs('Alter')],
    [describeTransactionsHandler(broker), transactionRules.describeTransactions],
    [listTransactionsHandler(broker), transactionRules.listTransactions],
    [consumerGroupHeartbeatHandler(broker), groupRules.consumerGroupHeartbeat],
    [consumerGroupDescribeHandler(broker), groupRules.consumerGroupDescribe],
    [listConfigResourcesHandler(broker), clusterRules.needs('DescribeConfigs')],
    [describeTopicPartitionsHandler(broker), topicRules.describeTopicPartitions],
    [shareGroupHeartbeatHandler(broker), shareGroupRules.heartbeat],
    [shareGroupDescribeHandler(broker), shareGroupRules.describe],
    [shareFetchHandler(broker), recordRules.shareFetch],
    [shareAcknowledgeHandler(broker), recordRules.shareAcknowledge],
    [readShareGroupStateHandler(broker), clusterRules.brokersOnly],
    [writeShareGroupStateHandler(broker), clusterRules.brokersOnly],
    [streamsGroupHeartbeatHandler(broker), groupRules.streamsGroupHeartbeat],
    [streamsGroupDescribeHandler(broker), groupRules.streamsGroupDescribe],
    [describeShareGroupOffsetsHandler(broker), shareGroupRules.describeOffsets],
    [alterShareGroupOffsetsHandler(broker), shareGroupRules.alterOffsets],
    [deleteShareGroupOffsetsHandler(broker), shareGroupRules.deleteOffsets],
  ]
  const handlers = apis.map(([handler, rule]) => withTopicNames(broker.metadata, withRule(broker, handler, rule)))
  return handlers
}

/**
 * The messages that this broker knows, by API key. Which versions of them a server offers is not decided here.
 */
import type { Message } from './schema.ts'
import { produceRequest, produceResponse } from './messages/00-produce.ts'
import { fetchRequest, fetchResponse } from './messages/01-fetch.ts'
import { listOffsetsRequest, listOffsetsResponse } from './messages/02-list-offsets.ts'
import { metadataRequest, metadataResponse } from './messages/03-metadata.ts'
import { offsetCommitRequest, offsetCommitResponse } from './messages/08-offset-commit.ts'
import { offsetFetchRequest, offsetFetchResponse } from './messages/09-offset-fetch.ts'
import { findCoordinatorRequest, findCoordinatorResponse } from './messages/10-find-coordinator.ts'
import { joinGroupRequest, joinGroupResponse } from './messages/11-join-group.ts'
import { heartbeatRequest, heartbeatResponse } from './messages/12-heartbeat.ts'
import { leaveGroupRequest, leaveGroupResponse } from './messages/13-leave-group.ts'
import { syncGroupRequest, syncGroupResponse } from './messages/14-sync-group.ts'
import { describeGroupsRequest, describeGroupsResponse } from './messages/15-describe-groups.ts'
import { listGroupsRequest, listGroupsResponse } from './messages/16-list-groups.ts'
import { saslHandshakeRequest, saslHandshakeResponse } from './messages/17-sasl-handshake.ts'
import { apiVersionsRequest, apiVersionsResponse } from './messages/18-api-versions.ts'
import { createTopicsRequest, createTopicsResponse } from './messages/19-create-topics.ts'
import { deleteTopicsRequest, deleteTopicsResponse } from './messages/20-delete-topics.ts'
import { deleteRecordsRequest, deleteRecordsResponse } from './messages/21-delete-records.ts'
import { initProducerIdRequest, initProducerIdResponse } from './messages/22-init-producer-id.ts'
import { offsetForLeaderEpochRequest, offsetForLeaderEpochResponse } from './messages/23-offset-for-leader-epoch.ts'
import { addPartitionsToTxnRequest, addPartitionsToTxnResponse } from './messages/24-add-partitions-to-txn.ts'
import { addOffsetsToTxnRequest, addOffsetsToTxnResponse } from './messages/25-add-offsets-to-txn.ts'
import { endTxnRequest, endTxnResponse } from './messages/26-end-txn.ts'
import { writeTxnMarkersRequest, writeTxnMarkersResponse } from './messages/27-write-txn-markers.ts'
import { txnOffsetCommitRequest, txnOffsetCommitResponse } from './messages/28-txn-offset-commit.ts'
import { describeAclsRequest, describeAclsResponse } from './messages/29-describe-acls.ts'
import { createAclsRequest, createAclsResponse } from './messages/30-create-acls.ts'
import { deleteAclsRequest, deleteAclsResponse } from './messages/31-delete-acls.ts'
import { describeConfigsRequest, describeConfigsResponse } from './messages/32-describe-configs.ts'
import { alterConfigsRequest, alterConfigsResponse } from './messages/33-alter-configs.ts'
import { alterReplicaLogDirsRequest, alterReplicaLogDirsResponse } from './messages/34-alter-replica-log-dirs.ts'
import { describeLogDirsRequest, describeLogDirsResponse } from './messages/35-describe-log-dirs.ts'
import { saslAuthenticateRequest, saslAuthenticateResponse } from './messages/36-sasl-authenticate.ts'
import { createPartitionsRequest, createPartitionsResponse } from './messages/37-create-partitions.ts'
import { createDelegationTokenRequest, createDelegationTokenResponse } from './messages/38-create-delegation-token.ts'
import { renewDelegationTokenRequest, renewDelegationTokenResponse } from './messages/39-renew-delegation-token.ts'
import { expireDelegationTokenRequest, expireDelegationTokenResponse } from './messages/40-expire-delegation-token.ts'
import {
  describeDelegationTokenRequest,
  describeDelegationTokenResponse,
} from './messages/41-describe-delegation-token.ts'
import { deleteGroupsRequest, deleteGroupsResponse } from './messages/42-delete-groups.ts'
import { electLeadersRequest, electLeadersResponse } from './messages/43-elect-leaders.ts'
import {
  incrementalAlterConfigsRequest,
  incrementalAlterConfigsResponse,
} from './messages/44-incremental-alter-configs.ts'
import {
  alterPartitionReassignmentsRequest,
  alterPartitionReassignmentsResponse,
} from './messages/45-alter-partition-reassignments.ts'
import {
  listPartitionReassignmentsRequest,
  listPartitionReassignmentsResponse,
} from './messages/46-list-partition-reassignments.ts'
import { offsetDeleteRequest, offsetDeleteResponse } from './messages/47-offset-delete.ts'
import { describeClientQuotasRequest, describeClientQuotasResponse } from './messages/48-describe-client-quotas.ts'
import { alterClientQuotasRequest, alterClientQuotasResponse } from './messages/49-alter-client-quotas.ts'
import {
  describeUserScramCredentialsRequest,
  describeUserScramCredentialsResponse,
} from './messages/50-describe-user-scram-credentials.ts'
import {
  alterUserScramCredentialsRequest,
  alterUserScramCredentialsResponse,
} from './messages/51-alter-user-scram-credentials.ts'
import { describeClusterRequest, describeClusterResponse } from './messages/60-describe-cluster.ts'
import { describeProducersRequest, describeProducersResponse } from './messages/61-describe-producers.ts'
import { unregisterBrokerRequest, unregisterBrokerResponse } from './messages/64-unregister-broker.ts'
import { describeTransactionsRequest, describeTransactionsResponse } from './messages/65-describe-transactions.ts'
import { listTransactionsRequest, listTransactionsResponse } from './messages/66-list-transactions.ts'
import {
  consumerGroupHeartbeatRequest,
  consumerGroupHeartbeatResponse,
} from './messages/68-consumer-group-heartbeat.ts'
import { consumerGroupDescribeRequest, consumerGroupDescribeResponse } from './messages/69-consumer-group-describe.ts'
import { listConfigResourcesRequest, listConfigResourcesResponse } from './messages/74-list-config-resources.ts'
import {
  describeTopicPartitionsRequest,
  describeTopicPartitionsResponse,
} from './messages/75-describe-topic-partitions.ts'
import { shareGroupHeartbeatRequest, shareGroupHeartbeatResponse } from './messages/76-share-group-heartbeat.ts'
import { shareGroupDescribeRequest, shareGroupDescribeResponse } from './messages/77-share-group-describe.ts'
import { shareFetchRequest, shareFetchResponse } from './messages/78-share-fetch.ts'
import { shareAcknowledgeRequest, shareAcknowledgeResponse } from './messages/79-share-acknowledge.ts'
import { readShareGroupStateRequest, readShareGroupStateResponse } from './messages/84-read-share-group-state.ts'
import { writeShareGroupStateRequest, writeShareGroupStateResponse } from './messages/85-write-share-group-state.ts'
import {
  describeShareGroupOffsetsRequest,
  describeShareGroupOffsetsResponse,
} from './messages/90-describe-share-group-offsets.ts'
import {
  alterShareGroupOffsetsRequest,
  alterShareGroupOffsetsResponse,
} from './messages/91-alter-share-group-offsets.ts'
import {
  deleteShareGroupOffsetsRequest,
  deleteShareGroupOffsetsResponse,
} from './messages/92-delete-share-group-offsets.ts'

/** The request and the response of one API. */
export interface ApiMessages {
  readonly request: Message
  readonly response: Message
}

const apis: ReadonlyMap<number, ApiMessages> = new Map(
  [
    { request: produceRequest, response: produceResponse },
    { request: fetchRequest, response: fetchResponse },
    { request: listOffsetsRequest, response: listOffsetsResponse },
    { request: metadataRequest, response: metadataResponse },
    { request: offsetCommitRequest, response: offsetCommitResponse },
    { request: offsetFetchRequest, response: offsetFetchResponse },
    { request: findCoordinatorRequest, response: findCoordinatorResponse },
    { request: joinGroupRequest, response: joinGroupResponse },
    { request: heartbeatRequest, response: heartbeatResponse },
    { request: leaveGroupRequest, response: leaveGroupResponse },
    { request: syncGroupRequest, response: syncGroupResponse },
    { request: describeGroupsRequest, response: describeGroupsResponse },
    { request: listGroupsRequest, response: listGroupsResponse },
    { request: saslHandshakeRequest, response: saslHandshakeResponse },
    { request: apiVersionsRequest, response: apiVersionsResponse },
    { request: createTopicsRequest, response: createTopicsResponse },
    { request: deleteTopicsRequest, response: deleteTopicsResponse },
    { request: deleteRecordsRequest, response: deleteRecordsResponse },
    { request: initProducerIdRequest, response: initProducerIdResponse },
    { request: offsetForLeaderEpochRequest, response: offsetForLeaderEpochResponse },
    { request: addPartitionsToTxnRequest, response: addPartitionsToTxnResponse },
    { request: addOffsetsToTxnRequest, response: addOffsetsToTxnResponse },
    { request: endTxnRequest, response: endTxnResponse },
    { request: writeTxnMarkersRequest, response: writeTxnMarkersResponse },
    { request: txnOffsetCommitRequest, response: txnOffsetCommitResponse },
    { request: describeAclsRequest, response: describeAclsResponse },
    { request: createAclsRequest, response: createAclsResponse },
    { request: deleteAclsRequest, response: deleteAclsResponse },
    { request: describeConfigsRequest, response: describeConfigsResponse },
    { request: alterConfigsRequest, response: alterConfigsResponse },
    { request: alterReplicaLogDirsRequest, response: alterReplicaLogDirsResponse },
    { request: describeLogDirsRequest, response: describeLogDirsResponse },
    { request: saslAuthenticateRequest, response: saslAuthenticateResponse },
    { request: createPartitionsRequest, response: createPartitionsResponse },
    { request: createDelegationTokenRequest, response: createDelegationTokenResponse },
    { request: renewDelegationTokenRequest, response: renewDelegationTokenResponse },
    { request: expireDelegationTokenRequest, response: expireDelegationTokenResponse },
    { request: describeDelegationTokenRequest, response: describeDelegationTokenResponse },
    { request: deleteGroupsRequest, response: deleteGroupsResponse },
    { request: electLeadersRequest, response: electLeadersResponse },
    { request: incrementalAlterConfigsRequest, response: incrementalAlterConfigsResponse },
    { request: alterPartitionReassignmentsRequest, response: alterPartitionReassignmentsResponse },
    { request: listPartitionReassignmentsRequest, response: listPartitionReassignmentsResponse },
    { request: offsetDeleteRequest, response: offsetDeleteResponse },
    { request: describeClientQuotasRequest, response: describeClientQuotasResponse },
    { request: alterClientQuotasRequest, response: alterClientQuotasResponse },
    { request: describeUserScramCredentialsRequest, response: describeUserScramCredentialsResponse },
    { request: alterUserScramCredentialsRequest, response: alterUserScramCredentialsResponse },
    { request: describeClusterRequest, response: describeClusterResponse },
    { request: describeProducersRequest, response: describeProducersResponse },
    { request: unregisterBrokerRequest, response: unregisterBrokerResponse },
    { request: describeTransactionsRequest, response: describeTransactionsResponse },
    { request: listTransactionsRequest, response: listTransactionsResponse },
    { request: consumerGroupHeartbeatRequest, response: consumerGroupHeartbeatResponse },
    { request: consumerGroupDescribeRequest, response: consumerGroupDescribeResponse },
    { request: listConfigResourcesRequest, response: listConfigResourcesResponse },
    { request: describeTopicPartitionsRequest, response: describeTopicPartitionsResponse },
    { request: shareGroupHeartbeatRequest, response: shareGroupHeartbeatResponse },
    { request: shareGroupDescribeRequest, response: shareGroupDescribeResponse },
    { request: shareFetchRequest, response: shareFetchResponse },
    { request: shareAcknowledgeRequest, response: shareAcknowledgeResponse },
    { request: readShareGroupStateRequest, response: readShareGroupStateResponse },
    { request: writeShareGroupStateRequest, response: writeShareGroupStateResponse },
    { request: describeShareGroupOffsetsRequest, response: describeShareGroupOffsetsResponse },
    { request: alterShareGroupOffsetsRequest, response: alterShareGroupOffsetsResponse },
    { request: deleteShareGroupOffsetsRequest, response: deleteShareGroupOffsetsResponse },
  ].map((api) => [api.request.apiKey, api]),
)

/** All known APIs, in the order of their keys. */
export const allApiMessages: readonly ApiMessages[] = [...apis.values()]

/** The messages of an API, or undefined if its key is unknown here. */
export function apiMessages(apiKey: number): ApiMessages | undefined {
  return apis.get(apiKey)
}

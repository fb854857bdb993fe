/** The requests of share consumers and their admins. */
import {
  incrementalAlterConfigsRequest,
  incrementalAlterConfigsResponse,
} from '../../broker/protocol/messages/44-incremental-alter-configs.ts'
import {
  shareGroupHeartbeatRequest,
  shareGroupHeartbeatResponse,
} from '../../broker/protocol/messages/76-share-group-heartbeat.ts'
import { shareFetchRequest, shareFetchResponse } from '../../broker/protocol/messages/78-share-fetch.ts'
import {
  shareAcknowledgeRequest,
  shareAcknowledgeResponse,
} from '../../broker/protocol/messages/79-share-acknowledge.ts'
import {
  describeShareGroupOffsetsRequest,
  describeShareGroupOffsetsResponse,
} from '../../broker/protocol/messages/90-describe-share-group-offsets.ts'
import {
  alterShareGroupOffsetsRequest,
  alterShareGroupOffsetsResponse,
} from '../../broker/protocol/messages/91-alter-share-group-offsets.ts'

export const alterConfigs = {
  apiVersion: 1,
  request: incrementalAlterConfigsRequest,
  response: incrementalAlterConfigsResponse,
}
export const heartbeat = { apiVersion: 1, request: shareGroupHeartbeatRequest, response: shareGroupHeartbeatResponse }
export const fetch = { apiVersion: 2, request: shareFetchRequest, response: shareFetchResponse }
export const acknowledge = { apiVersion: 2, request: shareAcknowledgeRequest, response: shareAcknowledgeResponse }
export const describeOffsets = {
  apiVersion: 1,
  request: describeShareGroupOffsetsRequest,
  response: describeShareGroupOffsetsResponse,
}
export const alterOffsets = {
  apiVersion: 0,
  request: alterShareGroupOffsetsRequest,
  response: alterShareGroupOffsetsResponse,
}

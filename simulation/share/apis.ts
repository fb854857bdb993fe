/** The requests of share consumers and their admins. */
import { incrementalAlterConfigsApi } from '../../broker/protocol/messages/44-incremental-alter-configs.ts'
import { shareGroupHeartbeatApi } from '../../broker/protocol/messages/76-share-group-heartbeat.ts'
import { shareFetchApi } from '../../broker/protocol/messages/78-share-fetch.ts'
import { shareAcknowledgeApi } from '../../broker/protocol/messages/79-share-acknowledge.ts'
import { describeShareGroupOffsetsApi } from '../../broker/protocol/messages/90-describe-share-group-offsets.ts'
import { alterShareGroupOffsetsApi } from '../../broker/protocol/messages/91-alter-share-group-offsets.ts'

export const alterConfigs = { ...incrementalAlterConfigsApi, apiVersion: 1 }
export const heartbeat = { ...shareGroupHeartbeatApi, apiVersion: 1 }
export const fetch = { ...shareFetchApi, apiVersion: 2 }
export const acknowledge = { ...shareAcknowledgeApi, apiVersion: 2 }
export const describeOffsets = { ...describeShareGroupOffsetsApi, apiVersion: 1 }
export const alterOffsets = { ...alterShareGroupOffsetsApi, apiVersion: 0 }

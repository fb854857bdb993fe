/** The requests of transactional clients. Names that end in 2 select transaction version 2. */
import { produceApi } from '../../broker/protocol/messages/00-produce.ts'
import { fetchApi } from '../../broker/protocol/messages/01-fetch.ts'
import { offsetFetchApi } from '../../broker/protocol/messages/09-offset-fetch.ts'
import { initProducerIdApi } from '../../broker/protocol/messages/22-init-producer-id.ts'
import { addPartitionsToTxnApi } from '../../broker/protocol/messages/24-add-partitions-to-txn.ts'
import { addOffsetsToTxnApi } from '../../broker/protocol/messages/25-add-offsets-to-txn.ts'
import { endTxnApi } from '../../broker/protocol/messages/26-end-txn.ts'
import { writeTxnMarkersApi } from '../../broker/protocol/messages/27-write-txn-markers.ts'
import { txnOffsetCommitApi } from '../../broker/protocol/messages/28-txn-offset-commit.ts'

export const produce = { ...produceApi, apiVersion: 11 }
export const produce2 = { ...produce, apiVersion: 12 }
export const fetch = { ...fetchApi, apiVersion: 12 }
export const offsetFetch = { ...offsetFetchApi, apiVersion: 7 }
export const initProducerId = { ...initProducerIdApi, apiVersion: 5 }
export const addPartitionsToTxn = { ...addPartitionsToTxnApi, apiVersion: 3 }
export const addOffsetsToTxn = { ...addOffsetsToTxnApi, apiVersion: 4 }
export const endTxn = { ...endTxnApi, apiVersion: 4 }
export const endTxn2 = { ...endTxn, apiVersion: 5 }
export const writeTxnMarkers = { ...writeTxnMarkersApi, apiVersion: 2 }
export const txnOffsetCommit = { ...txnOffsetCommitApi, apiVersion: 4 }
export const txnOffsetCommit2 = { ...txnOffsetCommit, apiVersion: 5 }

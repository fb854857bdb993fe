/** The requests of transactional clients. Names that end in 2 select transaction version 2. */
import { produceRequest, produceResponse } from '../../broker/protocol/messages/00-produce.ts'
import { fetchRequest, fetchResponse } from '../../broker/protocol/messages/01-fetch.ts'
import { offsetFetchRequest, offsetFetchResponse } from '../../broker/protocol/messages/09-offset-fetch.ts'
import { initProducerIdRequest, initProducerIdResponse } from '../../broker/protocol/messages/22-init-producer-id.ts'
import {
  addPartitionsToTxnRequest,
  addPartitionsToTxnResponse,
} from '../../broker/protocol/messages/24-add-partitions-to-txn.ts'
import {
  addOffsetsToTxnRequest,
  addOffsetsToTxnResponse,
} from '../../broker/protocol/messages/25-add-offsets-to-txn.ts'
import { endTxnRequest, endTxnResponse } from '../../broker/protocol/messages/26-end-txn.ts'
import { writeTxnMarkersRequest, writeTxnMarkersResponse } from '../../broker/protocol/messages/27-write-txn-markers.ts'
import { txnOffsetCommitRequest, txnOffsetCommitResponse } from '../../broker/protocol/messages/28-txn-offset-commit.ts'

export const produce = { apiVersion: 11, request: produceRequest, response: produceResponse }
export const produce2 = { ...produce, apiVersion: 12 }
export const fetch = { apiVersion: 12, request: fetchRequest, response: fetchResponse }
export const offsetFetch = { apiVersion: 7, request: offsetFetchRequest, response: offsetFetchResponse }
export const initProducerId = { apiVersion: 5, request: initProducerIdRequest, response: initProducerIdResponse }
export const addPartitionsToTxn = {
  apiVersion: 3,
  request: addPartitionsToTxnRequest,
  response: addPartitionsToTxnResponse,
}
export const addOffsetsToTxn = { apiVersion: 4, request: addOffsetsToTxnRequest, response: addOffsetsToTxnResponse }
export const endTxn = { apiVersion: 4, request: endTxnRequest, response: endTxnResponse }
export const endTxn2 = { ...endTxn, apiVersion: 5 }
export const writeTxnMarkers = { apiVersion: 2, request: writeTxnMarkersRequest, response: writeTxnMarkersResponse }
export const txnOffsetCommit = { apiVersion: 4, request: txnOffsetCommitRequest, response: txnOffsetCommitResponse }
export const txnOffsetCommit2 = { ...txnOffsetCommit, apiVersion: 5 }

/** DescribeUserScramCredentials, version 0 (KIP-554): mechanisms and iterations, never salts or keys. */
import { SCRAM_MECHANISMS } from '../../store/verifiers/scram-verifier.ts'
import { ErrorCode } from '../protocol/error-codes.ts'
import { describeUserScramCredentialsApi } from '../protocol/messages/50-describe-user-scram-credentials.ts'
import { defineApi, type ApiHandler } from '../network/api-handler.ts'
import { duplicatesOf } from '../../common/duplicates.ts'
import type { BrokerContext } from './support/broker-context.ts'

export function describeUserScramCredentialsHandler({ access }: BrokerContext): ApiHandler {
  const infosOf = (user: string): { mechanism: number; iterations: number }[] =>
    SCRAM_MECHANISMS.flatMap((mechanism, index) => {
      const credential = access?.credentials.scramCredential(user, mechanism)
      return credential === undefined ? [] : { mechanism: index + 1, iterations: credential.iterations }
    })

  return defineApi(describeUserScramCredentialsApi, {
    handle: ({ users }) => {
      const names =
        users === null || users.length === 0
          ? [...(access?.credentials.principals ?? [])].filter((user) => infosOf(user).length > 0)
          : users.map(({ name }) => name)
      const duplicates = duplicatesOf(names)
      const results = [...new Set(names)].map((user) => {
        if (duplicates.has(user)) {
          const errorMessage = `Cannot describe SCRAM credentials for the same user twice in a single request: ${user}`
          return { user, errorCode: ErrorCode.DUPLICATE_RESOURCE, errorMessage }
        }
        const credentialInfos = infosOf(user)
        if (credentialInfos.length > 0) return { user, errorMessage: null, credentialInfos }
        const errorMessage = `Attempt to describe a user credential that does not exist: ${user}`
        return { user, errorCode: ErrorCode.RESOURCE_NOT_FOUND, errorMessage }
      })
      return { errorMessage: null, results }
    },
    errorResponse: ({ users }, errorCode, errorMessage) => ({
      errorCode,
      errorMessage,
      results: users?.map(({ name }) => ({ user: name, errorCode, errorMessage })),
    }),
  })
}

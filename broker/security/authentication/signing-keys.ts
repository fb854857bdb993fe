/** A token issuer's public keys. They are kept through the issuer's outages, and clients cannot make the broker flood it. */
import { createLocalJWKSet, type JSONWebKeySet, type JWTVerifyGetKey } from 'jose'
import { asError } from '../../../common/as-error.ts'
import type { Clock } from '../../../common/clock.ts'
import type { Logger } from '../../../common/logger.ts'
import type { KeySource } from './key-sources.ts'
import { LoginUnavailableError } from './login.ts'

const MAX_AGE_MS = 5 * 60_000
const REFRESH_INTERVAL_MS = 30_000
/** Applies until the first keys have loaded. */
const RETRY_INTERVAL_MS = 1000

export interface KeySet {
  readonly issuer: string
  readonly keyIds: ReadonlySet<unknown>
  readonly getKey: JWTVerifyGetKey
}

export class SigningKeys {
  readonly #source: KeySource
  readonly #clock: Clock
  readonly #logger: Logger
  #keys: KeySet | undefined
  #loading: Promise<void> | undefined
  #attemptedMs = -Infinity
  /** Of the last load for an unknown key. Routine loads do not count against that limit. */
  #lookedUpMs = -Infinity
  #loadCount = 0
  #isFailing = false

  constructor(source: KeySource, clock: Clock, logger: Logger) {
    this.#source = source
    this.#clock = clock
    this.#logger = logger
  }

  /** Undefined until the keys have loaded. */
  get issuer(): string | undefined {
    return this.#keys?.issuer
  }

  /**
   * The keys to check a token against. They lack `keyId` only if the issuer was asked after this call began: any earlier answer
   * may predate the key. Errors: {@link LoginUnavailableError}.
   */
  async forKeyId(keyId: unknown): Promise<KeySet> {
    const loadsBefore = this.#loadCount
    if (this.#keys === undefined) await this.#refresh(RETRY_INTERVAL_MS)
    else if (!this.has(keyId)) await this.#lookUp(keyId)
    if (this.#keys === undefined || (this.#isFailing && !this.has(keyId))) {
      throw new LoginUnavailableError("the token issuer's keys are unavailable")
    }
    if (!this.has(keyId) && this.#loadCount === loadsBefore) {
      throw new LoginUnavailableError("the token's key is not loaded, and it is too soon to ask the issuer again")
    }
    return this.#keys
  }

  /** Call regularly, so that withdrawn keys stop working. Never rejects. */
  refreshIfStale(): Promise<void> {
    return this.#refresh(this.#isFailing ? REFRESH_INTERVAL_MS : MAX_AGE_MS)
  }

  has(keyId: unknown): boolean {
    return this.#keys !== undefined && (keyId === undefined || this.#keys.keyIds.has(keyId))
  }

  async #lookUp(keyId: unknown): Promise<void> {
    await this.#loading
    if (this.has(keyId)) return
    const nowMs = this.#clock.monotonicMs()
    if (nowMs - this.#lookedUpMs < REFRESH_INTERVAL_MS) return await this.#loading
    this.#lookedUpMs = nowMs
    await this.#refresh(0)
  }

  async #refresh(intervalMs: number): Promise<void> {
    if (this.#clock.monotonicMs() - this.#attemptedMs >= intervalMs) {
      this.#loading ??= this.#load().finally(() => (this.#loading = undefined))
    }
    await this.#loading
  }

  async #load(): Promise<void> {
    this.#attemptedMs = this.#clock.monotonicMs()
    this.#loadCount++
    try {
      const { issuer, jwks } = await this.#source()
      const getKey = createLocalJWKSet(jwks as JSONWebKeySet)
      this.#keys = { issuer, getKey, keyIds: new Set((jwks as JSONWebKeySet).keys.map(({ kid }) => kid)) }
      this.#isFailing = false
    } catch (error) {
      if (!this.#isFailing)
        this.#logger.warn({ reason: asError(error).message }, "could not load a token issuer's keys")
      this.#isFailing = true
    }
  }
}

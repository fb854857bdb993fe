/** Applies the config file's mirrors at the start and whenever the file changes. The rest loads with the first mirror. */
import { statSync } from 'node:fs'
import type { SourceAccess } from '../../../broker/network/source/source-access.ts'
import type { Logger } from '../../../common/logger.ts'
import type { Timers } from '../../../common/timers.ts'
import type { ResourceStore } from '../../../store/resource-store.ts'
import { UsageError } from '../../shared/errors.ts'
import { watchFile } from '../../shared/watched-file.ts'
import { readConfigFile } from '../config-file.ts'
import { Settings, type MirrorKeys } from '../settings.ts'
import type { ConfiguredMirrors } from './configured-mirrors.ts'

export interface FollowedMirrors {
  readonly access: SourceAccess
  close(): Promise<void>
}

/** `keys`: absent without a YAML file. Errors: {@link UsageError}, StoreError. */
export async function followMirrors(
  keys: MirrorKeys | undefined,
  { store, timers, logger }: { readonly store: ResourceStore; readonly timers: Timers; readonly logger: Logger },
): Promise<FollowedMirrors> {
  let loaded: Promise<ConfiguredMirrors> | undefined
  const load = (): Promise<ConfiguredMirrors> =>
    (loaded ??= import('./configured-mirrors.ts').then(({ ConfiguredMirrors }) => new ConfiguredMirrors(store)))
  const apply = async (now: MirrorKeys | undefined): Promise<void> => {
    if (now?.mirrors !== undefined || (await store.list('Mirror')).length > 0) await (await load()).apply(now)
  }
  await apply(keys)
  const onError = (error: unknown): void => {
    logger.error({ err: error }, 'the config file was not applied; the mirrors stay as they were')
  }
  let applying = Promise.resolve()
  const reread = async (path: string): Promise<void> => {
    const settings = new Settings()
    await readConfigFile(path, settings)
    // A misspelt `mirrors` would delete them all.
    if (settings.problems[0] !== undefined) throw new UsageError(settings.problems[0])
    await apply(settings.mirrorKeys)
  }
  // A pipe can be read only once.
  const path = keys && statSync(keys.path, { throwIfNoEntry: false })?.isFile() ? keys.path : undefined
  const stop =
    path === undefined
      ? undefined
      : watchFile({ path, text: '', timers, onError, onChange: () => (applying = reread(path).catch(onError)) })
  return {
    access: async (mirror, endpoint) => await (await load()).access(mirror, endpoint),
    close: () => {
      stop?.()
      return applying
    },
  }
}

/** Violations of the journal's rules (docs/design/storage.md). */
import type { Mutation } from './mutation.ts'

export const JOURNAL_MUTATIONS: readonly Mutation[] = [
  {
    name: 'journal writes are not synchronous',
    file: 'broker/storage/write/journal/journal.ts',
    find: "'create-durable'",
    replace: "'create'",
    scenario: 'core/journalOnly',
    invariant: 'acknowledged records stay',
  },
  {
    name: 'a journal file is reused before its segments are fsynced',
    file: 'broker/storage/write/journal/journal.ts',
    find: 'await this.#syncLogsOf(old, (share) => this.#noteRetired(share))',
    replace: '',
    scenario: 'core/journalOnly',
    invariant: 'acknowledged records stay',
  },
  {
    name: 'the journal is not replayed',
    file: 'broker/storage/recovery/journal-replay.ts',
    find: 'segment.add(entry)',
    replace: '',
    scenario: 'core/journalOnly',
    invariant: 'acknowledged records stay',
  },
]

/** `ottla topic consume`. */
import type { Invocation } from '../client/actions.ts'
import { warn } from '../client/output.ts'
import { findTopic, keyOf } from '../client/topics.ts'
import { MAX_INT32, type Arguments } from '../shared/arguments.ts'
import type { Result } from '../shared/command.ts'
import { CommandFailure, UsageError } from '../shared/errors.ts'
import { interruptibly } from '../shared/interruptibly.ts'
import { Consumer, type ConsumerOptions } from './consumer.ts'
import { recordPrinter } from './record-printer.ts'

const STARTS = ['from-beginning', 'from-datetime', 'offset', 'tail']
/** After a signal, to write the last records, commit and leave the group. */
const STOP_MS = 5000

export async function consume(invocation: Invocation): Promise<Result> {
  const { args, client, name } = invocation
  const options = consumerOptions(args)
  const printer = await recordPrinter(invocation)
  try {
    const consumer = new Consumer(client, await findTopic(client, name), printer, options)
    if (process.stderr.isTTY && ![...STARTS, 'group'].some((each) => args.has(each)))
      warn('waiting for new records; --from-beginning also prints the old ones')
    return await interruptibly((signal) => run(consumer, options, signal))
  } finally {
    printer.close()
  }
}

async function run(consumer: Consumer, options: ConsumerOptions, signal: AbortSignal): Promise<Result> {
  signal.addEventListener('abort', () => setTimeout(giveUp, STOP_MS).unref())
  await consumer.run(signal)
  // A script must not take part of an export for the whole.
  if (signal.aborted && (options.exitsAtEnd || options.maxMessages < Infinity))
    throw new CommandFailure('interrupted: the output may be incomplete')
  return {}
}

function giveUp(): never {
  warn('stopped while waiting for the cluster or the reader; a group may read the latest records again')
  process.exit(1)
}

function consumerOptions(args: Arguments): ConsumerOptions {
  args.atMostOne(...STARTS)
  for (const other of ['from-datetime', 'offset', 'tail', 'partition']) args.atMostOne('group', other)
  if (args.has('exit-at-end')) args.atLeastOne(...STARTS, 'group')
  const offset = args.integer('offset', 0)
  const tail = args.has('from-beginning') ? Infinity : args.integer('tail', 0)
  return {
    group: args.text('group'),
    partitions: args.integers('partition', 0, MAX_INT32),
    timeMs: args.timeMs('from-datetime'),
    maxMessages: args.integer('max-messages', 1) ?? Infinity,
    exitsAtEnd: args.has('exit-at-end'),
    isolationLevel: Number(args.choice('isolation-level', ['read_uncommitted', 'read_committed']) === 'read_committed'),
    startOf: (range) => {
      if (offset !== undefined && offset > range.end)
        throw new UsageError(`${keyOf(range)} ends at offset ${range.end}: lower --offset, or choose a --partition`)
      return offset ?? (tail === undefined ? range.atTime : Math.max(range.start, range.end - tail))
    },
  }
}

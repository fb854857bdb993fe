import { clientCommand } from '../client/actions.ts'
import { CONFIRM_OPTIONS } from '../client/confirm.ts'
import { alterTopic, createTopic, deleteTopics, describeTopic, listTopics } from './manage-topics.ts'

export const topicCommand = clientCommand({
  list: { summary: 'Lists the topics.', options: { '--internal': 'include internal topics' }, run: listTopics },
  describe: {
    operands: 'TOPIC',
    summary: "Shows a topic's partitions, offsets and configs.",
    options: { '--all-configs': 'include the configs that the topic inherits' },
    run: describeTopic,
  },
  create: {
    operands: 'TOPIC',
    summary: 'Creates a topic.',
    options: {
      '--partitions N': "default: the broker's num.partitions",
      '--replication-factor N': "default: the broker's default.replication.factor",
      '--config NAME=VALUE...': 'a topic config',
      '--if-not-exists': 'succeed if the topic exists, and leave it as it is',
    },
    run: createTopic,
  },
  alter: {
    operands: 'TOPIC',
    summary: 'Adds partitions, or changes configs.',
    options: {
      '--partitions N': 'the new total; keys then map to other partitions',
      '--config NAME=VALUE...': 'set a config',
      '--delete-config NAME...': 'return a config to its default',
      ...CONFIRM_OPTIONS,
    },
    run: alterTopic,
  },
  delete: {
    operands: 'TOPIC...',
    summary: 'Deletes topics and their records.',
    options: { '--if-exists': 'skip topics that do not exist', ...CONFIRM_OPTIONS },
    run: deleteTopics,
  },
  produce: {
    operands: 'TOPIC',
    summary: 'Writes each line of standard input as a record, idempotently and with acks=all.',
    options: {
      '--input text|json': "text: a line is a value (default); json: a record as 'consume -o json' prints it",
      '--whole': 'write all of the input as one record, byte for byte',
      '--delimiter TEXT': 'split at this instead of at lines, and keep all other bytes; takes \\0, \\n, \\xHH',
      '--key KEY': 'the key of records that have none',
      '--key-separator TEXT': 'split each line of text into a key and a value',
      '--header NAME=VALUE...': 'add a header to each record',
      '--partition N': "default: the JSON record's, or else by key as in Java",
      '--repartition': "ignore the JSON records' partitions",
      '--compression CODEC': 'none (default), gzip, snappy, lz4 or zstd',
    },
    run: async (invocation) => (await import('./produce.ts')).produce(invocation),
  },
  consume: {
    operands: 'TOPIC',
    summary: 'Prints records, one a line. By default it starts at the end, and follows until Ctrl-C.',
    options: {
      '--from-beginning': 'start at the oldest record',
      '--from-datetime TIME': 'start at a time (2026-01-31T08:00:00Z) or an age (15m, 2h, 7d)',
      '--offset N': 'start at this offset',
      '--tail N': 'start N offsets before the end of each partition',
      '--partition N...': 'read only this partition',
      '--group GROUP': 'join a group, resume at its offsets, and commit what is printed',
      '-n, --max-messages N': 'exit after N records',
      '-e, --exit-at-end': 'exit at the current end of the partitions',
      '--isolation-level LEVEL': 'read_uncommitted (default) or read_committed',
      '--key-separator TEXT': 'print the key and this text before each value',
      '--raw': 'do not escape control characters; refused on a terminal',
      '--delimiter TEXT': "print this after each record instead of a newline; may be ''",
      '--schema-registry URL': 'decode Avro, Protobuf and JSON Schema records',
      '--schema-registry-ca FILE': "the CA of the registry's certificate, as PEM",
    },
    run: async (invocation) => (await import('./consume.ts')).consume(invocation),
  },
})

/** Each alert of the chart, by promtool: on series of an hour it fires when it should, and not before or after. */
import assert from 'node:assert/strict'
import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { parse, stringify } from 'yaml'
import { makeRunFolder, rootFolder } from '../lib/paths.ts'
import { runProgram, runProgramOk } from '../../common/testing/process.ts'
import { promtoolProgram } from './tools.ts'

const RULES = join(rootFolder, 'charts/ottla/monitoring/alerts.yaml')
const { groups } = parse(readFileSync(RULES, 'utf8')) as { groups: { rules: { alert: string }[] }[] }

interface Case {
  readonly alert: string
  /** Series with a value a minute, in promtool's notation: `0x9` is ten times 0, `0+5x9` counts up. */
  readonly series: Readonly<Record<string, string>>
  /** Minutes at which it fires, and at which it doesn't. */
  readonly fires: readonly number[]
  readonly silent: readonly number[]
}

const OF_BROKER = 'namespace="kafka",ottla_cluster="ottla",pod="ottla-0"'
const OF_OTHER = 'namespace="kafka",ottla_cluster="ottla",pod="ottla-1"'
const COPY = `${OF_BROKER},mirror="old",topic="orders"`
const GROUP = `${OF_BROKER},consumergroup="shipping"`
const GROUP_TOPIC = `${GROUP},topic="orders"`
const SHARE_GROUP = `${OF_BROKER},sharegroup="workers"`
const SHARE_PARTITION = `${SHARE_GROUP},topic="jobs",partition="0"`

/** A gauge that is above 0 from minute 10 to minute 39. */
const raised = (alert: string, metric: string, forMinutes: number): Case => ({
  alert,
  series: { [`${metric}{${OF_BROKER}}`]: '0x9 2x29 0x20', [`${metric}{${OF_OTHER}}`]: '0x60' },
  fires: [10 + forMinutes, 39],
  silent: [9, ...(forMinutes > 0 ? [9 + forMinutes] : []), 41],
})

/** An incident from minute 10 to minute 49, beside one with another reason. */
const incident = (alert: string, reason: string, forMinutes: number): Case => {
  const name = (each: string): string =>
    `ottla_operator_broker_incident{namespace="kafka",broker_pod="ottla-0",broker_node="n1",reason="${each}"}`
  const series = { [name(reason)]: '_x10 1x39 stale', [name('Other')]: '1x60' }
  return { alert, series, fires: [10 + forMinutes, 49], silent: [9 + forMinutes, 51] }
}

const CASES: readonly Case[] = [
  incident('OttlaNodeDown', 'NodeNotReady', 2),
  incident('OttlaBrokerIsolated', 'Isolated', 2),
  incident('OttlaBrokerLeaseExpired', 'ApiUnreachable', 2),
  incident('OttlaDiskFull', 'DiskFull', 1),
  incident('OttlaVolumeNotExpanded', 'VolumeResizeFailed', 30),
  incident('OttlaVolumeCannotGrow', 'VolumeAtMaxSize', 5),
  raised('OttlaOfflinePartitions', 'kafka_controller_kafkacontroller_offlinepartitionscount', 1),
  raised('OttlaUnderMinIsr', 'kafka_server_replicamanager_underminisrpartitioncount', 1),
  raised('OttlaHangingTransaction', 'kafka_server_replicamanager_partitionswithlatetransactionscount', 1),
  raised('OttlaUnderReplicated', 'kafka_server_replicamanager_underreplicatedpartitions', 10),
  {
    alert: 'OttlaCollocatedReplicas',
    series: {
      'ottla_operator_collocated_partitions{namespace="kafka"}': '0x9 2x39 0x10',
      'ottla_operator_collocated_partitions{namespace="repaired"}': '0x9 2x19 0x30',
    },
    fires: [40, 49],
    silent: [9, 39, 51],
  },
  {
    alert: 'OttlaUnbalanced',
    series: { 'ottla_operator_balanced{namespace="kafka"}': '1x9 0x739 1x10' },
    fires: [730, 749],
    silent: [9, 729, 751],
  },
  raised('OttlaBrokerDown', 'kafka_controller_kafkacontroller_fencedbrokercount', 5),
  {
    alert: 'OttlaOfflineLogDirectory',
    series: { [`kafka_log_logmanager_offlinelogdirectorycount{${OF_BROKER}}`]: '0x9 1 0x20' },
    fires: [11, 14],
    silent: [9, 16],
  },
  {
    alert: 'OttlaConnectorNotReady',
    // It fails from minute 10 to minute 39, except for a restart at minute 20.
    series: {
      'ottla_operator_connector_status{namespace="kafka",connector="sink",ready="false",reason="TaskFailed"}':
        '_x10 1x9 stale 1x18 stale',
      'ottla_operator_connector_status{namespace="kafka",connector="source",ready="true",reason="Running"}': '1x60',
    },
    fires: [15, 20, 22, 39],
    silent: [14, 42],
  },
  {
    alert: 'OttlaCertificateExpiring',
    // Seven days are left at minute 10, and it is renewed at minute 40.
    series: {
      [`ottla_tls_certificate_expiry_timestamp_seconds{${OF_BROKER},listener="SECURE"}`]: '605400x39 7776000x20',
    },
    fires: [27, 39],
    silent: [24, 41],
  },
  {
    alert: 'OttlaBrokerRestarts',
    series: { [`process_start_time_seconds{${OF_BROKER}}`]: '1x9 2x9 3x9 4x40' },
    fires: [31],
    // Two starts within half an hour are an upgrade and its correction.
    silent: [21, 60],
  },
  {
    alert: 'OttlaRunningOutOfSpace',
    series: {
      [`ottla_data_volume_size_bytes{${OF_BROKER}}`]: '1000x60',
      [`ottla_data_volume_free_bytes{${OF_BROKER}}`]: '150x9 149x29 500x20',
    },
    fires: [15, 39],
    silent: [9, 14, 41],
  },
  {
    alert: 'OttlaUncleanElection',
    series: { [`kafka_controller_controllerstats_uncleanleaderelections_total{${OF_BROKER}}`]: '0x9 1x50' },
    fires: [11, 20],
    silent: [9, 30],
  },
  {
    alert: 'OttlaDamagedSegment',
    series: { [`ottla_damaged_segments{${OF_BROKER}}`]: '0x9 1x5' },
    fires: [11],
    silent: [9],
  },
  {
    alert: 'OttlaCompactionFails',
    series: {
      [`kafka_log_logcleanermanager_uncleanable_partitions_count{${OF_BROKER}}`]: '0x9 1x80',
      [`kafka_log_logcleaner_deadthreadcount{${OF_BROKER}}`]: '0x90',
    },
    fires: [71],
    silent: [9, 60],
  },
  {
    alert: 'OttlaProducersEvicted',
    series: { [`ottla_producer_states_evicted_total{${OF_BROKER}}`]: '0x9 500x50' },
    fires: [11, 20],
    silent: [9, 30],
  },
  {
    alert: 'OttlaScrapeProblem',
    // Other targets have alerts of their own.
    series: { [`up{${OF_BROKER}}`]: '1x9 0x29 1x20', 'up{job="other"}': '0x60' },
    fires: [15, 39],
    silent: [9, 14, 41],
  },
  {
    alert: 'OttlaConsumerGroupLag',
    // Far behind, but fast until minute 20; then it stands still, and has no members from minute 50 on.
    series: {
      [`kafka_consumergroup_lag_sum{${GROUP_TOPIC}}`]: '10000x70',
      [`kafka_consumergroup_current_offset_sum{${GROUP_TOPIC}}`]: '0+6000x20 120000x50',
      [`kafka_consumergroup_members{${GROUP}}`]: '3x49 0x20',
    },
    fires: [42, 49],
    silent: [15, 29, 51],
  },
  {
    alert: 'OttlaGroupNotCommitting',
    series: {
      [`ottla_consumergroup_stalled_partitions{${GROUP_TOPIC},reason="NoCommit"}`]: '_x10 1x29 stale',
      [`ottla_consumergroup_stalled_partitions{${GROUP_TOPIC},reason="UnknownStart"}`]: '1x60',
    },
    fires: [10, 39],
    silent: [9, 41],
  },
  {
    alert: 'OttlaShareGroupLag',
    series: {
      [`ottla_sharegroup_lag_sum{${SHARE_GROUP},topic="jobs"}`]: '10000x70',
      [`ottla_sharegroup_start_offset_sum{${SHARE_GROUP},topic="jobs"}`]: '0+6000x20 120000x50',
      [`ottla_sharegroup_members{${SHARE_GROUP}}`]: '3x49 0x20',
    },
    fires: [42, 49],
    silent: [15, 29, 51],
  },
  {
    alert: 'OttlaDeadLettersBlocked',
    // Some always wait, but they are written until minute 20. None waits from minute 40 on. The coordinator is another broker.
    series: {
      [`ottla_sharegroup_pending_dead_letters{${SHARE_PARTITION.replace(OF_BROKER, OF_OTHER)}}`]: '2x39 0x20',
      [`ottla_sharegroup_dead_lettered_records_total{${SHARE_PARTITION}}`]: '0+5x20 100x40',
    },
    fires: [31, 39],
    silent: [19, 27, 41],
  },
  {
    alert: 'OttlaDeliveryLimitReached',
    // The series starts at 1 in minute 10, and rises in minute 40.
    series: { [`ottla_sharegroup_exhausted_records_total{${SHARE_PARTITION}}`]: '_x10 1x29 2x30' },
    fires: [10, 24, 41, 52],
    silent: [9, 26, 39, 56],
  },
  {
    alert: 'OttlaNoMessages',
    series: {
      [`kafka_server_brokertopicmetrics_messagesin_total{${OF_BROKER},topic="orders"}`]: '0+100x30 3000x120',
      [`kafka_server_brokertopicmetrics_messagesin_total{${OF_BROKER},topic="__consumer_offsets"}`]: '0+100x150',
    },
    fires: [50, 90],
    // Who has been silent for long is meant to be.
    silent: [30, 40, 120],
  },
  {
    alert: 'OttlaMirrorFails',
    series: {
      [`ottla_mirror_problem{${COPY},reason="SourceUnreachable"}`]: '_x10 1x9 stale 1x18 stale',
      [`ottla_mirror_problem{${COPY},reason="Diverged"}`]: '1x60',
    },
    fires: [15, 20, 22, 39],
    silent: [14, 42],
  },
  {
    alert: 'OttlaMirrorStopped',
    series: {
      [`ottla_mirror_problem{${COPY},reason="Diverged"}`]: '_x10 1x29 stale',
      [`ottla_mirror_problem{${COPY},reason="SourceUnreachable"}`]: '1x60',
    },
    fires: [12, 39],
    silent: [11, 41],
  },
  {
    alert: 'OttlaMirrorLag',
    // It first catches up at minute 20, and falls behind at minute 40.
    series: {
      [`ottla_mirror_partitions{${COPY}}`]: '3x60',
      [`ottla_mirror_caught_up_age_seconds{${COPY}}`]: '_x20 1x19 60+60x20',
    },
    fires: [10, 19, 50],
    silent: [9, 20, 49],
  },
  {
    alert: 'OttlaMirrorLostRecords',
    // A new leader counts a loss before its first scrape, at minute 10. There is another at minute 40.
    series: { [`ottla_mirror_lost_offsets_total{${COPY}}`]: '_x10 5x29 9x20' },
    fires: [10, 24, 40, 50],
    silent: [9, 26, 39, 56],
  },
  {
    alert: 'OttlaMirrorOffsetsStale',
    series: { [`ottla_mirror_group_offsets_age_seconds{${OF_BROKER},mirror="old"}`]: '3x9 3+60x29 3x20' },
    fires: [16, 39],
    silent: [15, 41],
  },
  {
    alert: 'OttlaUploadLag',
    // With an interval of an hour, one topic is ten minutes overdue at minute 10, and the other never.
    series: {
      [`ottla_tiered_upload_interval_seconds{${OF_BROKER}}`]: '3600x60',
      [`ottla_tiered_upload_lag_seconds{${OF_BROKER},topic="orders"}`]: '3601+60x39 0x20',
      [`ottla_tiered_upload_lag_seconds{${OF_BROKER},topic="quiet"}`]: '0+60x60',
    },
    fires: [15, 39],
    silent: [14, 41, 60],
  },
  {
    alert: 'OttlaTieredStorageFails',
    // It fails from minute 10 to minute 39, except at minute 20.
    series: {
      [`ottla_tiered_problem{${OF_BROKER},reason="Unavailable"}`]: '_x10 1x9 stale 1x18 stale',
      [`ottla_tiered_problem{${OF_OTHER},reason="Throttled"}`]: '1 stale',
      [`ottla_tiered_problem{${OF_OTHER},reason="Fenced"}`]: '1x60',
    },
    fires: [15, 20, 22, 39],
    silent: [6, 14, 42],
  },
  {
    alert: 'OttlaBucketBackupStale',
    // Another broker takes over at minute 40.
    series: {
      [`ottla_tiered_backup_age_seconds{${OF_BROKER}}`]: '1+60x60',
      [`ottla_tiered_backup_age_seconds{${OF_OTHER}}`]: '_x40 60x20',
      [`ottla_tiered_backup_interval_seconds{${OF_BROKER}}`]: '300x60',
      [`ottla_tiered_backup_interval_seconds{${OF_OTHER}}`]: '300x60',
    },
    fires: [25, 39],
    silent: [24, 41],
  },
  {
    alert: 'OttlaResourceBackupStale',
    series: {
      [`ottla_resource_backup_age_seconds{${OF_BROKER}}`]: '1+60x39 60x20',
      [`ottla_resource_backup_max_age_seconds{${OF_BROKER}}`]: '1200x60',
    },
    fires: [25, 39],
    silent: [24, 41],
  },
  {
    alert: 'OttlaBucketFenced',
    series: {
      [`ottla_tiered_problem{${OF_BROKER},reason="Fenced"}`]: '_x10 1x29 stale',
      [`ottla_tiered_problem{${OF_OTHER},reason="Unavailable"}`]: '1x60',
    },
    fires: [11, 39],
    silent: [10, 41],
  },
  {
    alert: 'OttlaNoOperator',
    series: { 'ottla_operator_leader{pod="a"}': '1x9 0x29 0x20', 'ottla_operator_leader{pod="b"}': '0x9 0x29 1x20' },
    fires: [14, 39],
    silent: [9, 12, 41],
  },
  {
    alert: 'OttlaNoBrokers',
    series: {
      'ottla_operator_clusters{namespace="kafka",ready="false"}': '1x60',
      [`kafka_brokers{${OF_BROKER}}`]: '1x9 stale _x29 1x20',
    },
    fires: [13, 39],
    silent: [9, 12, 41],
  },
  {
    alert: 'OttlaApiContactLost',
    series: {
      [`ottla_broker_api_contact_age_seconds{${OF_BROKER}}`]: '2x9 60+60x9 2x40',
      'ottla_operator_api_contact_age_seconds{pod="a"}': '1x29 60+60x9 1x20',
    },
    fires: [11, 19, 31, 39],
    silent: [10, 21, 30, 41],
  },
  {
    alert: 'OttlaFailoverBlocked',
    // The API is down from minute 10 to 29, and a peer from minute 20 to 39. From minute 45 on, one broker is cut off from both.
    series: {
      [`ottla_broker_api_contact_age_seconds{${OF_BROKER}}`]: '2x9 60+60x19 2x14 60+60x15',
      [`ottla_broker_api_contact_age_seconds{${OF_OTHER}}`]: '2x9 60+60x19 2x30',
      [`ottla_broker_unreachable_peers{${OF_BROKER}}`]: '0x19 1x19 0x4 2x15',
    },
    fires: [21, 29],
    silent: [15, 20, 31, 39, 55],
  },
  {
    alert: 'OttlaNotReady',
    series: {
      'ottla_operator_topics{namespace="shop",ready="false"}': '0x9 2x29 0x20',
      'ottla_operator_topics{namespace="shop",ready="true"}': '5x60',
    },
    fires: [26, 39],
    silent: [9, 24, 41],
  },
  {
    alert: 'OttlaReconciliationFails',
    series: {
      'ottla_operator_reconciliations_total{controller="topics"}': '0+10x80',
      'ottla_operator_reconciliations_failed_total{controller="topics"}': '0+1x20 20+9x40 380x20',
    },
    fires: [50],
    silent: [20, 25, 80],
  },
]

const inputOf = (series: Case['series']): object => ({
  interval: '1m',
  input_series: Object.entries(series).map(([name, values]) => ({ series: name, values })),
})

describe('alerts', () => {
  let promtool: string
  let folder: string

  before(() => {
    promtool = promtoolProgram()
    folder = makeRunFolder('alerts')
  })
  after(() => rmSync(folder, { recursive: true }))

  /** Undefined: as expected. Else what promtool says. */
  async function complaint(alert: string, ...tests: object[]): Promise<string | undefined> {
    // promtool evaluates every rule that it is given, for every minute.
    const selected = groups.map((group) => ({ ...group, rules: group.rules.filter((rule) => rule.alert === alert) }))
    writeFileSync(join(folder, 'rules.yaml'), stringify({ groups: selected }))
    const file = join(folder, 'test.yaml')
    writeFileSync(file, stringify({ rule_files: ['rules.yaml'], evaluation_interval: '1m', tests }))
    const { status, stdout, stderr } = await runProgram(promtool, ['test', 'rules', file])
    return status === 0 ? undefined : `${stdout}${stderr}`
  }

  const testOf = ({ alert, series, fires, silent }: Case): object => {
    const at = (minute: number, samples: readonly object[]): object => ({
      expr: `count(ALERTS{alertname="${alert}",alertstate="firing"})`,
      eval_time: `${minute}m`,
      exp_samples: samples,
    })
    return {
      ...inputOf(series),
      promql_expr_test: [
        ...fires.map((minute) => at(minute, [{ labels: '{}', value: 1 }])),
        ...silent.map((minute) => at(minute, [])),
      ],
    }
  }

  it('are rules that Prometheus takes', async () => {
    await runProgramOk(promtool, ['check', 'rules', '--lint-fatal', RULES])
  })

  it('are all tested here', () => {
    const alerts = groups.flatMap(({ rules }) => rules.map(({ alert }) => alert))
    assert.deepEqual(CASES.map(({ alert }) => alert).sort(), alerts.sort())
  })

  for (const each of CASES) {
    it(`${each.alert} fires when it should, and only then`, async () => {
      assert.equal(await complaint(each.alert, testOf(each)), undefined)
    })
  }

  it('are silent for a stopped Cluster, and only for that', async () => {
    const outlivesBrokers = /^ottla_operator_\w+\{namespace|messagesin/
    const cases = CASES.filter(({ series }) => Object.keys(series).some((name) => outlivesBrokers.test(name)))
    assert.ok(cases.length > 10)
    const stopped = (value: number, ...namespaces: string[]): Case['series'] =>
      Object.fromEntries(
        namespaces.map((each) => [`ottla_operator_cluster_stopped{namespace="${each}"}`, `${value}x400`]),
      )
    for (const each of cases) {
      const series = { ...each.series, ...stopped(1, 'kafka', 'shop', 'other') }
      const whileStopped = testOf({ ...each, series, fires: [], silent: each.fires })
      const whileRunning = testOf({ ...each, series: { ...series, ...stopped(0, 'kafka', 'shop') } })
      assert.equal(await complaint(each.alert, whileStopped, whileRunning), undefined)
    }
  })

  it("report an unclean election that preceded a pod's first scrape", async () => {
    const series = {
      [`kafka_controller_controllerstats_uncleanleaderelections_total{${OF_BROKER}}`]: '_x30 1x30',
      [`ottla_last_unclean_election_timestamp_seconds{${OF_BROKER}}`]: '_x30 1790x30',
      [`ottla_last_unclean_election_timestamp_seconds{${OF_OTHER}}`]: '0x60',
    }
    const test = testOf({ alert: 'OttlaUncleanElection', series, fires: [30, 44], silent: [29, 46] })
    assert.equal(await complaint('OttlaUncleanElection', test), undefined)
  })

  for (const [alert, kind, reason, otherReason] of [
    ['OttlaConsumerGroupLag', 'consumergroup', 'NoProgress', 'NoCommit'],
    ['OttlaShareGroupLag', 'sharegroup', 'NoProgress', 'UnknownStart'],
    ['OttlaShareGroupLag', 'sharegroup', 'NoCommit', 'UnknownStart'],
  ] as const) {
    it(`${alert} fires for one partition with ${reason}`, async () => {
      const name = (each: string): string =>
        `ottla_${kind}_stalled_partitions{${OF_BROKER},${kind}="g",topic="orders",reason="${each}"}`
      const series = { [name(reason)]: '_x10 1x29 stale', [name(otherReason)]: '1x60' }
      assert.equal(await complaint(alert, testOf({ alert, series, fires: [20, 39], silent: [19, 41] })), undefined)
    })
  }

  it('say what they are about', async () => {
    const series = {
      [`ottla_data_volume_size_bytes{${OF_BROKER}}`]: '1000x9',
      [`ottla_data_volume_free_bytes{${OF_BROKER}}`]: '50x9',
    }
    const said = await complaint('OttlaRunningOutOfSpace', {
      ...inputOf(series),
      alert_rule_test: [{ eval_time: '9m', alertname: 'OttlaRunningOutOfSpace', exp_alerts: [] }],
    })
    assert.match(said ?? '', /The volume of ottla-0 has 5% free/)
  })
})

import assert from 'node:assert/strict'
import { Ottla } from '../shared/testing/run-ottla.ts'
import { suiteCluster } from '../shared/testing/suite-cluster.ts'

describe('ottla group, and the commands during an outage', () => {
  const cluster = suiteCluster({
    brokers: 3,
    topics: [{ name: 'jobs', partitions: 3, replicationFactor: 1 }],
    config: { 'offsets.topic.replication.factor': 1, 'min.insync.replicas': 1 },
  })
  let ottla: Ottla
  before(() => {
    ottla = new Ottla('-b', cluster().addresses.bootstrapServers.join())
  })

  it('resumes, shows, resets and deletes a group', async () => {
    await ottla.text('topic produce jobs --partition 0', 'a\nb\nc\nd')
    assert.equal(await ottla.text('topic consume jobs --group work --from-beginning -n 1'), 'a\n')
    assert.match(await ottla.text('group list --topic jobs'), /^work +classic +Empty +3$/m)
    await ottla.text('group reset work --topic jobs:0 --shift-by 1 -y')
    await ottla.text('group reset work --all-topics --to-earliest --dry-run')
    assert.partialDeepStrictEqual(await ottla.json('group describe work'), {
      lag: 2,
      partitions: [{ partition: 0, offset: 2, endOffset: 4 }],
    })
    assert.equal(await ottla.text('topic consume jobs --group work -e'), 'c\nd\n')
    cluster().failNext('OffsetFetch', 'GROUP_AUTHORIZATION_FAILED')
    assert.match(await ottla.exits(3, 'group list', /group work: .*AUTHORIZATION/), /^work +classic +Empty +-$/m)
    await ottla.exits(2, 'group delete work missing -y', /missing does not exist/)
    await ottla.text('group delete work -y')
    assert.deepEqual(await ottla.json('group list'), { groups: [] })
  })

  it('prints what it can, and exits with 3, while partitions are offline', async () => {
    // One for each coordinator.
    for (const group of 'abc') await ottla.exits(0, `group reset ${group} --topic jobs --to-latest -y`, /creates it/)
    await cluster().stopBroker(cluster().leaderOf('jobs', 2))
    const listed = await ottla.exits(3, 'group list --json', /groups may be missing.*no leader for jobs-2/s)
    const { groups } = JSON.parse(listed) as { groups: { groupId: string }[] }
    assert.equal(groups.length, 2)
    await ottla.exits(3, `group describe ${groups[0]?.groupId}`, /no leader for jobs-2/)
    assert.match(await ottla.exits(3, 'topic describe jobs', /no leader for jobs-2/), /^2 +- .* - +-$/m)
    assert.match(await ottla.exits(4, 'cluster status', /^$/), /critical/)
    assert.match(await ottla.text('topic delete jobs --dry-run'), /jobs +3 +unknown/)
  })
})

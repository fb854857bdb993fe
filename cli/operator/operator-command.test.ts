import assert from 'node:assert/strict'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { networkInterfaces, tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { freePort } from '../../common/testing/net.ts'
import { LongProcess } from '../../common/testing/process.ts'
import { Arguments } from '../shared/arguments.ts'
import { parseOperatorOptions } from './operator-command.ts'

const NO_FLAGS = new Arguments('operator', {}, [])
/** Of an API server that nobody can reach. */
const KUBECONFIG = `
current-context: a
contexts: [{ name: a, context: { cluster: a, user: a } }]
clusters: [{ name: a, cluster: { server: 'http://127.0.0.1:1' } }]
users: [{ name: a, user: {} }]
`

describe('ottla operator', () => {
  it('leads by the Lease of its installation, as there may be several in a namespace', () => {
    const leaseName = (environment: Readonly<Record<string, string>>): string | undefined =>
      parseOperatorOptions(NO_FLAGS, { OTTLA_IMAGE: 'ottla:1', ...environment }).leaseName
    assert.equal(leaseName({ OTTLA_LEASE: 'b-ottla-operator' }), 'b-ottla-operator')
    assert.equal(leaseName({}), 'ottla-operator')
  })

  it("takes the API server's address for brokers, and refuses what is none", () => {
    const parsed = (text: string): unknown =>
      parseOperatorOptions(NO_FLAGS, { OTTLA_IMAGE: 'ottla:1', OTTLA_BROKER_API_SERVER: text }).apiServer
    assert.deepEqual(['', 'api.example:443', '[2001:db8::1]:6443'].map(parsed), [
      undefined,
      { host: 'api.example', port: 443 },
      { host: '2001:db8::1', port: 6443 },
    ])
    for (const text of ['api.example', 'https://api.example:443', 'a:0', 'a:65536', '2001:db8::1:443']) {
      assert.throws(() => parsed(text), /takes HOST:PORT/, text)
    }
  })

  it('answers probes at an IPv6 address, as pods may have no other', async function () {
    const hasIpv6 = Object.values(networkInterfaces()).some((each) => each?.some(({ address }) => address === '::1'))
    if (!hasIpv6) this.skip()
    const folder = await mkdtemp(join(tmpdir(), 'ottla-operator-'))
    await writeFile(join(folder, 'config'), KUBECONFIG)
    const port = await freePort()
    const main = join(import.meta.dirname, '..', 'main.ts')
    const env = { KUBECONFIG: join(folder, 'config'), OTTLA_IMAGE: 'ottla:1' }
    const operator = new LongProcess(process.execPath, [main, 'operator', '--port', String(port)], { env })
    try {
      let status: number | undefined
      for (let tries = 0; tries < 100 && status === undefined && operator.exited === undefined; tries++) {
        await sleep(100)
        status = await fetch(`http://[::1]:${port}/livez`).then(
          (answer) => answer.status,
          () => undefined,
        )
      }
      assert.equal(status, 200, operator.recentErrors())
      // An update must not replace operators that work by such as can't reach the API.
      assert.equal((await fetch(`http://[::1]:${port}/readyz`)).status, 503)
    } finally {
      await operator.stop()
      await rm(folder, { recursive: true })
    }
  })
})

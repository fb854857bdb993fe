import { KubernetesCluster } from './cluster.ts'

/** For a suite whose tests build on each other: after a failure, prints the state and logs of the world `name` and skips the rest. */
export function stopAtFirstFailure(name: string, moreKubectlArgs: readonly string[][] = []): void {
  let hasFailed = false
  beforeEach(function () {
    if (hasFailed) this.skip()
  })
  afterEach(async function () {
    if (this.currentTest?.state !== 'failed') return
    hasFailed = true
    console.log(this.currentTest.err)
    const kubernetes = await KubernetesCluster.open()
    const logs = ['logs', '-l', 'app.kubernetes.io/name=ottla', '--prefix', '--tail', '40']
    for (const args of [
      ['-n', name, 'get', 'pods,users.ottla.dev,clusters.ottla.dev'],
      ['-n', name, ...logs],
      ['-n', `${name}-system`, ...logs],
      ...moreKubectlArgs.map((more) => ['-n', name, ...more]),
    ]) {
      const { stdout, stderr } = await kubernetes.tryRun('kubectl', args)
      console.log(stdout, stderr)
    }
  })
}

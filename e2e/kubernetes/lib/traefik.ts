/** Traefik beside the control plane, as the controller of a Gateway and of Ingresses. It listens on one loopback port there. */
import { cpSync } from 'node:fs'
import { join } from 'node:path'
import { runProgramOk, type LongProcess } from '../../../common/testing/process.ts'
import { cachedDirectory } from '../../../scripts/launchers/cache.ts'
import { condaProgram } from '../../../scripts/launchers/conda.ts'
import type { KubernetesCluster } from './cluster.ts'
import type { Manifest } from './objects.ts'

const GATEWAY_API_VERSION = 'v1.5.1'
/** Free, as the control plane has its own network namespace. */
export const TRAEFIK_PORT = 8443

/** The classes `traefik` and the Gateway `edge`. */
export const TRAEFIK_OBJECTS: readonly Manifest[] = [
  {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'IngressClass',
    metadata: { name: 'traefik' },
    spec: { controller: 'k8s.io/ingress-nginx' },
  },
  {
    apiVersion: 'gateway.networking.k8s.io/v1',
    kind: 'GatewayClass',
    metadata: { name: 'traefik' },
    spec: { controllerName: 'traefik.io/gateway-controller' },
  },
  {
    apiVersion: 'gateway.networking.k8s.io/v1',
    kind: 'Gateway',
    metadata: { name: 'edge' },
    spec: {
      gatewayClassName: 'traefik',
      listeners: [{ name: 'kafka', port: TRAEFIK_PORT, protocol: 'TLS', tls: { mode: 'Passthrough' } }],
    },
  },
]

/** Returns a directory with the CRDs of the Gateway API's standard channel, which its Go module contains. */
export function gatewayCrds(): Promise<string> {
  return cachedDirectory('gateway-api', GATEWAY_API_VERSION, async (directory) => {
    const module = `sigs.k8s.io/gateway-api@${GATEWAY_API_VERSION}`
    const { stdout } = await runProgramOk('go', ['mod', 'download', '-json', module], { timeoutMs: 300_000 })
    const { Dir } = JSON.parse(stdout) as { Dir: string }
    const filter = (path: string): boolean => !path.includes('_vap_')
    cpSync(join(Dir, 'config', 'crd', 'standard'), directory, { recursive: true, filter })
  })
}

export async function startTraefik(
  kubernetes: KubernetesCluster,
  namespace: string,
  onLine: (line: string) => void,
): Promise<LongProcess> {
  const args = [
    '--global.checknewversion=false',
    '--global.sendanonymoususage=false',
    '--log.nocolor',
    `--entrypoints.kafka.address=127.0.0.1:${TRAEFIK_PORT}`,
    `--providers.kubernetesgateway.namespaces=${namespace}`,
    `--providers.kubernetesingressnginx.watchnamespace=${namespace}`,
  ]
  return kubernetes.start(await condaProgram('traefik'), args, { onLine, onErrorLine: onLine })
}

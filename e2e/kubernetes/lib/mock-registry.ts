/** A schema registry in a pod, with TLS and a login. It has one Avro schema, of id 1. */
import { createAuthority, issueCertificate } from '../../../common/certificates.ts'
import { ClientPod } from './clients.ts'
import type { World } from './world.ts'

const NAME = 'registry'
const PORT = 8081
export const MOCK_REGISTRY_URL = `https://${NAME}:${PORT}/api`
const SCHEMA = { type: 'record', name: 'Order', fields: [{ name: 'item', type: 'string' }] }

const SERVER = `
const { cert, key, login, schema } = JSON.parse(process.argv[1])
https.createServer({ cert, key }, ({ url, headers }, response) => {
  if (headers.authorization !== 'Basic ' + btoa(login)) response.writeHead(401).end()
  else if (url.split('?')[0] !== '/api/schemas/ids/1') response.writeHead(404).end()
  else response.writeHead(200, { 'Content-Type': 'application/json' }).end(JSON.stringify({ schema }))
}).listen(${PORT})`

/** `login`: `USERNAME:PASSWORD`. Returns the certificate of its CA. */
export async function startMockRegistry({ kubernetes, objects, image }: World, login: string): Promise<string> {
  const request = { commonName: NAME, nowMs: Date.now() }
  const authority = await createAuthority({ ...request, commonName: `${NAME} CA` })
  const pair = await issueCertificate(authority, { ...request, hosts: [NAME], usages: ['serverAuth'] })
  const settings = JSON.stringify({ ...pair, login, schema: JSON.stringify(SCHEMA) })
  await ClientPod.start(kubernetes, objects, { name: NAME, image, command: ['node', '-e', SERVER, settings] })
  await objects.kubectl(['label', 'pod', NAME, `app=${NAME}`])
  const spec = { selector: { app: NAME }, ports: [{ port: PORT }] }
  await objects.apply({ apiVersion: 'v1', kind: 'Service', metadata: { name: NAME }, spec })
  return authority.cert
}

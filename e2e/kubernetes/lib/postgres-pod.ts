import { isReady, type Objects, type Pod } from './objects.ts'

const START = `initdb -D /tmp/db -U postgres --pwfile /secret/password --auth trust --no-sync --no-locale -E UTF8 &&
echo 'host all all all scram-sha-256' >> /tmp/db/pg_hba.conf &&
exec postgres -D /tmp/db -h '*' -k /tmp --wal_level=logical --fsync=off`

/** Starts the pod and Service `postgres`, with the password of the Secret `postgres`. */
export async function startPostgresPod(objects: Objects, image: string): Promise<void> {
  const metadata = { name: 'postgres', labels: { app: 'postgres' } }
  const container = {
    name: 'postgres',
    image,
    command: ['sh', '-c', START],
    readinessProbe: { tcpSocket: { port: 5432 }, periodSeconds: 2 },
    volumeMounts: [{ name: 'secret', mountPath: '/secret' }],
  }
  const volumes = [{ name: 'secret', secret: { secretName: 'postgres' } }]
  await objects.apply(
    {
      apiVersion: 'v1',
      kind: 'Pod',
      metadata,
      spec: { securityContext: { runAsUser: 1000 }, containers: [container], volumes },
    },
    { apiVersion: 'v1', kind: 'Service', metadata, spec: { clusterIP: 'None', selector: metadata.labels } },
  )
  await objects.until<Pod>('pod', 'postgres', isReady)
}

/** Returns the rows, one per line. */
export function query(objects: Objects, sql: string): Promise<string> {
  return objects.kubectl(['exec', 'postgres', '--', 'psql', '-h', '/tmp', '-U', 'postgres', '-XAtqc', sql])
}

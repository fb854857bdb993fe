/** Runs other makers' serializers, configured as in the manual. Each is installed into the cache on first use. */
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { runProgramOk } from '../../common/testing/process.ts'
import { classPathOf, JVM_FLAGS } from '../../scripts/launchers/java.ts'
import { pythonPackages } from '../../scripts/launchers/python.ts'
import { HOSTILE } from './records.ts'
import { CONFLUENT_API, type World } from './world.ts'

const DEFINITIONS = join(import.meta.dirname, 'definitions')
const PACKAGES = ['confluent-kafka[avro,protobuf,json]==2.16.1', 'grpcio-tools==1.86.0']

/** Returns the Python path with the generated modules, and the file of all descriptors. */
async function compileProtobuf(world: World): Promise<{ PYTHONPATH: string; descriptors: string }> {
  const generated = join(world.directory, 'generated')
  mkdirSync(generated, { recursive: true })
  const PYTHONPATH = `${await pythonPackages('python-serializers', PACKAGES)}:${generated}`
  const descriptors = join(generated, 'descriptors')
  const outputs = [`--python_out=${generated}`, `--descriptor_set_out=${descriptors}`, '--include_imports']
  const args = ['-m', 'grpc_tools.protoc', '-I.', ...outputs, 'shop/money.proto', 'shop/order.proto']
  await runProgramOk('python3', args, { cwd: DEFINITIONS, env: { PYTHONPATH } })
  return { PYTHONPATH, descriptors }
}

export async function produceWithConfluent(world: World): Promise<void> {
  const { PYTHONPATH } = await compileProtobuf(world)
  const kafka = {
    'bootstrap.servers': world.bootstrap,
    'security.protocol': 'SASL_SSL',
    'ssl.ca.location': world.brokerCaFile,
    'sasl.mechanism': 'SCRAM-SHA-512',
    'sasl.username': 'producer',
    'sasl.password': world.passwordOf('producer'),
  }
  const registry = {
    url: world.registry.url + CONFLUENT_API,
    'basic.auth.user.info': `apps:${world.passwordOf('apps')}`,
    'ssl.ca.location': world.registryCaFile,
    timeout: 30,
  }
  const input = JSON.stringify({ kafka, registry, hostile: HOSTILE })
  await runProgramOk('python3', [join(import.meta.dirname, 'produce.py')], {
    input,
    env: { PYTHONPATH },
    timeoutMs: 300_000,
  })
}

export async function produceWithApicurio(world: World): Promise<void> {
  const { descriptors } = await compileProtobuf(world)
  const properties = [
    world.userSecret('producer')['client.properties'],
    `apicurio.registry.url=${world.registry.url}/apis/registry/v3`,
    'apicurio.registry.auth.username=apps',
    `apicurio.registry.auth.password=${world.passwordOf('apps')}`,
    'apicurio.registry.tls.truststore.type=PEM',
    `apicurio.registry.tls.truststore.location=${world.registryCaFile}`,
    'apicurio.registry.auto-register=true',
  ]
  const classPath = [...(await classPathOf(['apicurio-serdes'])), DEFINITIONS].join(':')
  const program = [
    join(import.meta.dirname, 'Produce.java'),
    world.write('client.properties', properties.join('\n')),
    descriptors,
  ]
  await runProgramOk('java', [...JVM_FLAGS, '-cp', classPath, ...program], { timeoutMs: 300_000 })
}

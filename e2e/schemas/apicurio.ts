/** Apicurio Registry as a process on loopback: its makers' build of the version in the example's image. */
import assert from 'node:assert/strict'
import { appendFileSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { LongProcess, runProgramOk } from '../../common/testing/process.ts'
import { waitFor } from '../../common/testing/wait.ts'
import { cachedDirectory } from '../../scripts/launchers/cache.ts'
import { condaProgram } from '../../scripts/launchers/conda.ts'
import { JVM_FLAGS } from '../../scripts/launchers/java.ts'
import { requireProgram } from '../../scripts/launchers/requirements.ts'
import { registryContainer } from './manifests.ts'

async function install(): Promise<string> {
  const [, version = ''] = registryContainer.image.split(':')
  const directory = await cachedDirectory('apicurio-registry', version, async (cwd) => {
    requireProgram('mvn', 'Maven fetches Apicurio Registry', ['-version'])
    const artifact = `-Dartifact=io.apicurio:apicurio-registry-app:${version}:tar.gz:all`
    await runProgramOk('mvn', ['-q', '-B', 'dependency:copy', artifact, '-DoutputDirectory=.'], {
      cwd,
      timeoutMs: 900_000,
    })
    const archive = join(cwd, `apicurio-registry-app-${version}-all.tar.gz`)
    await runProgramOk('tar', ['xzf', archive], { cwd })
    rmSync(archive)
  })
  return join(directory, 'quarkus-run.jar')
}

export class Apicurio {
  readonly #port: number
  readonly #directory: string
  #process: LongProcess | undefined

  /** Also uses the next port, for probes. */
  constructor(port: number, directory: string) {
    this.#port = port
    this.#directory = directory
  }

  get url(): string {
    return `https://127.0.0.1:${this.#port}`
  }

  /** Of every start. */
  get log(): string {
    return readFileSync(join(this.#directory, 'registry.log'), 'utf8')
  }

  async start(environment: Readonly<Record<string, string>>): Promise<void> {
    // It needs Java 21.
    const [java, jar] = await Promise.all([condaProgram('openjdk', 'java'), install()])
    const env = {
      ...environment,
      QUARKUS_HTTP_HOST: '127.0.0.1',
      QUARKUS_HTTP_SSL_PORT: String(this.#port),
      QUARKUS_MANAGEMENT_HOST: '127.0.0.1',
      QUARKUS_MANAGEMENT_PORT: String(this.#port + 1),
    }
    // The probe can pass a moment before the HTTPS port opens.
    let isListening = false
    const onLine = (line: string): void => {
      isListening ||= line.includes(`Listening on: ${this.url}`)
      appendFileSync(join(this.#directory, 'registry.log'), `${line}\n`)
    }
    const options = { env, cwd: this.#directory, onLine, onErrorLine: onLine }
    const started = (this.#process = new LongProcess(java, [...JVM_FLAGS, '-jar', jar], options))
    const probe = async (): Promise<true | undefined> => {
      if (started.exited !== undefined) assert.fail(`the registry ended:\n${this.log.slice(-4000)}`)
      return (isListening && (await this.passes(registryContainer.readinessProbe))) || undefined
    }
    await waitFor('the registry to be ready', 300_000, probe, 500)
  }

  async passes({ httpGet }: typeof registryContainer.readinessProbe): Promise<boolean> {
    const response = await fetch(`http://127.0.0.1:${this.#port + 1}${httpGet.path}`)
    await response.arrayBuffer()
    return response.ok
  }

  async kill(): Promise<void> {
    this.#process?.signal('SIGKILL')
    await this.#process?.exit
  }
}

import { readFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import process from 'node:process'
import type { Writable } from 'node:stream'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { nodeRandom } from '../../lib/ports/node/node-random.ts'
import { type Client, createClient } from '../client/client.ts'
import { sleep } from '../sleep.ts'
import { demoOffer } from './demo-offer.ts'
import { type DemoProcess, startDemoProcess } from './demo-process.ts'
import { shellScript } from './demo-shell.ts'
import { sendTraffic } from './demo-traffic.ts'

export const DEMO_GROUP = 'checkout'
const AGENTS = ['node-a', 'node-b', 'node-c'] as const
export const DEMO_RUNNER = AGENTS[0]
const PROCESSES = ['checkout', 'payments'] as const
const HTTP_PORT = 7600
const LINK_PORT = 7601
const READY_TRIES_MAX = 300
const READY_POLL_MS = 100
const HISTORY_MAX = 200
const GRACE_MS = 5_000

/** The latest report of a sample process. */
export interface ProcessSample {
  readonly node: string
  readonly process: string
  readonly event: string
  readonly revision: number
  readonly stale: boolean
  readonly values: Readonly<Record<string, unknown>>
  readonly reason?: string
  /** The port of its HTTP server, in the event `started`. */
  readonly port?: number
}

export interface DemoCluster {
  readonly client: Client
  readonly url: string
  /** A script for `source`, which points `konor` and the SDKs in that shell at this cluster. */
  readonly shellFile: string
  /** Latest reading by `NODE/PROCESS`. */
  readonly readings: ReadonlyMap<string, ProcessSample>
  /** The first readings, which include those of the scripted steps. */
  readonly history: readonly ProcessSample[]
  /** Throws if a process exited unexpectedly. */
  check(): void
  stop(): Promise<void>
}

/** Starts a central, three agents and two sample processes per agent, as separate OS processes on loopback. */
export async function startDemoCluster(onReading: () => void): Promise<DemoCluster> {
  const host = new DemoHost(await createDemoDirectory(), onReading)
  try {
    await host.startCentral()
    await host.startAgents()
    await host.startSamples()
    return host
  } catch (thrown) {
    await host.stop()
    throw thrown
  }
}

class DemoHost implements DemoCluster {
  readonly readings = new Map<string, ProcessSample>()
  readonly history: ProcessSample[] = []
  readonly #directory: DemoDirectory
  readonly #onSample: () => void
  readonly #processes: DemoProcess[] = []
  #client: Client | undefined
  #url = ''

  constructor(directory: DemoDirectory, onReading: () => void) {
    this.#directory = directory
    this.#onSample = onReading
  }

  get url(): string {
    return this.#url
  }

  get client(): Client {
    if (this.#client === undefined) throw new KonorError('KONOR_CLI_DEMO_FAILED', 'central is not up yet')
    return this.#client
  }

  get shellFile(): string {
    return join(this.#directory.path, 'env.sh')
  }

  check(): void {
    if (this.#processes.length === 0) throw new KonorError('KONOR_CLI_DEMO_FAILED', 'the demo has stopped')
    const gone = this.#processes.find(one => !one.running)
    if (gone === undefined) return
    throw new KonorError(
      'KONOR_CLI_DEMO_FAILED',
      `${gone.name} exited unexpectedly:\n${gone.tail.join('\n')}`,
    )
  }

  async stop(): Promise<void> {
    // Stop in reverse order: processes first, central last.
    for (const one of this.#processes.splice(0).toReversed()) await one.stop(GRACE_MS)
    await this.#directory.remove()
  }

  async startCentral(): Promise<void> {
    const [http, link] = [await freePort(HTTP_PORT), await freePort(LINK_PORT)]
    this.#url = `http://127.0.0.1:${http}`
    const data = join(this.#directory.path, 'central')
    const listeners = [
      '--http',
      `127.0.0.1:${http}`,
      '--link',
      `127.0.0.1:${link}`,
      '--gossip',
      '127.0.0.1:0',
    ]
    this.#processes.push(this.#konor('central', ['up', '--data', data, ...listeners]))
    await this.#until('central is ready', () => isReady(this.#url))
    const keyFile = join(data, 'admin.key')
    const variables = {
      KONOR_URL: this.#url,
      KONOR_API_KEY_FILE: keyFile,
      KONOR_SOCKET: this.#socketOf(AGENTS[0]),
    }
    await writeFile(this.shellFile, shellScript([process.execPath, programFile('../main.js')], variables))
    this.#client = createClient({
      url: this.#url,
      apiKey: readFileSync(keyFile, 'utf8').trim(),
      timeoutMs: 30_000,
      random: nodeRandom,
      trace: () => {},
    })
    const text = demoManifests({ 'payment-provider': 'acme', 'rate-limit': 100 })
    const body = { type: 'application/yaml', text }
    await this.client.write('POST', '/api/v1/apply', { body, headers: { prefer: 'wait=20' } })
  }

  async startAgents(): Promise<void> {
    const route = `/api/v1/groups/${DEMO_GROUP}/tokens`
    const body = { uses: AGENTS.length }
    const { token } = await this.client.post<{ token: string }>(route, body)
    for (const node of AGENTS) {
      const data = join(this.#directory.path, node)
      const args = ['agent', '--data', data, '--socket', this.#socketOf(node), '--name', node]
      if (node === DEMO_RUNNER) args.push('--engine', 'script')
      this.#processes.push(this.#konor(node, args, { KONOR_TOKEN: token }))
    }
    await this.#until('every node is operating', () => allOperating(this.client))
  }

  async startSamples(): Promise<void> {
    for (const node of AGENTS) for (const name of PROCESSES) this.#processes.push(this.#sample(node, name))
    const expected = AGENTS.length * PROCESSES.length
    await this.#until('every process has its configuration', () => this.readings.size === expected)
  }

  #konor(name: string, args: readonly string[], env: Readonly<Record<string, string>> = {}): DemoProcess {
    const program = [programFile('../main.js'), ...args]
    return startDemoProcess({ name, args: program, env, holds: this.#directory.hold, onLine: () => {} })
  }

  #sample(node: string, name: string): DemoProcess {
    const sample: DemoProcess = startDemoProcess({
      name: `${name} on ${node}`,
      args: [programFile('../../../docs/examples/checkout/checkout.js'), DEMO_GROUP, name],
      env: { KONOR_SOCKET: this.#socketOf(node) },
      holds: this.#directory.hold,
      onLine: line => {
        const reading: ProcessSample = { ...(JSON.parse(line) as Omit<ProcessSample, 'node'>), node }
        this.readings.set(`${node}/${name}`, reading)
        if (this.history.length < HISTORY_MAX) this.history.push(reading)
        if (reading.port !== undefined) void sendTraffic(reading.port, () => sample.running)
        this.#onSample()
      },
    })
    return sample
  }

  async #until(what: string, check: () => boolean | Promise<boolean>): Promise<void> {
    for (let tries = 0; tries < READY_TRIES_MAX; tries++) {
      this.check()
      if (await check()) return
      await sleep(READY_POLL_MS)
    }
    throw new KonorError('KONOR_CLI_DEMO_FAILED', `timed out waiting until ${what}`)
  }

  #socketOf(node: string): string {
    return join(this.#directory.path, `${node}.sock`)
  }
}

/** The initial manifests: two layers, a policy and an offer. */
function demoManifests(values: Readonly<Record<string, unknown>>): string {
  return [
    {
      kind: 'ConfigSet',
      metadata: { path: '/environments/demo' },
      spec: { entries: { region: 'eu-1', 'rate-limit': 50 } },
    },
    { kind: 'ConfigSet', metadata: { path: '/teams/payments' }, spec: { entries: values } },
    {
      kind: 'Policy',
      metadata: { name: 'careful' },
      spec: { uses: 'guarded-strict', with: { bake: '2s' } },
    },
    {
      kind: 'Group',
      metadata: { name: DEMO_GROUP },
      spec: { sets: ['/environments/demo', '/teams/payments'], policy: 'careful', processes: PROCESSES },
    },
    demoOffer(DEMO_GROUP),
  ]
    .map(document => JSON.stringify({ apiVersion: 'konorkestra/v1', ...document }))
    .join('\n---\n')
}

function programFile(relative: string): string {
  return fileURLToPath(new URL(relative, import.meta.url))
}

async function isReady(url: string): Promise<boolean> {
  const response = await fetch(`${url}/health/ready`).catch(() => undefined)
  return response?.ok === true
}

async function allOperating(client: Client): Promise<boolean> {
  const nodes = await client.list<{ lifecycle: string }>('/api/v1/nodes')
  return nodes.filter(node => node.lifecycle === 'operating').length === AGENTS.length
}

/** Prefers the default port, so that the printed address matches the documentation. Falls back to any free port. */
function freePort(wanted: number): Promise<number> {
  return new Promise((resolve, reject) => {
    const server = createServer()
    server.once('error', () => {
      if (wanted === 0) reject(new KonorError('KONOR_CLI_DEMO_FAILED', 'no port is free on 127.0.0.1'))
      else freePort(0).then(resolve, reject)
    })
    server.listen(wanted, '127.0.0.1', () => {
      const address = server.address()
      const port = typeof address === 'object' && address !== null ? address.port : wanted
      server.close(() => resolve(port))
    })
  })
}

/** A temporary directory that is removed after its last holder exits, for any reason. */
interface DemoDirectory {
  readonly path: string
  /** Pass this to each process that uses the directory. */
  readonly hold: Writable
  /** Releases the directory and waits until it is removed. */
  remove(): Promise<void>
}

// The remover's standard input closes when the last holder closes the other end.
const REMOVER = `process.stdin.on('close', () => fs.rmSync(process.argv[1], { recursive: true, force: true })).resume()`

async function createDemoDirectory(): Promise<DemoDirectory> {
  const path = await mkdtemp(join(tmpdir(), 'konor-demo-'))
  // Runs in its own session, so that it does not get the terminal's hangup signal.
  const remover = spawn(process.execPath, ['-e', REMOVER, path], {
    detached: true,
    stdio: ['pipe', 'ignore', 'ignore'],
  })
  const gone = once(remover, 'exit')
  remover.unref()
  return {
    path,
    hold: remover.stdin,
    async remove() {
      remover.ref()
      remover.stdin.destroy()
      await gone
    },
  }
}

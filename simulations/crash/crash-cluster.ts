import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { freePort } from '../kit/free-port.test.kit.ts'
import { pollUntil } from '../kit/poll-until.test.kit.ts'
import type { TeardownContext } from '../kit/teardown-context.test.kit.ts'
import { spawnKonor } from '../kit/spawn-konor.test.kit.ts'
import { tempDir } from '../kit/temp-dir.test.kit.ts'
import { ControlClient } from './control-client.ts'
import { konorArgs, Member } from './member.ts'
import { readObservations, type Observation } from './observation.ts'

const READER_MAIN = fileURLToPath(new URL('reader-process.js', import.meta.url))

export interface CrashClusterOptions {
  /** Each group has one ConfigSet, `/GROUP`, and the given policy. Every node joins all groups. */
  readonly groups: readonly {
    readonly name: string
    readonly uses: string
    readonly with?: object
  }[]
  readonly nodes?: number
  readonly processesPerNode?: number
  /** Extra flags for `konor up`. */
  readonly up?: readonly string[]
  /** Extra flags for `konor agent`. */
  readonly agent?: readonly string[]
}

/** A sample process, with its node and the file in which it logs the snapshots that it observes. */
export interface Reader {
  readonly member: Member
  readonly node: string
  readonly logFile: string
}

export interface KonorRun {
  readonly code: number | null
  readonly stdout: string
  readonly stderr: string
}

export interface AnnouncedFallback {
  readonly group: string
  readonly activation: number
}

/** A central, agents and sample processes, all running as OS processes on loopback. */
export class CrashCluster {
  readonly directory: string
  readonly central: Member
  readonly agents: Member[] = []
  readonly readers: Reader[] = []
  readonly control: ControlClient
  /** Central's data directory. A test may point it to a restored directory between restarts. */
  dataDir: string
  readonly linkPort: number
  readonly groups: readonly string[]
  readonly #t: TeardownContext
  readonly #agentFlags: readonly string[]

  private constructor(
    t: TeardownContext,
    directory: string,
    ports: readonly [number, number],
    { groups, up = [], agent = [] }: CrashClusterOptions,
  ) {
    const [httpPort, linkPort] = ports
    this.#t = t
    this.#agentFlags = agent
    this.groups = groups.map(({ name }) => name)
    this.directory = directory
    this.linkPort = linkPort
    this.dataDir = join(directory, 'central')
    const at = ['--http', `127.0.0.1:${httpPort}`, '--link', `127.0.0.1:${linkPort}`]
    this.central = new Member(t, 'central', 'central', () =>
      konorArgs(['up', '--data', this.dataDir, ...at, ...up]),
    )
    this.control = new ControlClient(`http://127.0.0.1:${httpPort}`, join(this.dataDir, 'admin.key'))
  }

  /** Resolves when every node has joined every group and every reader has subscribed. */
  static async start(t: TeardownContext, options: CrashClusterOptions): Promise<CrashCluster> {
    const ports = [await freePort(), await freePort()] as const
    const cluster = new CrashCluster(t, tempDir(t), ports, options)
    cluster.central.start()
    await cluster.#declare(options)
    const nodes = options.nodes ?? 3
    for (let index = 1; index <= nodes; index++) await cluster.addAgent(`n${index}`)
    await cluster.joined(nodes)
    for (const agent of cluster.agents) {
      for (let index = 0; index < (options.processesPerNode ?? 2); index++)
        cluster.addReader(agent.name, `${agent.name}-${'abcdefgh'[index] ?? index}`)
    }
    await Promise.all(cluster.readers.map(({ member }) => member.program.waitForOutput(/READY/)))
    return cluster
  }

  /** Starts an agent that joins every group, and also redeems `token`. */
  async addAgent(name: string, token?: string): Promise<Member> {
    const tokens = token === undefined ? [] : ['--token', token]
    for (const group of this.groups) tokens.push('--token', await this.token(group))
    const place = ['--data', join(this.directory, name), '--socket', this.socketOf(name), '--name', name]
    const agent = new Member(this.#t, name, 'agent', () =>
      konorArgs(['agent', ...place, ...tokens, ...this.#agentFlags]),
    )
    this.agents.push(agent)
    agent.start()
    return agent
  }

  addReader(node: string, name: string, groups = this.groups): Reader {
    const logFile = join(this.directory, `${name}.log`)
    const args = [READER_MAIN, this.socketOf(node), name, logFile, ...groups]
    const member = new Member(this.#t, name, 'process', () => args)
    const reader = { member, node, logFile }
    this.readers.push(reader)
    member.start()
    return reader
  }

  async token(group: string): Promise<string> {
    const { body } = await this.control.send<{ token: string }>('POST', `/api/v1/groups/${group}/tokens`, {
      uses: 1,
    })
    return body.token
  }

  /** Runs a `konor` command to completion as an admin of this cluster. */
  async konor(...args: string[]): Promise<KonorRun> {
    const admin = { KONOR_URL: this.control.url, KONOR_API_KEY: this.control.apiKey() }
    const program = spawnKonor(this.#t, args, { env: admin })
    const { code } = await program.exited
    return { code, stdout: program.stdout, stderr: program.stderr }
  }

  socketOf(node: string): string {
    return join(this.directory, `${node}.sock`)
  }

  observationsOf(reader: Reader): readonly Observation[] {
    return readObservations(reader.logFile)
  }

  /** Returns the fallbacks in the log of a node's agent. */
  fallbacksOf(node: string): readonly AnnouncedFallback[] {
    const agent = this.agents.find(({ name }) => name === node)
    return (agent?.log ?? '').split('\n').flatMap(line => {
      if (!line.includes('"fallback":{')) return []
      return [JSON.parse(line) as AnnouncedFallback]
    })
  }

  get members(): readonly Member[] {
    return [this.central, ...this.agents, ...this.readers.map(({ member }) => member)]
  }

  async joined(nodes: number): Promise<void> {
    for (const group of this.groups)
      await pollUntil(`${nodes} nodes are in ${group}`, async () => {
        const items = await this.control.groupNodes(group)
        return items.length === nodes && items.every(({ liveness }) => liveness === 'alive')
      })
    await this.converged()
  }

  /**
   * Waits until every node runs each group's committed revision, or reports a rejection or a fallback with its reason.
   */
  async converged(timeoutMs = 90_000): Promise<void> {
    for (const name of this.groups) {
      let seen: unknown
      await pollUntil(
        `every node of ${name} runs what it committed`,
        async () => {
          const [group, nodes] = await Promise.all([this.control.group(name), this.control.groupNodes(name)])
          seen = { group, nodes }
          if (group.candidate !== undefined || group.committed === null) return false
          const { revision, digest } = group.committed
          return nodes.every(
            ({ active, digest: runs, progress, fallback }) =>
              (active === revision && runs === digest) ||
              progress?.reason !== undefined ||
              fallback !== undefined,
          )
        },
        { timeoutMs, onTimeout: () => `${JSON.stringify(seen, null, 1)}\n${this.describe()}` },
      )
    }
  }

  /** Returns the tail of each member's log, for a test's failure message. */
  describe(): string {
    return this.members.map(({ name, log }) => `--- ${name}\n${log.slice(-3_000)}`).join('\n')
  }

  async #declare({ groups }: CrashClusterOptions): Promise<void> {
    await pollUntil(
      'central is ready',
      async () => (await this.control.send('GET', '/health/ready')).status === 200,
      { onTimeout: () => this.describe() },
    )
    const documents = groups.flatMap(({ name, uses, with: options = {} }) => [
      manifest('Policy', { name: `p-${name}` }, { uses, with: options }),
      manifest('ConfigSet', { path: `/${name}` }, { entries: { generation: 0 } }),
      manifest('Group', { name }, { sets: [`/${name}`], policy: `p-${name}` }),
    ])
    await this.control.run({ method: 'POST', path: '/api/v1/apply', body: documents.join('\n') })
  }
}

/** Returns one manifest as JSON after a `---` line, so that concatenated results form a YAML stream. */
export function manifest(kind: string, metadata: object, spec: object): string {
  return `---\n${JSON.stringify({ apiVersion: 'konorkestra/v1', kind, metadata, spec })}\n`
}

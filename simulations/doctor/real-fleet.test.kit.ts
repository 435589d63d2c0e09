// One central and two agents for all rows of `real-servers.long.test.ts`, and each row's servers on those nodes.

import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { manifests } from '../kit/central.test.kit.ts'
import { ChildProgram } from '../kit/child-program.test.kit.ts'
import { startCluster } from '../kit/cluster.test.kit.ts'
import { freePort } from '../kit/free-port.test.kit.ts'
import { pollUntil } from '../kit/poll-until.test.kit.ts'
import { spawnKonor } from '../kit/spawn-konor.test.kit.ts'
import type { TeardownContext } from '../kit/teardown-context.test.kit.ts'
import { tempDir } from '../kit/temp-dir.test.kit.ts'
import type { Place, Site } from './real-servers.test.kit.ts'

export const NODES = ['n1', 'n2'] as const
export const FIRST_ANSWER = 10
/** The timeout only limits a hang. */
export const PATIENCE = { timeoutMs: 180_000, intervalMs: 500 }
const REQUEST_EVERY_MS = 250
/** Many of the agent's polls fit into this time. */
const SINGLE_REQUEST_EVERY_MS = 10_000
const REQUEST_TIMEOUT_MS = 60_000

export type Fleet = Awaited<ReturnType<typeof startFleet>>

/** Creates one group for each site. `path` is the PATH of the servers and the hooks. */
export async function startFleet(t: TeardownContext, sites: ReadonlyMap<string, Site>, path: string) {
  const cluster = await startCluster(t)
  await cluster.up()
  const groups = [...sites].flatMap(([name, site]) => [
    `ConfigSet /${name} ${JSON.stringify({ entries: { [site.key]: site.valueFor(FIRST_ANSWER) } })}`,
    `Group ${name} { sets: [/${name}], policy: quick, nodes: { role: web }, processes: [shop], acceptRisks: [short-bake] }`,
  ])
  const policy = 'Policy quick { uses: guarded-strict, with: { bake: 3s, applyTimeout: 2m } }'
  writeFileSync(join(cluster.home, 'sites.yaml'), manifests(policy, ...groups))
  const succeed = async (...args: readonly string[]): Promise<string> => {
    const { code, out, err } = await cluster.konor(args)
    if (code !== 0) throw new Error(`konor ${args.join(' ')} exited with ${code}\n${out}${err}`)
    return out.trim()
  }
  await succeed('apply', '-f', 'sites.yaml', '--wait', '--timeout', '3m')
  const token = await succeed('token', 'create', '--label', 'role=web', '--uses', String(NODES.length))
  await Promise.all(NODES.map(node => cluster.agent(node, token)))
  const get = async <T>(route: string): Promise<T> =>
    (await cluster.call(`/api/v1/${route}`)).json() as Promise<T>
  return { ...cluster, path, succeed, get }
}

/** How `konor run` is started for a site. */
export interface Launch {
  /** Another supervisor runs the server, so `konor run` gets no command. */
  readonly hasNoCommand?: boolean
  flags(place: Place): readonly string[]
}

/** A site on one node. */
export class Instance {
  readonly #t: TeardownContext
  readonly #site: Site
  readonly #place: Place
  readonly #env: Readonly<Record<string, string>>
  readonly #group: string
  readonly #programs: ChildProgram[] = []
  #run: ChildProgram | undefined
  #forgottenErrors = 0

  private constructor(
    t: TeardownContext,
    site: Site,
    place: Place,
    group: string,
    env: Record<string, string>,
  ) {
    this.#t = t
    this.#site = site
    this.#place = place
    this.#group = group
    this.#env = env
  }

  static async install(
    t: TeardownContext,
    fleet: Fleet,
    node: string,
    group: string,
    site: Site,
  ): Promise<Instance> {
    const place = { folder: tempDir(t), port: await freePort() }
    site.install(place, FIRST_ANSWER)
    const env = { PATH: fleet.path, KONOR_SOCKET: join(fleet.home, `${node}.sock`), no_proxy: '127.0.0.1' }
    const instance = new Instance(t, site, place, group, env)
    if (site.proxy) instance.#supervise(site.proxy(place))
    return instance
  }

  /** Starts `konor run`, in place of an earlier one. A server that has another supervisor keeps running. */
  async launch(launch: Launch): Promise<void> {
    const command = this.#site.command(this.#place)
    if (launch.hasNoCommand && this.#run === undefined) {
      const server = this.#supervise(command)
      await server.waitUntil(
        'it answers',
        async () => (await this.request('/health')).startsWith('200'),
        PATIENCE,
      )
    }
    await this.#run?.stop()
    const flags = ['--process', 'shop', ...launch.flags(this.#place)]
    this.#konorRun(launch.hasNoCommand ? flags : [...flags, '--spread', '0s', '--', ...command])
  }

  /** Starts the server with the node's values, outside rollouts. Resolves when it has logged the site's error. */
  async failToStart(): Promise<void> {
    this.#konorRun(['--once', '--', ...this.#site.command(this.#place)])
    await this.until('a new server fails', async () => {
      await this.request()
      return this.hasMetFatalValue
    })
    await this.#run?.stop()
  }

  /** Returns the status and the body, as in `200 10`. */
  async request(path = '/orders'): Promise<string> {
    try {
      const signal = AbortSignal.timeout(REQUEST_TIMEOUT_MS)
      const response = await fetch(`http://127.0.0.1:${this.#place.port}${path}`, { signal })
      return `${response.status} ${await response.text()}`
    } catch (error) {
      return `no response: ${String(error)}`
    }
  }

  /** Sends requests until the test ends. */
  startTraffic(): void {
    const timer = setInterval(() => void this.request(), REQUEST_EVERY_MS)
    this.#t.teardown(() => clearInterval(timer))
  }

  async serves(answer: number): Promise<void> {
    await this.until(`it answers ${answer}`, async () => (await this.request()) === `200 ${answer}`)
  }

  /** `konor run` skips the poll interval in which its command started, so the first request may not count. */
  async countOneRequest(): Promise<void> {
    let dueMs = 0
    await this.until('it counts a request', async () => {
      if (this.#run?.stderr.includes('--access-log counts requests')) return true
      if (performance.now() < dueMs) return false
      await this.request()
      dueMs = performance.now() + SINGLE_REQUEST_EVERY_MS
      return false
    })
  }

  get hasMetFatalValue(): boolean {
    return this.#errorCount() > this.#forgottenErrors
  }

  forgetErrors(): void {
    this.#forgottenErrors = this.#errorCount()
  }

  describe(): string {
    const outputs = this.#programs.map(one => `${one.describe().split('\n')[0]}\n${one.stderr.slice(-2_000)}`)
    return [...outputs, this.#errorLog().slice(-1_000)].join('\n')
  }

  async until(description: string, check: () => Promise<boolean>): Promise<void> {
    await pollUntil(description, check, { ...PATIENCE, onTimeout: () => this.describe() })
  }

  #errorCount(): number {
    const logs = [this.#errorLog(), ...this.#programs.map(one => one.stderr)]
    return logs.join('').split(this.#site.error).length - 1
  }

  #errorLog(): string {
    const file = join(this.#place.folder, 'error.log')
    return existsSync(file) ? readFileSync(file, 'utf8') : ''
  }

  #konorRun(args: readonly string[]): void {
    const options = { cwd: this.#place.folder, env: this.#env }
    this.#run = this.#keep(
      spawnKonor(this.#t, ['run', '--group', this.#group, ...this.#site.files, ...args], options),
    )
  }

  #supervise([file = '', ...args]: readonly string[]): ChildProgram {
    return this.#keep(new ChildProgram(this.#t, file, args, { cwd: this.#place.folder, env: this.#env }))
  }

  /** Servers start process groups of their own, which only a graceful stop reaches. */
  #keep(program: ChildProgram): ChildProgram {
    this.#programs.push(program)
    this.#t.teardown(async () => void (await program.stop()))
    return program
  }
}

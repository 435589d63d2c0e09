import { readFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { ChildProgram } from '../../kit/child-program.test.kit.ts'
import { freePort } from '../../kit/free-port.test.kit.ts'
import { QUICK_START, spawnKonor } from '../../kit/spawn-konor.test.kit.ts'
import { tempDir } from '../../kit/temp-dir.test.kit.ts'
import type { BenchContext } from '../bench.ts'
import { applyManifests, createToken, groupManifests } from '../programs/central.ts'
import { createHttpClient, type HttpClient } from '../programs/http-client.ts'
import { quantile } from '../../kit/statistics.test.kit.ts'
import { NODES, UPSTREAM_NODES } from './trials.ts'

export const GROUP = 'web'
export const PATH = '/web'
export const UPSTREAM = 'staging'
/** The upstream group uses this path instead of `PATH`, except in an ordered trial. */
export const IDLE_PATH = '/idle'
/** The nodes of each group, upstream first. */
export const MEMBERS: ReadonlyMap<string, readonly string[]> = new Map<string, readonly string[]>([
  [UPSTREAM, UPSTREAM_NODES],
  [GROUP, NODES],
])
const FAULTY_PROGRAM = fileURLToPath(new URL('faulty-program.js', import.meta.url))
const PRELOADED_MAIN = { main: fileURLToPath(new URL('load-and-wait.js', import.meta.url)) }
const START_MS_MAX = 120_000
/** The startup time is the median of this many recent starts, because machine load varies. */
const STARTS_KEPT = 3

/** Starts a process in two steps. */
interface Launcher {
  /** Spawns the process, which prints `loaded` and waits for an input line. */
  load(): ChildProgram
  isServing(program: ChildProgram): boolean | Promise<boolean>
}

/** A process that can be killed and restarted. Its replacement is preloaded so that a restart is fast. */
export class RestartableProcess {
  readonly #launcher: Launcher
  readonly #startsMs: number[]
  #servesSinceMs = 0
  #running: Promise<ChildProgram> | undefined
  #next: ChildProgram

  /** Processes of one kind may share `startsMs`, their recorded startup times. */
  constructor(launcher: Launcher, startsMs: number[] = []) {
    this.#launcher = launcher
    this.#startsMs = startsMs
    this.#next = launcher.load()
  }

  get upMs(): number {
    return performance.now() - this.#servesSinceMs
  }

  /** The recent time from `start` until it serves. */
  get startMs(): number {
    return quantile(this.#startsMs.slice(-STARTS_KEPT), 0.49)
  }

  /** Does nothing if it is already running. */
  async start(): Promise<void> {
    this.#running ??= this.#release(this.#next)
    await this.#running
  }

  /** Resolves when the running process exits. The next `start` launches a new one. */
  async exited(): Promise<void> {
    const running = this.#running
    await (
      await running
    )?.exited
    if (this.#running === running) this.#running = undefined
  }

  async kill(): Promise<void> {
    const running = this.#running
    this.#running = undefined
    await (await running)?.kill()
  }

  async #release(program: ChildProgram): Promise<ChildProgram> {
    await program.waitForOutput(/loaded/, { timeoutMs: START_MS_MAX })
    const beganMs = performance.now()
    program.write('go\n')
    await program.waitUntil('it serves', () => this.#launcher.isServing(program), { timeoutMs: START_MS_MAX })
    this.#servesSinceMs = performance.now()
    this.#startsMs.push(this.#servesSinceMs - beganMs)
    this.#next = this.#launcher.load()
    return program
  }
}

/** `konor up`, and on each node `konor agent` and one application, each in its own process. */
export interface RealCluster {
  readonly url: string
  readonly apiKey: string
  readonly http: HttpClient
  readonly central: RestartableProcess
  readonly agents: ReadonlyMap<string, RestartableProcess>
  readonly programs: ReadonlyMap<string, RestartableProcess>
}

export async function startRealCluster(context: BenchContext): Promise<RealCluster> {
  const dataDir = tempDir(context)
  const address = `127.0.0.1:${await freePort()}`
  const url = `http://${address}`
  const ports = ['--link', `127.0.0.1:${await freePort()}`, '--gossip', `127.0.0.1:${await freePort('udp')}`]
  const central = new RestartableProcess({
    load: () => spawnKonor(context, ['up', '--data', dataDir, '--http', address, ...ports], PRELOADED_MAIN),
    isServing: async () => (await fetch(`${url}/health/ready`)).ok,
  })
  await central.start()
  await restart(central)
  const apiKey = (await readFile(join(dataDir, 'admin.key'), 'utf8')).trim()
  const http = createHttpClient(url, apiKey, 2)
  context.teardown(() => http.close())
  await applyManifests(http, groupManifests(GROUP, PATH, { uses: 'eventual' }))
  await applyManifests(http, groupManifests(UPSTREAM, IDLE_PATH, { uses: 'eventual' }))
  const agents = new Map<string, RestartableProcess>()
  const programs = new Map<string, RestartableProcess>()
  const startsMs: number[] = []
  for (const [group, nodes] of MEMBERS) {
    const token = await createToken(http, group, nodes.length)
    for (const node of nodes) {
      const socket = join(tempDir(context), 'agent.sock')
      agents.set(node, new RestartableProcess(agentLauncher(context, node, socket, token), startsMs))
      programs.set(node, new RestartableProcess(processLauncher(context, group, socket, node)))
      await agents.get(node)?.start()
    }
  }
  for (const agent of agents.values()) await restart(agent)
  return { url, apiKey, http, central, agents, programs }
}

/** The first start also creates keys and files, so its duration does not predict later ones. */
async function restart(target: RestartableProcess): Promise<void> {
  await target.kill()
  await target.start()
}

function agentLauncher(context: BenchContext, node: string, socket: string, token: string): Launcher {
  const args = ['agent', '--data', dirname(socket), '--socket', socket, '--name', node, '--token', token]
  return {
    load: () => spawnKonor(context, args, PRELOADED_MAIN),
    isServing: ({ stdout }) => stdout.includes(socket),
  }
}

function processLauncher(context: BenchContext, group: string, socket: string, node: string): Launcher {
  const args = [FAULTY_PROGRAM, group, socket, node]
  return {
    load: () => new ChildProgram(context, process.execPath, args, { env: QUICK_START }),
    isServing: () => true,
  }
}

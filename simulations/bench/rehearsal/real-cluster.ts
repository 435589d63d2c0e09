import { readFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { ChildProgram } from '../../kit/child-program.test.kit.ts'
import { freePort } from '../../kit/free-port.test.kit.ts'
import { spawnKonor } from '../../kit/spawn-konor.test.kit.ts'
import { tempDir } from '../../kit/temp-dir.test.kit.ts'
import type { BenchContext } from '../bench.ts'
import { applyManifests, createToken, groupManifests } from '../programs/central.ts'
import { createHttpClient, type HttpClient } from '../programs/http-client.ts'
import { quantile } from '../../kit/statistics.test.kit.ts'
import { NODES } from './trials.ts'

export const GROUP = 'web'
export const PATH = '/web'
const MOODY_PROGRAM = fileURLToPath(new URL('moody-program.js', import.meta.url))
const WAITING = { main: fileURLToPath(new URL('load-and-wait.js', import.meta.url)) }
const START_MS_MAX = 120_000
/** The time that a start takes is the median of so many last ones: the load of a machine changes. */
const STARTS_KEPT = 3

/** How a process comes to life, in two steps. */
interface Birth {
  /** Spawns it. It says `loaded`, and waits for a line. */
  load(): ChildProgram
  isServing(program: ChildProgram): boolean | Promise<boolean>
}

/** A process that is killed and started again. Its next life is loaded beforehand, so that a start is quick. */
export class Mortal {
  readonly #birth: Birth
  readonly #startsMs: number[]
  #servesSinceMs = 0
  #running: Promise<ChildProgram> | undefined
  #next: ChildProgram

  /** Processes of one kind may share `startsMs`, the times that their starts took. */
  constructor(birth: Birth, startsMs: number[] = []) {
    this.#birth = birth
    this.#startsMs = startsMs
    this.#next = birth.load()
  }

  get upMs(): number {
    return performance.now() - this.#servesSinceMs
  }

  /** How long it has lately taken from `start` until it served. */
  get startMs(): number {
    return quantile(this.#startsMs.slice(-STARTS_KEPT), 0.49)
  }

  /** Does nothing more when it runs already. */
  async start(): Promise<void> {
    this.#running ??= this.#release(this.#next)
    await this.#running
  }

  /** Resolves when the running process has ended. The next `start` begins a new one. */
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
    await program.waitUntil('it serves', () => this.#birth.isServing(program), { timeoutMs: START_MS_MAX })
    this.#servesSinceMs = performance.now()
    this.#startsMs.push(this.#servesSinceMs - beganMs)
    this.#next = this.#birth.load()
    return program
  }
}

/** `konor up`, and on each node `konor agent` and one program: every one a process of its own. */
export interface RealCluster {
  readonly url: string
  readonly apiKey: string
  readonly http: HttpClient
  readonly central: Mortal
  readonly agents: ReadonlyMap<string, Mortal>
  readonly programs: ReadonlyMap<string, Mortal>
}

export async function startRealCluster(context: BenchContext): Promise<RealCluster> {
  const dataDir = tempDir(context)
  const address = `127.0.0.1:${await freePort()}`
  const url = `http://${address}`
  const ports = ['--link', `127.0.0.1:${await freePort()}`, '--gossip', `127.0.0.1:${await freePort('udp')}`]
  const central = new Mortal({
    load: () => spawnKonor(context, ['up', '--data', dataDir, '--http', address, ...ports], WAITING),
    isServing: async () => (await fetch(`${url}/health/ready`)).ok,
  })
  await central.start()
  await startAgain(central)
  const apiKey = (await readFile(join(dataDir, 'admin.key'), 'utf8')).trim()
  const http = createHttpClient(url, apiKey, 2)
  context.teardown(() => http.close())
  await applyManifests(http, groupManifests(GROUP, PATH, { uses: 'eventual' }))
  const token = await createToken(http, GROUP, NODES.length)
  const agents = new Map<string, Mortal>()
  const programs = new Map<string, Mortal>()
  const startsMs: number[] = []
  for (const node of NODES) {
    const socket = join(tempDir(context), 'agent.sock')
    agents.set(node, new Mortal(agentBirth(context, node, socket, token), startsMs))
    programs.set(node, new Mortal(programBirth(context, socket)))
    await agents.get(node)?.start()
  }
  for (const agent of agents.values()) await startAgain(agent)
  return { url, apiKey, http, central, agents, programs }
}

/** A first start also makes keys and files, so its time says little about the later ones. */
async function startAgain(mortal: Mortal): Promise<void> {
  await mortal.kill()
  await mortal.start()
}

function agentBirth(context: BenchContext, node: string, socket: string, token: string): Birth {
  const args = ['agent', '--data', dirname(socket), '--socket', socket, '--name', node, '--token', token]
  return {
    load: () => spawnKonor(context, args, WAITING),
    isServing: ({ stdout }) => stdout.includes(socket),
  }
}

function programBirth(context: BenchContext, socket: string): Birth {
  const args = [MOODY_PROGRAM, GROUP, socket]
  return { load: () => new ChildProgram(context, process.execPath, args), isServing: () => true }
}

import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import type { JobView } from '../../../runtime/core/contract/job-views.ts'
import { fileURLToPath } from 'node:url'
import type { CentralView } from '../../../runtime/core/contract/fleet-views.ts'
import type { RolloutTimelineView } from '../../../runtime/core/contract/timeline-views.ts'
import { ChildProgram } from '../../kit/child-program.test.kit.ts'
import { startNats } from '../../kit/nats-servers.test.kit.ts'
import { type PollOptions, pollUntil } from '../../kit/poll-until.test.kit.ts'
import { spawnKonor } from '../../kit/spawn-konor.test.kit.ts'
import { tempDir } from '../../kit/temp-dir.test.kit.ts'
import type { BenchContext } from '../bench.ts'
import { applyManifests, createToken, groupManifests, untilServed } from './central.ts'
import { type CentralScript, type CentralScriptOptions, startCentralScript } from './central-script.ts'
import { expectStatus } from './http-client.ts'

export const FLEET_AGENTS = Number(process.env['KONOR_BENCH_AGENTS'] ?? 10_000)
const PATH = '/bench/fleet'
export const WAVES = ['1%', '10%', '50%', '100%']
const POLICY = { uses: 'gradual', with: { waves: WAVES, bake: '1s', watchRequests: false } }
/** Keeps each process below common limits on open files. */
export const AGENTS_PER_PROCESS = 2_500
/** Rare enough that polling adds little to central's CPU time. */
const SERVED_POLL_MS = 500
const LONG_TIMEOUT = { timeoutMs: 600_000 }

type Script = Parameters<typeof startCentralScript>[1]

interface FleetOptions extends CentralScriptOptions {
  /** The number of groups. By default, every agent joins all. They share one ConfigSet. Default: 1. */
  readonly groups?: number
}

/** A real central with simulated agents (`crowd.ts`), whose policy has four waves. */
export class SimulatedFleet {
  /** The leader. */
  central: CentralScript
  followers: readonly CentralScript[] = []
  readonly #context: BenchContext
  readonly #script: Script
  readonly #crowds: ChildProgram[] = []
  readonly #groups: readonly string[]
  #agents = 0
  #changes = 0

  private constructor(context: BenchContext, script: Script, central: CentralScript, groups: number) {
    this.#groups = Array.from({ length: groups }, (_, index) => (index === 0 ? 'fleet' : `fleet${index}`))
    this.#context = context
    this.#script = script
    this.central = central
  }

  static async start(
    context: BenchContext,
    script: Script,
    { groups = 1, ...options }: FleetOptions,
  ): Promise<SimulatedFleet> {
    const central = await startCentralScript(context, script, options)
    const fleet = new SimulatedFleet(context, script, central, groups)
    for (const group of fleet.#groups) await applyManifests(central.http, groupManifests(group, PATH, POLICY))
    return fleet
  }

  async setPolicy(policy: object): Promise<void> {
    for (const group of this.#groups)
      await applyManifests(this.central.http, groupManifests(group, PATH, policy).slice(1))
  }

  /** Starts three centrals on one NATS server. */
  static async startShared(
    context: BenchContext,
    script: Script,
    natsProgram: string,
    gossip: Pick<CentralScriptOptions, 'assumesGossip'>,
  ): Promise<SimulatedFleet> {
    const { url } = await startNats(context, natsProgram, 1)
    const keyFile = join(tempDir(context), 'cluster.key')
    await spawnKonor(context, ['cluster-key', keyFile]).exited
    const options = { ...gossip, shared: [url, keyFile] } as const
    const fleet = await SimulatedFleet.start(context, script, options)
    fleet.followers = await Promise.all([2, 3].map(() => startCentralScript(context, script, options)))
    await pollUntil(
      'the leader lists its followers',
      async () => (await centralsOf(fleet.central)).length === 3,
    )
    return fleet
  }

  /** Kills the leader, and waits for its successor. */
  async failOver(): Promise<void> {
    await this.central.program.kill()
    const findLeader = async (): Promise<CentralScript | undefined> => {
      const listed = (await Promise.all(this.followers.map(centralsOf))).flat()
      return this.followers.find(({ place: [, http] }) =>
        listed.some(({ role, url }) => role === 'leading' && url === `http://${http}`),
      )
    }
    this.central = await pollUntil('a follower leads', findLeader, {
      ...LONG_TIMEOUT,
      intervalMs: SERVED_POLL_MS,
    })
    this.followers = this.followers.filter(one => one !== this.central)
  }

  /** The number of times that an agent has lost its link. */
  get linksLost(): number {
    return this.#crowds.reduce((sum, { stdout }) => sum + (stdout.match(/^lost$/gm)?.length ?? 0), 0)
  }

  createToken(uses: number): Promise<string> {
    return createToken(this.central.http, 'fleet', uses)
  }

  async join(
    agents: number,
    ...mode: [] | ['serve-requests'] | ['serve-requests', 'one-group-each']
  ): Promise<void> {
    const script = fileURLToPath(new URL('crowd.js', import.meta.url))
    for (let left = agents; left > 0; left -= AGENTS_PER_PROCESS) {
      const count = Math.min(left, AGENTS_PER_PROCESS)
      const share = (rest: number): number => Math.floor(this.#groups.length * (1 - rest / agents))
      const groups = mode.length === 2 ? this.#groups.slice(share(left), share(left - count)) : this.#groups
      const tokens = await Promise.all(groups.map(group => createToken(this.central.http, group, count)))
      const args = [script, `part${this.#crowds.length}`, String(count), tokens.join(), ...mode]
      this.#crowds.push(new ChildProgram(this.#context, process.execPath, args))
    }
    this.#agents += agents
    await this.untilLinked()
  }

  /** Waits until central has recorded a report on every agent's current link. */
  async untilLinked(): Promise<void> {
    for (const crowd of this.#crowds)
      await crowd.waitUntil('all agents are linked', () => crowd.stdout.endsWith('up\n'), LONG_TIMEOUT)
  }

  /** Rolls out a new value, waits until every agent has applied it, and returns its job. */
  async rollOut(): Promise<string> {
    const job = await this.#succeed('PUT', `config${PATH}/key`, { value: `change ${++this.#changes}` })
    await this.untilServed()
    return job
  }

  /** Writes a new value, and does not wait for its rollouts. */
  async startRollout(): Promise<void> {
    const body = { value: `change ${++this.#changes}` }
    expectStatus(await this.central.http.send('PUT', `/api/v1/config${PATH}/key`, body), 202)
  }

  /** Resolves when the undo has succeeded. */
  async undo(job: string): Promise<void> {
    await this.#succeed('POST', `jobs/${job}/undo`, {})
  }

  /** Waits until every agent runs the committed revisions. */
  async untilServed(options: PollOptions = LONG_TIMEOUT): Promise<void> {
    for (const group of this.#groups)
      await untilServed(this.central.http, group, this.#agents, { ...options, intervalMs: SERVED_POLL_MS })
  }

  async #succeed(method: string, route: string, body: object): Promise<string> {
    const { http } = this.central
    const first = await http.send(method, `/api/v1/${route}`, body, { prefer: 'wait=60' })
    let job = expectStatus(first, first.status === 202 ? 202 : 200) as JobView
    while (job.finishedAt === undefined) {
      await pause(SERVED_POLL_MS)
      job = expectStatus(await http.send('GET', `/api/v1/jobs/${job.id}`), 200) as JobView
    }
    if (job.state !== 'succeeded') throw new Error(`job ${job.id} is ${job.state}: ${job.reason}`)
    return job.id
  }

  /** Requests the timeline of the rollout until it is complete, as the inspector does. */
  async timeline(): Promise<RolloutTimelineView> {
    for (;;) {
      const answer = await this.central.http.send('GET', '/api/v1/groups/fleet/revisions/2/timeline')
      const view = expectStatus(answer, 200) as RolloutTimelineView
      if (view.unknown !== undefined) throw new Error(view.unknown)
      if (view.isPartial !== true) return view
    }
  }

  /** Kills central, and starts it again on the same data and ports. Its counters restart at zero. */
  async restart(options: CentralScriptOptions): Promise<void> {
    await this.central.program.kill()
    this.central = await startCentralScript(this.#context, this.#script, {
      ...options,
      place: this.central.place,
    })
  }

  /** Frees the machine for the next measurement. */
  async kill(): Promise<void> {
    await this.killAgents()
    for (const { program } of [this.central, ...this.followers]) await program.kill()
  }

  async killAgents(): Promise<void> {
    for (const crowd of this.#crowds.splice(0)) await crowd.kill()
  }

  /** Returns what the running central has appended to the journal. */
  async journaled(): Promise<{ readonly records: number; readonly bytes: number }> {
    const { text } = await this.central.http.send('GET', '/metrics')
    const total = (name: string): number =>
      Number(new RegExp(`^konor_journal_${name}_total (.+)$`, 'm').exec(text)?.[1])
    return { records: total('records'), bytes: total('bytes') }
  }
}

async function centralsOf({ http }: CentralScript): Promise<readonly CentralView[]> {
  const body = expectStatus(await http.send('GET', '/api/v1/centrals'), 200)
  return (body as { readonly items: readonly CentralView[] }).items
}

import { KonorError } from '../../actors/domain/errors/konor-error.ts'
import type { FindingView } from '../../runtime/core/contract/protection-views.ts'
import { SEES_ALL } from '../../runtime/core/governance/reader.ts'
import { Cluster } from '../cluster/cluster.ts'
import { adminCaller } from '../cluster/simulated-central.ts'
import type { Reaction } from '../cluster/simulated-process.ts'
import { manifestDocument } from '../cluster/topology.ts'
import { Fleet } from '../drills/fleet.ts'
import { World } from '../world/world.ts'
import { GROUP, type GroupSetup, planNode, type Setup, UPSTREAM } from './setup.ts'

/** The bad values harm only the examined group, so that an upstream group cannot hide its faults. */
export const VALUES = ['harmless', 'crashing', 'failing'] as const
export type Value = (typeof VALUES)[number]

export interface Outcome {
  readonly isCommitted: boolean
  readonly text: string
}

const PATH = '/shop'
/** Longer than a soak, and than the detection of a dead node. */
const SETTLE_MS = 60_000
/** A new node has this long to start its services, and the doctor reports no gap there meanwhile. */
const START_MS = 5 * 60_000
/** Counts from the load. A process acknowledges a change at once, and its first values after 200 ms. */
const CRASH_AFTER_MS = 900
/** A paused job can still continue automatically. */
const PAUSED_MS_MAX = 120_000
const RUN_MS_MAX = 3 * 3_600_000

/** One set-up in its own cluster, and what a user does with it. */
export class DoctorStage {
  readonly cluster: Cluster
  /** By group: the lines of YAML in its `spec`, by key. */
  readonly #specs = new Map<string, Map<string, string>>()

  /** Starts the set-up, and plays the script after the warm-up. Equal arguments give equal clusters. */
  static async play<T>(setup: Setup, script: (stage: DoctorStage) => Promise<T>): Promise<T> {
    const world = new World(JSON.stringify(setup), { eventsPerSecondMax: 10_000 })
    const stage = new DoctorStage(new Cluster(world, { groups: [], nodes: [] }))
    let hasEnded = false
    const playing = stage.#start(setup).then(() => script(stage))
    void Promise.allSettled([playing]).then(() => (hasEnded = true))
    if (!(await world.run(RUN_MS_MAX, () => hasEnded))) throw new Error('the script did not end')
    return playing
  }

  private constructor(cluster: Cluster) {
    this.cluster = cluster
    cluster.onRead = (reaction, values) => this.#react(reaction, values['value'])
  }

  async findings(group = GROUP): Promise<readonly FindingView[]> {
    const { groups } = await this.cluster.requestWithRetry(control => control.doctor(SEES_ALL, [group]))
    return groups.flatMap(({ protection }) => protection)
  }

  async failures(group = GROUP): Promise<readonly FindingView[]> {
    return (await this.findings(group)).filter(({ level }) => level === 'fail')
  }

  /** Writes a value, and waits until its job has ended or stays paused. */
  async send(value: Value): Promise<Outcome> {
    const { cluster } = this
    const change = { path: PATH, set: { value }, remove: [] }
    try {
      const { id } = await cluster.requestWithRetry(control =>
        control.changeEntries(change, adminCaller('admin')),
      )
      for (let pausedMs = 0; ;) {
        await cluster.admin.wait(5_000)
        const {
          state,
          groups,
          reason = '',
        } = await cluster.requestWithRetry(async control => control.job(id))
        pausedMs = state === 'paused' ? pausedMs + 5_000 : 0
        if (state !== 'succeeded' && state !== 'failed' && pausedMs < PAUSED_MS_MAX) continue
        const isCommitted = groups.some(({ group, outcome }) => group === GROUP && outcome === 'committed')
        return { isCommitted, text: `${state} ${reason}`.trim() }
      }
    } catch (error) {
      if (!(error instanceof KonorError) || error.code !== 'KONOR_PLAN_TOO_FAR') throw error
      return { isCommitted: false, text: `refused ${error.message}` }
    }
  }

  /** Adds a line of YAML to a Group's `spec`, or replaces the line of its key. */
  async editSpec(group: string, line: string): Promise<void> {
    this.#setLine(group, line)
    await this.#apply(this.#groupDocument(group))
  }

  async settle(): Promise<void> {
    await this.cluster.admin.wait(SETTLE_MS)
  }

  async #start(setup: Setup): Promise<void> {
    const { cluster } = this
    const { upstream } = setup
    const groups = Object.entries<GroupSetup>({ ...(upstream && { [UPSTREAM]: upstream }), [GROUP]: setup })
    if (upstream) this.#setLine(GROUP, `after: { groups: [${UPSTREAM}], soak: ${upstream.soak ?? '20s'} }`)
    cluster.central.start()
    const values = manifestDocument('ConfigSet', { path: PATH }, { entries: { value: 'first' } })
    await this.#apply(values + groups.map(([name, group]) => this.#declare(name, group)).join(''))
    await this.settle()
    for (const [name, { nodes }] of groups)
      for (const [index, node] of nodes.entries()) await cluster.join(planNode(name, index, node))
    await this.settle()
    const lacksService = groups.some(([name, { nodes, listed = [] }]) =>
      nodes.some((node, index) => {
        const { processes } = planNode(name, index, node)
        return listed.some(one => processes.every(({ name: own }) => own !== one))
      }),
    )
    if (lacksService) await cluster.admin.wait(START_MS)
    if (upstream?.event === undefined) return
    const fleet = new Fleet(cluster, UPSTREAM)
    for (const [index, node] of upstream.nodes.entries()) {
      const { name, processes } = planNode(UPSTREAM, index, node)
      if (upstream.event === 'lost-node') cluster.losePower(`${UPSTREAM}1`)
      else if (upstream.event === 'power-cut') cluster.losePower(name)
      else if (upstream.event === 'shutdown') await fleet.shutDown(name)
      else for (const one of processes) await cluster.processes.get(`${name}/${one.name}`)?.stop()
    }
    await this.settle()
  }

  #declare(name: string, { policy, listed }: GroupSetup): string {
    const isBuiltIn = typeof policy === 'string'
    this.#setLine(name, `sets: [${PATH}]`)
    this.#setLine(name, `policy: ${isBuiltIn ? policy : `p-${name}`}`)
    if (listed) this.#setLine(name, `processes: ${JSON.stringify(listed)}`)
    const declared = isBuiltIn ? '' : manifestDocument('Policy', { name: `p-${name}` }, policy)
    return declared + this.#groupDocument(name)
  }

  #setLine(group: string, line: string): void {
    const spec = this.#specs.get(group) ?? new Map<string, string>()
    this.#specs.set(group, spec.set(line.slice(0, line.indexOf(':')), line))
  }

  #groupDocument(name: string): string {
    const spec = [...(this.#specs.get(name)?.values() ?? [])].map(line => `  ${line}\n`).join('')
    return `---\napiVersion: konorkestra/v1\nkind: Group\nmetadata: { name: ${name} }\nspec:\n${spec}`
  }

  async #apply(text: string): Promise<void> {
    await this.cluster.requestWithRetry(control =>
      control.apply([{ file: 'setup.yaml', text }], {}, adminCaller('admin')),
    )
  }

  #react({ group, node, process: name, phase }: Reaction, value: unknown): void {
    const service = this.cluster.processes.get(`${node}/${name}`)
    if (group !== GROUP || phase === 'prepare' || service === undefined) return
    service.traffic.failureRate = Number(value === 'failing')
    const { program } = service
    if (value === 'crashing')
      program?.clock.startTimer(CRASH_AFTER_MS, () => {
        if (service.snapshot?.values['value'] === value) program.kill('crash')
      })
  }
}

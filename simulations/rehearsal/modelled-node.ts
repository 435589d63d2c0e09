import type { Desire } from '../../actors/vocabulary/desire.ts'
import type { GroupReport } from '../../actors/vocabulary/report.ts'
import type { Generation } from '../../actors/vocabulary/revision.ts'
import { CENTRAL_BACKOFF } from '../../agent/central-link/central-link.ts'
import { GroupCell } from '../../agent/groups/group-cell.ts'
import type { GroupAction } from '../../agent/groups/group-input.ts'
import { reportOfGroup } from '../../agent/groups/group-views.ts'
import { emptyRecord, type GroupRecord } from '../../agent/store/group-record.ts'
import type { NodeShape } from '../../runtime/core/rehearsals/rehearsal-spec.ts'
import type { SeededRandom } from '../../runtime/lib/ports/seeded-random.ts'
import type { World } from '../world/world.ts'
import { ModelledProcess, nextAttemptMs, type ProcessModel } from './modelled-process.ts'
import { programsAtRest } from './base-cluster.ts'

/** A generation is fetched in so much on average, and a record is durable after so much. */
const FETCH_MEAN_MS = 4
const WRITE_MEAN_MS = 2

export interface NodeOptions {
  readonly world: World
  readonly shape: NodeShape
  readonly committed: ReadonlyMap<string, Generation>
  readonly model: ProcessModel
  /** Some group's report is another one now. */
  readonly onReport: (node: ModelledNode) => void
  /** A node begins to run a revision. */
  readonly onActivated: (node: ModelledNode, group: string, revision: number) => void
}

/**
 * A node as the rest of the cluster meets it: the agent's real group cores, over a store and a network that
 * take time and are nothing but time. Its records outlive its crashes, as they would on a disk.
 */
export class ModelledNode {
  readonly name: string
  readonly #options: NodeOptions
  readonly #random: SeededRandom
  readonly #records = new Map<string, GroupRecord>()
  readonly #cells = new Map<string, GroupCell>()
  readonly #processes: ModelledProcess[] = []
  #hasCrashed = false
  #unlinkedSinceMs = 0
  /** How many times slower than usual everything is here. */
  slowness = 1

  constructor(options: NodeOptions) {
    this.#options = options
    this.name = options.shape.name
    this.#random = options.world.random(`node ${this.name}`)
    const { world, shape, committed, model } = options
    for (const group of Object.keys(shape.groups)) {
      const record = this.#settled(group)
      this.#records.set(group, record)
      const cell = (): GroupCell | undefined => this.#cells.get(group)
      const known = committed.get(group)?.digest
      const shared = {
        world,
        random: this.#random,
        node: this.name,
        group,
        cell,
        model,
        known,
        slowness: () => this.slowness,
      }
      for (const { process: name, state } of record.programs)
        if (state === 'running') this.#processes.push(new ModelledProcess({ ...shared, name }))
    }
  }

  get labels(): Readonly<Record<string, string>> {
    return this.#options.shape.labels ?? {}
  }

  /** Whether the agent runs. */
  get isUp(): boolean {
    return this.#cells.size > 0
  }

  get cells(): ReadonlyMap<string, GroupCell> {
    return this.#cells
  }

  /** How long it is until the agent dials central next. */
  nextDialMs(): number {
    return nextAttemptMs(CENTRAL_BACKOFF, this.#options.world.nowMs - this.#unlinkedSinceMs, this.#random)
  }

  /** Starts the agent on what its disk holds. */
  startAgent(): void {
    if (this.isUp) return
    this.#unlinkedSinceMs = this.#options.world.nowMs
    for (const record of this.#records.values()) this.#open(record)
    // When the rehearsal begins, the node has run for long, and its processes are there.
    const booted = { type: 'BOOTED', recovered: false, restarted: this.#hasCrashed } as const
    for (const cell of this.#cells.values()) cell.take(booted)
    for (const process of this.#processes) process.agentBack()
  }

  /** The agent is gone at once. Its processes run on without it. */
  crashAgent(): void {
    this.#hasCrashed = true
    for (const cell of this.#cells.values()) cell.stop()
    this.#cells.clear()
    for (const process of this.#processes) process.agentGone()
  }

  crashProcesses(): void {
    for (const process of this.#processes) process.crash()
  }

  startProcesses(): void {
    for (const process of this.#processes) process.start()
  }

  linkUp(): void {
    for (const cell of this.#cells.values()) cell.take({ type: 'LINK_UP' })
  }

  linkDown(): void {
    const wasLinked = [...this.#cells.values()].some(({ state }) => state.linked)
    if (wasLinked) this.#unlinkedSinceMs = this.#options.world.nowMs
    for (const cell of this.#cells.values()) cell.take({ type: 'LINK_DOWN' })
  }

  desired(desire: Desire): void {
    const known = this.#cells.get(desire.group)
    if (known === undefined && desire.removed) return
    const cell = known ?? this.#open(emptyRecord(desire.group))
    cell.take({ type: 'DESIRED', desire })
  }

  reports(): readonly GroupReport[] {
    return [...this.#cells.values()].map(cell => reportOfGroup(cell.state))
  }

  #open(record: GroupRecord): GroupCell {
    const { world } = this.#options
    const cell = new GroupCell(record, world.clock, (of, action) => this.#perform(of, action))
    this.#cells.set(record.group, cell)
    return cell
  }

  #perform(cell: GroupCell, action: GroupAction): void {
    if (this.#cells.get(cell.group) !== cell) return
    switch (action.do) {
      case 'obtain': {
        const { digest } = action.generation
        const obtained = (): void => cell.take({ type: 'OBTAINED', digest })
        return action.localOnly ? obtained() : this.#later(FETCH_MEAN_MS, cell, obtained)
      }
      case 'persist':
        return this.#later(WRITE_MEAN_MS, cell, () => this.#persisted(cell, action.record))
      case 'push':
        return cell.tell(action.event, action.to)
      case 'report':
        return this.#options.onReport(this)
      case 'announce':
      case 'collect':
      case 'warn':
    }
  }

  #persisted(cell: GroupCell, record: GroupRecord): void {
    const before = this.#records.get(record.group)?.active
    this.#records.set(record.group, record)
    const { active } = record
    if (active !== null && active.activation !== before?.activation)
      this.#options.onActivated(this, record.group, active.revision)
    cell.take({ type: 'PERSISTED' })
  }

  #later(meanMs: number, cell: GroupCell, work: () => void): void {
    const delayMs = -Math.log(1 - this.#random.fraction()) * meanMs * this.slowness
    this.#options.world.after(delayMs, () => {
      if (this.#cells.get(cell.group) === cell) work()
    })
  }

  /** It runs what the group committed, applied by all of its processes. */
  #settled(group: string): GroupRecord {
    const { world, shape, committed } = this.#options
    const generation = committed.get(group)
    const programs = programsAtRest(shape, group, generation?.revision ?? null, world.clock.wallMs())
    const record = { ...emptyRecord(group, 1), programs }
    if (generation === undefined) return record
    const held = { ...generation, timeline: 1 }
    const active = { ...held, activation: 1, outcome: 'applied' as const }
    return { ...record, active, good: held, committed: held, retryTimeline: 1 }
  }
}

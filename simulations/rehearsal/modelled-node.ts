import type { DesiredState } from '../../actors/domain/desired-state.ts'
import type { GroupReport } from '../../actors/domain/report.ts'
import type { GroupRevision } from '../../actors/group/context.ts'
import { CENTRAL_BACKOFF } from '../../agent/central-link/central-link.ts'
import { REPORT_DETAILS_MS, REPORT_TRANSIENT_MS } from '../../agent/central-link/reporter.ts'
import { GroupRuntime } from '../../agent/groups/group-runtime.ts'
import type { GroupAction } from '../../agent/groups/group-input.ts'
import { leaseMsOf } from '../../agent/groups/group-state.ts'
import { reportOfGroup, type UpdateKind, updateKindOf } from '../../agent/groups/group-views.ts'
import { emptyRecord, type GroupRecord } from '../../agent/store/group-record.ts'
import type { NodeShape } from '../../runtime/core/rehearsals/rehearsal-spec.ts'
import type { CancelTimer } from '../../runtime/lib/ports/clock.ts'
import type { SeededRandom } from '../../runtime/lib/ports/seeded-random.ts'
import type { World } from '../world/world.ts'
import { ModelledProcess, nextAttemptMs, type ProcessModel } from './modelled-process.ts'
import { generationOf, initialProcesses } from './base-cluster.ts'

/** Mean time to fetch a generation, and mean time to persist a record. */
const FETCH_MEAN_MS = 4
const WRITE_MEAN_MS = 2

export interface NodeOptions {
  readonly world: World
  readonly shape: NodeShape
  readonly committed: ReadonlyMap<string, GroupRevision>
  readonly model: ProcessModel
  /** Called when the agent sends a report. */
  readonly onReport: (node: ModelledNode) => void
  /** Called when the node activates a revision. */
  readonly onActivated: (node: ModelledNode, group: string, revision: number) => void
}

/**
 * A node that runs the agent's real group cores. Its store and network are modelled only as delays. Its records
 * survive crashes, as on a disk.
 */
export class ModelledNode {
  readonly name: string
  readonly #options: NodeOptions
  readonly #random: SeededRandom
  readonly #records = new Map<string, GroupRecord>()
  readonly #cells = new Map<string, GroupRuntime>()
  readonly #processes: ModelledProcess[] = []
  readonly #deferredReports = new Map<UpdateKind, CancelTimer>()
  #hasCrashed = false
  #unlinkedSinceMs = 0
  /** Slowdown factor for all of the node's operations. */
  slowness = 1

  constructor(options: NodeOptions) {
    this.#options = options
    this.name = options.shape.name
    this.#random = options.world.random(`node ${this.name}`)
    const { world, shape, model } = options
    for (const group of Object.keys(shape.groups)) {
      const record = this.#settled(group)
      this.#records.set(group, record)
      const cell = (): GroupRuntime | undefined => this.#cells.get(group)
      const known = record.committed?.digest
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
      for (const { process: name, instance, state, unhealthy } of record.programs)
        if (state === 'running')
          this.#processes.push(
            new ModelledProcess({ ...shared, name, instance, isUnhealthy: unhealthy === true }),
          )
    }
  }

  get labels(): Readonly<Record<string, string>> {
    return this.#options.shape.labels ?? {}
  }

  /** Whether the agent is running. */
  get isUp(): boolean {
    return this.#cells.size > 0
  }

  get cells(): ReadonlyMap<string, GroupRuntime> {
    return this.#cells
  }

  /** Returns the delay until the agent's next connection attempt. */
  nextDialMs(): number {
    return nextAttemptMs(CENTRAL_BACKOFF, this.#options.world.nowMs - this.#unlinkedSinceMs, this.#random)
  }

  /** Starts the agent from its stored records. */
  startAgent(): void {
    if (this.isUp) return
    this.#unlinkedSinceMs = this.#options.world.nowMs
    for (const record of this.#records.values()) this.#open(record)
    // At the start of a rehearsal, the node has been up for a long time and its processes are running.
    const booted = { type: 'BOOTED', recovered: false, restarted: this.#hasCrashed } as const
    for (const cell of this.#cells.values()) cell.dispatch(booted)
    for (const process of this.#processes) process.agentRestarted()
  }

  /** Kills the agent. Its processes keep running. */
  crashAgent(): void {
    this.#hasCrashed = true
    this.#cancelDeferredReports()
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
    for (const cell of this.#cells.values()) cell.dispatch({ type: 'LINK_UP' })
  }

  /** Renews the leases of candidates, as an answered gossip probe does. */
  peerReached(): void {
    for (const cell of this.#cells.values())
      if (leaseMsOf(cell.state) !== undefined) cell.dispatch({ type: 'PEER_REACHED' })
  }

  /** @param isolatedMs how long the node has already been cut off. */
  linkDown(isolatedMs = 0): void {
    const wasLinked = [...this.#cells.values()].some(({ state }) => state.linked)
    if (wasLinked) this.#unlinkedSinceMs = this.#options.world.nowMs
    for (const cell of this.#cells.values()) cell.dispatch({ type: 'LINK_DOWN', isolatedMs })
  }

  desired(desire: DesiredState): void {
    const known = this.#cells.get(desire.group)
    if (known === undefined && desire.removed) return
    const cell = known ?? this.#open(emptyRecord(desire.group))
    cell.dispatch({ type: 'DESIRED', desire })
  }

  reports(): readonly GroupReport[] {
    return [...this.#cells.values()].map(cell => reportOfGroup(cell.state))
  }

  #open(record: GroupRecord): GroupRuntime {
    const { world } = this.#options
    const cell = new GroupRuntime(record, world.clock, (of, action) => this.#perform(of, action))
    this.#cells.set(record.group, cell)
    return cell
  }

  #perform(cell: GroupRuntime, action: GroupAction): void {
    if (this.#cells.get(cell.group) !== cell) return
    switch (action.do) {
      case 'obtain': {
        const { digest } = action.generation
        const obtained = (): void => cell.dispatch({ type: 'OBTAINED', digest })
        return action.localOnly ? obtained() : this.#later(FETCH_MEAN_MS, cell, obtained)
      }
      case 'persist':
        return this.#later(WRITE_MEAN_MS, cell, () => this.#persisted(cell, action.record))
      case 'push':
        return cell.notify(action.event, action.to)
      case 'report':
        return this.#report(action.isDetail ? 'detail' : updateKindOf(cell.state))
      case 'announce':
      case 'collect':
      case 'warn':
    }
  }

  /** Defers transient states and process details, as the agent's `Reporter` does. */
  #report(kind: UpdateKind): void {
    const { world, onReport } = this.#options
    if (kind === 'turn') {
      this.#cancelDeferredReports()
      return onReport(this)
    }
    if (this.#deferredReports.has(kind)) return
    const delayMs = kind === 'detail' ? REPORT_DETAILS_MS : REPORT_TRANSIENT_MS
    const cancel = world.clock.startTimer(delayMs, () => this.#report('turn'))
    this.#deferredReports.set(kind, cancel)
  }

  #cancelDeferredReports(): void {
    for (const cancel of this.#deferredReports.values()) cancel()
    this.#deferredReports.clear()
  }

  #persisted(cell: GroupRuntime, record: GroupRecord): void {
    const before = this.#records.get(record.group)?.active
    this.#records.set(record.group, record)
    const { active } = record
    if (active !== null && active.activation !== before?.activation)
      this.#options.onActivated(this, record.group, active.revision)
    cell.dispatch({ type: 'PERSISTED' })
  }

  #later(meanMs: number, cell: GroupRuntime, work: () => void): void {
    const delayMs = this.#random.exponential(meanMs) * this.slowness
    this.#options.world.after(delayMs, () => {
      if (this.#cells.get(cell.group) === cell) work()
    })
  }

  /** Returns a record in which all processes have applied the group's committed revision. */
  #settled(group: string): GroupRecord {
    const { world, shape, committed } = this.#options
    const generation = generationOf(shape, committed.get(group))
    const programs = initialProcesses(shape, group, generation?.revision ?? null, world.clock.wallMs())
    const record = { ...emptyRecord(group, 1), programs }
    if (generation === undefined) return record
    const held = { ...generation, timeline: 1 }
    const active = { ...held, activation: 1, outcome: 'applied' as const }
    return { ...record, active, good: held, committed: held, retryTimeline: 1 }
  }
}

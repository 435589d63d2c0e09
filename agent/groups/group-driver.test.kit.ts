import { type Digest, digestOf } from '../../actors/domain/canonical/digest.ts'
import type { Candidate, DesiredState } from '../../actors/domain/desired-state.ts'
import type { GroupReport } from '../../actors/domain/report.ts'
import type { Generation } from '../../actors/domain/revision.ts'
import { stepGroup } from './group-core.ts'
import type { GroupAction, GroupInput } from './group-input.ts'
import { type CommittedProof, type GroupRecord, emptyRecord } from '../store/group-record.ts'
import type { Acknowledgement, GroupEvent, Registration, ServedState } from './group-service.ts'
import { type GroupState, newGroupState } from './group-state.ts'
import { reportOfGroup, servedState } from './group-views.ts'

export const APPLY_TIMEOUT_MS = 10_000
export const PREPARE_TIMEOUT_MS = 5_000

/** Creates a generation with content unique to `revision`, or with `contents`. */
export function generation(revision: number, contents = `contents of ${revision}`): Generation {
  return { revision, digest: digestOf(contents), sizeBytes: contents.length }
}

export function candidate(of: Generation, activate: boolean): Candidate {
  return { ...of, activate, prepareTimeoutMs: PREPARE_TIMEOUT_MS, applyTimeoutMs: APPLY_TIMEOUT_MS }
}

export function desire(fields: Partial<DesiredState>): DesiredState {
  const order = { timeline: 1, epoch: 1 }
  return { group: 'web', ...order, committed: null, candidate: null, retry: 0, removed: false, ...fields }
}

/** Creates a signed revision with a dummy signature, which the core never checks. */
export function proofOf(of: Generation, order: Partial<CommittedProof> = {}): CommittedProof {
  return { ...of, timeline: 1, epoch: 1, signature: new Uint8Array(64), ...order }
}

export function process(name: string, instance = '1', prepare = false): Registration {
  return { group: 'web', process: name, instance, pid: 1, prepare }
}

/** An event that the core pushed, and its recipients. */
export interface PushedEvent {
  readonly event: GroupEvent
  readonly to: readonly string[]
}

/**
 * Runs one group's core as `GroupHost` would, with a fake disk and central. Records and bundles become durable at
 * once, or when the test releases them.
 */
export class GroupDriver {
  state: GroupState
  /** The record that survives a crash. */
  disk: GroupRecord = emptyRecord('web')
  readonly stored = new Set<Digest>()
  /**
   * If set, a fetched bundle is inlined in the state. It is `stored` by the first write that starts after its arrival.
   */
  inlinesBundles = false
  readonly #inlined = new Set<Digest>()
  #inWrite: readonly Digest[] = []
  /** Bundles that central cannot supply. */
  readonly missing = new Set<Digest>()
  readonly damaged = new Set<Digest>()
  /** Bundles that a peer can supply while the link is down. */
  readonly withPeers = new Set<Digest>()
  readonly pushed: PushedEvent[] = []
  readonly warnings: string[] = []
  readonly reports: GroupReport[] = []
  /** The number of reports that had to be sent immediately. */
  immediateReports = 0
  nowMs = 1000
  /** If set, disk and link actions wait in `held` until `release`. */
  holding = false
  readonly held: (GroupAction & { readonly do: 'persist' | 'obtain' })[] = []

  constructor() {
    this.state = newGroupState(this.disk, this.#wallMs)
    this.#run([{ type: 'BOOTED', recovered: false, restarted: false }, { type: 'LINK_UP' }])
  }

  get #wallMs(): number {
    return 1_700_000_000_000 + this.nowMs
  }

  get served(): ServedState | undefined {
    return servedState(this.state)
  }

  get report(): GroupReport {
    return reportOfGroup(this.state)
  }

  send(...inputs: GroupInput[]): void {
    this.#run(inputs)
  }

  desire(fields: Partial<DesiredState>): void {
    this.send({ type: 'DESIRED', desire: desire(fields) })
  }

  register(...registrations: Registration[]): void {
    for (const registration of registrations) this.send({ type: 'REGISTERED', registration })
  }

  /** Acknowledges the active generation, or the one that is being prepared. */
  acknowledge(registration: Registration, answer: Partial<Acknowledgement> = {}): void {
    const phase = answer.phase ?? 'applied'
    const asked = phase === 'applied' ? this.served?.activation : this.state.preparing?.round.activation
    const acknowledgement = { phase, activation: asked ?? 0, outcome: 'ok' as const, ...answer }
    this.send({ type: 'ACKNOWLEDGED', registration, acknowledgement })
  }

  pass(ms: number): void {
    this.nowMs += ms
    this.send({ type: 'WOKEN' })
  }

  /** Performs the oldest held action. */
  release(): void {
    const action = this.held.shift()
    if (action !== undefined) this.#run(this.#perform(action))
  }

  /** Simulates a machine crash, which loses all non-durable state, and a restart without a link. */
  crash(recovered = false): void {
    this.held.length = 0
    this.#inlined.clear()
    this.nowMs += 1
    this.state = newGroupState(this.disk, this.#wallMs)
    this.send({ type: 'BOOTED', recovered, restarted: true })
  }

  /** Returns the events that the instance received, as `event activation`. */
  receivedBy(registration: Registration): string[] {
    const key = `${registration.process}\0${registration.instance}`
    return this.pushed
      .filter(({ to }) => to.includes(key))
      .map(({ event }) => ('state' in event ? `${event.event} ${event.state.activation}` : event.event))
  }

  #run(inputs: readonly GroupInput[]): void {
    const queue = [...inputs]
    for (let input = queue.shift(); input !== undefined; input = queue.shift()) {
      const step = stepGroup(this.state, input, { monotonicMs: this.nowMs, wallMs: this.#wallMs })
      this.state = step.state
      for (const action of step.actions) queue.push(...this.#take(action))
    }
  }

  #take(action: GroupAction): GroupInput[] {
    if (action.do === 'push') this.pushed.push(action)
    if (action.do === 'warn') this.warnings.push(action.code)
    if (action.do === 'report') this.reports.push(this.report)
    if (action.do === 'report' && !action.isDetail) this.immediateReports++
    if (action.do !== 'persist' && action.do !== 'obtain') return []
    if (action.do === 'persist') this.#inWrite = [...this.#inlined]
    if (!this.holding) return this.#perform(action)
    this.held.push(action)
    return []
  }

  #perform(action: GroupAction & { readonly do: 'persist' | 'obtain' }): GroupInput[] {
    if (action.do === 'persist') {
      this.disk = action.record
      for (const digest of this.#inWrite) this.stored.add(digest)
      return [{ type: 'PERSISTED' }]
    }
    const { digest } = action.generation
    if (this.stored.has(digest) && !this.damaged.has(digest)) return [{ type: 'OBTAINED', digest }]
    if (action.localOnly || (!this.state.linked && !this.withPeers.has(digest)))
      return [{ type: 'OBTAIN_FAILED', digest, failure: { kind: 'offline', reason: 'no link' } }]
    if (this.missing.has(digest))
      return [{ type: 'OBTAIN_FAILED', digest, failure: { kind: 'passing', reason: 'no such blob' } }]
    if (this.inlinesBundles) this.#inlined.add(digest)
    else this.stored.add(digest)
    this.damaged.delete(digest)
    return [{ type: 'OBTAINED', digest, isInlined: this.inlinesBundles }]
  }
}

import { decodeCbor } from '../../actors/domain/canonical/decode-cbor.ts'
import type { Digest } from '../../actors/domain/canonical/digest.ts'
import { type Entries, inWrittenOrder } from '../../actors/domain/canonical/written-order.ts'
import type { CancelTimer, Clock } from '../../runtime/lib/ports/clock.ts'
import { emptyRecord, generationsOf, type GroupRecord } from '../store/group-record.ts'
import { LEFT_GROUPS_MAX } from '../store/node-state.ts'
import { stepGroup, wakeAtMs } from './group-core.ts'
import type { GroupAction, GroupInput, Now } from './group-input.ts'
import type { GroupEvent, PendingAck, Registration, ServedState } from './group-service.ts'
import { decryptedForm, secretsIn } from './bundle-source.ts'
import { areSafeguardsStored, type GroupState, instanceKey, newGroupState } from './group-state.ts'
import { CandidateGate, type LoadBundle } from './candidate-gate.ts'
import { RequestWatch } from './request-watch.ts'
import { withoutSecrets } from '../../runtime/lib/masking/without-secrets.ts'

/** Runs one group's core, and owns its timer, its in-memory bundles and its processes' listeners. */
export class GroupRuntime {
  readonly group: string
  /** The bundles that the core considers `ready`, by digest. The bytes are never modified. */
  readonly bundles = new Map<Digest, Uint8Array>()
  /** The trace context of central's last desired state. The report that responds to it includes this. */
  traceparent: string | undefined
  readonly requests: RequestWatch
  readonly gate: CandidateGate
  #state: GroupState
  readonly #clock: Clock
  readonly #perform: (runtime: GroupRuntime, action: GroupAction) => void
  readonly #listeners = new Map<string, (event: GroupEvent) => void>()
  readonly #inputs: GroupInput[] = []
  #stepping = false
  #wakeAtMs: number | undefined
  #cancelTimer: CancelTimer = () => {}
  #decoded: { readonly digest: Digest; readonly values: ReadonlyMap<string, unknown> } | undefined

  constructor(
    record: GroupRecord,
    clock: Clock,
    perform: (runtime: GroupRuntime, action: GroupAction) => void,
    load?: LoadBundle,
  ) {
    this.group = record.group
    this.#clock = clock
    this.#perform = perform
    this.requests = new RequestWatch(this, clock)
    this.gate = new CandidateGate(this, clock, async one => this.bundles.get(one.digest) ?? load?.(one))
    this.#state = newGroupState(record, clock.wallMs())
  }

  get state(): GroupState {
    return this.#state
  }

  /** Whether no write, bundle fetch or fallback is in progress. */
  get isSettled(): boolean {
    const { writing, falling, bundles } = this.#state
    return writing === null && falling === null && [...bundles.values()].every(({ at }) => at !== 'obtaining')
  }

  /**
   * Feeds an input to the core and performs the resulting actions in order. Reentrant inputs, such as a listener that
   * disconnects during a notification, are queued so that all listeners see events in the same order.
   */
  dispatch(input: GroupInput): void {
    this.#inputs.push(input)
    if (this.#stepping) return
    this.#stepping = true
    try {
      for (let next = this.#inputs.shift(); next !== undefined; next = this.#inputs.shift()) this.#step(next)
    } finally {
      this.#stepping = false
    }
    this.#rearm()
  }

  /** Whether the disk lists exactly the processes that have the candidate. */
  get isRecorded(): boolean {
    const { exposure, falling, writing } = this.#state
    return exposure === null || (falling === null && writing === null && areSafeguardsStored(this.#state))
  }

  listen(registration: Registration, notify: (event: GroupEvent) => void): void {
    this.#listeners.set(instanceKey(registration), notify)
  }

  unlisten(registration: Registration): void {
    this.#listeners.delete(instanceKey(registration))
  }

  /** Most answers end no silence, and need no step. */
  answered(registration: Registration, to: 'poll' | 'revision'): void {
    const { isPolled, isOverdue } = this.#state.programs.connected.get(instanceKey(registration)) ?? {}
    if (isPolled || (isOverdue && to === 'revision')) this.dispatch({ type: 'ANSWERED', registration, to })
  }

  /** Returns whether an instance still has to acknowledge the active generation, and its deadline. */
  pendingAckOf(registration: Registration): PendingAck {
    const { record, programs, applying } = this.#state
    const key = instanceKey(registration)
    const isSettled = programs.connected.get(key)?.answered === record.active?.activation
    if (record.active === null || isSettled) return { owesAck: false }
    const isAwaited = applying !== null && applying.result === null && applying.pending.has(key)
    if (!isAwaited || applying.deadlineMs === Infinity) return { owesAck: true }
    return { owesAck: true, deadlineMs: Math.max(0, applying.deadlineMs - this.#clock.monotonicMs()) }
  }

  notify(event: GroupEvent, to: readonly string[]): void {
    const opened = 'state' in event ? { ...event, state: this.withDecryptedDigest(event.state) } : event
    for (const key of to) if (this.gate.passes(event, key)) this.#listeners.get(key)?.(opened)
  }

  /** Returns `state` with the digest and size of the decrypted bundle, which differ if it has sealed values. */
  withDecryptedDigest(state: ServedState): ServedState {
    const form = decryptedForm(this.bundles.get(state.digest))
    return form === undefined ? state : { ...state, ...form }
  }

  /** Returns the active generation's entries, decoded once and cached. */
  values(): ReadonlyMap<string, unknown> | undefined {
    const digest = this.#state.record.active?.digest
    const bytes = digest === undefined ? undefined : this.bundles.get(digest)
    if (digest === undefined || bytes === undefined) return undefined
    if (this.#decoded?.digest !== digest)
      this.#decoded = {
        digest,
        values: new Map(Object.entries(inWrittenOrder(decodeCbor(bytes) as Entries))),
      }
    return this.#decoded.values
  }

  /** Returns the secret strings of the bundles in memory. */
  secrets(): readonly string[] {
    return [...this.bundles.values(), ...this.gate.bundles].flatMap(secretsIn)
  }

  stop(): void {
    this.#cancelTimer()
    this.requests.stop()
    this.gate.stop()
    this.#listeners.clear()
  }

  #step(input: GroupInput): void {
    const now: Now = { monotonicMs: this.#clock.monotonicMs(), wallMs: this.#clock.wallMs() }
    const { state, actions } = stepGroup(this.#state, input, now)
    this.#state = state
    for (const action of actions) this.#perform(this, action)
    this.gate.release()
    this.requests.follow(input)
    for (const digest of this.bundles.keys()) if (!state.bundles.has(digest)) this.bundles.delete(digest)
  }

  #rearm(): void {
    const atMs = wakeAtMs(this.#state)
    if (atMs === this.#wakeAtMs) return
    this.#cancelTimer()
    this.#wakeAtMs = atMs
    if (atMs === undefined) return
    this.#cancelTimer = this.#clock.startTimer(Math.max(0, atMs - this.#clock.monotonicMs()), () => {
      this.#wakeAtMs = undefined
      this.dispatch({ type: 'WOKEN' })
    })
  }
}

/** Maximum number of groups that a node serves at once. */
export const GROUPS_MAX = 1_024

/** The groups that a node serves, and some that it has left, by name. */
export class GroupRuntimes {
  readonly #runtimes = new Map<string, GroupRuntime>()
  readonly #create: (record: GroupRecord) => GroupRuntime

  constructor(make: (record: GroupRecord) => GroupRuntime) {
    this.#create = make
  }

  get(group: string): GroupRuntime | undefined {
    return this.#runtimes.get(group)
  }

  values(): readonly GroupRuntime[] {
    return [...this.#runtimes.values()]
  }

  members(): readonly GroupRuntime[] {
    return this.values().filter(runtime => runtime.state.record.member)
  }

  /** Whether any group holds, references or wants the bundle, which protects it from garbage collection. */
  needsBundle(digest: Digest): boolean {
    return this.values().some(({ state, bundles }) => bundles.has(digest) || digestsOf(state).has(digest))
  }

  /** Redacts the sealed values of all groups, because a process may quote another group's value in an error. */
  withoutSecrets(text: string): string {
    return withoutSecrets(
      text,
      this.values().flatMap(runtime => runtime.secrets()),
    )
  }

  open(record: GroupRecord): void {
    this.#runtimes.set(record.group, this.#create(record))
  }

  /** Ensures that the group has a cell, and returns false at the limit. `stored` returns its earlier record, if any. */
  join(group: string, stored: () => GroupRecord | undefined): boolean {
    const runtime = this.#runtimes.get(group)
    if (runtime?.state.record.member === true) return true
    if (this.members().length >= GROUPS_MAX) return false
    if (runtime !== undefined) return true
    this.#makeRoom()
    this.open(stored() ?? emptyRecord(group))
    return true
  }

  #makeRoom(): void {
    if (this.#runtimes.size < GROUPS_MAX + LEFT_GROUPS_MAX) return
    const left = this.values().find(runtime => !runtime.state.record.member && runtime.isSettled)
    left?.stop()
    if (left !== undefined) this.#runtimes.delete(left.group)
  }
}

/** Cached per state, because garbage collection checks every stored bundle against every group. */
const DIGESTS = new WeakMap<GroupState, ReadonlySet<Digest>>()

function digestsOf(state: GroupState): ReadonlySet<Digest> {
  const known = DIGESTS.get(state)
  if (known !== undefined) return known
  const { record, writing, desire } = state
  const written = [record, ...(writing === null ? [] : [writing.record])].flatMap(generationsOf)
  const wanted = desire === null ? [] : [desire.committed, desire.candidate]
  const named = [...written, ...wanted].flatMap(generation => generation?.digest ?? [])
  const digests = new Set([...state.bundles.keys(), ...named])
  DIGESTS.set(state, digests)
  return digests
}

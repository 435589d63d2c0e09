// Withholds a candidate from a process until the disk lists that process. The candidate may crash the host at once,
// and only that record lets the next start count the crash.

import type { CancelTimer, Clock } from '../../runtime/lib/ports/clock.ts'
import {
  compareGenerations,
  type GroupRecord,
  type HeldGeneration,
  refusalOf,
  sameGeneration,
} from '../store/group-record.ts'
import { activeTimeoutMs } from './apply-input.ts'
import { decryptedForm } from './bundle-source.ts'
import type { GroupInput } from './group-input.ts'
import type { Admission, GroupEvent, PendingAck, Registration, StandIn } from './group-service.ts'
import { areSafeguardsStored, committedOf, type GroupState, instanceKey } from './group-state.ts'
import { servedState } from './group-views.ts'

/** How long a starting process waits for its record before it gets a stand-in. SDKs wait for two seconds. */
const RECORD_WAIT_MS = 1_000

/** Reads a bundle from memory, the local store or central. Resolves with undefined if that fails. */
export type LoadBundle = (generation: HeldGeneration) => Promise<Uint8Array | undefined>

interface GatedGroup {
  readonly state: GroupState
  dispatch(input: GroupInput): void
  notify(event: GroupEvent, to: readonly string[]): void
  pendingAckOf(registration: Registration): PendingAck
}

/** An instance that waits for the active generation. */
interface Waiter {
  /** False during the first moments of a `hello`. Otherwise the instance is owed a `change` event. */
  isBehind: boolean
  standIn?: StandIn
  /** Its `hello` has waited long enough for a mitigation. */
  isExempt?: true
  hello?: { readonly ready: Promise<void>; readonly wake: () => void; readonly cancel: CancelTimer }
}

export class CandidateGate {
  readonly #group: GatedGroup
  readonly #clock: Clock
  readonly #load: LoadBundle
  readonly #waiters = new Map<string, Waiter>()
  /** The withheld `prepare` event of each instance. */
  readonly #prepares = new Map<string, Extract<GroupEvent, { event: 'prepare' }>>()
  /** The activation that followed each instance's stand-in. */
  readonly #followed = new Map<string, number>()
  /** The committed bundle, while a candidate is active. All waiters share it. */
  #loaded: { readonly digest: string; readonly bytes: ReturnType<LoadBundle> } | undefined

  constructor(group: GatedGroup, clock: Clock, load: LoadBundle) {
    this.#group = group
    this.#clock = clock
    this.#load = load
  }

  /** The bundles that processes have in place of the candidate. */
  get bundles(): readonly Uint8Array[] {
    return [
      ...new Set([...this.#waiters.values()].flatMap(({ standIn }) => (standIn ? [standIn.bundle] : []))),
    ]
  }

  /** As `GroupService.admit`. */
  admit(registration: Registration, heldActivation: number | undefined): Admission {
    const { state } = this.#group
    const { active } = state.record
    if (heldActivation === active?.activation || !isWithheld(state, active, registration.process))
      return undefined
    const waiter = this.#waiterOf(instanceKey(registration))
    if (waiter.standIn !== undefined || waiter.isExempt) return waiter.standIn
    if (waiter.hello === undefined) {
      let wake = (): void => {}
      const ready = new Promise<void>(resolve => (wake = resolve))
      const cancel = this.#clock.startTimer(RECORD_WAIT_MS, () => void this.#findStandIn(waiter))
      waiter.hello = { ready, wake, cancel }
    }
    return waiter.hello.ready
  }

  /** Whether the instance waits for the active candidate, or has a stand-in and has not acknowledged its successor. */
  isBehind(registration: Registration): boolean {
    const key = instanceKey(registration)
    const waiter = this.#waiters.get(key)
    if (waiter !== undefined) return !waiter.isExempt
    const { answered = 0 } = this.#group.state.programs.connected.get(key) ?? {}
    return answered < (this.#followed.get(key) ?? 0)
  }

  /** Returns whether an instance may get an event now. Otherwise `release` sends it later. */
  passes(event: GroupEvent, key: string): boolean {
    if (event.event !== 'prepare' && event.event !== 'change') return true
    const { state } = this.#group
    const generation = event.event === 'change' ? state.record.active : (state.preparing?.candidate ?? null)
    const process = state.registrations.get(key)?.process
    const passes =
      process === undefined || hasMitigation(state, generation) || !isWithheld(state, generation, process)
    if (event.event === 'prepare') {
      if (passes) this.#prepares.delete(key)
      else this.#prepares.set(key, event)
    } else if (passes) this.#remove(key)
    else this.#waiterOf(key).isBehind = true
    return passes
  }

  /** Serves the instances that the disk now lists. Call it after every step of the core. */
  release(): void {
    const { state } = this.#group
    for (const [key, { isBehind }] of this.#waiters) {
      const registration = state.registrations.get(key)
      if (registration && isWithheld(state, state.record.active, registration.process)) continue
      this.#remove(key)
      const served = servedState(state)
      if (!isBehind || registration === undefined || served === undefined) continue
      const { deadlineMs = activeTimeoutMs({ state }) } = this.#group.pendingAckOf(registration)
      this.#group.notify({ event: 'change', group: state.record.group, state: served, deadlineMs }, [key])
    }
    for (const [key, event] of this.#prepares) {
      const { round } = state.preparing ?? {}
      if (round?.activation !== event.state.activation || !round.pending.has(key)) this.#prepares.delete(key)
      else this.#group.notify({ ...event, deadlineMs: round.deadlineMs - this.#clock.monotonicMs() }, [key])
    }
    for (const key of this.#followed.keys()) if (!state.registrations.has(key)) this.#followed.delete(key)
    // A node that skipped the committed revision must fetch it before its disk or its link fails.
    const standIn = state.exposure === null && this.#waiters.size === 0 ? undefined : standInOf(state)
    if (standIn === undefined) this.#loaded = undefined
    else void this.#bundleOf(standIn)
    this.#announce()
  }

  stop(): void {
    for (const { hello } of this.#waiters.values()) hello?.cancel()
    this.#waiters.clear()
  }

  #waiterOf(key: string): Waiter {
    const waiter = this.#waiters.get(key) ?? { isBehind: false }
    this.#waiters.set(key, waiter)
    return waiter
  }

  #remove(key: string): void {
    const { hello, standIn } = this.#waiters.get(key) ?? {}
    if (standIn !== undefined) this.#followed.set(key, standIn.state.activation + 1)
    this.#waiters.delete(key)
    hello?.cancel()
    hello?.wake()
  }

  /** The core suspends the deadlines of these processes, because a slow disk is no fault of the candidate. */
  #announce(): void {
    const { registrations, withheld } = this.#group.state
    if (this.#waiters.size === 0 && withheld.length === 0) return
    const behind = [...this.#waiters].filter(([, { isBehind }]) => isBehind)
    const processes = [...new Set(behind.flatMap(([key]) => registrations.get(key)?.process ?? []))]
    if (processes.join() !== withheld.join()) this.#group.dispatch({ type: 'WITHHELD', processes })
  }

  #bundleOf(generation: HeldGeneration): ReturnType<LoadBundle> {
    const { digest } = generation
    if (this.#loaded?.digest !== digest) this.#loaded = { digest, bytes: this.#load(generation) }
    return this.#loaded.bytes
  }

  /** Without a usable committed revision, the `hello` waits for the write. */
  async #findStandIn(waiter: Waiter): Promise<void> {
    const { state } = this.#group
    if (hasMitigation(state, state.record.active)) {
      waiter.isExempt = true
      return waiter.hello?.wake()
    }
    waiter.isBehind = true
    this.#announce()
    const generation = standInOf(state)
    if (generation === undefined || state.record.active === null) return
    const bundle = (await this.#bundleOf(generation)) ?? (await this.#load(generation))
    if (!sameGeneration(committedOf(this.#group.state), generation)) return this.#findStandIn(waiter)
    if (bundle === undefined) return
    const { revision, digest, sizeBytes } = generation
    // Clients accept the candidate later only if its activation is higher.
    const activation = state.record.active.activation - 1
    const sinceMs = this.#group.state.staleSinceMs
    const staleness = sinceMs === null ? { stale: false } : { stale: true, sinceMs }
    const served = { revision, digest, sizeBytes, ...decryptedForm(bundle), activation, ...staleness }
    waiter.standIn = { state: served, bundle }
    waiter.hello?.wake()
  }
}

/** Whether a crash of the host would go uncounted if the process loaded this generation now. */
function isWithheld(state: GroupState, generation: HeldGeneration | null, process: string): boolean {
  const { record, writing, falling, exposure } = state
  // The record still names a candidate that central has withdrawn or replaced.
  const isCandidate = [exposure, record.exposure].some(
    one => one && sameGeneration(one.candidate, generation),
  )
  if (!isCandidate || sameGeneration(committedOf(state), generation)) return false
  if (falling !== null) return true
  const crashes = exposure?.crashes.get(process) ?? 0
  const lists = ({ exposure: stored }: GroupRecord): boolean =>
    stored !== null &&
    sameGeneration(stored.candidate, generation) &&
    stored.running.includes(process) &&
    (stored.services.find(one => one.process === process)?.crashes ?? 0) >= crashes
  // The number of stored names is limited, so a complete record may omit the process.
  return writing === null
    ? !lists(record) && !areSafeguardsStored(state)
    : !lists(record) || !lists(writing.record)
}

/** Whether the generation has a mitigation that the committed revision lacks. Older values must not replace it. */
function hasMitigation(state: GroupState, generation: HeldGeneration | null): boolean {
  const mitigation = state.mitigation?.generation
  const committed = committedOf(state)
  if (mitigation === undefined || generation === null) return false
  const isCommitted = committed !== null && compareGenerations(mitigation, committed) <= 0
  return !isCommitted && compareGenerations(mitigation, generation) <= 0
}

/** Returns the committed generation, if it can replace the active one. */
function standInOf(state: GroupState): HeldGeneration | undefined {
  const { record } = state
  const committed = committedOf(state)
  // A stand-in needs a lower activation, and 0 means that the group has no revision.
  if (committed === null || record.active === null || record.active.activation <= 1) return undefined
  const isUsable =
    !sameGeneration(committed, record.active) && refusalOf(record, committed)?.quarantined !== true
  return isUsable ? committed : undefined
}

import type { CborValue } from '../../actors/domain/canonical/cbor-value.ts'
import { type Digest, digestOfBytes } from '../../actors/domain/canonical/digest.ts'
import { encodeCanonical } from '../../actors/domain/canonical/encode-canonical.ts'
import { KonorError } from '../../actors/domain/errors/konor-error.ts'
import { nodeClock } from '../../runtime/lib/ports/node/node-clock.ts'
import type {
  Acknowledgement,
  GroupEvent,
  GroupService,
  PendingAck,
  ProgramStatus,
  Registration,
  ServedState,
} from '../groups/group-service.ts'

interface HeldGeneration {
  readonly state: ServedState
  readonly bundle: Uint8Array
  readonly values: ReadonlyMap<string, unknown>
}

interface Member {
  readonly registration: Registration
  readonly notify: ((event: GroupEvent) => void) | undefined
  /** The activations and phases that it has not acknowledged. */
  readonly pendingAcks: Set<string>
}

interface Group {
  active: HeldGeneration | undefined
  candidate: HeldGeneration | undefined
  previous: HeldGeneration | undefined
  readonly members: Map<string, Member>
}

/** An action of a process. They are recorded in order. */
export type RecordedEvent =
  | {
      readonly what: 'registered' | 'bye' | 'disconnected'
      readonly instance: string
      readonly group: string
    }
  | {
      readonly what: 'acknowledged'
      readonly instance: string
      readonly group: string
      readonly acknowledgement: Acknowledgement
    }
  | {
      readonly what: 'status'
      readonly instance: string
      readonly group: string
      readonly status: ProgramStatus
    }

const DEADLINE_MS = 30_000
/** A test that waits longer has failed and would otherwise hang. */
const QUIET_MS_MAX = 90_000

/**
 * An in-memory `GroupService` without a store or central, for tests of the socket, the SDK and `konor run`. It follows
 * the interface's contract: activation numbers increase, and registrations must acknowledge the active or preparing
 * generation.
 */
export class MemoryGroups implements GroupService {
  readonly node = 'n1'
  readonly events: RecordedEvent[] = []
  /** Whether a rollout waits for processes that register. */
  isRollingOut = false
  /** From the last status of any process. */
  unhealthy: string | undefined
  readonly #groups = new Map<string, Group>()
  readonly #servedListeners = new Set<(group: string) => void>()
  readonly #eventListeners = new Set<() => void>()

  join(...names: string[]): this {
    for (const name of names) {
      this.#groups.set(name, {
        active: undefined,
        candidate: undefined,
        previous: undefined,
        members: new Map(),
      })
    }
    return this
  }

  /** Offers a candidate to the preparing processes, and returns its future activation number. */
  prepare(name: string, values: Readonly<Record<string, CborValue>>): number {
    const group = this.#group(name)
    group.candidate = generationOf(values, (group.active?.state.activation ?? 0) + 1)
    const { state } = group.candidate
    this.#push(group, 'prepare', state, member => member.registration.prepare)
    return state.activation
  }

  /** Serves new values under the next activation, which every registration must acknowledge. */
  activate(name: string, values: Readonly<Record<string, CborValue>>, mark?: ServedState['mark']): number {
    const group = this.#group(name)
    group.previous = group.active
    group.active = generationOf(values, (group.previous?.state.activation ?? 0) + 1)
    if (mark) group.active = { ...group.active, state: { ...group.active.state, mark } }
    group.candidate = undefined
    const { state } = group.active
    this.#push(group, 'change', state, () => true)
    for (const listener of this.#servedListeners) listener(name)
    return state.activation
  }

  setStale(name: string, sinceMs: number | undefined): void {
    const group = this.#group(name)
    const { active } = group
    if (active === undefined) return
    const { sinceMs: _before, ...state } = active.state
    const stale = sinceMs === undefined ? { stale: false } : { stale: true, sinceMs }
    group.active = { ...active, state: { ...state, ...stale } }
    const event: GroupEvent =
      sinceMs === undefined ? { event: 'fresh', group: name } : { event: 'stale', group: name, sinceMs }
    for (const member of group.members.values()) member.notify?.(event)
    for (const listener of this.#servedListeners) listener(name)
  }

  /** Resolves once `condition` holds, checking after every action of a process. Throws after a long idle time. */
  async until(condition: () => boolean): Promise<void> {
    while (!condition())
      await new Promise<void>((resolve, reject) => {
        const cancel = nodeClock.startTimer(QUIET_MS_MAX, () => {
          reject(new Error(`no further event; the last was ${JSON.stringify(this.events.at(-1))}`))
        })
        this.#eventListeners.add(() => {
          cancel()
          resolve()
        })
      })
  }

  acknowledgements(group: string): Acknowledgement[] {
    return this.events.flatMap(one =>
      one.what === 'acknowledged' && one.group === group ? [one.acknowledgement] : [],
    )
  }

  count(what: RecordedEvent['what']): number {
    return this.events.filter(one => one.what === what).length
  }

  state(name: string): ServedState | undefined {
    return this.#groups.get(name)?.active?.state
  }

  bundle(name: string, activation?: number): Uint8Array | undefined {
    const group = this.#groups.get(name)
    if (activation === undefined) return group?.active?.bundle
    const held = [group?.candidate, group?.active, group?.previous]
    return held.find(generation => generation?.state.activation === activation)?.bundle
  }

  values(name: string): ReadonlyMap<string, unknown> | undefined {
    return this.#groups.get(name)?.active?.values
  }

  isMember(name: string): boolean {
    return this.#groups.has(name)
  }

  register(
    registration: Registration,
    heldActivation: number | undefined,
    notify: (event: GroupEvent) => void,
  ): PendingAck {
    const group = this.#group(registration.group)
    const pendingAcks = group.members.get(keyOf(registration))?.pendingAcks ?? new Set<string>()
    const active = group.active?.state.activation
    if (active !== undefined && heldActivation !== active) pendingAcks.add(ackKey(active, 'applied'))
    group.members.set(keyOf(registration), { registration, notify, pendingAcks })
    this.#record({ what: 'registered', instance: registration.instance, group: registration.group })
    const owesAck = active !== undefined && pendingAcks.has(ackKey(active, 'applied'))
    return owesAck && this.isRollingOut ? { owesAck, deadlineMs: DEADLINE_MS } : { owesAck }
  }

  acknowledge(registration: Registration, { passive: _passive, ...acknowledgement }: Acknowledgement): void {
    const group = this.#group(registration.group)
    const { activation, phase } = acknowledgement
    const awaited = phase === 'prepare' ? group.candidate : group.active
    if (awaited?.state.activation !== activation) {
      throw new KonorError('KONOR_SOCKET_STALE_ACK', `activation ${activation} (${phase}) is not awaited`)
    }
    group.members.get(keyOf(registration))?.pendingAcks.delete(ackKey(activation, phase))
    const { instance } = registration
    this.#record({ what: 'acknowledged', instance, group: registration.group, acknowledgement })
  }

  status({ instance, group }: Registration, { state, said, unhealthy }: ProgramStatus): void {
    this.unhealthy = unhealthy
    this.#record({ what: 'status', instance, group, status: { state, said } })
  }

  bye(registration: Registration): void {
    this.#group(registration.group).members.delete(keyOf(registration))
    this.#record({ what: 'bye', instance: registration.instance, group: registration.group })
  }

  disconnected(registration: Registration): void {
    const { members } = this.#group(registration.group)
    const member = members.get(keyOf(registration))
    if (member !== undefined) members.set(keyOf(registration), { ...member, notify: undefined })
    this.#record({ what: 'disconnected', instance: registration.instance, group: registration.group })
  }

  registered(name: string): number {
    const members = this.#groups.get(name)?.members.values() ?? []
    return new Set([...members].filter(one => one.notify).map(one => one.registration.process)).size
  }

  onServed(listener: (group: string) => void): () => void {
    this.#servedListeners.add(listener)
    return () => this.#servedListeners.delete(listener)
  }

  #push(
    group: Group,
    event: 'prepare' | 'change',
    state: ServedState,
    to: (member: Member) => boolean,
  ): void {
    for (const member of group.members.values()) {
      if (!to(member)) continue
      member.pendingAcks.add(ackKey(state.activation, event === 'change' ? 'applied' : 'prepare'))
      member.notify?.({ event, group: member.registration.group, state, deadlineMs: DEADLINE_MS })
    }
  }

  #group(name: string): Group {
    const group = this.#groups.get(name)
    if (group === undefined) throw new KonorError('KONOR_SOCKET_GROUP_UNKNOWN', `no group ${name} here`)
    return group
  }

  #record(recorded: RecordedEvent): void {
    this.events.push(recorded)
    const waiting = [...this.#eventListeners]
    this.#eventListeners.clear()
    for (const resolve of waiting) resolve()
  }
}

function generationOf(values: Readonly<Record<string, CborValue>>, activation: number): HeldGeneration {
  const bundle = encodeCanonical(values)
  const digest: Digest = digestOfBytes(bundle)
  const state = { revision: activation, digest, activation, sizeBytes: bundle.length, stale: false }
  return { state, bundle, values: new Map(Object.entries(values)) }
}

function keyOf({ process, instance }: Registration): string {
  return JSON.stringify([process, instance])
}

function ackKey(activation: number, phase: 'prepare' | 'applied'): string {
  return `${activation}/${phase}`
}

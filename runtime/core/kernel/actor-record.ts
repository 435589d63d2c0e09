import { type Address, hasKind } from '../../../actors/domain/address.ts'
import type { CborValue } from '../../../actors/domain/canonical/cbor-value.ts'
import type { ActorEvent } from '../../../actors/domain/instruction.ts'
import type { ActorKind, Contexts } from './contexts.ts'
import { type StatechartMachine, toStoredSnapshot } from './machine.ts'
import type { Snapshot } from './step.ts'
import type { ChildStateName, StateName } from './state-names.ts'

/** A journaled timer. The actor receives `event` when journal time reaches `dueMs`. */
export interface Deadline {
  readonly dueMs: number
  readonly event: ActorEvent
  /** Journal time at which the timer was set. Absent before fold version 5. */
  readonly sinceMs?: number
}

/** The kernel's immutable record of one actor. Each step creates a new record. */
export interface ActorRecord<Kind extends string = string> {
  readonly address: Address<Kind>
  readonly machine: StatechartMachine
  readonly snapshot: Snapshot
  /** Deadlines by timer ID. IDs (`xstate.after.bake.…`) are stable across restarts. */
  readonly deadlines: Readonly<Record<string, Deadline>>
  /** Sequence number of the journal record that last changed the actor. */
  readonly changedSeq: number
}

export function isDone(record: ActorRecord): boolean {
  return record.snapshot.status === 'done'
}

/** Ignores `changedSeq`. An ordinary job passes through the cluster's actor, and changes only that field. */
export function isSameActor(one: ActorRecord | undefined, other: ActorRecord | undefined): boolean {
  if (one === other || one === undefined || other === undefined) return one === other
  const [{ context, value, status }, { snapshot }] = [one.snapshot, other]
  const hasSameState = context === snapshot.context && value === snapshot.value && status === snapshot.status
  return hasSameState && one.deadlines === other.deadlines && one.machine === other.machine
}

export function isKind<Kind extends ActorKind>(record: ActorRecord, kind: Kind): record is ActorRecord<Kind> {
  return hasKind(record.address, kind)
}

/** Returns an actor's context. The kind in the address determines its type and the statechart. */
export function contextOf<Kind extends ActorKind>(record: ActorRecord<Kind>): Contexts[Kind] {
  return record.snapshot.context as Contexts[Kind]
}

interface ActorLookup {
  get<Kind extends string>(address: Address<Kind>): ActorRecord<Kind> | undefined
}

/** Returns the context of the running or stopped actor at an address, or undefined if there is none. */
export function contextAt<Kind extends ActorKind>(
  view: ActorLookup,
  address: Address<Kind>,
): Contexts[Kind] | undefined {
  const record = view.get(address)
  return record === undefined ? undefined : contextOf(record)
}

/** Returns the actor at an address, or undefined if there is none or it has ended. */
export function liveAt<Kind extends string>(
  view: ActorLookup,
  address: Address<Kind>,
): ActorRecord<Kind> | undefined {
  const record = view.get(address)
  return record === undefined || isDone(record) ? undefined : record
}

/** Returns the context of the actor at an address, or undefined if there is none or it has ended. */
export function liveContextAt<Kind extends ActorKind>(
  view: ActorLookup,
  address: Address<Kind>,
): Contexts[Kind] | undefined {
  const record = liveAt(view, address)
  return record && contextOf(record)
}

/** Returns the contexts of the actors that have not ended. */
export function liveContexts<Kind extends ActorKind>(
  records: readonly ActorRecord<Kind>[],
): Contexts[Kind][] {
  return records.filter(record => !isDone(record)).map(contextOf)
}

/** Returns an actor's state value, such as `operating` or `{ lifecycle: 'operating', … }`. */
export function stateValueOf(record: ActorRecord): CborValue {
  return record.snapshot.value as CborValue
}

/** Returns the state of each of a node's two regions. */
export function nodeStateOf(record: ActorRecord<'node'>): {
  readonly [Region in 'lifecycle' | 'liveness']: ChildStateName<'node', Region>
} {
  return record.snapshot.value as ReturnType<typeof nodeStateOf>
}

/** Whether the actor is in the named top-level state, and in its child state if one is named. */
export function isInState<Kind extends string, State extends StateName<Kind>>(
  record: ActorRecord<Kind>,
  state: State,
  child?: NoInfer<ChildStateName<Kind, State>>,
): boolean {
  const value = stateValueOf(record)
  if (child !== undefined) return (value as Readonly<Record<string, unknown>> | null)?.[state] === child
  return typeof value === 'string'
    ? value === state
    : value !== null && typeof value === 'object' && state in value
}

/**
 * Returns the persistent form of a record, for canonical CBOR. Its members and their order are part of the fold
 * version.
 */
export function storedRecord(record: ActorRecord): CborValue {
  const { value, context, done } = toStoredSnapshot(record.snapshot)
  return [
    record.address,
    record.machine.chart.name,
    value,
    plain(context),
    done,
    plain(record.deadlines as unknown as CborValue),
    record.changedSeq,
  ]
}

/** Drops undefined members. A context may clear a field with `undefined`, which canonical CBOR cannot encode. */
function plain(value: CborValue): CborValue {
  if (value === null || typeof value !== 'object' || value instanceof Uint8Array) return value
  if (Array.isArray(value)) return value.map(plain)
  const copy: Record<string, CborValue> = {}
  for (const [key, member] of Object.entries(value)) if (member !== undefined) copy[key] = plain(member)
  return copy
}

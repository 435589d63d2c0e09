import { type Address, kindOf } from '../../../actors/vocabulary/address.ts'
import type { CborValue } from '../../../actors/vocabulary/canonical/cbor-value.ts'
import type { ActorDetailView, ActorView, TimerView } from '../contract/actor-views.ts'
import { type Json, jsonOf } from '../../journal/json-of.ts'
import { type ActorRecord, isDone, valueOf } from '../kernel/actor-record.ts'

/** An actor in a list. */
export function actorView(record: ActorRecord): ActorView {
  return { ...summary(record), timers: Object.keys(record.deadlines).length }
}

/** An actor with all that it knows; proofs of secrets are redacted. */
export function actorDetailView(record: ActorRecord): ActorDetailView {
  const context = redactSecrets(record.address, record.snapshot.context as CborValue)
  return {
    ...summary(record),
    value: shown(valueOf(record)),
    context: shown(context),
    timers: timersOf(record),
  }
}

/** The armed timers of an actor, the next one first. */
export function timersOf({ deadlines }: ActorRecord): readonly TimerView[] {
  return Object.entries(deadlines)
    .map(([id, { dueMs, event }]) => ({ id, dueMs, event: event.type }))
    .sort((a, b) => a.dueMs - b.dueMs || (a.id < b.id ? -1 : 1))
}

function summary(record: ActorRecord): Omit<ActorView, 'timers'> {
  return {
    address: record.address,
    kind: kindOf(record.address),
    state: actorState(record),
    machine: record.machine.chart.name,
    ended: isDone(record),
    changedSeq: record.changedSeq,
  }
}

/** A context may hold `undefined`, which no state has. Keys in order, so that two views of one state are the same. */
function shown(value: CborValue): Json {
  return sorted(jsonOf(value))
}

function sorted(value: Json | undefined): Json {
  if (value === undefined || value === null || typeof value !== 'object') return value ?? null
  if (Array.isArray(value)) return (value as readonly Json[]).map(sorted)
  return Object.fromEntries(
    Object.entries(value)
      .filter(([, inner]) => inner !== undefined)
      .sort(([a], [b]) => (a < b ? -1 : 1))
      .map(([key, inner]) => [key, sorted(inner)]),
  )
}

/**
 * The whole state of an actor as people read it: `rolling.paused` for a state within a state, and
 * `lifecycle.operating + liveness.alive` for states beside each other.
 */
export function actorState(record: ActorRecord): string {
  return paths(valueOf(record)).join(' + ')
}

function paths(value: CborValue): readonly string[] {
  if (typeof value === 'string') return [value]
  if (value === null || typeof value !== 'object') return ['']
  // In a fixed order: a state out of a checkpoint has its regions in another one.
  return Object.entries(value)
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .flatMap(([name, inner]) => paths(inner).map(path => (path === '' ? name : `${name}.${path}`)))
}

/** The data of an event as it may be shown: JSON, with proofs of secrets redacted. */
export function shownData(
  address: Address,
  data: Readonly<Record<string, CborValue>>,
): Readonly<Record<string, Json>> {
  const shown = redactSecrets(address, data as CborValue) as Readonly<Record<string, CborValue>>
  return Object.fromEntries(Object.entries(shown).map(([key, value]) => [key, jsonOf(value)]))
}

const REDACTED = '[redacted]'

/**
 * Fields of contexts and inputs that prove the knowledge of a secret. The state holds digests
 * of secrets, but for webhooks; a digest lets its reader test guesses, so they stay where they are needed.
 */
const PROOFS: Readonly<Record<string, ReadonlySet<string>>> = {
  token: new Set(['secretDigest']),
  // API keys: their ids and scopes are public, their digests are not.
  cluster: new Set(['digest']),
  key: new Set(['digest']),
  // For many receivers the address of a webhook is its secret.
  namespace: new Set(['url']),
}

/** A context as it may be shown: a copy in which proofs of secrets are replaced. */
function redactSecrets(address: Address, context: CborValue): CborValue {
  const proofs = PROOFS[kindOf(address)]
  return proofs === undefined ? context : redacted(context, proofs)
}

function redacted(value: CborValue, proofs: ReadonlySet<string>): CborValue {
  if (value === null || typeof value !== 'object' || value instanceof Uint8Array) return value
  if (Array.isArray(value)) return (value as readonly CborValue[]).map(item => redacted(item, proofs))
  return Object.fromEntries(
    Object.entries(value).map(([key, inner]) => [
      key,
      proofs.has(key) && typeof inner === 'string' ? REDACTED : redacted(inner, proofs),
    ]),
  )
}

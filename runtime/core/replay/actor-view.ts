import { type Address, kindOf } from '../../../actors/domain/address.ts'
import type { CborValue } from '../../../actors/domain/canonical/cbor-value.ts'
import type { ActorDetailView, ActorView, TimerView } from '../contract/actor-views.ts'
import { type Json, toJson } from '../../journal/to-json.ts'
import { type ActorRecord, isDone, stateValueOf } from '../kernel/actor-record.ts'

/** Returns an actor's summary for a list. */
export function actorView(record: ActorRecord): ActorView {
  return { ...summary(record), timers: Object.keys(record.deadlines).length }
}

/** Returns an actor's full state, with secrets and their digests redacted. */
export function actorDetailView(record: ActorRecord): ActorDetailView {
  const context = redactSecrets(record.address, record.snapshot.context as CborValue)
  return {
    ...summary(record),
    value: shown(stateValueOf(record)),
    context: shown(context),
    timers: timersOf(record),
  }
}

/** Returns an actor's pending timers, earliest first. */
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

/**
 * Removes `undefined`, which a context may hold but stored state does not. Sorts keys, so that equal states have equal
 * views.
 */
function shown(value: CborValue): Json {
  return sorted(toJson(value))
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
 * Formats an actor's state: `rolling.paused` for nested states, and `lifecycle.operating + liveness.alive` for
 * parallel ones.
 */
export function actorState(record: ActorRecord): string {
  return paths(stateValueOf(record)).join(' + ')
}

function paths(value: CborValue): readonly string[] {
  if (typeof value === 'string') return [value]
  if (value === null || typeof value !== 'object') return ['']
  // Sort, because a state restored from a checkpoint has its regions in a different order.
  return Object.entries(value)
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .flatMap(([name, inner]) => paths(inner).map(path => (path === '' ? name : `${name}.${path}`)))
}

/** Returns event data as JSON, with secrets and their digests redacted. */
export function redactedData(
  address: Address,
  data: Readonly<Record<string, CborValue>>,
): Readonly<Record<string, Json>> {
  const shown = redactSecrets(address, data as CborValue) as Readonly<Record<string, CborValue>>
  return Object.fromEntries(Object.entries(shown).map(([key, value]) => [key, toJson(value)]))
}

const REDACTED = '[redacted]'

/**
 * Fields of contexts and inputs to redact. The state stores only digests of secrets, except for webhooks. Digests are
 * also redacted, because they allow offline guessing.
 */
const SENSITIVE_FIELDS: Readonly<Record<string, ReadonlySet<string>>> = {
  token: new Set(['secretDigest']),
  // The IDs and scopes of API keys are public, but their digests are not.
  cluster: new Set(['digest']),
  key: new Set(['digest']),
  // For many receivers, the webhook URL is the secret.
  namespace: new Set(['url']),
}

/** Returns a copy of a context with its sensitive fields redacted. */
function redactSecrets(address: Address, context: CborValue): CborValue {
  const fields = SENSITIVE_FIELDS[kindOf(address)]
  return fields === undefined ? context : redacted(context, fields)
}

function redacted(value: CborValue, fields: ReadonlySet<string>): CborValue {
  if (value === null || typeof value !== 'object' || value instanceof Uint8Array) return value
  if (Array.isArray(value)) return (value as readonly CborValue[]).map(item => redacted(item, fields))
  return Object.fromEntries(
    Object.entries(value).map(([key, inner]) => [
      key,
      fields.has(key) && typeof inner === 'string' ? REDACTED : redacted(inner, fields),
    ]),
  )
}

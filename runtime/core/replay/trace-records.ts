import type { Address } from '../../../actors/domain/address.ts'
import type { Digest } from '../../../actors/domain/canonical/digest.ts'
import type { ActorDetailView } from '../contract/actor-views.ts'
import type { Json } from '../../journal/to-json.ts'
import type { ActorRecord } from '../kernel/actor-record.ts'
import type { Input } from '../kernel/input.ts'
import { decodeInputs, decodeOutputs } from '../kernel/record-codec.ts'
import { actorDetailView, actorState, redactedData } from './actor-view.ts'
import type { ActorChange, Replay, ReplayStep } from './replay.ts'

/** An actor's state transition. Null means that the actor did not exist on that side. */
export interface StateChange {
  readonly address: Address
  readonly from: string | null
  readonly to: string | null
}

/** One journal record in a trace. */
export interface TraceRecord {
  readonly seq: number
  readonly timeline: number
  readonly epoch: number
  readonly id: string
  readonly hash: Digest
  /** The leader's wall clock, ISO 8601. */
  readonly at: string | null
  /** Journal time in milliseconds. */
  readonly timeMs: number
  readonly inputs: readonly {
    readonly route: string
    readonly by: string
    readonly about?: string
    readonly trace?: string
  }[]
  readonly events: readonly {
    readonly type: string
    readonly address: Address
    readonly data: Readonly<Record<string, Json>>
  }[]
  readonly changes: readonly StateChange[]
  /** Number of actors whose context changed without a state transition. */
  readonly touched: number
  /** The followed actor before and after this record. Null if it did not exist. */
  readonly actor?: { readonly before: ActorDetailView | null; readonly after: ActorDetailView | null }
}

export interface TraceOptions {
  readonly fromSeq: number
  readonly toSeq: number
  /** Includes only records that changed this actor, with its state before and after. */
  readonly actor?: Address
}

/** Yields a trace of the records `fromSeq` to `toSeq`. `replay` must be positioned before `fromSeq`. */
export async function* traceRecords(replay: Replay, options: TraceOptions): AsyncGenerator<TraceRecord> {
  await replay.foldTo(options.fromSeq - 1)
  for await (const step of replay.steps(options.toSeq)) {
    const followed = step.changes.find(({ address }) => address === options.actor)
    if (options.actor === undefined) yield toTraceRecord(step)
    else if (followed !== undefined) yield { ...toTraceRecord(step), actor: beforeAndAfter(followed) }
  }
}

function toTraceRecord({ record, changes }: ReplayStep): TraceRecord {
  const { seq, timeline, epoch, id, hash, timeMs, wallMs } = record
  const changedStates = changes.map(stateChange).filter(({ from, to }) => from !== to)
  const wall = new Date(wallMs)
  return {
    seq,
    timeline,
    epoch,
    id,
    hash,
    at: Number.isNaN(wall.getTime()) ? null : wall.toISOString(),
    timeMs,
    inputs: decodeInputs(record.payload).map(toTraceInput),
    events: decodeOutputs(record.outputs).map(({ type, address, data }) => ({
      type,
      address,
      data: redactedData(address, data),
    })),
    changes: changedStates,
    touched: changes.length - changedStates.length,
  }
}

function toTraceInput({ route, by, body, trace }: Input): TraceRecord['inputs'][number] {
  const about = subjectOf(body)
  return {
    route,
    by,
    ...(about === undefined ? {} : { about }),
    ...(trace === undefined ? {} : { trace }),
  }
}

/** Fields of an input's body that identify its subject. The trace never includes the body itself. */
const SUBJECTS = ['address', 'node', 'group', 'name', 'job', 'id', 'key']

function subjectOf(body: Input['body']): string | undefined {
  if (body === null || typeof body !== 'object' || Array.isArray(body)) return undefined
  const members = body as Readonly<Record<string, unknown>>
  for (const subject of SUBJECTS) if (typeof members[subject] === 'string') return members[subject]
  return undefined
}

function stateChange({ address, before, after }: ActorChange): StateChange {
  return { address, from: stateOf(before), to: stateOf(after) }
}

function stateOf(record: ActorRecord | undefined): string | null {
  return record === undefined ? null : actorState(record)
}

function beforeAndAfter({ before, after }: ActorChange): NonNullable<TraceRecord['actor']> {
  return { before: detailOf(before), after: detailOf(after) }
}

function detailOf(record: ActorRecord | undefined): ActorDetailView | null {
  return record === undefined ? null : actorDetailView(record)
}

/** Maximum number of inputs, events or actors that a line lists. The rest are only counted. */
export const NAMED_MAX = 6

/**
 * Formats a record as one line: sequence number, time, callers and commands, events, and state transitions. `-` marks
 * an actor that does not exist.
 *
 * `42  2026-01-31T12:00:00.000Z  key/admin rollback  group.rolling  job/j1: - -> running`
 */
export function traceLine(record: TraceRecord, seqWidth = 6): string {
  const { seq, at, inputs, events, changes, touched, actor } = record
  const who = counted(
    inputs.map(({ by, route, about }) => `${by} ${route}${about === undefined ? '' : ` ${about}`}`),
  )
  const what = counted(events.filter(({ type }) => type !== 'audit').map(({ type }) => type))
  const moved = changes.map(({ address, from, to }) => `${address}: ${from ?? '-'} -> ${to ?? '-'}`)
  if (actor !== undefined) return `${start(seq, seqWidth, at)}  ${who}  ${what}  ${changeText(actor)}`
  const rest = touched === 0 ? [] : [`${touched} more touched`]
  return `${start(seq, seqWidth, at)}  ${who}  ${what}  ${[...truncateNames(moved), ...rest].join('; ') || '-'}`
}

function start(seq: number, width: number, at: string | null): string {
  return `${String(seq).padStart(width)}  ${at ?? '-'.padEnd(24)}`
}

function changeText({ before, after }: NonNullable<TraceRecord['actor']>): string {
  const [was, is] = [before?.state ?? '-', after?.state ?? '-']
  const states = was === is ? is : `${was} -> ${is}`
  // Every field changes when an actor is created or removed, so show only its state.
  if (before === null || after === null) return states
  return [states, ...truncateNames(changedFields(members(before.context), members(after.context)))].join('; ')
}

function changedFields(then: Members, now: Members): readonly string[] {
  const fields = new Set([...Object.keys(then), ...Object.keys(now)])
  return [...fields].sort().flatMap(field => {
    const [was, is] = [then[field], now[field]].map(value => JSON.stringify(value))
    return was === is ? [] : [`${field}: ${brief(was)} -> ${brief(is)}`]
  })
}

type Members = Readonly<Record<string, unknown>>

function members(value: unknown): Members {
  return value === null || typeof value !== 'object' ? {} : (value as Members)
}

/** Maximum length of a value in a line. `-o json` shows it in full. */
const VALUE_CHARS_MAX = 60

function brief(text: string | undefined): string {
  if (text === undefined) return '-'
  return text.length <= VALUE_CHARS_MAX ? text : `${text.slice(0, VALUE_CHARS_MAX - 1)}…`
}

/** Collapses duplicates into counts, in order of first occurrence. */
function counted(items: readonly string[]): string {
  const counts = new Map<string, number>()
  for (const item of items) counts.set(item, (counts.get(item) ?? 0) + 1)
  const texts = [...counts].map(([item, count]) => (count === 1 ? item : `${item} x${count}`))
  return truncateNames(texts).join(', ') || '-'
}

function truncateNames(items: readonly string[]): readonly string[] {
  return items.length <= NAMED_MAX
    ? items
    : [...items.slice(0, NAMED_MAX), `${items.length - NAMED_MAX} more`]
}

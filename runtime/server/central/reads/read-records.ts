import { isKonorError, KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import type { PositionedState } from '../../../core/leader/leader.ts'
import type {
  MomentView,
  RecordDetailView,
  RecordsView,
  RecordView,
  ActorStep,
} from '../../../core/contract/record-views.ts'
import type { Journal, JournalRecord } from '../../../journal/journal.ts'
import { decodeInputs, decodeOutputs, decodeBatch } from '../../../core/kernel/record-codec.ts'
import { isoTime } from '../../../lib/text/iso-time.ts'
import type { SentMessage } from '../../../core/kernel/fold.ts'
import { AUDIT_OUTPUT } from './folded-feed.ts'
import { notFound } from './lookup.ts'
import type { PastStates } from './past-states.ts'
import { type Address, kindOf } from '../../../../actors/domain/address.ts'
import type { ActorRecord } from '../../../core/kernel/actor-record.ts'
import type { Input } from '../../../core/kernel/input.ts'
import type { Kernel } from '../../../core/kernel/kernel.ts'
import { actorState } from '../../../core/replay/actor-view.ts'

/** Maximum events listed per record. The rest are counted. */
const EVENTS_LISTED_MAX = 10

/** One record can batch the reports of thousands of nodes. Earlier steps are counted. */
const STEPS_MAX = 10

/** Implements `Control.records`. Centers the window on `around`, and shifts it at either end of the journal. */
export async function readRecords(
  { position }: Pick<PositionedState, 'position'>,
  journal: Pick<Journal, 'read'>,
  around: number | undefined,
  limit: number,
): Promise<RecordsView> {
  const last = position.seq
  const first = await firstSeq(journal, last)
  const middle = Math.min(around ?? last, last)
  const from = Math.max(first, Math.min(middle - Math.floor(limit / 2), last - limit + 1))
  const items: RecordView[] = []
  if (from <= last)
    for await (const record of journal.read(from, Math.min(last, from + limit - 1)))
      items.push(recordView(record))
  return { items, first, last }
}

/**
 * Implements `Control.moment` by binary search. If the clock moved backwards, a time can occur twice and either match
 * is returned. The time is always between `at` and `until`.
 */
export async function readMoment(
  { position }: Pick<PositionedState, 'position'>,
  journal: Pick<Journal, 'read'>,
  wallMs: number,
  nowMs: number,
): Promise<MomentView> {
  if (wallMs > nowMs)
    throw new KonorError(
      'KONOR_ENGINE_INVALID',
      `${isoTime(wallMs)} is in the future: central's clock shows ${isoTime(nowMs)}`,
    )
  const timeOf = async (seq: number): Promise<number> => {
    for await (const record of journal.read(seq, seq)) return record.wallMs
    throw notFound('record', String(seq))
  }
  const last = position.seq
  let [before, after] = [await firstSeq(journal, last), last + 1]
  const firstMs = await timeOf(before)
  if (wallMs < firstMs)
    throw new KonorError(
      'KONOR_ENGINE_NOT_FOUND',
      `no record exists for ${isoTime(wallMs)}: the oldest retained record is from ${isoTime(firstMs)}`,
    )
  while (after - before > 1) {
    const middle = Math.floor((before + after) / 2)
    if ((await timeOf(middle)) <= wallMs) before = middle
    else after = middle
  }
  const at = isoTime(await timeOf(before))
  return { seq: before, at, ...(after <= last && { until: isoTime(await timeOf(after)) }) }
}

/** Returns the sequence number of the oldest retained record. */
export async function firstSeq(journal: Pick<Journal, 'read'>, headSeq: number): Promise<number> {
  if (headSeq === 0) return 1
  try {
    for await (const { seq } of journal.read(1, 1)) return seq
  } catch (thrown) {
    if (!isKonorError(thrown, 'KONOR_JOURNAL_COMPACTED')) throw thrown
    return Number(thrown.details['anchorSeq'] ?? 0) + 1
  }
  return 1
}

function recordView({ seq, wallMs, outputs, payload }: JournalRecord): RecordView {
  const all = decodeOutputs(outputs)
  const events = all.filter(({ type }) => type !== AUDIT_OUTPUT)
  const audit = all.find(({ type }) => type === AUDIT_OUTPUT)?.data
  // An audited input can be large, and its entry already describes it.
  const [input] = audit === undefined ? decodeInputs(payload) : []
  return {
    seq,
    at: isoTime(wallMs),
    events: events.slice(0, EVENTS_LISTED_MAX).map(({ type, address }) => ({ type, address })),
    ...(events.length > EVENTS_LISTED_MAX ? { more: events.length - EVENTS_LISTED_MAX } : {}),
    ...(audit === undefined ? {} : { by: String(audit['actor']), action: String(audit['action']) }),
    ...(input && { cause: inputText(input) }),
  }
}

/** Maximum messages listed. A rollout to thousands of nodes causes thousands. */
const MESSAGES_LISTED_MAX = 500

/** Implements `Control.record`. Messages are not journaled, so it folds the record again on the preceding state. */
export async function readRecord(
  journal: Pick<Journal, 'read'>,
  past: PastStates,
  seq: number,
  signal?: AbortSignal,
  actor?: string,
): Promise<RecordDetailView> {
  const before = await past.at(Math.max(1, seq - 1), signal)
  for await (const record of journal.read(seq, seq)) {
    const messages: SentMessage[] = []
    // The first record has no state before it.
    if (seq > 1) before.kernel.refold(record, message => void messages.push(message))
    const more = messages.length - MESSAGES_LISTED_MAX
    return {
      ...recordView(record),
      inputs: decodeInputs(record.payload).map(({ route, by }) => ({ route, by })),
      messages: messages.slice(0, MESSAGES_LISTED_MAX),
      ...(more > 0 ? { moreMessages: more } : {}),
      ...(actor !== undefined && seq > 1 && { actor: actorSteps(before.kernel, record, actor as Address) }),
    }
  }
  throw notFound('record', String(seq))
}

/**
 * Folds a record input by input on a throwaway draft, and returns what each input did to an actor. A step names
 * messages and fields, and never their content.
 * @param kernel the state before the record
 */
function actorSteps(
  kernel: Kernel,
  record: JournalRecord,
  address: Address,
): NonNullable<RecordDetailView['actor']> {
  const { timeline, epoch, seq, timeMs, wallMs } = record
  const { fold: foldVersion, inputs } = decodeBatch(record.payload)
  const position = { timeline, epoch, seq, timeMs, foldVersion }
  const draft = kernel.draft()
  const previousSeq = draft.get(address)?.changedSeq ?? null
  const steps = inputs.flatMap((input): ActorStep[] => {
    const before = draft.get(address)
    const messages: SentMessage[] = []
    const { outputs } = kernel.fold(
      draft,
      input,
      { seq, timeMs, wallMs },
      position,
      one => void messages.push(one),
    )
    const after = draft.get(address)
    if (before === after) return []
    const audit = outputs.find(({ type }) => type === AUDIT_OUTPUT)
    const events = outputs.filter(one => one !== audit && one.address === address).map(({ type }) => type)
    const step = {
      cause: audit === undefined ? inputText(input) : `${String(audit.data['action'])} by ${input.by}`,
      received: messageTexts(
        messages.filter(({ to }) => to === address),
        'from',
      ),
      from: before === undefined ? null : actorState(before),
      to: after === undefined ? null : actorState(after),
      fields: before && after ? changedFields(before, after) : [],
      sent: messageTexts(
        messages.filter(({ from }) => from === address),
        'to',
      ),
      events: [...new Set(events)],
    }
    return [step]
  })
  return { steps: steps.slice(-STEPS_MAX), moreSteps: Math.max(0, steps.length - STEPS_MAX), previousSeq }
}

/** Names an input and its source, such as `report from node/n7` or `timer of job/01J…`. */
function inputText({ route, by, body }: Input): string {
  const { address, key } = (body ?? {}) as { readonly address?: unknown; readonly key?: unknown }
  if (route === 'effect' && typeof key === 'string') return `result of ${key}`
  return by === 'system' && typeof address === 'string' ? `${route} of ${address}` : `${route} from ${by}`
}

/** Merges equal messages between the actor and several peers of one kind. */
function messageTexts(messages: readonly SentMessage[], side: 'from' | 'to'): readonly string[] {
  const merged = new Map<
    string,
    { readonly event: string; readonly first: Address; readonly peers: Set<Address> }
  >()
  for (const { event, [side]: peer } of messages) {
    const key = `${event} ${kindOf(peer)}`
    const entry = merged.get(key) ?? { event, first: peer, peers: new Set() }
    entry.peers.add(peer)
    merged.set(key, entry)
  }
  return [...merged.values()].map(({ event, first, peers: { size } }) =>
    (first as string) === 'router'
      ? event
      : `${event} ${side} ${first}${size > 1 ? ` and ${size - 1} more` : ''}`,
  )
}

function changedFields(before: ActorRecord, after: ActorRecord): readonly string[] {
  const [old = {}, fresh = {}] = [before, after].map(one => one.snapshot.context as Record<string, unknown>)
  return Object.keys({ ...old, ...fresh })
    .filter(key => old[key] !== fresh[key] && JSON.stringify(old[key]) !== JSON.stringify(fresh[key]))
    .sort()
}

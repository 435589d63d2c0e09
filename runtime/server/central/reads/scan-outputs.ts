import { isKonorError } from '../../../../actors/domain/errors/konor-error.ts'
import type { HistoryRequest, Page } from '../../../core/contract/views.ts'
import type { Leader } from '../../../core/leader/leader.ts'
import type { Journal } from '../../../journal/journal.ts'
import type { Output } from '../../../core/kernel/input.ts'
import { decodeOutputs } from '../../../core/kernel/record-codec.ts'
import { type OutputId, outputIdText, parseOutputId } from './record-index.ts'

/** Maximum records per read. The journal reads only forward, so a backward scan proceeds in windows. */
export const SCAN_WINDOW_RECORDS = 512
/** Each window is twice as large as the last, so that a short page decodes few records. */
const FIRST_WINDOW_RECORDS = 32
/** Maximum records scanned per call. The page then ends with a cursor. */
export const SCAN_RECORDS_MAX = 8_192

/** An output that matched the filter. */
export interface FoundOutput {
  readonly id: OutputId
  readonly epoch: number
  readonly wallMs: number
  readonly output: Output
}

/** Selects outputs. A record that `record` rejects is not decoded. */
export interface OutputFilter {
  record?(record: { readonly wallMs: number; readonly outputs: Uint8Array }): boolean
  output(output: Output, seq: number): boolean
}

/**
 * Returns matching journal outputs, newest first. The cursor is the last returned ID, or the position at which the
 * scan reached its limit. A short or empty page can therefore have a next page.
 */
export async function scanOutputs(
  { leader, journal }: { readonly leader: Pick<Leader, 'position'>; readonly journal: Pick<Journal, 'read'> },
  { limit, cursor, atSeq = Infinity }: HistoryRequest,
  wanted: OutputFilter,
): Promise<Page<FoundOutput>> {
  const { position } = leader
  // Exclusive upper bound of the outputs that remain to be scanned.
  let before: OutputId =
    cursor === undefined
      ? { ...position, seq: Math.min(atSeq, position.seq) + 1, k: 0 }
      : parseOutputId(cursor)
  const floorSeq = Math.max(0, before.seq - SCAN_RECORDS_MAX)
  const found: FoundOutput[] = []
  let oldestSeq = 1
  let records = FIRST_WINDOW_RECORDS
  while (found.length <= limit && before.seq > floorSeq && !isAtOldestOutput(before, oldestSeq)) {
    const search = { before, wanted, count: limit + 1 - found.length, records }
    const window = await readWindow(journal, search, floorSeq, position.seq)
    oldestSeq = window.oldestSeq
    records = Math.min(2 * records, SCAN_WINDOW_RECORDS)
    found.push(...window.entries)
    before = { timeline: position.timeline, seq: window.fromSeq, k: 0 }
  }
  const items = found.slice(0, limit)
  const last = items.at(-1)
  if (found.length > limit) return { items, next: last === undefined ? null : outputIdText(last.id) }
  return { items, next: isAtOldestOutput(before, oldestSeq) ? null : outputIdText(before) }
}

/** Whether the ID is at or before the first output of the oldest retained record. */
function isAtOldestOutput({ seq, k }: OutputId, oldestSeq: number): boolean {
  return seq < oldestSeq || (seq === oldestSeq && k === 0)
}

interface OutputWindow {
  /** Newest first. */
  readonly entries: readonly FoundOutput[]
  readonly fromSeq: number
  /** Sequence number of the oldest retained record, as far as is known. */
  readonly oldestSeq: number
}

/** Selects the newest `count` matching outputs that are older than `before`. */
interface Search {
  readonly before: OutputId
  readonly wanted: OutputFilter
  readonly count: number
  /** The size of the window. */
  readonly records: number
}

/** Reads at most one window of retained records and returns the matching outputs older than `before`. */
async function readWindow(
  journal: Pick<Journal, 'read'>,
  search: Search,
  floorSeq: number,
  headSeq: number,
): Promise<OutputWindow> {
  const { seq, k } = search.before
  const toSeq = Math.min(k === 0 ? seq - 1 : seq, headSeq)
  const fromSeq = Math.max(1, floorSeq, toSeq - search.records + 1)
  try {
    return { entries: await outputsIn(journal, fromSeq, toSeq, search), fromSeq, oldestSeq: 1 }
  } catch (thrown) {
    if (!isKonorError(thrown, 'KONOR_JOURNAL_COMPACTED')) throw thrown
    const oldestSeq = Number(thrown.details['anchorSeq'] ?? toSeq) + 1
    return { entries: await outputsIn(journal, oldestSeq, toSeq, search), fromSeq: oldestSeq, oldestSeq }
  }
}

async function outputsIn(
  journal: Pick<Journal, 'read'>,
  fromSeq: number,
  toSeq: number,
  { before, wanted, count }: Search,
): Promise<readonly FoundOutput[]> {
  const entries: FoundOutput[] = []
  if (fromSeq > toSeq) return entries
  for await (const record of journal.read(fromSeq, toSeq)) {
    if (wanted.record?.(record) === false) continue
    const { timeline, seq, epoch, wallMs } = record
    for (const [k, output] of decodeOutputs(record.outputs).entries()) {
      const isOlder = seq < before.seq || k < before.k
      if (!isOlder || !wanted.output(output, seq)) continue
      entries.push({ id: { timeline, seq, k }, epoch, wallMs, output })
      // Drop the oldest match, which belongs to the next page. This bounds a window to one page.
      if (entries.length > count) entries.shift()
    }
  }
  return entries.toReversed()
}

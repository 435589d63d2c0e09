import { isKonorError } from '../../../actors/domain/errors/konor-error.ts'
import { compacted } from '../retention.ts'
import { readList, type StreamAnchor } from './checkpoint-list.ts'
import type { LogMessage, LogService } from './log-service.ts'
import type { RetryDelays } from './retry-budget.ts'
import { unlessUnreachable, unreachable } from './service-error.ts'
import { damagedMessage, decodeMessage, lastSeqOf } from './stream-message.ts'
import { MISSING_AFTER_MS } from './stream-values.ts'

/** Messages per read request. */
export const READ_MESSAGES_MAX = 64
/** Number of consecutive reads, with backoff, that must show a gap before it counts as real. */
const GAP_CONFIRMATIONS = 5

/**
 * Returns message `seq`, or `dropped` if it was dropped with old history. Returns undefined if the responding replica
 * lacks it or no replica responds.
 */
export async function readAt(service: LogService, seq: number): Promise<LogMessage | 'dropped' | undefined> {
  const [message] = (await unlessUnreachable(service.read(seq, 1))) ?? []
  if (message === undefined || message.seq === seq) return message
  return ((await anchorOf(service))?.messageSeq ?? 0) > seq ? 'dropped' : undefined
}

/**
 * Reads messages from `fromSeq`, which is known to have existed, and retries until a replica has it. Throws
 * `KONOR_JOURNAL_COMPACTED` if it was dropped with old history, `…_CORRUPT` if replicas have later messages and no
 * anchor explains the gap, and `…_UNREACHABLE` if no replica returns anything.
 */
export async function readExistingFrom(
  service: LogService,
  fromSeq: number,
  limit: number,
  waits: RetryDelays,
): Promise<readonly LogMessage[]> {
  const retryBudget = waits.begin()
  // A partitioned server may lack the anchor for this long.
  const missingAtMs = waits.nowMs() + MISSING_AFTER_MS
  let gaps = 0
  do {
    const messages = (await unlessUnreachable(service.read(fromSeq, limit))) ?? []
    const first = messages[0]?.seq
    if (first === fromSeq) return messages.slice(0, gaplessLength(messages))
    const anchor = first === undefined ? undefined : await anchorOf(service)
    if (anchor === undefined) continue
    if (anchor.messageSeq > fromSeq) throw compacted(anchor.seq, { message: anchor.messageSeq })
    if (++gaps >= GAP_CONFIRMATIONS && waits.nowMs() >= missingAtMs)
      throw damagedMessage(fromSeq, `it is missing, but message ${first} exists`)
  } while (await retryBudget.pause())
  throw unreachable(`no NATS replica returned message ${fromSeq}`)
}

/** Extracts the anchor from a `readExistingFrom` error. Rethrows any other error. */
export function anchorIn(thrown: unknown): StreamAnchor {
  if (!isKonorError(thrown, 'KONOR_JOURNAL_COMPACTED')) throw thrown
  return { seq: Number(thrown.details['anchorSeq']), messageSeq: Number(thrown.details['message']) }
}

/** Returns undefined if the service is unreachable. */
async function anchorOf(service: LogService): Promise<StreamAnchor | undefined> {
  return (await unlessUnreachable(readList(service, 'leader')))?.anchor
}

/** Returns the length of the prefix that has no gap. */
export function gaplessLength(messages: readonly LogMessage[]): number {
  const gap = messages.findIndex(({ seq }, index) => seq !== (messages[0]?.seq ?? 0) + index)
  return gap < 0 ? messages.length : gap
}

/**
 * Binary search up to `lastMessageSeq` for the message that contains record `seq`, which is known to have existed.
 * Throws `KONOR_JOURNAL_COMPACTED` if the search finds it below the anchor.
 */
export async function findMessage(
  service: LogService,
  seq: number,
  lastMessageSeq: number,
  waits: RetryDelays,
): Promise<number> {
  let [low, high] = [1, lastMessageSeq]
  while (low < high) {
    const middle = (low + high) >> 1
    try {
      const [raw] = await readExistingFrom(service, middle, 1, waits)
      if (raw === undefined) throw damagedMessage(middle, 'it is missing')
      if (lastSeqOf(decodeMessage(raw)) < seq) low = middle + 1
      else high = middle
    } catch (thrown) {
      const anchor = anchorIn(thrown)
      if (seq < anchor.seq) throw thrown
      low = anchor.messageSeq
    }
  }
  return low
}

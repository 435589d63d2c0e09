import { isKonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import { compacted } from '../retention.ts'
import { readList, type StreamAnchor } from './checkpoint-list.ts'
import type { LogMessage, LogService } from './log-service.ts'
import type { Waits } from './patience.ts'
import { unlessUnreachable, unreachable } from './service-error.ts'
import { damagedMessage, decodeMessage, lastSeqOf } from './stream-message.ts'
import { MISSING_AFTER_MS } from './stream-values.ts'

/** Messages asked for at one time. */
export const READ_MESSAGES_MAX = 64
/** How often in a row, with pauses between, a hole must be shown before it is believed. */
const HOLE_SIGHTINGS = 5

/**
 * The message of that sequence, or `dropped` when it went with old history. Undefined when the replica that answers
 * does not show it, or none answers.
 */
export async function readAt(service: LogService, seq: number): Promise<LogMessage | 'dropped' | undefined> {
  const [message] = (await unlessUnreachable(service.read(seq, 1))) ?? []
  if (message === undefined || message.seq === seq) return message
  return ((await anchorOf(service))?.messageSeq ?? 0) > seq ? 'dropped' : undefined
}

/**
 * Messages from `fromSeq` on, of which the first is known to have existed: asked for until a replica has it.
 * `KONOR_JOURNAL_COMPACTED` when it went with old history; `…_CORRUPT` when replicas show later ones and no anchor
 * explains the hole; `…_UNREACHABLE` when none shows anything.
 */
export async function readKnownFrom(
  service: LogService,
  fromSeq: number,
  most: number,
  waits: Waits,
): Promise<readonly LogMessage[]> {
  const patience = waits.begin()
  // A server that was cut off may not show the anchor for so long.
  const sureAtMs = waits.nowMs() + MISSING_AFTER_MS
  let holes = 0
  do {
    const messages = (await unlessUnreachable(service.read(fromSeq, most))) ?? []
    const first = messages[0]?.seq
    if (first === fromSeq) return messages.slice(0, gaplessLength(messages))
    const anchor = first === undefined ? undefined : await anchorOf(service)
    if (anchor === undefined) continue
    if (anchor.messageSeq > fromSeq) throw compacted(anchor.seq, { message: anchor.messageSeq })
    if (++holes >= HOLE_SIGHTINGS && waits.nowMs() >= sureAtMs)
      throw damagedMessage(fromSeq, `it is missing, but message ${first} exists`)
  } while (await patience.pause())
  throw unreachable(`no NATS replica returned message ${fromSeq}`)
}

/** The anchor that `readKnownFrom` ran into. Every other failure is thrown on. */
export function anchorIn(thrown: unknown): StreamAnchor {
  if (!isKonorError(thrown, 'KONOR_JOURNAL_COMPACTED')) throw thrown
  return { seq: Number(thrown.details['anchorSeq']), messageSeq: Number(thrown.details['message']) }
}

/** Undefined when the service cannot be asked now. */
async function anchorOf(service: LogService): Promise<StreamAnchor | undefined> {
  return (await unlessUnreachable(readList(service, 'leader')))?.anchor
}

/** How many of them follow one another without a hole. */
export function gaplessLength(messages: readonly LogMessage[]): number {
  const hole = messages.findIndex(({ seq }, index) => seq !== (messages[0]?.seq ?? 0) + index)
  return hole < 0 ? messages.length : hole
}

/**
 * The sequence of the message, up to `lastMessageSeq`, that holds record `seq`, which is known to have existed.
 * `KONOR_JOURNAL_COMPACTED` when it is found to be below the anchor.
 */
export async function findMessage(
  service: LogService,
  seq: number,
  lastMessageSeq: number,
  waits: Waits,
): Promise<number> {
  let [low, high] = [1, lastMessageSeq]
  while (low < high) {
    const middle = (low + high) >> 1
    try {
      const [raw] = await readKnownFrom(service, middle, 1, waits)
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

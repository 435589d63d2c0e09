import { KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import { corruptJournal } from '../journal-errors.ts'
import type { LogDraft, LogService } from './log-service.ts'
import { damagedMessage } from './stream-message.ts'
import type { Waits } from './retry-budget.ts'
import { readAt } from './read-messages.ts'
import { full, unreachable } from './service-error.ts'

export type Settled =
  | { readonly kind: 'stored'; readonly seq: number }
  /** Another message has its position, so it is not stored and never will be. */
  | { readonly kind: 'moved' }
  /** Its position was dropped with old history. It can no longer be stored, and whether it was is unknown. */
  | { readonly kind: 'dropped' }

/**
 * Retries a publish until its outcome is known. Every attempt uses the same bytes, message ID and expected sequence,
 * so the message is stored at most once, even if an earlier attempt is still in flight. A rejection is checked against
 * the message at that position. It may be this one, because a server without replicas checks the expected sequence
 * before duplicates.
 *
 * - `KONOR_JOURNAL_AMBIGUOUS`: the outcome is still unknown at the deadline. Publish nothing else until it is
 *   resolved.
 * - `KONOR_JOURNAL_FULL`, `…_UNREACHABLE`: nothing was stored.
 * - `…_CORRUPT`: the log consistently reports fewer messages than it acknowledged.
 */
export async function publishSettled(service: LogService, draft: LogDraft, waits: Waits): Promise<Settled> {
  const retryBudget = waits.begin()
  const tries = { unanswered: 0, behind: 0, lastSeq: 0 }
  do {
    const outcome = await service.publish(draft)
    switch (outcome.kind) {
      case 'stored':
        if (outcome.seq === draft.expectedSeq + 1) return outcome
        throw damagedMessage(
          outcome.seq,
          `NATS acknowledged it, but message ${draft.expectedSeq + 1} was expected`,
        )
      case 'wrong-last': {
        const { lastSeq } = outcome
        if (lastSeq > draft.expectedSeq) {
          const settled = await settleRefused(service, draft)
          if (settled !== undefined) return settled
        }
        // A stale leader reports this temporarily. The current leader reports it permanently if the log has lost its
        // tail.
        if (lastSeq < draft.expectedSeq) Object.assign(tries, { behind: tries.behind + 1, lastSeq })
        else tries.behind = 0
        break
      }
      case 'unknown':
        tries.unanswered++
        break
      case 'full':
        if (tries.unanswered === 0) throw full()
        break
      case 'in-flight':
      case 'nobody':
        break
    }
  } while (await retryBudget.pause())
  throw retriesExhausted(draft, tries)
}

/**
 * Checks which message has the draft's position after the log has advanced. Returns undefined while no replica has it,
 * because the leader also counts messages that it has not committed and may never commit.
 */
async function settleRefused(service: LogService, draft: LogDraft): Promise<Settled | undefined> {
  const seq = draft.expectedSeq + 1
  const there = await readAt(service, seq)
  if (there === undefined) return undefined
  if (there === 'dropped') return { kind: 'dropped' }
  return there.messageId === draft.messageId ? { kind: 'stored', seq } : { kind: 'moved' }
}

function retriesExhausted(
  { expectedSeq }: LogDraft,
  { unanswered, behind, lastSeq }: { unanswered: number; behind: number; lastSeq: number },
): KonorError {
  if (unanswered > 0)
    return new KonorError('KONOR_JOURNAL_AMBIGUOUS', 'NATS did not confirm whether the append succeeded')
  if (behind > 0)
    return corruptJournal(
      `the journal stream lost messages: it ends at message ${lastSeq}, but NATS acknowledged ${expectedSeq}`,
      { message: expectedSeq },
    )
  return unreachable('NATS is not accepting writes, and nothing was written')
}

import type { RecordDetailView } from '../../control/record-views.ts'
import type { Journal } from '../../journal/journal.ts'
import type { SentMessage } from '../../kernel/fold.ts'
import { decodeInputs } from '../../kernel/record-codec.ts'
import { notFound } from './not-found.ts'
import type { PastStates } from './past-states.ts'
import { recordView } from './read-records.ts'

/** Messages that are told: a rollout to thousands of nodes causes thousands. */
const MESSAGES_TOLD_MAX = 500

/** `Control.record`: messages are in no journal, so the record is folded once more, on the state before it. */
export async function readRecord(
  journal: Pick<Journal, 'read'>,
  past: PastStates,
  seq: number,
  signal?: AbortSignal,
): Promise<RecordDetailView> {
  const before = await past.at(Math.max(1, seq - 1), signal)
  for await (const record of journal.read(seq, seq)) {
    const messages: SentMessage[] = []
    // The first record has no state before it.
    if (seq > 1) before.kernel.refold(record, message => void messages.push(message))
    const more = messages.length - MESSAGES_TOLD_MAX
    return {
      ...recordView(record),
      inputs: decodeInputs(record.payload).map(({ route, by }) => ({ route, by })),
      messages: messages.slice(0, MESSAGES_TOLD_MAX),
      ...(more > 0 ? { moreMessages: more } : {}),
    }
  }
  throw notFound('record', String(seq))
}

import { SeededRandom } from '../../lib/ports/seeded-random.ts'
import { createInstantClock } from './instant-clock.test.kit.ts'
import type { LogDraft, LogMessage, PublishOutcome } from './log-service.ts'
import { type MemoryLog, MemoryLogService, type MemoryLogServiceOptions } from './memory-log-service.ts'
import { StreamJournal } from './stream-journal.ts'

type Publish = (draft: LogDraft) => Promise<PublishOutcome>

/** A log service that applies each scripted fault once and then behaves normally. */
export class FaultyLogService extends MemoryLogService {
  /** Scripted handlers for the next publishes. */
  readonly publications: ((publish: Publish, draft: LogDraft) => Promise<PublishOutcome>)[] = []
  /** For each of the next reads, how many of the newest messages or values the responding replica lacks. */
  readonly staleReads: number[] = []
  readonly staleGets: boolean[] = []
  readonly drafts: LogDraft[] = []

  constructor(options: MemoryLogServiceOptions = {}) {
    super(options)
  }

  override publish(draft: LogDraft): Promise<PublishOutcome> {
    this.drafts.push(draft)
    const fault = this.publications.shift()
    const publish: Publish = one => super.publish(one)
    return fault === undefined ? publish(draft) : fault(publish, draft)
  }

  override async read(fromSeq: number, limit: number): Promise<readonly LogMessage[]> {
    const shown = this.log.messages.length - (this.staleReads.shift() ?? 0)
    return (await super.read(fromSeq, limit)).filter(({ seq }) => seq <= shown)
  }

  override async get(key: string) {
    return this.staleGets.shift() === true ? undefined : super.get(key)
  }
}

/** Stores the message but loses the response. */
export async function loseResponse(publish: Publish, draft: LogDraft): Promise<PublishOutcome> {
  await publish(draft)
  return { kind: 'unknown' }
}

/** Delays the message beyond any timeout. */
export async function loseRequest(): Promise<PublishOutcome> {
  return { kind: 'unknown' }
}

export function openStreamJournal(service: MemoryLogService, label = 'test'): StreamJournal {
  return new StreamJournal({ service, clock: createInstantClock(), random: new SeededRandom(label) })
}

/** Truncates the tail of a log, as happens on servers that acknowledge before they sync. */
export function cutLog(log: MemoryLog, lastSeq: number): void {
  for (const { messageId } of log.messages.splice(lastSeq)) log.seqById.delete(messageId)
}

import test from 'ava'
import * as fc from 'fast-check'
import { isKonorError } from '../../../actors/domain/errors/konor-error.ts'
import { SeededRandom } from '../../lib/ports/seeded-random.ts'
import type { JournalRecord } from '../journal.ts'
import { readAll, sampleBlob, sampleDraft } from '../sample-records.test.kit.ts'
import type { LogDraft, LogMessage, PublishOutcome } from './log-service.ts'
import { MemoryLog, MemoryLogService } from './memory-log-service.ts'
import type { StreamJournal } from './stream-journal.ts'
import { openStreamJournal } from './faulty-log-service.test.kit.ts'

const RUNS = process.env['KONOR_TEST'] === 'full' ? 500 : 30
const WRITERS = 3
const ACTS = 15
/** Maximum replica lag, in messages. */
const LAG_MAX = 3

/** A log connection that injects every fault that the port allows, until `isWell` is set. */
class FlakyLogService extends MemoryLogService {
  readonly #random: SeededRandom
  isWell = false

  constructor(log: MemoryLog, random: SeededRandom) {
    super({ log })
    this.#random = random
  }

  override async publish(draft: LogDraft): Promise<PublishOutcome> {
    if (this.isWell) return super.publish(draft)
    switch (this.#random.integer(8)) {
      case 0:
        return { kind: 'unknown' }
      case 1:
        await super.publish(draft)
        return { kind: 'unknown' }
      // The publish arrives late, possibly after another writer's.
      case 2:
        this.#soon(() => void super.publish(draft))
        return { kind: 'unknown' }
      case 3:
        return { kind: this.#random.integer(2) === 0 ? 'nobody' : 'in-flight' }
      default:
        return super.publish(draft)
    }
  }

  override async read(fromSeq: number, limit: number): Promise<readonly LogMessage[]> {
    const shown = this.log.messages.length - this.#lag()
    return (await super.read(fromSeq, limit)).filter(({ seq }) => seq <= shown)
  }

  override async last(): Promise<LogMessage | undefined> {
    return this.log.messages.at(-1 - this.#lag())
  }

  override consume(fromSeq: number, onMessage: (message: LogMessage) => void): () => void {
    return super.consume(fromSeq, message => {
      const fate = this.isWell ? 2 : this.#random.integer(6)
      if (fate === 0) return
      onMessage(message)
      if (fate === 1) onMessage(message)
    })
  }

  #lag(): number {
    return this.isWell || this.#random.integer(3) > 0 ? 0 : this.#random.integer(LAG_MAX + 1)
  }

  #soon(act: () => void): void {
    let turns = this.#random.integer(40)
    const wait = (): void => void (turns-- > 0 ? setImmediate(wait) : act())
    wait()
  }
}

/** The reported outcome of each record: its sequence number, or that it was not stored. */
type Outcomes = Map<string, number | 'nowhere'>

/** One run of a process that writes to the log and follows it. */
class Writer {
  readonly #service: FlakyLogService
  readonly #journal: StreamJournal
  readonly #random: SeededRandom
  readonly #outcomes: Outcomes
  readonly received: JournalRecord[] = []
  broken: unknown
  readonly #stop: () => void

  constructor(log: MemoryLog, random: SeededRandom, outcomes: Outcomes) {
    this.#random = random
    this.#outcomes = outcomes
    this.#service = new FlakyLogService(log, random.fork('service'))
    this.#journal = openStreamJournal(this.#service, `journal ${random.uint32()}`)
    this.#stop = this.#journal.follow(1, {
      onRecord: record => void this.received.push(record),
      onHeartbeat() {},
      onBroken: error => (this.broken = error),
    })
  }

  async act(): Promise<void> {
    for (let act = 0; act < ACTS; act++) await this.#append().catch(rethrowUnlessRetryable)
  }

  async #append(): Promise<void> {
    const { seq, epoch } = await this.#journal.head()
    const records = Array.from({ length: 1 + this.#random.integer(3) }, () =>
      sampleDraft(this.#random.uint32(), { epoch, timeMs: 1 }),
    )
    const report = (at: number | undefined): void => {
      for (const [index, { id }] of records.entries())
        this.#outcomes.set(id, at === undefined ? 'nowhere' : at + index)
    }
    try {
      const head = await this.#journal.append({ expectedSeq: seq, records, blobs: [sampleBlob(seq)] })
      report(head.seq - records.length + 1)
    } catch (error) {
      if (isKonorError(error, 'KONOR_JOURNAL_AMBIGUOUS'))
        report(await this.#journal.find(records[0]?.id ?? ''))
      else if (isKonorError(error, 'KONOR_JOURNAL_CONFLICT')) report(undefined)
      else throw error
    }
  }

  /** Stops injecting faults and waits for the missed records. */
  async catchUp(lastSeq: number): Promise<void> {
    this.#service.isWell = true
    while (this.broken === undefined && this.received.length < lastSeq)
      await new Promise(resolve => setImmediate(resolve))
    this.#stop()
  }
}

/** Rethrows unless the error is retryable. */
function rethrowUnlessRetryable(error: unknown): void {
  const retryable = ['KONOR_JOURNAL_AMBIGUOUS', 'KONOR_JOURNAL_UNREACHABLE', 'KONOR_JOURNAL_BUSY'] as const
  if (!retryable.some(code => isKonorError(error, code))) throw error
}

test('competing writers on a faulty log get correct outcomes, and followers get every record in order', async t => {
  const fates = { written: 0, nowhere: 0 }
  await fc.assert(
    fc.property(fc.integer(), async seed => {
      const random = new SeededRandom(seed)
      const log = new MemoryLog()
      const outcomes: Outcomes = new Map()
      const writers = Array.from(
        { length: WRITERS },
        (_, index) => new Writer(log, random.fork(`${index}`), outcomes),
      )
      await Promise.all(writers.map(writer => writer.act()))
      const last = openStreamJournal(new MemoryLogService({ log }), 'last')
      // After this, a publish in flight is either stored or fenced out.
      await last.find('nobody')
      const records = await readAll(last)
      const places = new Map(records.map(({ id, seq }) => [id, seq]))
      t.is(places.size, records.length, 'a record is there twice')
      for (const [id, fate] of outcomes) {
        t.is(places.get(id) ?? 'nowhere', fate, `${id} is not at the position that its writer received`)
        fates[fate === 'nowhere' ? 'nowhere' : 'written']++
      }
      for (const writer of writers) {
        await writer.catchUp(records.length)
        t.is(writer.broken, undefined)
        t.deepEqual(
          writer.received.map(({ hash }) => hash),
          records.map(({ hash }) => hash),
        )
      }
      await last.close()
    }),
    { numRuns: RUNS, seed: 1, endOnFailure: true },
  )
  t.true(
    fates.written > RUNS && fates.nowhere > RUNS,
    `too few appends were acknowledged: ${JSON.stringify(fates)}`,
  )
})

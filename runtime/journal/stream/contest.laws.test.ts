import test from 'ava'
import fc from 'fast-check'
import { isKonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import { SeededRandom } from '../../lib/ports/seeded-random.ts'
import type { JournalRecord } from '../journal.ts'
import { readAll, sampleBlob, sampleDraft } from '../sample-records.test.kit.ts'
import type { LogDraft, LogMessage, PublishOutcome } from './log-service.ts'
import { MemoryLog, MemoryLogService } from './memory-log-service.ts'
import type { StreamJournal } from './stream-journal.ts'
import { openStreamJournal } from './troubled-log-service.test.kit.ts'

const RUNS = process.env['KONOR_TEST'] === 'full' ? 500 : 30
const WRITERS = 3
const ACTS = 15
/** Replicas lag by so many messages at most. */
const LAG_MAX = 3

/** A connection to the log on which everything happens that the port allows, until it is well. */
class FickleLogService extends MemoryLogService {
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
      // It arrives when somebody else may have written.
      case 2:
        this.#soon(() => void super.publish(draft))
        return { kind: 'unknown' }
      case 3:
        return { kind: this.#random.integer(2) === 0 ? 'nobody' : 'in-flight' }
      default:
        return super.publish(draft)
    }
  }

  override async read(fromSeq: number, most: number): Promise<readonly LogMessage[]> {
    const shown = this.log.messages.length - this.#lag()
    return (await super.read(fromSeq, most)).filter(({ seq }) => seq <= shown)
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

/** What was said of a record: where it is, or that it is nowhere. */
type Told = Map<string, number | 'nowhere'>

/** One life of a program that wants to write, and follows what is written. */
class Writer {
  readonly #service: FickleLogService
  readonly #journal: StreamJournal
  readonly #random: SeededRandom
  readonly #told: Told
  readonly heard: JournalRecord[] = []
  broken: unknown
  readonly #stop: () => void

  constructor(log: MemoryLog, random: SeededRandom, told: Told) {
    this.#random = random
    this.#told = told
    this.#service = new FickleLogService(log, random.fork('service'))
    this.#journal = openStreamJournal(this.#service, `journal ${random.uint32()}`)
    this.#stop = this.#journal.follow(1, {
      onRecord: record => void this.heard.push(record),
      onBeat() {},
      onBroken: error => (this.broken = error),
    })
  }

  async act(): Promise<void> {
    for (let act = 0; act < ACTS; act++) await this.#append().catch(unlessTrouble)
  }

  async #append(): Promise<void> {
    const { seq, epoch } = await this.#journal.head()
    const records = Array.from({ length: 1 + this.#random.integer(3) }, () =>
      sampleDraft(this.#random.uint32(), { epoch, timeMs: 1 }),
    )
    const tell = (at: number | undefined): void => {
      for (const [index, { id }] of records.entries())
        this.#told.set(id, at === undefined ? 'nowhere' : at + index)
    }
    try {
      const head = await this.#journal.append({ expectedSeq: seq, records, blobs: [sampleBlob(seq)] })
      tell(head.seq - records.length + 1)
    } catch (error) {
      if (isKonorError(error, 'KONOR_JOURNAL_AMBIGUOUS')) tell(await this.#journal.find(records[0]?.id ?? ''))
      else if (isKonorError(error, 'KONOR_JOURNAL_CONFLICT')) tell(undefined)
      else throw error
    }
  }

  /** In the calm it hears what it has missed. */
  async hearAll(lastSeq: number): Promise<void> {
    this.#service.isWell = true
    while (this.broken === undefined && this.heard.length < lastSeq)
      await new Promise(resolve => setImmediate(resolve))
    this.#stop()
  }
}

/** What is tried again later; anything else nobody expects of a journal. */
function unlessTrouble(error: unknown): void {
  const isTrouble = ['KONOR_JOURNAL_AMBIGUOUS', 'KONOR_JOURNAL_UNREACHABLE', 'KONOR_JOURNAL_BUSY'] as const
  if (!isTrouble.some(code => isKonorError(error, code))) throw error
}

test('of several writers on a weak log each is told what is so, and each follower hears all of it in order', async t => {
  const fates = { written: 0, nowhere: 0 }
  await fc.assert(
    fc.asyncProperty(fc.integer(), async seed => {
      const random = new SeededRandom(seed)
      const log = new MemoryLog()
      const told: Told = new Map()
      const writers = Array.from(
        { length: WRITERS },
        (_, index) => new Writer(log, random.fork(`${index}`), told),
      )
      await Promise.all(writers.map(writer => writer.act()))
      const last = openStreamJournal(new MemoryLogService({ log }), 'last')
      // What is still on its way finds its place taken, or is there.
      await last.find('nobody')
      const records = await readAll(last)
      const places = new Map(records.map(({ id, seq }) => [id, seq]))
      t.is(places.size, records.length, 'a record is there twice')
      for (const [id, fate] of told) {
        t.is(places.get(id) ?? 'nowhere', fate, `${id} is not where its writer was told`)
        fates[fate === 'nowhere' ? 'nowhere' : 'written']++
      }
      for (const writer of writers) {
        await writer.hearAll(records.length)
        t.is(writer.broken, undefined)
        t.deepEqual(
          writer.heard.map(({ hash }) => hash),
          records.map(({ hash }) => hash),
        )
      }
      await last.close()
    }),
    { numRuns: RUNS, seed: 1, endOnFailure: true },
  )
  t.true(fates.written > RUNS && fates.nowhere > RUNS, `hardly anybody was told: ${JSON.stringify(fates)}`)
})

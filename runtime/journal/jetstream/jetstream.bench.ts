import { performance } from 'node:perf_hooks'
import { jetstream, jetstreamManager } from '@nats-io/jetstream'
import { connect } from '@nats-io/transport-node'
import { silentLogger } from '../../lib/ports/logger.ts'
import { nodeClock } from '../../lib/ports/node/node-clock.ts'
import { nodeRandom } from '../../lib/ports/node/node-random.ts'
import type { Journal, RecordDraft } from '../journal.ts'
import { sampleDraft } from '../sample-records.test.kit.ts'
import { MemoryLogService } from '../stream/memory-log-service.ts'
import { StreamJournal } from '../stream/stream-journal.ts'
import { logNames } from './log-names.ts'
import { logStream } from './log-streams.ts'
import { natsAddressOf } from './nats-address.ts'
import { openJetStream } from './open-jetstream.ts'

const PAYLOAD_BYTES = 900

/** Writes that were acknowledged in a second. */
export interface Rates {
  readonly what: string
  readonly journal: number
  readonly bare: number
}

/** The two take turns, since a machine that others use is not as fast at one time as at another. */
interface Turns {
  readonly rounds: number
  readonly writers: number
  /** Of each writer, in a round. */
  readonly writes: number
}

const ALONE: Turns = { rounds: 600, writers: 1, writes: 1 }
const CROWD: Turns = { rounds: 20, writers: 64, writes: 16 }

/** One write of one writer; resolves when the servers have acknowledged it. */
type Write = () => Promise<unknown>

/**
 * Appends beside what the client of NATS publishes by itself: messages of the same size and number of replicas, to a
 * stream of the same settings, each with an id and acknowledged before its writer goes on.
 */
export async function benchJetStream(url: string, replicas: number): Promise<readonly Rates[]> {
  const connection = await connect({ servers: url.replaceAll('nats://', '').split(',') })
  const names = logNames('bare')
  await (await jetstreamManager(connection)).streams.add({ ...logStream(names), num_replicas: replicas })
  const client = jetstream(connection)
  const service = await openJetStream(natsAddressOf(url, { name: 'own' }), 'bench', silentLogger)
  const journal = new StreamJournal({ service, clock: nodeClock, random: nodeRandom })
  const gathering = new Gathering(journal)
  let written = 0
  const draft = (): RecordDraft => sampleDraft(++written, { payload })
  let lastSequence = 0
  const publish = async (bytes: Uint8Array, expect: { readonly lastSequence?: number }): Promise<void> => {
    const options = { msgID: `${++written}`, expect }
    ;({ seq: lastSequence } = await client.publish(names.logSubject, bytes, options))
  }
  /** One writer can name what must be last, as the journal does; of many, all but one would be refused. */
  const publishNext = (bytes: Uint8Array): Promise<void> => publish(bytes, { lastSequence })
  const append = (): Promise<void> => gathering.append([draft()])
  const appendMany = (): Promise<void> => gathering.append(Array.from({ length: 64 }, draft))
  const [one, many] = [await messageOf(1), await messageOf(64)]
  try {
    return [
      await inTurns('1 writer', ALONE, append, () => publishNext(one)),
      await inTurns('64 writers', CROWD, append, () => publish(one, {})),
      await inTurns('64 records at once', ALONE, appendMany, () => publishNext(many)),
    ]
  } finally {
    await journal.close()
    await connection.close()
  }
}

/** Nothing that a server could press together. */
const payload = nodeRandom.bytes(PAYLOAD_BYTES)

/** What the journal publishes for an append of so many records. */
async function messageOf(records: number): Promise<Uint8Array> {
  const service = new MemoryLogService()
  const journal = new StreamJournal({ service, clock: nodeClock, random: nodeRandom })
  const drafts = Array.from({ length: records }, (_, at) => sampleDraft(at + 1, { payload }))
  await journal.append({ expectedSeq: 0, records: drafts, blobs: [] })
  return service.log.messages[0]?.bytes ?? new Uint8Array()
}

async function inTurns(what: string, turns: Turns, own: Write, publish: Write): Promise<Rates> {
  const { rounds, writers, writes } = turns
  let [journalMs, bareMs] = [0, 0]
  for (let round = 0; round < rounds; round++) {
    journalMs += await timed(turns, own)
    bareMs += await timed(turns, publish)
  }
  const all = rounds * writers * writes * 1_000
  return { what, journal: all / journalMs, bare: all / bareMs }
}

async function timed({ writers, writes }: Turns, write: Write): Promise<number> {
  const startMs = performance.now()
  const runWriter = async (): Promise<void> => {
    for (let count = 0; count < writes; count++) await write()
  }
  await Promise.all(Array.from({ length: writers }, runWriter))
  return performance.now() - startMs
}

/** Many writers of one journal, as a leader has them: what comes during one append goes together into the next. */
class Gathering {
  readonly #journal: Journal
  #records: RecordDraft[] = []
  #next: Promise<void> | undefined
  #last: Promise<unknown> = Promise.resolve()
  #seq = 0

  constructor(journal: Journal) {
    this.#journal = journal
  }

  append(records: readonly RecordDraft[]): Promise<void> {
    this.#records.push(...records)
    this.#next ??= this.#last.then(() => this.#flush())
    return this.#next
  }

  async #flush(): Promise<void> {
    const records = this.#records
    this.#records = []
    this.#last = this.#next ?? this.#last
    this.#next = undefined
    const { seq } = await this.#journal.append({ expectedSeq: this.#seq, records, blobs: [] })
    this.#seq = seq
  }
}

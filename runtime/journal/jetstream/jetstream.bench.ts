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

/** Acknowledged writes per second. */
export interface Rates {
  readonly what: string
  readonly journal: number
  readonly bare: number
}

/** The two variants run interleaved, because the speed of a shared machine varies over time. */
interface Workload {
  readonly rounds: number
  readonly writers: number
  /** Per writer and round. */
  readonly writes: number
}

const SINGLE_WRITER: Workload = { rounds: 600, writers: 1, writes: 1 }
const MANY_WRITERS: Workload = { rounds: 20, writers: 64, writes: 16 }

/** One write by one writer. Resolves when the servers acknowledge it. */
type Write = () => Promise<unknown>

/**
 * Compares journal appends with plain NATS publishes. Both use the same message size, replica count and stream
 * settings, set a message ID, and wait for each acknowledgement.
 */
export async function benchJetStream(url: string, replicas: number): Promise<readonly Rates[]> {
  const connection = await connect({ servers: url.replaceAll('nats://', '').split(',') })
  const names = logNames('bare')
  await (await jetstreamManager(connection)).streams.add({ ...logStream(names), num_replicas: replicas })
  const client = jetstream(connection)
  const service = await openJetStream(natsAddressOf(url, { name: 'own' }), 'bench', silentLogger)
  const journal = new StreamJournal({ service, clock: nodeClock, random: nodeRandom })
  const committer = new GroupCommitter(journal)
  let written = 0
  const draft = (): RecordDraft => sampleDraft(++written, { payload })
  let lastSequence = 0
  const publish = async (bytes: Uint8Array, expect: { readonly lastSequence?: number }): Promise<void> => {
    const options = { msgID: `${++written}`, expect }
    ;({ seq: lastSequence } = await client.publish(names.logSubject, bytes, options))
  }
  /**
   * A single writer can set the expected last sequence, as the journal does. With many, all but one would be rejected.
   */
  const publishNext = (bytes: Uint8Array): Promise<void> => publish(bytes, { lastSequence })
  const append = (): Promise<void> => committer.append([draft()])
  const appendMany = (): Promise<void> => committer.append(Array.from({ length: 64 }, draft))
  const [one, many] = [await messageOf(1), await messageOf(64)]
  try {
    return [
      await interleave('1 writer', SINGLE_WRITER, append, () => publishNext(one)),
      await interleave('64 writers', MANY_WRITERS, append, () => publish(one, {})),
      await interleave('64 records at once', SINGLE_WRITER, appendMany, () => publishNext(many)),
    ]
  } finally {
    await journal.close()
    await connection.close()
  }
}

/** Random bytes, so that a server cannot compress them. */
const payload = nodeRandom.bytes(PAYLOAD_BYTES)

/** Returns the message that the journal publishes for an append of `records` records. */
async function messageOf(records: number): Promise<Uint8Array> {
  const service = new MemoryLogService()
  const journal = new StreamJournal({ service, clock: nodeClock, random: nodeRandom })
  const drafts = Array.from({ length: records }, (_, at) => sampleDraft(at + 1, { payload }))
  await journal.append({ expectedSeq: 0, records: drafts, blobs: [] })
  return service.log.messages[0]?.bytes ?? new Uint8Array()
}

async function interleave(what: string, workload: Workload, own: Write, publish: Write): Promise<Rates> {
  const { rounds, writers, writes } = workload
  let [journalMs, bareMs] = [0, 0]
  for (let round = 0; round < rounds; round++) {
    journalMs += await timed(workload, own)
    bareMs += await timed(workload, publish)
  }
  const all = rounds * writers * writes * 1_000
  return { what, journal: all / journalMs, bare: all / bareMs }
}

async function timed({ writers, writes }: Workload, write: Write): Promise<number> {
  const startMs = performance.now()
  const runWriter = async (): Promise<void> => {
    for (let count = 0; count < writes; count++) await write()
  }
  await Promise.all(Array.from({ length: writers }, runWriter))
  return performance.now() - startMs
}

/** Group commit, as in the leader: writes that arrive during one append are batched into the next. */
class GroupCommitter {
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

import test, { type ExecutionContext } from 'ava'
import { isKonorError } from '../../../actors/domain/errors/konor-error.ts'
import { journalConformance } from '../../../runtime/journal/conformance.test.kit.ts'
import {
  appendWithBlobs,
  checkpointWithBlobs,
  dropHistory,
  historyConformance,
} from '../../../runtime/journal/history-conformance.test.kit.ts'
import type { JournalRecord } from '../../../runtime/journal/journal.ts'
import { LIVE_RECORDS_MIN } from '../../../runtime/journal/retention.ts'
import {
  fillJournal,
  readAll,
  sampleBlob,
  sampleDraft,
} from '../../../runtime/journal/sample-records.test.kit.ts'
import { Machine } from '../machine.ts'
import { Network } from '../network.ts'
import { Program } from '../program.ts'
import { JournalStore } from '../simulated-journal.ts'
import { World } from '../world.ts'
import { openSimulatedStreamJournal } from '../simulated-shared-journal.ts'
import { SimulatedLog } from './simulated-log.ts'

/** Creates a log service, its store, and programs that use it. */
function createScene() {
  const world = new World('log service')
  const network = new Network(world)
  const machine = (name: string): Machine => {
    const made = new Machine(world, name)
    network.add(made)
    return made
  }
  const store = new JournalStore(world.random('store'))
  const service = new SimulatedLog(network, machine('log'), store)
  const programs = ['a', 'b'].map(name => new Program(machine(name), name, 1))
  const [a, b] = programs
  if (a === undefined || b === undefined) throw new Error('two programs were made')
  return { world, service, store, a, b }
}

/** Creates a scene whose virtual time advances in the background until the test ends. */
function createRunningScene(t: ExecutionContext) {
  const scene = createScene()
  let isOver = false
  t.teardown(() => (isOver = true))
  const pass = (): void =>
    void scene.world.run(1_000).then(() => {
      if (!isOver) setImmediate(pass)
    })
  pass()
  return scene
}

async function makeJournal(t: ExecutionContext) {
  const { service, a } = createRunningScene(t)
  // Disable lag. A lagging replica may legitimately miss a write that was acknowledged just before the reopen.
  service.conditions.lagMs = 0
  const open = () => openSimulatedStreamJournal(service, a)
  return { journal: open(), reopen: async () => open() }
}

journalConformance(test, makeJournal)

historyConformance(test, async t => {
  const { journal, reopen } = await makeJournal(t)
  return { history: journal.history, reopen: async () => (await reopen()).history }
})

test('no needed data is lost while another central deletes history under lost and late requests', async t => {
  const { service, store, a, b } = createRunningScene(t)
  Object.assign(service.conditions, { lagMs: 200, requestsLate: 0.03, responsesLost: 0.03 })
  const [writer, { history }] = [
    openSimulatedStreamJournal(service, a),
    openSimulatedStreamJournal(service, b),
  ]
  // Each round references blobs again that the concurrent sweep considers garbage.
  const blobsOf = (round: number) => Array.from({ length: 8 }, (_, n) => sampleBlob(8 * (round % 3) + n))
  const state = sampleBlob(100)
  const write = async (round: number): Promise<void> => {
    for (const blob of blobsOf(round)) await appendWithBlobs(writer, blob)
    await fillJournal(writer, LIVE_RECORDS_MIN, LIVE_RECORDS_MIN)
    await checkpointWithBlobs(writer, state)
  }
  /** As in central, a failure is retried later. */
  const later = (thrown: unknown) =>
    void t.true(isKonorError(thrown, 'KONOR_JOURNAL_UNREACHABLE'), String(thrown))
  await appendWithBlobs(writer, state)
  for (let round = 0; round < 7; round++) {
    await Promise.all([write(round).catch(later), dropHistory(history).catch(later)])
    for (const { digest } of [state, ...blobsOf(round)]) t.truthy(await writer.getBlob(digest))
  }
  const anchorSeq = await writer.anchorSeq()
  t.true(anchorSeq > LIVE_RECORDS_MIN)
  const hashes = (records: readonly JournalRecord[]) => records.map(({ hash }) => hash)
  t.deepEqual(hashes(await readAll(writer, anchorSeq + 1)), hashes(store.disk.records.slice(anchorSeq)))
})

test('one of two concurrent writers is rejected, and both read the same records', async t => {
  const { world, service, store, a, b } = createScene()
  const journals = [openSimulatedStreamJournal(service, a), openSimulatedStreamJournal(service, b)]
  const trying = Promise.allSettled(
    journals.map((journal, index) =>
      journal.append({ expectedSeq: 0, records: [sampleDraft(index)], blobs: [] }),
    ),
  )
  await world.run(60_000)
  const outcomes = (await trying).map(({ status }) => status)
  t.deepEqual(outcomes.toSorted(), ['fulfilled', 'rejected'])
  const reading = Promise.all(journals.map(journal => readAll(journal)))
  await world.run(1_000)
  const [one, other] = await reading
  t.deepEqual(one, other)
  t.deepEqual(one, store.disk.records)
})

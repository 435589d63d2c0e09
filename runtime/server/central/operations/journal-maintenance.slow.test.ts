import test from 'ava'
import { decodeCanonical } from '../../../../actors/domain/canonical/decode-cbor.ts'
import { type Digest, isDigest } from '../../../../actors/domain/canonical/digest.ts'
import { ADMIN, declare, SYSTEM, TestCore } from '../../../core/leader/core.test.kit.ts'
import { openKernel } from '../../../core/leader/open-kernel.ts'
import { compactJournal } from '../../../journal/compact.ts'
import { MemoryJournal } from '../../../journal/memory-journal.ts'
import { LIVE_RECORDS_MIN, checkpointsToDelete } from '../../../journal/retention.ts'
import { sqliteHistory } from '../../../journal/sqlite-history.ts'
import { SqliteJournal } from '../../../journal/sqlite-journal.ts'
import { temporaryDirectory } from '../../../journal/temporary-directory.test.kit.ts'
import { verifyJournal } from '../../../journal/verify-journal.ts'
import { encodeState } from '../../../core/kernel/state-codec.ts'
import { nodeClock } from '../../../lib/ports/node/node-clock.ts'
import { silentLogger } from '../../../lib/ports/logger.ts'
import { startCheckpointer, startMaintenance } from './journal-maintenance.ts'
import { REGISTRY } from '../../../modules.ts'
import { READ_AHEAD_RECORDS } from '../../../core/replay/records-ahead.ts'

const DAY_MS = 86_400_000

test('history past retention is deleted, and everything that the state references is retained', async t => {
  const dataDir = await temporaryDirectory(t)
  const journal = await SqliteJournal.open(dataDir)
  t.teardown(() => journal.close())
  const core = await TestCore.start(journal)
  for (let version = 1; version <= 230; version++) await core.apply(declare(`value ${version}`))
  await core.quiet()
  const { leader, kernel } = core
  const checkpointer = startCheckpointer({
    leader,
    state: kernel.state,
    journal,
    logger: silentLogger,
    lastSeq: 0,
  })
  await checkpointer.take()
  const anchorSeq = leader.position.seq - 1
  core.clock.advanceBy(10 * DAY_MS)
  const idle = Array.from({ length: LIVE_RECORDS_MIN + 1 }, () =>
    core.submit(ADMIN, 'freeze', { reason: '' }),
  )
  await Promise.allSettled(idle)
  await core.submit(SYSTEM, 'liveness', { changes: [] })

  const options = { history: sqliteHistory(journal), clock: nodeClock, logger: silentLogger }
  const { blobs } = await verifyJournal(journal)
  for (const keepHistoryMs of [undefined, 11 * DAY_MS]) {
    const maintenance = startMaintenance({
      ...options,
      ...(keepHistoryMs === undefined ? {} : { keepHistoryMs }),
    })
    await maintenance.run()
    await maintenance.stop()
    t.like(await verifyJournal(journal), { fromSeq: 1, blobs, problemCount: 0 })
  }
  const maintenance = startMaintenance({ ...options, keepHistoryMs: 9 * DAY_MS })
  // Simulates a crash between the deletion and the sweep.
  await compactJournal(journal, { retainFromSeq: anchorSeq + 1 })
  t.like(await verifyJournal(journal), { fromSeq: anchorSeq + 1, blobs })
  await maintenance.run()
  await maintenance.stop()
  const report = await verifyJournal(journal)
  t.like(report, { fromSeq: anchorSeq + 1, problemCount: 0 })
  t.true(report.blobs < blobs, 'what only old versions named is gone')

  await checkpointer.take()
  await core.stop()
  const state = encodeState(kernel.state)
  const named = JSON.stringify(decodeCanonical(state)).match(/"[0-9a-f]{64}"/g) ?? []
  const read = await Promise.all(
    [...new Set(named.map(text => text.slice(1, -1)))]
      .filter((text): text is Digest => isDigest(text))
      .map(digest => journal.getBlob(digest)),
  )
  // Not every digest refers to a blob. Plans and policies have digests too.
  t.true(read.filter(bytes => bytes !== undefined).length > 600)
  t.true(Buffer.from(state).equals(encodeState((await openKernel(REGISTRY, journal)).kernel.state)))
})

test('an idle journal gets time-based checkpoints only if retention is set', async t => {
  const journal = new MemoryJournal()
  const core = await TestCore.start(journal)
  const { leader, kernel } = core
  const start = (kept: object) =>
    startCheckpointer({ leader, state: kernel.state, journal, logger: silentLogger, lastSeq: 0, ...kept })
  const live = async (days: number): Promise<readonly number[]> => {
    const seqs = new Set<number>()
    for (let day = 0; day < days; day++) {
      core.clock.advanceBy(DAY_MS)
      await core.submit(SYSTEM, 'liveness', { changes: [] })
      await core.quiet()
      seqs.add((await journal.getCheckpoint(leader.position.seq))?.seq ?? 0)
    }
    return [...seqs]
  }
  const all = start({})
  t.deepEqual(await live(10), [0])
  all.stop()
  const some = start({ keepHistoryMs: 16 * DAY_MS })
  t.is((await live(10)).length, 4, 'the first record takes one, and then every third day')
  some.stop()
  await core.stop()
})

test('old checkpoints of an idle journal are retained across frequent restarts', t => {
  let kept: number[] = []
  for (let seq = 100; seq <= 40_000; seq += 100) {
    const all = [seq, ...kept]
    const gone = new Set(checkpointsToDelete(all, 0))
    kept = all.filter(one => !gone.has(one))
  }
  t.true(kept.length < 40, `${kept.length}`)
  for (const [index, seq] of kept.entries())
    t.true(seq - (kept[index + 1] ?? 0) <= Math.max(200, (40_000 - seq) / 3), `${seq}`)
})

test('retained checkpoints become sparser with age', t => {
  let kept: number[] = []
  for (let seq = 10_000; seq <= 30_000_000; seq += 10_000) {
    const all = [seq, ...kept]
    const gone = new Set(checkpointsToDelete(all, 0))
    kept = all.filter(one => !gone.has(one))
  }
  t.true(kept.length < 60, `${kept.length}`)
  for (const [index, seq] of kept.entries()) {
    const gap = seq - (kept[index + 1] ?? 0)
    t.true(gap <= Math.max(50_000, (30_000_000 - seq) / 4), `${gap} records before ${seq}`)
  }
})

test('a few large records cause a checkpoint, but not while more of them follow', async t => {
  const core = await TestCore.start()
  t.teardown(() => core.stop())
  await core.apply(declare('one'))
  const names = Array.from({ length: 200 }, (_, index) => `n${index}`)
  await core.join('web', ...names)
  const { leader, kernel, journal, clock } = core
  const checkpointer = startCheckpointer({
    leader,
    state: kernel.state,
    journal,
    logger: silentLogger,
    clock,
    lastSeq: 0,
  })
  t.teardown(() => checkpointer.stop())
  const pass = async (ms: number) => {
    clock.advanceBy(ms)
    await core.quiet()
  }
  for (let round = 0; round < 110; round++) {
    await core.liveness(round % 2 === 0 ? 'suspect' : 'alive', ...names)
    await pass(500)
  }
  t.is(await journal.getCheckpoint(), undefined)
  await pass(500)
  t.true((await openKernel(REGISTRY, journal)).replayed <= 2)
})

test('a write overtakes the encoding of a large checkpoint, which still has the earlier state', async t => {
  const core = await TestCore.start()
  t.teardown(() => core.stop())
  await core.apply(declare('one'))
  await core.join('web', ...Array.from({ length: 1_000 }, (_, index) => `n${index}`))
  const { leader, kernel, journal, clock } = core
  const { state } = kernel
  const [{ seq }, before] = [state.position, encodeState(state)]
  leader.pacer.stopFor(Promise.resolve())
  const taken = startCheckpointer({ leader, state, journal, logger: silentLogger, clock, lastSeq: 0 }).take()
  await core.liveness('suspect', 'n999')
  await core.quiet()
  t.is(await journal.getCheckpoint(), undefined)
  for (let slice = 0; slice < 40; slice++) {
    clock.advanceBy(5)
    await core.quiet()
  }
  await taken
  t.true(Buffer.from(before).equals((await journal.getCheckpoint())?.state ?? Buffer.of()))
  t.like(await openKernel(REGISTRY, journal), { fromSeq: seq })
})

test('an encoding waits for a mitigation, but ends while a replay can still find its record', async t => {
  const core = await TestCore.start()
  t.teardown(() => core.stop())
  await core.apply(declare('one'))
  await core.join('web', ...Array.from({ length: 1_000 }, (_, index) => `n${index}`))
  const { leader, kernel, journal } = core
  leader.pacer.stopFor(new Promise(() => {}))
  void startCheckpointer({ leader, state: kernel.state, journal, logger: silentLogger, lastSeq: 0 }).take()
  const endsAfter = async (records: number): Promise<boolean> => {
    for (let count = 0; count < records; count++) await core.submit(SYSTEM, 'liveness', { changes: [] })
    await core.quiet()
    return (await journal.getCheckpoint()) !== undefined
  }
  t.false(await endsAfter(READ_AHEAD_RECORDS / 4))
  t.true(await endsAfter(READ_AHEAD_RECORDS / 2))
})

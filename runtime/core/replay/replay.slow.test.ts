import test from 'ava'
import * as fc from 'fast-check'
import { jobAddress } from '../../../actors/domain/addresses.ts'
import { type Digest, digestOfBytes } from '../../../actors/domain/canonical/digest.ts'
import { isKonorError, type KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { FOLD_VERSION } from '../../../actors/domain/fold-version.ts'
import { declare, SYSTEM, TestCore } from '../leader/core.test.kit.ts'
import { PRELUDE, ScenarioRunner, scenario } from '../leader/scenario.test.kit.ts'
import type { JournalRecord } from '../../journal/journal.ts'
import { MemoryDisk, MemoryJournal } from '../../journal/memory-journal.ts'
import { chainRecords, GENESIS } from '../../journal/record-hash.ts'
import { throwsCode } from '../../journal/throws-code.test.kit.ts'
import { decodeInputs, decodeOutputs, encodeOutputs } from '../kernel/record-codec.ts'
import { encodeState } from '../kernel/state-codec.ts'
import { encodeCanonical } from '../../../actors/domain/canonical/encode-canonical.ts'
import { ForkedDisk, ForkedJournal } from './forked-journal.ts'
import { openReplay, stateAt } from './open-replay.ts'
import { REGISTRY } from '../../modules.ts'

const RUNS = process.env['KONOR_TEST'] === 'full' ? 300 : 6

const share = fc.double({ min: 0.01, max: 1, noNaN: true })

/** Records the live kernel's state hash after each durable record. */
function watch(core: TestCore): Map<number, Digest> {
  const live = new Map<number, Digest>()
  core.leader.onFolded(({ seq }) => {
    if (core.kernel.position.seq === seq) live.set(seq, digestOfBytes(encodeState(core.kernel.state)))
  })
  return live
}

/** Takes a checkpoint as central does: stores the bytes outside the chain and their hash in it. */
async function checkpoint(core: TestCore): Promise<number> {
  const state = encodeState(core.kernel.state)
  const { seq } = core.kernel.position
  const stateHash = digestOfBytes(state)
  await core.submit(SYSTEM, 'checkpoint', { seq, stateHash })
  await core.journal.putCheckpoint({ seq, stateHash, state })
  return seq
}

test('replay matches every live state of a random scenario, from the start or from a checkpoint', async t => {
  await fc.assert(
    fc.property(scenario, fc.boolean(), share, async (batches, fromStart, middle) => {
      const core = await TestCore.start()
      const live = watch(core)
      const driver = new ScenarioRunner(core)
      await driver.run(PRELUDE)
      const checkpointSeq = await checkpoint(core)
      await driver.run(batches)
      await core.stop()
      const { seq } = await core.journal.head()
      const replay = await openReplay(REGISTRY, core.journal, 1)
      const middleSeq = Math.ceil(middle * seq)
      const inBetween = digestOfBytes(encodeState((await stateAt(REGISTRY, core.journal, middleSeq)).state))
      let compared = 0
      for await (const { record } of replay.steps(seq)) {
        const expected = [live.get(record.seq), record.seq === middleSeq ? inBetween : undefined]
        compared += expected[0] === undefined ? 0 : 1
        const hash = digestOfBytes(encodeState(replay.state))
        for (const one of expected)
          if (one !== undefined && one !== hash) throw new Error(`another state at ${record.seq}`)
      }
      // The live kernel applies the records of one append together, so it has no state between them.
      t.is(compared, live.size)
      t.true(compared > 5)
      t.is(replay.checks.stateHashes, 1)
      const jump = await stateAt(REGISTRY, core.journal, seq, { fromStart })
      t.is(jump.checks.fromSeq, fromStart ? 0 : checkpointSeq)
      t.deepEqual(encodeState(jump.state), encodeState(core.kernel.state))
    }),
    { numRuns: RUNS },
  )
})

test('a replay rejects a target beyond the head or over the record limit', async t => {
  const core = await TestCore.start()
  await core.apply(declare('a'))
  await core.quiet()
  await core.stop()
  const { seq } = await core.journal.head()
  await throwsCode(t, 'KONOR_REPLAY_BEYOND_HEAD', openReplay(REGISTRY, core.journal, seq + 1))
  await throwsCode(
    t,
    'KONOR_REPLAY_TOO_LONG',
    openReplay(REGISTRY, core.journal, seq, { recordsMax: seq - 1 }),
  )
})

/** Builds the journal of a short scenario, rewrites each record with `change`, and recomputes a valid hash chain. */
async function rechained(change: (record: JournalRecord) => Partial<JournalRecord>): Promise<MemoryJournal> {
  const core = await TestCore.start()
  await core.apply(declare('a'))
  await core.quiet()
  await core.stop()
  const drafts: JournalRecord[] = []
  for await (const record of core.journal.read(1)) drafts.push({ ...record, ...change(record) })
  const disk = new MemoryDisk()
  disk.records.push(...chainRecords(GENESIS, drafts))
  return new MemoryJournal({ disk })
}

async function thrownBy(work: Promise<unknown>): Promise<KonorError> {
  try {
    await work
  } catch (thrown) {
    if (isKonorError(thrown)) return thrown
    throw thrown
  }
  throw new Error('nothing was thrown')
}

test('a tampered record with a recomputed chain is identified, along with the difference', async t => {
  const journal = await rechained(({ seq, outputs }) => {
    if (seq !== 3) return {}
    const [first, ...rest] = decodeOutputs(outputs)
    if (first === undefined) throw new Error('record 3 has no output')
    return { outputs: encodeOutputs([{ ...first, data: { ...first.data, actor: 'key/odmin' } }, ...rest]) }
  })
  const thrown = await thrownBy(stateAt(REGISTRY, journal, (await journal.head()).seq))
  t.is(thrown.code, 'KONOR_KERNEL_DIVERGED')
  t.like(thrown.details, { seq: 3, output: 0, field: 'actor' })
  t.regex(thrown.message, /record 3, output 0: the journal recorded a different actor for audit of/)
  t.is((await stateAt(REGISTRY, journal, 2)).position.seq, 2)
})

test('errors identify records from a newer version and records with invalid inputs', async t => {
  const newer = await rechained(({ seq, payload }) =>
    seq === 3
      ? { payload: encodeCanonical({ fold: FOLD_VERSION + 1, inputs: decodeInputs(payload) as never }) }
      : {},
  )
  const refused = await thrownBy(stateAt(REGISTRY, newer, 3))
  t.is(refused.code, 'KONOR_KERNEL_FOLD_VERSION')
  t.is(refused.details['seq'], 3)
  const garbage = await rechained(({ seq }) => (seq === 3 ? { payload: Uint8Array.of(255) } : {}))
  const damaged = await thrownBy(stateAt(REGISTRY, garbage, 3))
  t.is(damaged.code, 'KONOR_JOURNAL_CORRUPT')
  t.is(damaged.details['seq'], 3)
})

test('a flipped bit is detected at its record, and earlier records stay readable', async t => {
  const core = await TestCore.start()
  await core.apply(declare('a'))
  await core.quiet()
  await core.stop()
  const { disk } = core.journal as MemoryJournal
  const payload = disk.records[2]?.payload
  if (payload === undefined) throw new Error('no record 3')
  payload[0] = (payload[0] ?? 0) ^ 1
  t.is((await stateAt(REGISTRY, core.journal, 2)).position.seq, 2)
  const thrown = await thrownBy(stateAt(REGISTRY, core.journal, 3))
  t.is(thrown.code, 'KONOR_JOURNAL_CORRUPT')
  t.is(thrown.details['seq'], 3)
})

test('a state that does not match its recorded hash is reported as diverged', async t => {
  const core = await TestCore.start()
  await core.apply(declare('a'))
  await core.quiet()
  const { seq } = core.kernel.position
  await core.submit(SYSTEM, 'checkpoint', { seq, stateHash: 'f'.repeat(64) })
  await core.stop()
  const thrown = await thrownBy(stateAt(REGISTRY, core.journal, seq))
  t.is(thrown.code, 'KONOR_KERNEL_DIVERGED')
  t.like(thrown.details, { seq, recorded: 'f'.repeat(64) })
})

test('a checkpoint whose hash is not in the journal is skipped', async t => {
  const core = await TestCore.start()
  await core.apply(declare('a'))
  await core.quiet()
  const state = encodeState(core.kernel.state)
  const { seq } = core.kernel.position
  await core.journal.putCheckpoint({ seq, stateHash: digestOfBytes(state), state })
  await core.stop()
  t.is((await stateAt(REGISTRY, core.journal, seq)).checks.fromSeq, 0)
})

test('a forked journal continues with a different scenario, and the original is unchanged', async t => {
  const core = await TestCore.start()
  const first = await core.apply(declare('a'))
  await core.quiet()
  const { seq } = core.kernel.position
  await core.apply(declare('b'))
  await core.quiet()
  await core.stop()
  const head = await core.journal.head()
  const again = await TestCore.start(new ForkedJournal(await ForkedDisk.at(core.journal, seq)), 'another')
  t.is(again.kernel.position.epoch, 2)
  t.truthy(again.leader.view.get(jobAddress(first)))
  t.is(again.group('web').committed?.revision, 1)
  await again.apply(declare('c'))
  await again.quiet()
  t.is(again.group('web').committed?.revision, 2)
  await again.stop()
  t.deepEqual(await core.journal.head(), head)
})

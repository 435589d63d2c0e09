import test from 'ava'
import * as fc from 'fast-check'
import { decodeInputs, decodeOutputs } from '../kernel/record-codec.ts'
import { encodeState } from '../kernel/state-codec.ts'
import { checkFinalState, checkRecord, invariantHistoryOf } from './check-invariants.ts'
import { TestCore } from './core.test.kit.ts'
import { checkInvariants } from './invariants.test.kit.ts'
import { PRELUDE, ScenarioRunner, scenario } from './scenario.test.kit.ts'
import { REGISTRY } from '../../modules.ts'

const RUNS = process.env['KONOR_TEST'] === 'full' ? 2_000 : 20

test('replay from the start or a checkpoint matches the live state, and every invariant holds', async t => {
  const seed = process.env['KONOR_SEED']
  await t.notThrowsAsync(
    fc.assert(
      fc.property(
        scenario,
        fc.boolean(),
        fc.double({ min: 0, max: 1, noNaN: true }),
        async (batches, busy, middle) => {
          const core = await TestCore.start()
          const runner = new ScenarioRunner(core)
          await runner.run(busy ? [...PRELUDE, ...batches] : batches)
          await runner.heal()
          await core.stop()
          checkFinalState(core.kernel.state)
          await replayed(core, middle)
        },
      ),
      { numRuns: RUNS, ...(seed === undefined ? {} : { seed: Number(seed) }) },
    ),
  )
})

/** Replays the journal from the start, and again from a checkpoint in the middle. */
async function replayed(core: TestCore, middle: number): Promise<void> {
  const live = encodeState(core.kernel.state)
  const again = REGISTRY.createKernel()
  const fromCheckpoint = REGISTRY.createKernel()
  const checkpointSeq = Math.ceil(middle * core.kernel.position.seq)
  const memory = invariantHistoryOf(again.state)
  for await (const record of core.journal.read(1)) {
    // Throws if any output differs from the recorded one.
    again.replay(record)
    checkRecord(again.state, decodeOutputs(record.outputs), decodeInputs(record.payload), memory)
    checkInvariants(again.state)
    if (record.seq > checkpointSeq) fromCheckpoint.replay(record)
    if (record.seq === checkpointSeq) fromCheckpoint.restore(encodeState(again.state))
  }
  if (checkpointSeq === 0) for await (const record of core.journal.read(1, 0)) fromCheckpoint.replay(record)
  equal(encodeState(again.state), live, 'replay from the start')
  equal(encodeState(fromCheckpoint.state), live, `replay from the checkpoint at ${checkpointSeq}`)
}

function equal(found: Uint8Array, expected: Uint8Array, what: string): void {
  if (Buffer.compare(found, expected) !== 0) throw new Error(`${what} gave another state`)
}

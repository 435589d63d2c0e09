import { setImmediate } from 'node:timers/promises'
import test from 'ava'
import { manifests } from '../../../../simulations/kit/central.test.kit.ts'
import type { KernelState } from '../../../core/kernel/kernel-state.ts'
import { TestCore } from '../../../core/leader/core.test.kit.ts'
import { READ_AHEAD_RECORDS } from '../../../core/replay/records-ahead.ts'
import { VirtualClock } from '../../../lib/ports/virtual-clock.ts'
import { encodeCheckpoint } from './encode-checkpoint.ts'

test('an encoding waits for a mitigation, but ends while a replay can still find its record', async t => {
  const core = await TestCore.start()
  const sets = Array.from({ length: 600 }, (_, at) => `ConfigSet /s${at} { entries: { n: 1 } }`)
  await core.apply(manifests(...sets))
  await core.stop()
  const [state, clock] = [core.leader.view as KernelState, new VirtualClock()]
  const pace = { clock, isWriting: () => false, isMitigating: () => true, isStopped: () => false }
  let hasEnded = false
  void encodeCheckpoint(state, pace).then(() => (hasEnded = true))
  const endsAfter = async (records: number): Promise<boolean> => {
    state.position = { ...state.position, seq: state.position.seq + records }
    for (let turn = 0; turn < 50; turn++) {
      clock.advanceBy(10)
      await setImmediate()
    }
    return hasEnded
  }
  t.false(await endsAfter(READ_AHEAD_RECORDS / 4))
  t.true(await endsAfter(READ_AHEAD_RECORDS / 4))
})

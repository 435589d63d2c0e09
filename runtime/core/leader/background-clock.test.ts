import test from 'ava'
import { VirtualClock } from '../../lib/ports/virtual-clock.ts'
import { backgroundClock, YIELDING_MS_MAX } from './background-clock.ts'
import { TestCore } from './core.test.kit.ts'
import { DELIVERY_MS } from './create-leader.ts'
import { setText } from './growth.test.kit.ts'
import { prepareEntriesSliced } from './prepare/prepare-apply.ts'

function start() {
  const [clock, leader, fired] = [new VirtualClock(), { isMitigating: true }, [] as number[]]
  const fromMs = clock.monotonicMs()
  const cancel = backgroundClock(clock, leader).startTimer(100, () =>
    fired.push(clock.monotonicMs() - fromMs),
  )
  return { clock, leader, fired, cancel }
}

test('a background timer waits until the mitigation has ended', t => {
  const { clock, leader, fired } = start()
  clock.advanceBy(135)
  leader.isMitigating = false
  clock.advanceBy(1_000)
  t.deepEqual(fired, [140])
})

test('endless mitigations delay a background timer only for a limited time', t => {
  const { clock, fired } = start()
  clock.advanceBy(10_000)
  t.deepEqual(fired, [100 + YIELDING_MS_MAX])
})

test('a waiting background timer can be canceled', t => {
  const { clock, fired, cancel } = start()
  clock.advanceBy(135)
  cancel()
  clock.advanceBy(10_000)
  t.deepEqual(fired, [])
})

test('a leader mitigates from the submission of a control until shortly after its commit', async t => {
  const core = await TestCore.start()
  await core.apply(setText('/switch'))
  const { leader } = core
  t.false(leader.isMitigating)
  const [request, change] = [core.request('config.set'), { path: '/switch', set: { n: -1 }, remove: [] }]
  const recorded = leader.submit(one => prepareEntriesSliced(one, request, change), true)
  t.true(leader.isMitigating)
  await recorded
  await core.quiet()
  t.true(leader.isMitigating)
  core.clock.advanceBy(DELIVERY_MS)
  t.false(leader.isMitigating)
  await core.stop()
})

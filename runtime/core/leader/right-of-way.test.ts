import { setImmediate } from 'node:timers/promises'
import test from 'ava'
import { setText } from './growth.test.kit.ts'
import { TestCore } from './core.test.kit.ts'
import { prepareApplySliced, prepareEntriesSliced } from './prepare/prepare-apply.ts'
import { documentAt } from './prepare/versions/edited-set.ts'
import { GIVE_WAYS_MAX, RightOfWay } from './right-of-way.ts'

/** Returns how many of the controls, which each arrive during a pause of the apply, were recorded before it. */
async function overtaking(documents: number, controlsMax: number): Promise<number> {
  const core = await TestCore.start()
  await core.apply(setText('/switch'))
  const controls: Promise<{ seq: number }>[] = []
  let isWaiting = false
  core.betweenSlices = () => {
    if (isWaiting || controls.length === controlsMax) return
    isWaiting = true
    const [request, change] = [
      core.request('config.set'),
      { path: '/switch', set: { n: controls.length }, remove: [] },
    ]
    controls.push(
      core.leader
        .submit(one => prepareEntriesSliced(one, request, change), true)
        .finally(() => (isWaiting = false)),
    )
  }
  const sets = Array.from({ length: documents }, (_, index) => documentAt(`/s${index}`, {}, { n: 1 }))
  const request = core.request('apply')
  const { seq } = await core.leader.submit(one => prepareApplySliced(one, request, sets))
  const before = (await Promise.all(controls)).filter(one => one.seq < seq)
  await core.stop()
  return before.length
}

test('a control overtakes a large apply that is being prepared', async t => {
  t.is(await overtaking(100, 1), 1)
})

test('a stream of controls cannot starve a large apply', async t => {
  t.is(await overtaking(100, 100), GIVE_WAYS_MAX)
})

test('long work outside the queue waits for pending controls, but only a limited number of times', async t => {
  const rightOfWay = new RightOfWay()
  const pause = rightOfWay.pauseForControls()
  await pause()
  let waits = 0
  for (let step = 0; step < GIVE_WAYS_MAX + 2; step++) {
    let isAnswered = false
    const control = rightOfWay.control(setImmediate().then(() => (isAnswered = true)))
    await pause()
    waits += Number(isAnswered)
    await control
  }
  t.is(waits, GIVE_WAYS_MAX)
})

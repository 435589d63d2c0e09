import test from 'ava'
import { setText } from './growth.test.kit.ts'
import { TestCore } from './core.test.kit.ts'
import { prepareApplySliced, prepareEntriesSliced } from './prepare/prepare-apply.ts'
import { documentAt } from './prepare/versions/edited-set.ts'
import { GIVE_WAYS_MAX } from './right-of-way.ts'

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

test('a leader stops its pacer for a control, but not for an ordinary write', async t => {
  const core = await TestCore.start()
  await core.apply(setText('/switch'))
  const { leader, clock } = core
  const isStoppedAfter = async (n: number, isControl: boolean): Promise<boolean> => {
    const [request, change] = [core.request('config.set'), { path: '/switch', set: { n }, remove: [] }]
    await leader.submit(one => prepareEntriesSliced(one, request, change), isControl)
    return Promise.race([leader.pacer.pause().then(() => false), core.quiet().then(() => true)])
  }
  t.false(await isStoppedAfter(-1, false))
  clock.advanceBy(1)
  t.true(await isStoppedAfter(-2, true))
  await core.stop()
})

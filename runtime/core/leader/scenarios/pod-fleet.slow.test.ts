import test from 'ava'
import { PodFleet } from './pod-fleet.test.kit.ts'

test('a pod that joins beside a full wave causes no selection', async t => {
  const fleet = await PodFleet.start(8)
  t.teardown(() => fleet.core.stop())
  const atRest = await fleet.journaled(() => fleet.add())
  await fleet.startWave()
  t.is((await fleet.journaled(() => fleet.add())).records, atRest.records)
})

test('a deploy refills a large wave without journaling its other members', async t => {
  const fleet = await PodFleet.start(136)
  const { core } = fleet
  t.teardown(() => core.stop())
  await fleet.startWave()
  const newest = [...(core.cohort('web', 2) ?? [])].at(-1) ?? ''
  const { seq } = core.leader.position
  await fleet.replace(12)
  t.is(fleet.updated, 34)
  t.true((core.cohort('web', 2)?.size ?? 0) > 34)
  for await (const { payload } of core.journal.read(seq + 1)) t.false(Buffer.from(payload).includes(newest))
})

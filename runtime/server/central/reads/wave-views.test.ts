import test, { type ExecutionContext } from 'ava'
import { ADMIN } from '../../../core/leader/core.test.kit.ts'
import { loopingPolicy } from '../../../core/leader/scenarios/looping-policy.test.kit.ts'
import { gradualWith, TestFleet } from '../../../core/leader/scenarios/lost-nodes.test.kit.ts'
import { previewWaves, unmatchedWaveWarnings } from '../../../core/leader/prepare/delivery/preview-waves.ts'
import { rolloutView } from './rollout-view.ts'

const REPLICAS = { where: { role: 'replica' }, step: 1 }

async function rollOut(t: ExecutionContext, policy: object, left: readonly string[] = []) {
  const fleet = await TestFleet.start(policy, 0)
  const { core } = fleet
  t.teardown(() => core.stop())
  await fleet.join('primary')
  for (const zone of ['a', 'b']) await fleet.join(zone, {}, { role: 'replica', zone })
  for (const node of left) await fleet.leave(node)
  await fleet.write()
  const plans = [{ ...fleet.rollout, sizeBytes: 0, policy: fleet.rollout.policy ?? t.fail() }]
  return {
    fleet,
    plan: previewWaves(core.leader.view, ADMIN.principal, plans)[0]?.waves,
    warnings: unmatchedWaveWarnings(core.leader.view, ADMIN.principal, plans).join('\n'),
    status: () => rolloutView(core.leader.view, core.group('fleet'), { timeMs: 0, wallMs: 0 }, 0),
  }
}

test('the plan and the status show the empty wave of a custom loop', async t => {
  const { plan, status } = await rollOut(t, loopingPolicy({ to: { where: { role: 'typo' }, step: 1 } }))
  t.deepEqual(plan, ['wave 1: 1 node with role=typo (adds 0 nodes)', 'wave 2: 100% (adds 3 nodes)'])
  t.like(status()?.wave, { index: 1, of: 2, target: '1 node with role=typo', later: ['100%'] })
  t.regex(status()?.waitsFor ?? '', /^no node matched the labels/)
})

test('every wave of a custom loop has the total of the plan', async t => {
  const { fleet, plan, warnings, status } = await rollOut(t, loopingPolicy({ to: REPLICAS }))
  t.is(plan?.at(-1), 'wave 3: 100% (adds 1 node)')
  t.is(warnings, '')
  for (const index of [1, 2, 3]) {
    t.like(status()?.wave, { index, of: 3 })
    await fleet.bake()
  }
  t.is(fleet.outcome, 'committed')
})

test('only a loop without a last wave warns about an unlabelled node', async t => {
  const custom = await rollOut(t, loopingPolicy({ to: { each: 'zone' } }, {}, 'done'))
  t.regex(custom.warnings, /no wave for 1 node of group fleet \(primary\), which will change at the commit/)
  t.is((await rollOut(t, gradualWith({ waves: [{ each: 'zone' }] }))).warnings, '')
})

test('the warning explains why the primary goes first after all replicas left', async t => {
  const { fleet, warnings } = await rollOut(t, gradualWith({ waves: [REPLICAS, '100%'] }), ['a', 'b'])
  t.deepEqual(fleet.offered, ['primary'])
  t.regex(warnings, /Nodes that left or are absent do not count/)
})

for (const [broken, count] of [
  [1, 3],
  [2, 4],
] as const)
  test(`the plan and the rollout have ${count} steps if ${broken} of 4 nodes are already unhealthy`, async t => {
    const fleet = await TestFleet.start(loopingPolicy({ to: { step: 1 } }), 4 - broken)
    const { core } = fleet
    t.teardown(() => core.stop())
    for (let index = 0; index < broken; index++) await fleet.join(`broken-${index}`, { unhealthy: true })
    await fleet.write()
    const plans = [{ ...fleet.rollout, sizeBytes: 0, policy: fleet.rollout.policy ?? t.fail() }]
    t.is(fleet.rollout.cohort?.plan?.of, count)
    t.regex(
      String(previewWaves(core.leader.view, ADMIN.principal, plans)[0]?.waves),
      new RegExp(`^waves 1 to ${count},`),
    )
  })

import test from 'ava'
import { jobAddress } from '../../../../actors/domain/addresses.ts'
import { jobView } from '../../../server/central/reads/job-view.ts'
import { rolloutView } from '../../../server/central/reads/rollout-view.ts'
import { ADMIN } from '../core.test.kit.ts'
import { NODES, PolicyScenario } from './policies.test.kit.ts'

const MINUTE = 61_000
/** A scenario has one verdict, which would also answer for the requests. */
const ONLY_CHECKS = ', watchRequests: false'
const canary = (options = '') => `{ uses: canary, with: { cohort: 30%, bake: 5m, checkEvery: 1m${options} } }`

async function baked(options = '', verdict = 'passed'): Promise<PolicyScenario> {
  const scenario = await PolicyScenario.start(canary(options))
  scenario.core.verdict = verdict
  await scenario.publish('two')
  await scenario.passWave(2)
  await scenario.wait(5 * MINUTE)
  return scenario
}

test('healthy canary nodes hand the rollout over to the next policy', async t => {
  const scenario = await PolicyScenario.start(canary(', then: eventual'))
  await scenario.publish('two')
  t.is((await scenario.passWave(2)).length, 2)
  await scenario.wait(MINUTE)
  t.is(scenario.offered().length, 2)
  await scenario.wait(5 * MINUTE)
  t.deepEqual(await scenario.passWave(2), NODES)
  t.is(scenario.committed, 2)
  await scenario.core.stop()
})

test('the rollout view shows the end of the bake instead of the next check', async t => {
  const scenario = await PolicyScenario.start(canary())
  await scenario.publish('two')
  await scenario.passWave(2)
  const { core } = scenario
  const now = { timeMs: core.leader.position.timeMs, wallMs: 0 }
  const view = rolloutView(core.leader.view, core.group('web'), now, 0)
  t.like(view, { phase: 'guarding.resting', until: '1970-01-01T00:05:00.000Z' })
  await core.stop()
})

test('a canary hands over only after its requests have passed, and then to guarded-strict', async t => {
  const scenario = await baked('', 'inconclusive')
  const { core } = scenario
  t.teardown(() => core.stop())
  const view = () => rolloutView(core.leader.view, core.group('web'), { timeMs: 0, wallMs: 0 }, 0)
  t.like(view(), { phase: 'confirming.resting' })
  core.verdict = 'passed'
  await scenario.wait(5_000)
  t.like(view(), { policy: 'guarded-strict' })
  t.is(scenario.offered().length, 2, 'its first wave always bakes')
  await scenario.wait(5 * MINUTE)
  t.is(scenario.offered().length, 3)
})

test('a failed check rolls back the candidate immediately', async t => {
  const scenario = await PolicyScenario.start(canary())
  await scenario.publish('two')
  await scenario.passWave(2)
  scenario.core.verdict = 'failed'
  await scenario.wait(MINUTE)
  t.like(scenario.core.group('web').committed, { revision: 3, restores: 1 })
  await scenario.core.stop()
})

for (const verdict of ['inconclusive', 'unknown']) {
  test(`the verdict ${verdict} waits for a user's decision`, async t => {
    const scenario = await baked(`${ONLY_CHECKS}, then: eventual`, verdict)
    t.is(scenario.offered().length, 2)
    t.is(scenario.committed, 1)
    const { view } = scenario.core.leader
    const job = view.get(jobAddress(scenario.core.group('web').candidate?.job ?? ''))
    t.regex(
      (job && jobView(scenario.core.leader, job).reason) ?? '',
      /run konor rollout promote web or konor job undo /,
    )
    await scenario.core.submit(ADMIN, 'control', { group: 'web', action: 'promote' })
    t.deepEqual(await scenario.passWave(2), NODES)
    t.is(scenario.committed, 2)
    await scenario.core.stop()
  })
}

test('a canary node that fails while the rollout waits for a user triggers a rollback', async t => {
  const scenario = await baked(ONLY_CHECKS, 'inconclusive')
  const [canary = ''] = scenario.offered()
  await scenario.core.rejected('web', 2, canary)
  t.like(scenario.core.group('web').committed, { revision: 3, restores: 1 })
  await scenario.core.stop()
})

test('onInconclusive: rollback rolls back on an unknown verdict', async t => {
  const scenario = await baked(`${ONLY_CHECKS}, onInconclusive: rollback`, 'unknown')
  t.is(scenario.committed, 3)
  await scenario.core.stop()
})

test('after a handover to strong, only canary nodes run the candidate until all nodes have staged it', async t => {
  const scenario = await baked(', then: strong')
  t.is(scenario.offered().length, 2, 'the canary nodes keep running it')
  await scenario.core.staged('web', 2, ...NODES.filter(node => !scenario.offered().includes(node)))
  t.is(scenario.committed, 2)
  await scenario.core.stop()
})

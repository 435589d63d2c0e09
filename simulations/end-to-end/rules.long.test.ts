import test from 'ava'
import type { EnginePlanView } from '../../runtime/core/contract/deployment-views.ts'
import { startPlatform } from './platform.test.kit.ts'

const spec = { expression: 'plan.replace == 0', message: 'Nothing is replaced here.' }

test("a rule declared while a plan awaits approval blocks the plan's promotion", async t => {
  const {
    runner,
    order,
    diff,
    apply,
    rolloutAction: steer,
    inState,
    ended,
  } = await startPlatform(t, 'script')
  await runner('r1', 'runners')
  await order({ size: 'small' })
  const { outputs } = await inState('ready')
  const job = await order({ size: 'large' })
  await inState('paused')
  await apply('Rule', { path: '/rules/keep' }, spec)
  await apply('Namespace', { path: '/shop' }, { approvals: 0, rules: ['/rules/keep'] })
  await steer('promote')
  t.regex((await ended(job)).reason ?? '', /denied by rule \/rules\/keep: Nothing is replaced here/)
  t.deepEqual((await inState('failed')).outputs, outputs)
  const { deployments } = (await diff({ size: 'large' })) as unknown as { deployments: EnginePlanView[] }
  t.deepEqual(deployments[0]?.denied, ['denied by rule /rules/keep: Nothing is replaced here.'])
})

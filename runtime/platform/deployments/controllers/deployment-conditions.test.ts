import test from 'ava'
import { deploymentConditions } from './deployment-conditions.ts'
import { deploymentAt, output, startFakePlatform } from './fake-platform.test.kit.ts'

test('a deployment that needs a person raises an alert, and its dependents raise none', async t => {
  const { core, apply, control, runner } = await startFakePlatform(t)
  const alerts = () =>
    deploymentConditions(core.clock).flatMap(one =>
      one.evaluate(core.leader.view)?.map(({ summary }) => `${one.kind} ${summary.split(':')[0]}`),
    )
  await apply(deploymentAt('/db', { size: 1 }))
  await apply(
    deploymentAt('/db', { size: 2, fail: 'apply' }) + deploymentAt('/app', { db: output('/db#size') }),
  )
  t.deepEqual(alerts(), ['waiting-deployment /db has a plan that waits for approval'])
  await control('promote', '/db')
  t.deepEqual(alerts(), ['failed-deployment /db has failed'])
  await apply(deploymentAt('/db', { size: 1 }))
  t.deepEqual(alerts(), [])
  runner.amend = task =>
    task.do === 'apply' ? { result: { is: 'cut-off', unknown: [{ address: 'thing', action: 'add' }] } } : {}
  await apply(deploymentAt('/new'))
  t.deepEqual(alerts(), ['failed-deployment /new has an apply whose result is unknown'])
})

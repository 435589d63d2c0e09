import test from 'ava'
import { TASKS_AT_ONCE_MAX } from '../../agent/engines/runner.ts'
import type { DeploymentView } from '../../runtime/core/contract/deployment-views.ts'
import type { NeedsView } from '../../runtime/core/contract/overview-views.ts'
import { findOnPath } from '../../agent/engines/engine-process.ts'
import { testWithout } from '../kit/test-with.test.kit.ts'
import { NAME, startDelivery } from './deliver.test.kit.ts'
import { DB } from './platform.test.kit.ts'

const missing = ['helm', 'kubectl'].find(program => findOnPath(program) === undefined)
const withHelm = missing === undefined ? test.serial : testWithout(`${missing} is not on the PATH`)
const BRANCH = `konor/${NAME}`
const DELIVER = { branch: 'konor/{name}', message: 'chore({name}): {action} {path}' }

withHelm('the wait for a merge outlasts restarts and its runner, and an abort needs no runner', async t => {
  const platform = await startDelivery(t, false, DELIVER)
  const { repository, order, ended, waitsFor, ask, deployment, until, rolloutAction } = platform
  repository.protect()
  const job = await order('small')
  await waitsFor(/^the merge of branch/)
  const pushed = repository.git('rev-parse', BRANCH)
  await platform.central.kill()
  await platform.up()
  await platform.first.stop()
  const restarted = await platform.runner()
  await restarted.waitForOutput(/watch started/)
  await restarted.kill()
  const second = await platform.runner('r2', 'runners')
  await ask('DELETE', 'nodes/r1')
  await until('r2 waits', deployment, one => one.on === 'r2' && one.delivery?.unmergedBranch === BRANCH)
  t.is(repository.git('rev-parse', BRANCH), pushed)
  const commit = repository.merge(BRANCH)
  t.like(await ended(job), { state: 'succeeded' })
  t.like(await deployment(), { state: 'committed', delivery: { commit } })

  await order('large')
  await waitsFor(/^the merge of branch/)
  await until(
    'the overview lists the wait',
    () => ask<NeedsView>('GET', 'needs'),
    ({ items }) => items.some(({ cases }) => cases.some(({ reason }) => /waits for its merge/.test(reason))),
  )
  await second.stop()
  await waitsFor(/r2 cannot check for the merge \(the node is stopped\)/)
  t.like(await ended(await rolloutAction('abort')), { state: 'cancelled' })
  await platform.runner('r2')
  t.like(await platform.konor(['rollout', 'undo', DB, '--wait']), { code: 0 })
  t.deepEqual([repository.head(), repository.branches()], [commit, ['main']])
})

withHelm('more deployments can wait for a merge than a runner has slots', async t => {
  const { apply, ask, until, repository } = await startDelivery(t, false, DELIVER)
  const count = TASKS_AT_ONCE_MAX + 1
  const list = () => ask<{ items: DeploymentView[] }>('GET', 'deployments')
  for (const [from, to] of [
    [0, count - 1],
    [count - 1, count],
  ] as const) {
    for (let at = from; at < to; at++)
      await apply('Deployment', { path: `/shop/web-${at}` }, { uses: 'web', with: { size: 'small' } })
    await until(
      `${to} wait`,
      list,
      ({ items }) => items.filter(one => one.delivery?.unmergedBranch).length === to,
    )
  }
  t.is(repository.branches().length, count + 1)
})

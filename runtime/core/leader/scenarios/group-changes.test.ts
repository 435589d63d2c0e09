import test from 'ava'
import { ADMIN, declare, TestCore } from '../core.test.kit.ts'
import { plainJob } from '../prepare/plan/job-input.ts'

/** Starts group web on /a and group web2 on /b, each with a node that applied the first revision. */
async function neighbours(): Promise<TestCore> {
  const core = await TestCore.start()
  for (const [group, set] of [
    ['web', '/a'],
    ['web2', '/b'],
  ] as const) {
    await core.apply(declare('one', 'eventual', set, group))
    await core.join(group, 'n1')
    await core.applied(group, 1, 'n1')
  }
  return core
}

test("a queued change to a group's ConfigSet list rolls out with the new layers", async t => {
  const core = await neighbours()
  await core.apply(declare('two'))
  const spec = { sets: ['/a', '/b'], policy: 'eventual' }
  const document = { apiVersion: 'konorkestra/v1', kind: 'Group', metadata: { name: 'web' }, spec }
  await core.apply(JSON.stringify(document))
  for (const revision of [2, 3]) {
    await core.applied('web', revision, 'n1')
    await core.quiet()
  }
  const { revision, pins } = core.group('web').committed ?? {}
  t.deepEqual([revision, Object.keys(pins ?? {})], [3, ['/a', '/b']])
})

test('deleting a group does not affect a group whose name has the same prefix', async t => {
  const core = await neighbours()
  const job = plainJob(core.request('group.delete'), 'delete-group', ['web'], ['group/web'])
  await core.submit(ADMIN, 'delete-group', { job, group: 'web' })
  await core.quiet()
  await core.apply(declare('two', 'eventual', '/b', 'web2'))
  await core.applied('web2', 2, 'n1')
  await core.quiet()
  t.like(core.group('web2'), { nodes: 1, committed: { revision: 2 } })
})

import test from 'ava'
import { ADMIN, declare, TestEngine } from './engine.test.kit.ts'
import { plainJob } from './prepare-apply.ts'

/** A group web over /a and a group web2 over /b, with a node in each that applied its first revision. */
async function neighbours(): Promise<TestEngine> {
  const engine = await TestEngine.start()
  for (const [group, set] of [
    ['web', '/a'],
    ['web2', '/b'],
  ] as const) {
    await engine.apply(declare('one', 'eventual', set, group))
    await engine.join(group, 'n1')
    await engine.applied(group, 1, 'n1')
  }
  return engine
}

test('a change of layers that had to wait for its turn is rolled out with them', async t => {
  const engine = await neighbours()
  await engine.apply(declare('two'))
  const spec = { sets: ['/a', '/b'], policy: 'eventual' }
  const document = { apiVersion: 'konorkestra/v1', kind: 'Group', metadata: { name: 'web' }, spec }
  await engine.apply(JSON.stringify(document))
  for (const revision of [2, 3]) {
    await engine.applied('web', revision, 'n1')
    await engine.quiet()
  }
  const { revision, pins } = engine.group('web').committed ?? {}
  t.deepEqual([revision, Object.keys(pins ?? {})], [3, ['/a', '/b']])
})

test('a group that is deleted takes no nodes from one whose name begins like its own', async t => {
  const engine = await neighbours()
  const job = plainJob(engine.request('group.delete'), 'delete-group', ['web'], ['group/web'])
  await engine.submit(ADMIN, 'delete-group', { job, group: 'web' })
  await engine.quiet()
  await engine.apply(declare('two', 'eventual', '/b', 'web2'))
  await engine.applied('web2', 2, 'n1')
  await engine.quiet()
  t.like(engine.group('web2'), { nodes: 1, committed: { revision: 2 } })
})

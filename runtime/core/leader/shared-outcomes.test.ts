import test from 'ava'
import { declare, TestEngine } from './engine.test.kit.ts'

test('queued jobs that would try the same content share its outcome', async t => {
  const engine = await TestEngine.start()
  await engine.apply(declare('one'))
  await engine.join('web', 'n1')
  await engine.applied('web', 1, 'n1')
  await engine.apply(declare('two'))
  const third = await engine.apply(declare('three'))
  const fourth = await engine.apply(declare('four'))
  await engine.applied('web', 2, 'n1')
  await engine.quiet()
  await engine.rejected('web', 3, 'n1')
  await engine.applied('web', 4, 'n1')
  await engine.quiet()
  t.is(engine.job(third).state, 'failed')
  t.like(engine.job(fourth), {
    state: 'failed',
    supersededBy: third,
    outcomes: [{ outcome: 'rolled-back', reason: `shared with ${third}` }],
  })
  t.is(engine.group('web').lastRevision, 4, 'the poison was tried once')
})

test('a queued job does not share a success that was taken back since', async t => {
  const engine = await TestEngine.start()
  const api = `
apiVersion: konorkestra/v1
kind: Group
metadata: { name: api }
spec: { sets: [/a], policy: eventual }
`
  const both = (value: string) => `${declare(value)}---${api}`
  await engine.apply(both('one'))
  await engine.join('web', 'n1')
  await engine.join('api', 'n2')
  await engine.applied('web', 1, 'n1')
  await engine.applied('api', 1, 'n2')
  const first = await engine.apply(both('two'))
  const whole = await engine.apply(both('three'), { onFailure: 'rollback-all' })
  const last = await engine.apply(both('four'))
  for (const [group, node] of [
    ['web', 'n1'],
    ['api', 'n2'],
  ] as const)
    await engine.applied(group, 2, node)
  await engine.quiet()
  t.is(engine.job(first).state, 'succeeded')
  // What waited is tried at once, with what the last job asked for: one group takes it, and must give it up again.
  await engine.applied('web', 3, 'n1')
  t.is(engine.group('web').committed?.revision, 3)
  await engine.rejected('api', 3, 'n2')
  await engine.applied('api', 4, 'n2')
  await engine.applied('web', 4, 'n1')
  await engine.quiet()
  t.is(engine.job(whole).state, 'failed')
  t.like(engine.group('web').committed, { revision: 4, restores: 2 })
  t.is(engine.job(last).state, 'failed')
  t.deepEqual(
    engine.job(last).outcomes.map(({ outcome }) => outcome),
    ['rolled-back', 'rolled-back'],
  )
})

test('a job that fails as a whole leaves alone what another committed', async t => {
  const engine = await TestEngine.start()
  const set = (path: string, value: string) => `
apiVersion: konorkestra/v1
kind: ConfigSet
metadata: { path: ${path} }
spec: { entries: { greeting: "${value}" } }
---`
  const group = (name: string, sets: string) => `
apiVersion: konorkestra/v1
kind: Group
metadata: { name: ${name} }
spec: { sets: [${sets}], policy: eventual }
---`
  await engine.apply(
    `${set('/a', 'one')}${set('/b', 'one')}${set('/c', 'one')}${group('web', '/a')}${group('api', '/b, /c')}`,
  )
  await engine.join('web', 'n1')
  await engine.join('api', 'n2')
  await engine.applied('web', 1, 'n1')
  await engine.applied('api', 1, 'n2')
  await engine.apply(set('/c', 'two'))
  const other = await engine.apply(set('/c', 'three'))
  // What it wants of /b is hidden below /c: to the nodes of api it is what the other job brings.
  const whole = await engine.apply(`${set('/a', 'two')}${set('/b', 'two')}`, { onFailure: 'rollback-all' })
  await engine.applied('api', 2, 'n2')
  await engine.quiet()
  await engine.applied('api', 3, 'n2')
  await engine.quiet()
  t.is(engine.job(other).state, 'succeeded')
  await engine.rejected('web', 2, 'n1')
  await engine.applied('web', 3, 'n1')
  await engine.quiet()
  t.like(engine.job(whole), {
    state: 'failed',
    outcomes: [{ group: 'api', outcome: 'unchanged', reason: `shared with ${other}` }, { group: 'web' }],
  })
  t.is(engine.group('api').committed?.revision, 3)
})

import test from 'ava'
import { groupAddress } from '../../../actors/vocabulary/addresses.ts'
import type { ProgramReport } from '../../../actors/vocabulary/report.ts'
import { groupView } from '../../server/central/reads/group-view.ts'
import { ADMIN, type TestEngine } from './engine.test.kit.ts'
import { NODES, PolicyStory } from './policies.test.kit.ts'

const MINUTE = 61_000
const POLICIES = {
  gradual: '{ uses: gradual, with: { waves: [1, 100%], bake: 1m, progressTimeout: 5m } }',
  checked:
    '{ uses: gradual, with: { waves: [1, 100%], bake: 1m, progressTimeout: 5m, checks: [{ metric: e, max: 1 }] } }',
  canary: '{ uses: canary, with: { cohort: 1, bake: 1m, progressTimeout: 5m } }',
}

function viewOf({ leader, clock }: TestEngine) {
  const record = leader.view.get(groupAddress('web'))
  if (record === undefined) throw new Error('there is no group')
  return groupView(leader.view, record, { timeMs: leader.position.timeMs, wallMs: clock.wallMs() })
}

async function report(
  { engine }: PolicyStory,
  node: string,
  fields: Partial<ProgramReport>,
  phase: 'staging' | 'activated' | 'applied' = 'applied',
): Promise<void> {
  engine.programs.set(node, [
    { process: 'shop', instance: '1', revision: 2, state: 'running', sinceMs: 0, ...fields },
  ])
  await engine.report(node, 'web', { revision: 2, phase }, phase === 'staging' ? 1 : 2)
  await engine.quiet()
}

/** The rollout of revision 2 has reached its first node. */
async function rollingOut(policy: string): Promise<readonly [PolicyStory, string]> {
  const story = await PolicyStory.begin(policy)
  await story.publish('two')
  return [story, story.offered()[0] ?? '']
}

for (const [name, policy] of Object.entries(POLICIES)) {
  test(`${name}: the next nodes wait until the agent reports a whole bake`, async t => {
    const [story, first] = await rollingOut(policy)
    await report(story, first, { baking: true, restarts: 1 })
    await story.wait(MINUTE)
    await story.wait(MINUTE)
    t.deepEqual(story.offered(), [first])
    t.regex(viewOf(story.engine).rollout?.waitsFor ?? '', new RegExp(`shop on ${first} restarted once`))
    await report(story, first, { restarts: 1 })
    t.deepEqual(story.offered(), NODES)
    await story.engine.stop()
  })

  test(`${name}: a wave that never stays up pauses at its timeout and names the process`, async t => {
    const [story, first] = await rollingOut(policy)
    for (let restarts = 1; restarts <= 8; restarts++) {
      await report(story, first, { baking: true, restarts })
      await story.wait(MINUTE)
    }
    t.like(viewOf(story.engine), { state: 'paused', committed: { revision: 1 } })
    t.regex(viewOf(story.engine).rollout?.waitsFor ?? '', /shop on . restarted 8 times/)
    await story.engine.rejected('web', 2, first)
    t.like(story.engine.group('web').committed, { restores: 1 }, 'a late rejection still rolls back')
    await story.engine.stop()
  })
}

test('the last wave does not commit while one process bakes, whatever the failure budget', async t => {
  const [story] = await rollingOut('{ uses: gradual, with: { waves: [100%], bake: 1m, failureBudget: 3 } }')
  await story.passWave(2)
  await report(story, 'a', { state: 'gone', baking: true })
  await story.wait(MINUTE)
  t.is(story.committed, 1)
  t.regex(viewOf(story.engine).rollout?.waitsFor ?? '', /konor node forget a shop --group web/)
  await story.engine.submit(ADMIN, 'forget-process', { node: 'a', process: 'shop' })
  await story.wait(MINUTE)
  t.is(story.committed, 2)
  await story.engine.stop()
})

for (const [name, policy] of Object.entries(POLICIES))
  test(`${name}: forgetting a process that crashed starts the bake of its node again`, async t => {
    const [story, first] = await rollingOut(policy)
    const crashed = { state: 'gone', baking: true, crashes: 1 } as const
    const waitsFor = () => viewOf(story.engine).rollout?.waitsFor ?? ''
    await report(story, first, { baking: true })
    await report(story, first, crashed)
    await story.wait(MINUTE)
    t.regex(waitsFor(), /shop on . crashed after the change .*\(to roll back, run konor rollout abort web/)
    t.notRegex(waitsFor(), /forget/)
    await story.engine.submit(ADMIN, 'forget-process', { node: first, process: 'shop' })
    await story.wait(MINUTE / 2)
    await report(story, first, crashed)
    t.deepEqual(story.offered(), [first])
    t.regex(waitsFor(), /is baking again because a process was forgotten/)
    await story.wait(MINUTE / 2)
    t.deepEqual(story.offered(), NODES)
    await story.engine.stop()
  })

test('a node that bakes again can still reject the change', async t => {
  const [story, first] = await rollingOut(POLICIES.gradual)
  await report(story, first, { baking: true })
  await report(story, first, { state: 'gone', baking: true })
  await story.engine.submit(ADMIN, 'forget-process', { node: first, process: 'shop' })
  await story.engine.rejected('web', 2, first)
  t.like(story.engine.group('web').committed, { restores: 1 })
  await story.engine.stop()
})

for (const [what, policy, fields] of [
  ['a restart loop', POLICIES.gradual, { baking: true, restarts: 7, revision: null }],
  ['a crash without a bake', '{ uses: eventual, with: { quorum: 100% } }', {}],
] as const)
  test(`the remedy for ${what} is a rollback`, async t => {
    const [story, first] = await rollingOut(policy)
    await report(story, first, { state: 'gone', ...fields })
    t.regex(viewOf(story.engine).rollout?.waitsFor ?? '', /has been down since .*konor rollout abort web/)
    await story.engine.stop()
  })

test('forget affects one group, and refuses to choose among several', async t => {
  const [story, first] = await rollingOut(POLICIES.gradual)
  const { engine } = story
  await engine.apply(
    '{ apiVersion: konorkestra/v1, kind: Group, metadata: { name: db }, spec: { sets: [/web], policy: eventual } }',
  )
  await engine.quiet()
  await engine.join('db', first)
  await report(story, first, { state: 'gone', revision: 1 })
  await engine.report(first, 'db', { revision: 1, phase: 'applied' }, 1)
  const forget = (fields: object) =>
    engine.submit(ADMIN, 'forget-process', { node: first, process: 'shop', ...fields })
  await t.throwsAsync(forget({}), { message: /several groups \(db, web\): choose one with --group/ })
  await t.throwsAsync(forget({ process: 'shpo' }), { message: `node ${first} has no process shpo` })
  await t.throwsAsync(forget({ group: 'other' }), { message: /has no process shop in group other/ })
  await forget({ group: 'db' })
  t.is(viewOf(engine).rollout?.counts['missing'], 1)
  await forget({ group: 'web' })
  t.is(viewOf(engine).rollout?.counts['missing'] ?? 0, 0)
  await engine.stop()
})

test('a forgotten process stays forgotten until it runs again', async t => {
  const [story, first] = await rollingOut('{ uses: eventual, with: { quorum: 100% } }')
  const forget = (process = 'shop') => story.engine.submit(ADMIN, 'forget-process', { node: first, process })
  const missing = () => viewOf(story.engine).rollout?.counts['missing'] ?? 0
  await report(story, first, {})
  await t.throwsAsync(forget(), { code: 'KONOR_ENGINE_NOT_POSSIBLE' })
  await t.throwsAsync(forget('other'), { code: 'KONOR_ENGINE_NOT_FOUND' })
  await report(story, first, { state: 'gone' })
  await forget()
  await forget()
  await report(story, first, { state: 'gone' })
  t.is(missing(), 0)
  await report(story, first, { instance: '2' })
  await report(story, first, { instance: '2', state: 'gone' })
  t.is(missing(), 1)
  await story.engine.stop()
})

const TIMING_OUT = { ...POLICIES, eventual: '{ uses: eventual, with: { progressTimeout: 5m } }' }
for (const [name, policy] of Object.entries(TIMING_OUT))
  test(`${name}: at the timeout a hung process rolls back, and an absent one pauses`, async t => {
    for (const [phase, state, outcome] of [
      ['activated', 'running', 'rolled-back'],
      ['staging', 'running', 'rolled-back'],
      ['activated', 'gone', 'pending'],
    ] as const) {
      const [story, first] = await rollingOut(policy)
      await report(story, first, { revision: 1, state }, phase)
      await story.wait(5 * MINUTE)
      t.like(
        story.engine.group('web').revisions.find(({ revision }) => revision === 2),
        { outcome },
      )
      await story.engine.stop()
    }
  })

test('a rollout that an admin paused ignores a rejection', async t => {
  const [story, first] = await rollingOut(POLICIES.gradual)
  await story.engine.submit(ADMIN, 'control', { group: 'web', action: 'pause' })
  await story.engine.rejected('web', 2, first)
  t.is(viewOf(story.engine).state, 'paused')
  await story.engine.stop()
})

test('a wave that waits for an offline node names the node and the command that ends the wait', async t => {
  const [story, first] = await rollingOut(POLICIES.gradual)
  await story.passWave(2)
  await story.engine.liveness('offline', first)
  await story.wait(MINUTE)
  t.regex(
    viewOf(story.engine).rollout?.waitsFor ?? '',
    new RegExp(`node ${first} is offline .*konor node remove ${first}`),
  )
  await story.engine.stop()
})

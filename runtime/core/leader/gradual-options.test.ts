import test, { type ExecutionContext } from 'ava'
import { digestOfBytes } from '../../../actors/vocabulary/canonical/digest.ts'
import { resolvePolicy } from '../../../policies/resolve-policy.ts'
import { rolloutView } from '../../server/central/reads/rollout-view.ts'
import { ADMIN, NODE } from './engine.test.kit.ts'
import { NODES, PolicyStory } from './policies.test.kit.ts'

const MINUTE = 61_000
const CHECKS = 'checks: [{ metric: errorRate, max: 1 }]'
/** The clock of a story begins at midnight. */
const HOURS = 'windows: [{ from: "01:00", to: "02:00" }]'

/** Six nodes in three zones, and a change on its way to them. */
async function rolling(t: ExecutionContext, options: string, waves = '[1, 50%, 100%]') {
  const story = await PolicyStory.begin(`{ uses: gradual, with: { waves: ${waves}, bake: 3m, ${options} } }`)
  const { engine } = story
  t.teardown(() => engine.stop())
  for (const [index, node] of NODES.entries()) {
    const hello = { key: digestOfBytes(Buffer.from(node)), platform: {}, version: '1' }
    await engine.submit(NODE, 'hello', { ...hello, labels: { zone: `z${index % 3}` } })
  }
  await story.publish('two')
  const view = () => rolloutView(engine.leader.view, engine.group('web'), { timeMs: 0, wallMs: 0 }, 0)
  const wait = async (minutes: number) => {
    for (let minute = 0; minute < minutes; minute++) await story.wait(MINUTE)
  }
  const bake = () => story.passWave(2).then(() => wait(3))
  const promote = () =>
    engine.submit(ADMIN, 'control', { group: 'web', action: 'promote' }).then(() => engine.quiet())
  return { story, engine, view, wait, bake, promote }
}

test('one node for each zone, then a person, then more, then all', async t => {
  const { story, view, bake, promote } = await rolling(
    t,
    'promote: once',
    '[{ perLabel: zone, count: 1 }, 4, 100%]',
  )
  t.deepEqual(
    story
      .offered()
      .map(node => NODES.indexOf(node) % 3)
      .sort((a, b) => a - b),
    [0, 1, 2],
  )
  await bake()
  t.like(view(), { phase: 'waiting', needsPerson: true, wave: { target: '1 node for each zone' } })
  await promote()
  t.is(story.offered().length, 4)
  await bake()
  await bake()
  t.is(story.committed, 2)
})

test('a check that fails in a later wave takes the candidate back before that wave has baked', async t => {
  const { story, engine, view, bake, wait } = await rolling(t, CHECKS)
  await bake()
  t.is((await story.passWave(2)).length, 3)
  t.notRegex(view()?.waitsFor ?? '', /as told/, 'what was found of the first wave is not told of the second')
  engine.verdict = 'failed'
  await wait(1)
  t.like(engine.group('web').committed, { revision: 3, restores: 1 })
})

test('a wave of which nobody can tell waits for a person, the last one too', async t => {
  const { story, engine, view, bake, promote } = await rolling(t, CHECKS, '[1, 100%]')
  engine.verdict = 'unknown'
  for (const nodes of [1, 6]) {
    await bake()
    t.like(view(), { phase: 'undecided', needsPerson: true, wave: { nodes } })
    await promote()
  }
  t.is(story.committed, 2)
})

test('without checks none is asked for', async t => {
  const { story, engine, view, bake } = await rolling(t, 'checks: []', '[100%]')
  engine.verdict = 'failed'
  await story.passWave(2)
  t.is(view()?.phase, 'baking')
  await bake()
  t.is(story.committed, 2)
})

test('nobody is called before the window opens, and the rollout says when that is', async t => {
  const { view, bake, wait } = await rolling(t, `promote: manual, ${HOURS}`)
  await bake()
  t.like(view(), { phase: 'closed', needsPerson: undefined })
  t.regex(view()?.waitsFor ?? '', /outside of its windows; it opens wed 2025-01-01 01:00 UTC/)
  await wait(60)
  t.like(view(), { phase: 'waiting', needsPerson: true })
})

test('a person may go on while the window is closed; the commit does not wait for it', async t => {
  const { story, view, bake, promote } = await rolling(t, HOURS, '[1, 100%]')
  await bake()
  t.is(story.offered().length, 1)
  await promote()
  await story.passWave(2)
  t.is(view()?.waitsFor, 'this wave is baking')
  await bake()
  t.is(story.committed, 2)
})

test('checks go on while the window is closed', async t => {
  const { engine, view, bake, wait } = await rolling(t, `${CHECKS}, ${HOURS}`)
  engine.verdict = 'unknown'
  await bake()
  t.like(view(), { phase: 'closed', needsPerson: undefined })
  engine.verdict = 'failed'
  await wait(6)
  t.like(engine.group('web').committed, { revision: 3, restores: 1 })
})

test('a wave has time while nodes get further, and a node that flaps gives it none', async t => {
  const { engine, view, wait } = await rolling(t, 'silenceTimeout: 3m, progressTimeout: 1m', '[100%]')
  for (const node of ['a', 'b', 'c']) {
    await wait(2)
    await engine.applied('web', 2, node)
  }
  for (let minute = 0; minute < 3; minute++) {
    t.is(view()?.phase, 'listening')
    await engine.liveness('offline', 'a')
    await engine.liveness('alive', 'a')
    await wait(1)
  }
  t.like(view(), { state: 'paused', reason: 'progress-timeout' })
})

test('waves without the later options keep the digest by which plans were approved', t => {
  const digestWith = (more: object) =>
    resolvePolicy({ name: 'mine', uses: 'gradual', with: { bake: '1m', ...more } })?.digest
  const approved = '8c65b786681659ec148fb32bb944f264e0fbe1939fe1f1642547b00c4ab0dfdb'
  t.is<unknown, string>(digestWith({}), approved)
  t.not<unknown, string>(digestWith({ checks: ['healthy'] }), approved)
})

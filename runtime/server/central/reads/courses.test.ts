import test, { type ExecutionContext } from 'ava'
import type { CourseView } from '../../../core/contract/course-views.ts'
import { KonorError } from '../../../../actors/vocabulary/errors/konor-error.ts'
import { ADMIN } from '../../../core/leader/engine.test.kit.ts'
import { NODES, PolicyStory } from '../../../core/leader/policies.test.kit.ts'
import type { Journal } from '../../../journal/journal.ts'
import { VirtualClock } from '../../../lib/ports/virtual-clock.ts'
import { createReads } from './create-reads.ts'
import { REGISTRY } from '../../../modules.ts'

const MINUTE = 61_000
const WAVES = '{ uses: gradual, with: { waves: [1, 50%, 100%], bake: 1m, failureBudget: 0, MORE } }'

async function rolling(t: ExecutionContext, policy: string) {
  const story = await PolicyStory.begin(policy)
  const { engine } = story
  const { leader } = engine
  // It stands still, so that a replay never rests.
  const clock = new VirtualClock()
  t.teardown(() => engine.stop())
  const readsOf = (journal: Pick<Journal, 'read' | 'head' | 'getCheckpoint'> = engine.journal) =>
    createReads({ registry: REGISTRY, leader, journal, clock, clusterId: 'c1', version: '1' })
  const reads = readsOf()
  await story.publish('two')
  const control = (action: string) =>
    engine.submit(ADMIN, 'control', { group: 'web', action }).then(() => engine.quiet())
  return { story, engine, reads, readsOf, control, course: () => reads.course('web', 2, {}) }
}

const decided = ({ decisions }: CourseView) => decisions.map(({ by, action }) => `${by} ${action}`)
const stepsOf = ({ way }: CourseView) => way?.steps.map(({ is }) => is)

test('a course tells waves, bake times, checks and who decided, live as afterwards', async t => {
  const options = 'promote: manual, checks: [{ metric: errors, max: 1 }]'
  const { story, engine, reads, readsOf, control, course } = await rolling(t, WAVES.replace('MORE', options))
  const [first = ''] = story.offered()
  await engine.staged('web', 2, first)
  await story.passWave(2)
  t.like((await course()).phases.at(-1), { waitsFor: 'bake' })
  await story.wait(MINUTE)
  const [waiting, atSeq] = [await course(), engine.leader.position.seq]
  t.like(waiting.phases.at(-1), { state: 'waiting', waitsFor: 'person' })
  t.like(waiting.checks.at(-1), { verdict: 'passed', findings: ['as told'] })
  t.deepEqual(
    waiting.waves.map(({ target, offeredAt }) => `${target} ${offeredAt !== undefined}`),
    ['1 node true', '50% false', '100% false'],
  )

  await control('promote')
  const refusing = story.offered().find(node => node !== first) ?? ''
  await engine.rejected('web', 2, refusing)
  await engine.quiet()
  const ended = await course()
  t.true(ended.isUndone)
  t.deepEqual(decided(ended), [
    'key/admin start',
    'policy/mine offer',
    'key/admin promote',
    'policy/mine offer',
    'policy/mine roll-back',
  ])
  t.deepEqual(
    ended.waves.map(({ counts }) => counts.at(-1)?.nodes),
    [{ applied: 1 }, { offered: 1, refused: 1 }],
  )
  t.deepEqual(stepsOf(await reads.course('web', 2, { node: first })), ['offered', 'stored', 'applied'])
  t.like((await reads.course('web', 2, { node: refusing })).way?.steps.at(-1), {
    is: 'refused',
    reason: 'bad',
  })
  t.deepEqual(
    await readsOf().course('web', 2, {}),
    ended,
    'a central that was not asked meanwhile tells the same',
  )
  t.deepEqual({ ...(await reads.course('web', 2, { atSeq })), upTo: '' }, { ...waiting, upTo: '' })
  t.like(await reads.course('web', 3, {}), { waves: [{ target: 'all', nodes: NODES.length }] })
})

test('a course names the person who paused and aborted, and not the policy', async t => {
  const { control, course } = await rolling(t, WAVES.replace(', MORE', ''))
  await control('pause')
  await control('abort')
  t.deepEqual(decided(await course()).slice(2), ['key/admin pause', 'key/admin abort'])
})

test('neither course nor map says applied where only the agent has it', async t => {
  const { engine, reads } = await rolling(t, '{ uses: eventual }')
  engine.programs.set('a', [])
  engine.programs.set('b', [
    { process: 'p', instance: '1', revision: 2, state: 'gone', sinceMs: 0, said: 'oom' },
  ])
  await engine.applied('web', 2, 'a', 'b', 'c')
  const nodes = { 'has it': 1, gone: 1, applied: 1, offered: 3 }
  const course = await reads.course('web', 2, { node: 'b' })
  t.deepEqual(course.waves[0]?.counts.at(-1)?.nodes, nodes)
  t.like(course.way?.steps.at(-1), { is: 'gone', reason: 'oom' })
  for (const by of ['zone', 'version', 'revision', 'group', '__proto__']) {
    const { counts, parts } = reads.nodeMap({ group: 'web', by })
    t.deepEqual(counts, nodes)
    t.deepEqual(parts.flatMap(({ standings }) => standings.flatMap(one => one.nodes)).sort(), NODES, by)
  }
  t.deepEqual(reads.nodeMap({}).counts, nodes)
  const { items } = reads.groupNodes('web', { limit: 10 }, { awaited: true })
  t.deepEqual(
    items.map(({ node }) => node),
    ['b', 'd', 'e', 'f'],
  )
})

test('a course whose records are gone says so', async t => {
  const { engine, readsOf } = await rolling(t, '{ uses: eventual }')
  const reads = readsOf({
    head: () => engine.journal.head(),
    getCheckpoint: () => Promise.resolve(undefined),
    read() {
      throw new KonorError('KONOR_JOURNAL_COMPACTED', 'dropped')
    },
  })
  const { unknown = '', waves } = await reads.course('web', 2, {})
  t.regex(unknown, /no longer contains/)
  t.deepEqual(waves, [])
  await t.throwsAsync(reads.course('web', 9, {}), { code: 'KONOR_ENGINE_NOT_FOUND' })
})

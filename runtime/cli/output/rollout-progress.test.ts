import test from 'ava'
import type { GroupNodeView, GroupView, RolloutView } from '../../core/contract/views.ts'
import { wrapLine } from '../cli-io.ts'
import { progressText, RolloutProgress } from './rollout-progress.ts'

const AT = '2026-01-01T10:42:39.000Z'

function group(index: number, applied: number, rollout: Partial<RolloutView> = {}): GroupView {
  return {
    name: 'web',
    sets: [],
    policy: 'gradual',
    labels: {},
    state: 'rolling',
    committed: null,
    held: [],
    counts: { nodes: 20, live: 20, has: 20, applied: 20, programs: 20 },
    rollout: {
      revision: 2,
      state: 'rolling',
      policy: 'gradual',
      by: 'programs',
      phase: 'applying',
      job: 'j',
      counts: { has: 10, applied, programs: 20 },
      wave: { index, of: 3, target: '50%', nodes: 10, has: 10, applied, failed: 0 },
      waitsFor: `applied on ${applied} of 10 required nodes`,
      startedAt: AT,
      deadlineAt: AT,
      ...rollout,
    },
  }
}

function setUp(watched: boolean, hasGroupNames = false) {
  const notes: string[] = []
  const frames: (readonly string[] | undefined)[] = []
  const awaited = ['web-4', 'web-7'].map(
    node => ({ node, liveness: 'alive', processes: [] }) as unknown as GroupNodeView,
  )
  const progress = new RolloutProgress(
    { watched, note: line => void notes.push(line), frame: lines => void frames.push(lines) },
    { get: () => Promise.reject(new Error('unexpected read')), list: async <Item>() => awaited as Item[] },
    hasGroupNames,
  )
  return { notes, frames, progress }
}

test('a terminal updates the current wave and keeps one line for each finished wave', async t => {
  const { notes, frames, progress } = setUp(true)
  for (const one of [group(2, 7), group(2, 8), group(3, 8)]) await progress.show([one])
  t.deepEqual(frames[1], ['wave 2/3  delivered 10/10  applied 8/10  waiting for web-4, web-7'])
  t.deepEqual(notes, ['wave 1  already complete, or had no further node', 'wave 2/3  complete (10 nodes)'])
  progress.commit('web', 2)
  progress.commit('web', 2)
  t.deepEqual(notes.slice(2), ['wave 3/3  complete (10 nodes)'])
})

test('a wave that rolls back is not reported as complete', async t => {
  const { notes, progress } = setUp(true)
  await progress.show([group(1, 8)])
  progress.commit('web', 3)
  await progress.show([group(2, 8, { revision: 3 })])
  t.deepEqual(notes, ['wave 1  already complete, or had no further node'])
})

test('without a terminal, each change prints one line', async t => {
  const { notes, frames, progress } = setUp(false, true)
  for (const one of [group(2, 7), group(2, 7), group(2, 8)]) await progress.show([one], ['job j running'])
  t.deepEqual(notes, [
    'web  wave 1  already complete, or had no further node',
    'job j running',
    'web  wave 2/3  delivered 10/10  applied 7/10  waiting for web-4, web-7',
    'web  wave 2/3  delivered 10/10  applied 8/10  waiting for web-4, web-7',
  ])
  t.deepEqual(frames, [])
})

test('the progress line explains a wait that the counts do not show', t => {
  t.is(
    progressText(group(2, 10, { waitsFor: 'baking' }), { names: '', isRoutine: false }),
    'wave 2/3  delivered 10/10  applied 10/10  baking (until 10:42:39 UTC)',
  )
  const paused = { ...group(2, 8, { reason: 'timed out' }), state: 'paused' } as const
  t.regex(progressText(paused, { names: 'web-4', isRoutine: true }), /paused: timed out {2}waiting for web-4/)
})

test('a rollout without waves or processes shows its revision and the delivered nodes', t => {
  const { rollout, ...rest } = group(1, 0)
  const { revision, state, policy, phase, job, startedAt } = rollout as RolloutView
  const counts = { has: 12, applied: 12, programs: 0, rejected: 1 }
  const plain = { revision, state, policy, phase, job, startedAt, counts, by: 'agents' } as const
  t.is(progressText({ ...rest, rollout: plain }), 'revision 2  delivered 12/20  failed 1')
})

test('a long progress line wraps at spaces, so that a command at its end stays visible', t => {
  t.deepEqual(wrapLine('wave 1/2  paused: run konor rollout resume web', 24), [
    'wave 1/2  paused: run',
    '  konor rollout resume',
    '  web',
  ])
  t.is(wrapLine('x'.repeat(50), 24).join('').replaceAll(' ', ''), 'x'.repeat(50))
})

test('a log gets the failure rates once per phase, and a terminal always has the latest', async t => {
  const [log, terminal] = [setUp(false), setUp(true)]
  for (const [index, phase] of [
    'guarding.resting',
    'guarding.checking',
    'confirming.resting',
    'confirming.resting',
  ].entries())
    for (const { progress } of [log, terminal])
      await progress.show([group(1, 10, { phase, requestFinding: `rates ${index}` })])
  t.deepEqual(log.notes.slice(1), ['rates 0', 'rates 2'])
  t.is(terminal.frames.at(-1)?.at(-1), 'rates 3')
})

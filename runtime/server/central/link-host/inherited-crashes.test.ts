import test, { type ExecutionContext } from 'ava'
import type { ProcessReport } from '../../../../actors/domain/report.ts'
import { declare, TestCore } from '../../../core/leader/core.test.kit.ts'
import { desiredStateOf } from './desired-state.ts'

/** Starts three containers, and bakes revision 2 on the one named `first`. */
async function setup(t: ExecutionContext) {
  const core = await TestCore.start()
  t.teardown(() => core.stop())
  const run = async (node: string, revision: number, fields: Partial<ProcessReport> = {}) => {
    const app = { process: 'app', instance: '1', revision, sinceMs: 0, state: 'running' } as const
    core.programs.set(node, [{ ...app, container: node, ...(revision === 2 && { baking: true }), ...fields }])
    await core.applied('web', revision, node)
    await core.quiet()
  }
  const candidateOf = (node: string) =>
    desiredStateOf(core.leader.view, core.leader.position, 'web', node, null).candidate
  /** Returns what the new node inherits. */
  const replace = async (lost: string, node: string) => {
    await core.liveness('offline', lost)
    await core.join('web', node)
    await run(node, 1)
    t.is(candidateOf(node)?.revision, 2)
    return candidateOf(node)?.inherited
  }
  await core.apply(declare('one', 'gradual'))
  await core.quiet()
  await core.join('web', 'a', 'b', 'c')
  for (const node of ['a', 'b', 'c']) await run(node, 1)
  await core.set({ limit: 0 })
  await core.quiet()
  const [first = ''] = core.cohort('web', 2) ?? []
  return { core, first, run, replace, candidateOf }
}

test('each kill adds one crash, even if a container did not report those that it inherited', async t => {
  const { first, run, replace } = await setup(t)
  await run(first, 2)
  t.deepEqual(await replace(first, 'd'), { process: 'app', crashes: 1 })
  await run('d', 2)
  t.deepEqual(await replace('d', 'e'), { process: 'app', crashes: 2 })
})

test('a reported crash counts once, and passes its output on', async t => {
  const { first, run, replace } = await setup(t)
  await run(first, 2, { state: 'gone', crashes: 1, said: 'bad limit' })
  t.deepEqual(await replace(first, 'd'), { process: 'app', crashes: 1, said: 'bad limit' })
})

test('a kill after a request to stop is no crash', async t => {
  const { first, run, replace } = await setup(t)
  await run(first, 2, { stopping: true })
  t.is(await replace(first, 'd'), undefined)
})

test('a program that crashed before its agent activated the candidate leaves no crash', async t => {
  const { first, run, replace } = await setup(t)
  await run(first, 2, { state: 'gone', revision: null, exits: 1, said: 'bad old value' })
  t.is(await replace(first, 'd'), undefined)
})

test('a container that never had the candidate leaves no crash', async t => {
  const { first, replace } = await setup(t)
  t.is(await replace(first, 'd'), undefined)
})

test('a container that joins with the candidate on its disk, but has no place, must drop it', async t => {
  const { core, first, run, candidateOf } = await setup(t)
  await run(first, 2)
  await core.join('web', 'd')
  await run('d', 2)
  t.deepEqual([candidateOf(first)?.revision, candidateOf('d')], [2, null])
})

test('a correction starts after two lost first waves, if the platform has replaced their containers', async t => {
  const { core, run } = await setup(t)
  for (const successor of ['d', 'e']) {
    const revision = core.group('web').lastRevision
    const [canary = ''] = core.cohort('web', revision) ?? []
    await run(canary, revision, { baking: true })
    await core.liveness('offline', canary)
    await core.join('web', successor)
    await run(successor, core.group('web').committed?.revision ?? 0)
    await core.rejected('web', revision, successor)
    await core.quiet()
    for (const node of ['a', 'b', 'c', ...new Set(['d', successor])])
      if (!core.group('web').lostWaves?.some(wave => wave.nodes.includes(node)))
        await run(node, core.group('web').lastRevision)
    await core.set({ limit: successor })
    await core.quiet()
  }
  t.is(core.group('web').lostWaves?.length, 2)
  t.is(core.cohort('web', core.group('web').lastRevision)?.size, 1)
})

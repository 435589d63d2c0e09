import test from 'ava'
import { jobView } from '../../server/central/reads/job-view.ts'
import { versionBefore } from '../../server/central/writes/version-before.ts'
import { jobAddress } from '../../../actors/vocabulary/addresses.ts'
import { KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import { encodeState } from '../kernel/state-codec.ts'
import { planBytesOf } from '../planner/plan.ts'
import { TestEngine } from './engine.test.kit.ts'
import {
  documentText,
  groupNames,
  groupText,
  setLevel,
  setText,
  SHARED,
  startFleet,
} from './growth.test.kit.ts'
import { openKernel } from './open-kernel.ts'
import { prepareDeleteSet } from './prepare-apply.ts'
import { SET_BUNDLES_BYTES_MAX, SET_PLAN_BYTES_MAX } from './job-limits.ts'
import { RESULTS_WAITING_MAX } from './step-runner.ts'
import { REGISTRY } from '../../modules.ts'

/** Counts the actors that are read from the durable state from now on. */
function countReads({ kernel: { state } }: TestEngine): { actors: number } {
  const read = { actors: 0 }
  for (const method of ['get', 'list', 'listBelow', 'listUnder'] as const) {
    const original = state[method].bind(state) as (...given: unknown[]) => unknown
    const counting = (...given: unknown[]): unknown => {
      const found = original(...given)
      read.actors += Array.isArray(found) ? found.length : 1
      return found
    }
    Object.assign(state, { [method]: counting })
  }
  return read
}

/** Writes of every kind that concern one group, which layers the shared set, too. */
async function writeBeside(engine: TestEngine, name: string): Promise<void> {
  const [path, unused] = [`/own/${name}`, `/unused/${name}`]
  await engine.apply(documentText('Policy', { name }, { uses: 'strong' }) + setText(unused))
  await engine.apply(setText(path) + groupText(name, [SHARED, path], name))
  await setLevel(engine, path, 'second')
  versionBefore(engine.leader.view, path)
  await engine.rollback(name)
  await setLevel(engine, path, 'third')
  const request = engine.request('config.delete')
  await engine.leader.submit(preparation => prepareDeleteSet(preparation, request, unused, undefined, false))
}

test('ten times the groups cost writes that do not touch them no more reads', async t => {
  const readsWith = async (groups: number): Promise<number> => {
    const engine = await startFleet(groups)
    // The first writes make the indexes.
    await writeBeside(engine, 'first')
    const read = countReads(engine)
    await writeBeside(engine, 'second')
    await engine.stop()
    return read.actors
  }
  // Both have more ended actors than are kept: letting one go is a read, too.
  t.is(await readsWith(2_000), await readsWith(200))
})

test('a set that more than 2,000 groups layer is changed in all of them', async t => {
  const engine = await startFleet(2_001)
  const job = await setLevel(engine, SHARED, 'second')
  const { state, groups, plan } = jobView(engine.leader, engine.record(jobAddress(job)))
  t.is(state, 'succeeded')
  t.is(groups.filter(({ outcome, revision }) => outcome === 'committed' && revision === 2).length, 2_001)
  t.is(plan.steps.length, 2_001)
  t.deepEqual(engine.job(job).plan?.groups, [], 'the ended job does not keep what each group was to run')
  await engine.stop()
})

test('wide jobs, also one that had to wait, give each group its own layers and policy, and replay', async t => {
  const engine = await startFleet(120)
  await engine.apply(setText('/own', { own: 1 }) + groupText('odd', ['/own', SHARED], 'strong'))
  await engine.join('odd', 'n1')
  const first = await setLevel(engine, SHARED, 'second')
  const second = await setLevel(engine, SHARED, 'third')
  const planned = engine.job(first).plan?.groups ?? []
  t.like(planned.at(-1), { group: 'odd', sets: ['/own', SHARED], policy: { name: 'strong' } })
  t.like(planned[0], { group: 'g0', base: 1, sets: [SHARED], policy: { name: 'eventual' } })
  await engine.staged('odd', 2, 'n1')
  await engine.applied('odd', 2, 'n1')
  await engine.quiet()
  t.like(engine.group('odd').candidate, {
    job: second,
    pins: { '/own': { version: 1 }, [SHARED]: { version: 3 } },
  })
  t.is(engine.group('g7').committed?.pins[SHARED]?.version, 3)
  await engine.stop()
  const { kernel } = await openKernel(REGISTRY, engine.journal)
  t.deepEqual(encodeState(kernel.state), encodeState(engine.kernel.state))
})

test('under all or nothing, one group that refuses takes 400 others back', async t => {
  const engine = await startFleet(400)
  await engine.join('g0', 'n1')
  await engine.applied('g0', 1, 'n1')
  const job = await setLevel(engine, SHARED, 'poison', { onFailure: 'rollback-all' })
  await engine.rejected('g0', 2, 'n1')
  await engine.applied('g0', 3, 'n1')
  t.is(engine.job(job).state, 'failed')
  t.true(groupNames(400).every(name => engine.group(name).committed?.pins[SHARED]?.version === 1))
  await engine.stop()
})

test('the steps that a wide change owes leave room for other writes', async t => {
  const engine = await TestEngine.start()
  const groups = groupNames(3 * RESULTS_WAITING_MAX).map(name => groupText(name, [SHARED], 'waves'))
  await engine.apply(
    setText(SHARED) + documentText('Policy', { name: 'waves' }, { uses: 'canary' }) + groups.join(''),
  )
  await engine.quiet()
  let [owedMost, waitingMost] = [0, 0]
  const submit = engine.leader.submit.bind(engine.leader)
  engine.leader.submit = prepare => {
    owedMost = Math.max(owedMost, engine.leader.view.effectCount())
    waitingMost = Math.max(waitingMost, engine.leader.waiting)
    return submit(prepare)
  }
  for (const name of groupNames(groups.length)) await engine.join(name, `n-${name}`)
  await setLevel(engine, SHARED, 'second', { supersede: true })
  await engine.quiet()
  t.true(owedMost >= groups.length)
  t.true(waitingMost <= RESULTS_WAITING_MAX)
  await engine.stop()
})

test('the group that would make a plan too large is refused, and the widest plan is written', async t => {
  const paths = groupNames(20).map(name => `/${`${'x'.repeat(120)}/`.repeat(8)}${name}`)
  const sets = [SHARED, ...paths]
  const room = Math.floor(SET_PLAN_BYTES_MAX / planBytesOf({ name: 'g100', sets }))
  const engine = await TestEngine.start()
  await engine.apply([...sets, '/other'].map(path => setText(path)).join(''))
  const groups = groupNames(100 + room)
    .slice(100)
    .map(name => groupText(name, sets))
  for (let from = 0; from < room; from += 100) await engine.apply(groups.slice(from, from + 100).join(''))
  const refusal = await t.throwsAsync(engine.apply(groupText('last', sets)), { instanceOf: KonorError })
  t.like(refusal, {
    code: 'KONOR_PLAN_TOO_WIDE',
    details: { group: 'last', path: SHARED, bound: 'SET_PLAN_BYTES_MAX' },
  })
  const { state, plan } = engine.job(await setLevel(engine, SHARED, 'second'))
  t.is(state, 'succeeded')
  const blob = plan === null ? undefined : await engine.leader.getBlob(plan.blob)
  t.true((blob?.length ?? Infinity) < 1.1 * SET_PLAN_BYTES_MAX, 'the estimate holds')
  await t.notThrowsAsync(
    engine.apply(groupText('g100', ['/other']) + groupText('last', sets)),
    'one leaves, one comes',
  )
  await engine.stop()
})

test('the group whose bundle is one too many is refused, and the set can still grow', async t => {
  const engine = await TestEngine.start()
  const large = (sizeBytes: number): string => 'x'.repeat(sizeBytes)
  const own = (name: string): string => setText(`/${name}`, { name }) + groupText(name, [SHARED, `/${name}`])
  await setLevel(engine, SHARED, large(SET_BUNDLES_BYTES_MAX / 8 - 100))
  await engine.apply(groupNames(8).map(own).join(''))
  const refusal = await t.throwsAsync(engine.apply(own('last')))
  t.like(refusal, { details: { group: 'last', path: SHARED, bound: 'SET_BUNDLES_BYTES_MAX' } })
  t.is(engine.job(await setLevel(engine, SHARED, large(SET_BUNDLES_BYTES_MAX / 7))).state, 'succeeded')
  await t.notThrowsAsync(engine.apply(groupText('twin', [SHARED, '/g0'])), 'an equal bundle adds nothing')
  await engine.stop()
})

import test from 'ava'
import { jobView } from '../../server/central/reads/job-view.ts'
import { prepareConfigUndo } from './prepare/undo/config-undo.ts'
import { jobAddress } from '../../../actors/domain/addresses.ts'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { encodeState } from '../kernel/state-codec.ts'
import { planBytesOf } from '../planner/plan.ts'
import { TestCore } from './core.test.kit.ts'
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
import { prepareDeleteSet } from './prepare/prepare-delete.ts'
import { SET_BUNDLES_BYTES_MAX, SET_PLAN_BYTES_MAX } from './prepare/checks/job-limits.ts'
import { RESULTS_WAITING_MAX } from './step-runner.ts'
import { REGISTRY } from '../../modules.ts'

/** Counts actor reads from the durable state from now on. */
function countReads({ kernel: { state } }: TestCore): { actors: number } {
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

/** Performs every kind of write on one group, which also layers the shared ConfigSet. */
async function writeToOneGroup(core: TestCore, name: string): Promise<void> {
  const [path, unused] = [`/own/${name}`, `/unused/${name}`]
  await core.apply(documentText('Policy', { name }, { uses: 'strong' }) + setText(unused))
  await core.apply(setText(path) + groupText(name, [SHARED, path], name))
  await setLevel(core, path, 'second')
  const undo = core.request('config.rollback')
  await core.leader.submit(preparation => prepareConfigUndo(preparation, undo, { path, set: {}, remove: [] }))
  await core.rollback(name)
  await setLevel(core, path, 'third')
  const request = core.request('config.delete')
  await core.leader.submit(preparation => prepareDeleteSet(preparation, request, unused, undefined, false))
}

test('the reads of a write do not grow with the number of unrelated groups', async t => {
  const readsWith = async (groups: number): Promise<number> => {
    const core = await startFleet(groups)
    // The first writes build the indexes.
    await writeToOneGroup(core, 'first')
    const read = countReads(core)
    await writeToOneGroup(core, 'second')
    await core.stop()
    return read.actors
  }
  // Both sizes exceed the retention of stopped actors, because an eviction is also a read.
  t.is(await readsWith(2_000), await readsWith(200))
})

test('a change reaches all of more than 2,000 groups that share a ConfigSet', async t => {
  const core = await startFleet(2_001)
  const job = await setLevel(core, SHARED, 'second')
  const { state, groups, plan } = jobView(core.leader, core.record(jobAddress(job)))
  t.is(state, 'succeeded')
  t.is(groups.filter(({ outcome, revision }) => outcome === 'committed' && revision === 2).length, 2_001)
  t.is(plan.steps.length, 2_001)
  t.deepEqual(core.job(job).plan?.groups, [], 'the ended job does not keep what each group was to run')
  await core.stop()
})

test("wide jobs, including a queued one, keep each group's layers and policy, and replay", async t => {
  const core = await startFleet(120)
  await core.apply(setText('/own', { own: 1 }) + groupText('odd', ['/own', SHARED], 'strong'))
  await core.join('odd', 'n1')
  const first = await setLevel(core, SHARED, 'second')
  const second = await setLevel(core, SHARED, 'third')
  const planned = core.job(first).plan?.groups ?? []
  t.like(planned.at(-1), { group: 'odd', sets: ['/own', SHARED], policy: { name: 'strong' } })
  t.like(planned[0], { group: 'g0', base: 1, sets: [SHARED], policy: { name: 'eventual' } })
  await core.staged('odd', 2, 'n1')
  await core.applied('odd', 2, 'n1')
  await core.quiet()
  t.like(core.group('odd').candidate, {
    job: second,
    pins: { '/own': { version: 1 }, [SHARED]: { version: 3 } },
  })
  t.is(core.group('g7').committed?.pins[SHARED]?.version, 3)
  await core.stop()
  const { kernel } = await openKernel(REGISTRY, core.journal)
  t.deepEqual(encodeState(kernel.state), encodeState(core.kernel.state))
})

test('under rollback-all, one rejecting group rolls back 400 groups', async t => {
  const core = await startFleet(400)
  await core.join('g0', 'n1')
  await core.applied('g0', 1, 'n1')
  const job = await setLevel(core, SHARED, 'poison', { onFailure: 'rollback-all' })
  await core.rejected('g0', 2, 'n1')
  await core.applied('g0', 3, 'n1')
  t.is(core.job(job).state, 'failed')
  t.true(groupNames(400).every(name => core.group(name).committed?.pins[SHARED]?.version === 1))
  await core.stop()
})

test('the step results of a wide change leave queue capacity for other writes', async t => {
  const core = await TestCore.start()
  const groups = groupNames(3 * RESULTS_WAITING_MAX).map(name => groupText(name, [SHARED], 'waves'))
  await core.apply(
    setText(SHARED) + documentText('Policy', { name: 'waves' }, { uses: 'canary' }) + groups.join(''),
  )
  await core.quiet()
  let [owedMost, waitingMost] = [0, 0]
  const submit = core.leader.submit.bind(core.leader)
  core.leader.submit = prepare => {
    owedMost = Math.max(owedMost, core.leader.view.effectCount())
    waitingMost = Math.max(waitingMost, core.leader.waiting)
    return submit(prepare)
  }
  for (const name of groupNames(groups.length)) await core.join(name, `n-${name}`)
  await setLevel(core, SHARED, 'second', { supersede: true })
  await core.quiet()
  t.true(owedMost >= groups.length)
  t.true(waitingMost <= RESULTS_WAITING_MAX)
  await core.stop()
})

test('rejects a group that would make a plan too large, and stores the largest allowed plan', async t => {
  const paths = groupNames(20).map(name => `/${`${'x'.repeat(120)}/`.repeat(8)}${name}`)
  const sets = [SHARED, ...paths]
  const room = Math.floor(SET_PLAN_BYTES_MAX / planBytesOf({ name: 'g100', sets }))
  const core = await TestCore.start()
  await core.apply([...sets, '/other'].map(path => setText(path)).join(''))
  const groups = groupNames(100 + room)
    .slice(100)
    .map(name => groupText(name, sets))
  for (let from = 0; from < room; from += 100) await core.apply(groups.slice(from, from + 100).join(''))
  const refusal = await t.throwsAsync(core.apply(groupText('last', sets)), { instanceOf: KonorError })
  t.like(refusal, {
    code: 'KONOR_PLAN_TOO_WIDE',
    details: { group: 'last', path: SHARED, bound: 'SET_PLAN_BYTES_MAX' },
  })
  const { state, plan } = core.job(await setLevel(core, SHARED, 'second'))
  t.is(state, 'succeeded')
  const blob = plan === null ? undefined : await core.leader.getBlob(plan.blob)
  t.true((blob?.length ?? Infinity) < 1.1 * SET_PLAN_BYTES_MAX, 'the estimate holds')
  await t.notThrowsAsync(
    core.apply(groupText('g100', ['/other']) + groupText('last', sets)),
    'one leaves, one comes',
  )
  await core.stop()
})

test('rejects a group whose bundle exceeds the total limit, but the ConfigSet can still grow', async t => {
  const core = await TestCore.start()
  const large = (sizeBytes: number): string => 'x'.repeat(sizeBytes)
  const own = (name: string): string => setText(`/${name}`, { name }) + groupText(name, [SHARED, `/${name}`])
  await setLevel(core, SHARED, large(SET_BUNDLES_BYTES_MAX / 8 - 100))
  await core.apply(groupNames(8).map(own).join(''))
  const refusal = await t.throwsAsync(core.apply(own('last')))
  t.like(refusal, { details: { group: 'last', path: SHARED, bound: 'SET_BUNDLES_BYTES_MAX' } })
  t.is(core.job(await setLevel(core, SHARED, large(SET_BUNDLES_BYTES_MAX / 7))).state, 'succeeded')
  await t.notThrowsAsync(core.apply(groupText('twin', [SHARED, '/g0'])), 'an equal bundle adds nothing')
  await core.stop()
})

import test from 'ava'
import { groupAddress } from '../../../actors/domain/addresses.ts'
import { encodeState } from '../kernel/state-codec.ts'
import { jobDeliveringHead } from './prepare/versions/baseline.ts'
import { ADMIN, declare, TestCore } from './core.test.kit.ts'
import { openKernel } from './open-kernel.ts'
import { mapInBlob } from '../manifest/canonical-entries.ts'
import { prepareEntries } from './prepare/prepare-apply.ts'
import { REGISTRY } from '../../modules.ts'

test('eventual commits at a quorum of live nodes, and a replay produces the same bytes', async t => {
  const core = await TestCore.start()
  const first = await core.apply(declare('one'))
  t.is(core.job(first).state, 'succeeded', 'a group without nodes commits at once')
  await core.join('web', 'n1', 'n2', 'n3')
  await core.applied('web', 1, 'n1', 'n2', 'n3')
  const job = await core.apply(declare('two'))
  t.is(core.job(job).state, 'rolling.running')
  t.is(core.group('web').candidate?.revision, 2)
  await core.applied('web', 2, 'n1')
  t.is(core.group('web').committed?.revision, 1)
  await core.applied('web', 2, 'n2')
  t.is(core.group('web').committed?.revision, 2)
  t.is(core.job(job).state, 'succeeded')
  t.deepEqual(core.job(job).outcomes, [{ group: 'web', revision: 2, outcome: 'committed', reason: null }])
  await core.applied('web', 2, 'n3')
  await core.stop()
  const { kernel } = await openKernel(REGISTRY, core.journal)
  t.deepEqual(encodeState(kernel.state), encodeState(core.kernel.state))
})

test('a group may use a policy that an earlier job declared', async t => {
  const core = await TestCore.start()
  const header = 'apiVersion: konorkestra/v1\nkind: '
  await core.apply(
    `${header}Policy\nmetadata: { name: careful }\nspec: { uses: eventual, with: { floor: 1 } }`,
  )
  await core.apply(`${header}ConfigSet\nmetadata: { path: /a }\nspec: { entries: { key: one } }`)
  const spec = 'spec: { sets: [/a], policy: careful }'
  const job = await core.apply(`${header}Group\nmetadata: { name: web }\n${spec}`)
  t.is(core.job(job).state, 'succeeded')
  t.is(core.group('web').policy, 'careful')
})

test('a rejected eventual change rolls back as a new revision, and its path stays held', async t => {
  const core = await TestCore.start()
  await core.apply(declare('one'))
  await core.join('web', 'n1', 'n2', 'n3')
  await core.applied('web', 1, 'n1', 'n2', 'n3')
  const job = await core.apply(declare('poison'))
  await core.rejected('web', 2, 'n1', 'n2')
  t.is(core.group('web').committed?.revision, 3)
  t.is(core.group('web').committed?.restores, 1)
  await core.applied('web', 3, 'n1', 'n2', 'n3')
  t.is(core.stateOf(groupAddress('web')), 'steady')
  const ended = core.job(job)
  t.is(ended.state, 'failed')
  t.is(ended.outcomes[0]?.outcome, 'rolled-back')
  t.is(
    core.group('web').committed?.pins['/a']?.version,
    1,
    'the group stays on the version before the bad head',
  )
})

test('strong commits only when every node has staged, and an offline node blocks until the deadline', async t => {
  const core = await TestCore.start()
  await core.apply(declare('one', 'strong'))
  await core.join('web', 'n1', 'n2')
  await core.applied('web', 1, 'n1', 'n2')
  await core.liveness('offline', 'n2')
  const job = await core.apply(declare('two', 'strong'))
  await core.staged('web', 2, 'n1')
  t.is(core.group('web').committed?.revision, 1)
  core.clock.advanceBy(11 * 60_000)
  await core.leader.submit(() => ({ input: { route: 'barrier', by: 'a', scopes: ['admin'], body: {} } }))
  await core.leader.submit(() => ({ input: { route: 'barrier', by: 'a', scopes: ['admin'], body: {} } }))
  t.is(core.job(job).state, 'failed')
  t.regex(core.job(job).reason ?? '', /stage-timeout/)
  t.is(core.group('web').committed?.revision, 1, 'no node activated it, so there is nothing to restore')
  const again = await core.apply(declare('three', 'strong'))
  await core.liveness('alive', 'n2')
  await core.staged('web', 3, 'n1', 'n2')
  t.is(core.group('web').committed?.revision, 3)
  await core.applied('web', 3, 'n1', 'n2')
  t.is(core.job(again).state, 'succeeded')
})

test('a degraded group stays degraded when the next change is rejected before activation', async t => {
  const core = await TestCore.start()
  await core.apply(declare('one', 'strong'))
  await core.join('web', 'n1', 'n2')
  await core.applied('web', 1, 'n1')
  await core.rejected('web', 1, 'n2')
  t.is(core.stateOf(groupAddress('web')), 'degraded')
  await core.apply(declare('two', 'strong'))
  await core.rejected('web', 2, 'n1')
  await core.quiet()
  t.is(core.group('web').candidate, null)
  t.is(core.stateOf(groupAddress('web')), 'degraded')
  t.is(core.group('web').reason, '1 node rejected the committed revision')
  await core.stop()
})

test('jobs on one group queue for its lock, but a rollback does not', async t => {
  const core = await TestCore.start()
  await core.apply(declare('one'))
  await core.join('web', 'n1')
  await core.applied('web', 1, 'n1')
  const second = await core.apply(declare('two'))
  const third = await core.set({ other: 1 })
  t.is(core.job(third).state, 'locking')
  const undo = await core.rollback('web')
  t.is(core.job(second).state, 'rolling.running', 'until the restored content has settled')
  t.is(core.group('web').committed?.revision, 3)
  await core.applied('web', 3, 'n1')
  t.is(core.job(undo).state, 'succeeded')
  t.is(core.job(second).state, 'failed')
})

test('a failed job reports which node rejected it and why', async t => {
  const core = await TestCore.start()
  await core.apply(declare('one'))
  await core.join('web', 'n1')
  await core.applied('web', 1, 'n1')
  const job = await core.apply(declare('poison'))
  await core.rejected('web', 2, 'n1')
  await core.applied('web', 3, 'n1')
  t.is(core.job(job).reason, 'web rolled-back (rejected: n1: bad)')
})

test('redeclaring the same content does not release a held path', async t => {
  const core = await TestCore.start()
  await core.apply(declare('one'))
  await core.join('web', 'n1')
  await core.applied('web', 1, 'n1')
  await core.apply(declare('poison'))
  await core.rejected('web', 2, 'n1')
  await core.applied('web', 3, 'n1')
  const again = await core.apply(declare('poison'))
  t.is(core.job(again).state, 'succeeded')
  t.is(
    core.group('web').committed?.revision,
    3,
    'a pipeline that repeats its apply does not restore the bad value',
  )
  await core.retry('web')
  t.is(core.group('web').candidate?.revision, 4, 'an explicit retry does')
})

test('a retry during a rollout re-requests the candidate and starts no rollout of its own', async t => {
  const core = await TestCore.start()
  await core.apply(declare('one'))
  await core.join('web', 'n1')
  await core.applied('web', 1, 'n1')
  await core.apply(declare('poison'))
  const job = await core.retry('web')
  t.is(core.job(job).state, 'succeeded', 'it does not wait')
  t.is(core.group('web').retry, 1)
  await core.rejected('web', 2, 'n1')
  await core.applied('web', 3, 'n1')
  await core.quiet()
  t.is(core.group('web').candidate, null, 'what was refused is not rolled out again')
})

test('a retry of a held path queues behind the rollout of another path', async t => {
  const core = await TestCore.start()
  const set = (path: string, limit: number): string =>
    JSON.stringify({
      apiVersion: 'konorkestra/v1',
      kind: 'ConfigSet',
      metadata: { path },
      spec: { entries: { limit } },
    })
  await core.apply(`${set('/b', 1)}\n---\n${declare('one').replace('[/a]', '[/a, /b]')}`)
  await core.join('web', 'n1')
  await core.applied('web', 1, 'n1')
  await core.apply(set('/a', 2))
  await core.rejected('web', 2, 'n1')
  await core.applied('web', 3, 'n1')
  await core.apply(set('/b', 2))
  const job = await core.retry('web')
  t.is(core.job(job).state, 'locking')
  await core.rejected('web', 4, 'n1')
  await core.applied('web', 5, 'n1')
  await core.quiet()
  t.is(core.group('web').candidate?.pins['/a']?.version, 2)
  t.is(core.group('web').candidate?.pins['/b']?.version, 1, 'what was refused just now is not tried again')
})

test('a queued retry succeeds if its held path was committed meanwhile', async t => {
  const core = await TestCore.start()
  await core.apply(declare('one'))
  await core.join('web', 'n1')
  await core.applied('web', 1, 'n1')
  await core.submit(ADMIN, 'freeze', {})
  await core.apply(declare('two'))
  const job = await core.retry('web')
  t.is(core.job(job).state, 'locking')
  await core.submit(ADMIN, 'thaw', {})
  await core.quiet()
  await core.applied('web', 2, 'n1')
  await core.quiet()
  t.like(core.job(job), { state: 'succeeded', outcomes: [{ outcome: 'unchanged' }] })
})

test('a finished group accepts other changes while its job continues in other groups', async t => {
  const core = await TestCore.start()
  const header = 'apiVersion: konorkestra/v1\nkind: '
  const set = (path: string, value: string) =>
    `${header}ConfigSet\nmetadata: { path: ${path} }\nspec: { entries: { key: ${value} } }`
  const groups = ['a', 'b'].map(
    name =>
      `${header}Group\nmetadata: { name: ${name} }\nspec: { sets: [/shared, /${name}], policy: eventual }`,
  )
  const sets = ['/shared', '/a', '/b'].map(path => set(path, 'one'))
  await core.apply([...sets, ...groups].join('\n---\n'))
  for (const name of ['a', 'b']) await core.join(name, `in-${name}`)
  for (const name of ['a', 'b']) await core.applied(name, 1, `in-${name}`)
  const wide = await core.apply(set('/shared', 'two'))
  await core.applied('a', 2, 'in-a')
  const fix = await core.apply(set('/a', 'two'))
  t.is(core.group('a').candidate?.revision, 3, 'it does not wait for b')
  await core.applied('a', 3, 'in-a')
  t.is(core.job(fix).state, 'succeeded')
  t.is(core.job(wide).state, 'rolling.running')
  await core.rollback('a', 1)
  t.is(jobDeliveringHead(core.leader.view, '/shared', 'a'), undefined, 'the rollback there is complete')
  await core.applied('b', 2, 'in-b')
  t.is(core.job(wide).state, 'succeeded')
})

test('an undo never restores a revision that was rolled back', async t => {
  const core = await TestCore.start()
  for (const value of ['one', 'two']) await core.apply(declare(value, 'strong'))
  await core.join('web', 'n1')
  await core.applied('web', 2, 'n1')
  await core.apply(declare('bad', 'strong'))
  await core.staged('web', 3, 'n1')
  t.is(core.group('web').committed?.revision, 3, 'committed, and activating')
  await core.rollback('web')
  t.is(core.group('web').committed?.restores, 2)
  await core.applied('web', 4, 'n1')
  t.is(core.group('web').previous?.revision, 1)
})

test('one job changes a ConfigSet in hundreds of groups and rolls them all back together', async t => {
  const core = await TestCore.start()
  const groups = Array.from({ length: 300 }, (_, index) => `g${index}`)
  const header = 'apiVersion: konorkestra/v1\nkind: '
  const set = (value: string) =>
    `${header}ConfigSet\nmetadata: { path: /shared }\nspec: { entries: { key: ${value} } }`
  const layering = groups.map(
    name => `${header}Group\nmetadata: { name: ${name} }\nspec: { sets: [/shared], policy: eventual }`,
  )
  const first = await core.apply([set('one'), ...layering].join('\n---\n'))
  t.is(core.job(first).state, 'succeeded')
  for (const group of groups) await core.join(group, `${group}-node`)
  for (const group of groups) await core.applied(group, 1, `${group}-node`)
  const second = await core.apply(set('two'), { onFailure: 'rollback-all' })
  for (const group of groups.slice(1)) await core.applied(group, 2, `${group}-node`)
  await core.rejected('g0', 2, 'g0-node')
  for (const group of groups) await core.applied(group, 3, `${group}-node`)
  t.is(core.job(second).state, 'failed')
  t.is(core.group('g7').committed?.restores, 1)
  t.is(core.group('g0').committed?.restores, 1)
})

test('rollback-all rolls back a group that settles in the same record in which another fails', async t => {
  const core = await TestCore.start()
  const header = 'apiVersion: konorkestra/v1\nkind: '
  const documentsOf = (value: string) =>
    ['web', 'ledger']
      .flatMap(name => [
        `${header}ConfigSet\nmetadata: { path: /${name} }\nspec: { entries: { key: ${value} } }`,
        `${header}Group\nmetadata: { name: ${name} }\nspec: { sets: [/${name}], policy: eventual }`,
      ])
      .join('\n---\n')
  await core.apply(documentsOf('one'))
  for (const group of ['web', 'ledger']) await core.join(group, `n-${group}`)
  await core.join('web', 'n1')
  await core.join('ledger', 'n1')
  for (const group of ['web', 'ledger']) await core.applied(group, 1, `n-${group}`, 'n1')
  const job = await core.apply(documentsOf('two'), { onFailure: 'rollback-all' })
  await core.applied('web', 2, 'n-web')
  await core.rejected('ledger', 2, 'n-ledger', 'n1')
  await core.applied('ledger', 3, 'n-ledger')
  t.is(core.job(job).state, 'rolling.running')
  await core.appliedTogether('n1', ['ledger', 3], ['web', 2])
  t.is(core.group('web').committed?.restores, 1)
  await core.applied('web', 3, 'n-web', 'n1')
  t.is(core.job(job).state, 'failed')
  t.deepEqual(
    core.job(job).outcomes.map(({ group, outcome }) => [group, outcome]),
    [
      ['ledger', 'rolled-back'],
      ['web', 'rolled-back'],
    ],
  )
})

test('editing another key omits a rolled-back value until it is set again', async t => {
  const core = await TestCore.start()
  const edit = (set: Readonly<Record<string, string>>, from?: number) => {
    const request = core.request('config.change')
    const change = { path: '/a', set, remove: [], ...(from === undefined ? {} : { from }) }
    return core.leader.submit(preparation => prepareEntries(preparation, request, change))
  }
  const served = async () => {
    const bytes = await core.leader.getBlob(core.group('web').committed?.digest ?? ('' as never))
    return bytes === undefined ? undefined : { ...mapInBlob(bytes) }
  }
  await core.apply(declare('good'))
  await core.join('web', 'n1')
  await core.applied('web', 1, 'n1')
  await edit({ greeting: 'bad' })
  await core.rejected('web', 2, 'n1')
  await core.applied('web', 3, 'n1')
  await edit({ color: 'blue' })
  await core.applied('web', 4, 'n1')
  t.deepEqual(await served(), { greeting: 'good', color: 'blue' })
  await edit({ greeting: 'bad' })
  await core.applied('web', 5, 'n1')
  t.deepEqual(await served(), { greeting: 'bad', color: 'blue' })
  await core.stop()
})

test('a superseding edit requires a base version if only one of two groups has committed', async t => {
  const core = await TestCore.start()
  for (const [group, policy] of [
    ['web', 'eventual'],
    ['slow', 'strong'],
  ] as const) {
    await core.apply(declare('one', policy, '/a', group))
    await core.join(group, `in-${group}`)
    await core.applied(group, 1, `in-${group}`)
  }
  await core.apply(declare('two'))
  await core.applied('web', 2, 'in-web')
  const request = core.request('config.change', { supersede: true })
  const change = { path: '/a', set: { color: 'blue' }, remove: [] }
  const edit = core.leader.submit(preparation => prepareEntries(preparation, request, change))
  await t.throwsAsync(edit, { code: 'KONOR_ENGINE_VERSIONS_DIFFER' })
  t.is(core.group('slow').candidate?.revision, 2, 'it continues')
  await core.stop()
})

test('an edit requires a base version if groups run different versions of the path', async t => {
  const core = await TestCore.start()
  const edit = (from?: number) => {
    const request = core.request('config.change')
    const change = { path: '/a', set: { color: 'blue' }, remove: [], ...(from === undefined ? {} : { from }) }
    return core.leader.submit(preparation => prepareEntries(preparation, request, change))
  }
  await core.apply(declare('one'))
  await core.apply(declare('one', 'eventual', '/a', 'api'))
  await core.join('web', 'n1')
  await core.join('api', 'n2')
  await core.applied('web', 1, 'n1')
  await core.applied('api', 1, 'n2')
  await core.apply(declare('two'))
  await core.rejected('web', 2, 'n1')
  await core.applied('web', 3, 'n1')
  await core.applied('api', 2, 'n2')
  const refused = await t.throwsAsync(edit(), { code: 'KONOR_ENGINE_VERSIONS_DIFFER' })
  t.regex(refused.message, /version 2 in api and version 1 in web/)
  await edit(2)
  t.is(core.group('web').candidate?.pins['/a']?.version, 3)
  await core.stop()
})

test('a shortened rejection reason keeps its end and marks the gap', async t => {
  const core = await TestCore.start()
  await core.apply(declare('one'))
  await core.join('web', 'n1')
  await core.applied('web', 1, 'n1')
  const job = await core.apply(declare('poison'))
  await core.report('n1', 'web', { revision: 2, phase: 'rejected', reason: `${'x'.repeat(900)} bad port` }, 1)
  await core.applied('web', 3, 'n1')
  t.regex(core.job(job).reason ?? '', /^web rolled-back \(rejected: n1: x{120} … x{268} bad port\)$/)
})

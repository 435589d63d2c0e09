import test, { type ExecutionContext } from 'ava'
import { jobAddress } from '../../../actors/domain/addresses.ts'
import { noteText } from '../../../actors/domain/engine-plan.ts'
import { contextAt } from '../../core/kernel/actor-record.ts'
import { ROOT, SYSTEM } from '../../core/leader/core.test.kit.ts'
import {
  deploymentAt,
  manifest,
  output,
  runnerGroup,
  startFakePlatform,
} from './controllers/fake-platform.test.kit.ts'

const DB = '/data/db'
const FAILURE = { result: { is: 'failed', diagnostics: [{ summary: 'no room' }] } } as const

function database(inputs: object = {}): string {
  return deploymentAt(DB, { password: 'one', host: 'a', size: 1, ...inputs }, { for: ['web'] })
}

function shop(publisher: string): string {
  return manifest('Namespace', { path: '/shop' }, { approvals: 0, roles: { publisher: [publisher] } })
}

/** `dba` is a publisher only of the deployment. `lead` is also a publisher of its group, but may not end a freeze. */
async function start(t: ExecutionContext) {
  const platform = await startFakePlatform(t)
  const { apply, member, core, stack } = platform
  const engines = [{ script: '/thing', runners: 'runners' }]
  await apply(
    ['dbas', 'leads', 'others'].map(name => manifest('Team', { name }, { members: [name] })).join('') +
      manifest('Namespace', { path: '/data' }, { approvals: 0, roles: { publisher: ['dbas', 'leads'] } }) +
      manifest('Namespace', { path: '/runners' }, { approvals: 0 }) +
      shop('leads') +
      manifest(
        'Offer',
        { name: 'thing' },
        { form: { additionalProperties: true }, engines, urgentOutputs: ['password'] },
      ) +
      runnerGroup('web', '/shop/web'),
  )
  await platform.order(database(), { urgent: true }, { ...ROOT, message: 'first' })
  return {
    ...platform,
    dba: await member('dba', 'dbas'),
    lead: await member('lead', 'leads'),
    state: () => platform.condition(DB)?.state,
    outputsJob: () => contextAt(core.leader.view, jobAddress(stack(DB)?.outputs.job ?? '')),
    notes: () => (stack(DB)?.plan?.notes ?? []).map(noteText).join('\n'),
  }
}

test('outputs are urgent only if a listed one changes', async t => {
  const { apply, outputsJob, notes, lead } = await start(t)
  t.like(outputsJob(), { groups: ['web'], immediate: undefined }, 'first outputs')
  await apply(database({ host: 'b' }))
  t.is(outputsJob()?.immediate, undefined)
  await apply(database({ password: 'two' }), lead)
  t.like(outputsJob(), { immediate: 'urgent', passesFreeze: undefined })
  t.regex(notes(), /After a change of password, the outputs reach web at once/)
  await apply(database({ password: 'three' }))
  t.like(outputsJob(), { immediate: 'urgent', passesFreeze: true })
})

test('an urgent plan waits for a publisher of its groups', async t => {
  const { apply, control, state, outputsJob, dba, lead } = await start(t)
  await apply(database(), dba)
  t.is(state(), 'ready')
  await apply(database({ password: 'two' }), dba)
  await t.throwsAsync(control('promote', DB, dba), { message: /may be an urgent change/ })
  t.is(state(), 'paused')
  await control('promote', DB, lead)
  t.is(outputsJob()?.immediate, 'urgent')
})

test('--urgent applies once, to any output, and needs the same right', async t => {
  const { apply, order, control, state, outputsJob, dba } = await start(t)
  await t.throwsAsync(order(database(), { urgent: true }), { message: /needs a message/ })
  await apply(database({ host: 'b' }), dba)
  await order(database({ host: 'b' }), { urgent: true }, { ...dba, message: 'failover' })
  await apply(database({ host: 'b' }), dba)
  t.is(state(), 'paused')
  await control('promote', DB)
  t.like(outputsJob(), { immediate: 'urgent', message: 'failover' })
  await apply(database({ host: 'c' }))
  t.is(outputsJob()?.immediate, undefined)
})

test('a failed apply names its outputs, and only its retry inherits the approver', async t => {
  const { apply, control, retry, runner, stack, state, outputsJob, dba, lead } = await start(t)
  const failRotation = async (password: string): Promise<void> => {
    runner.amend = task => (task.do === 'apply' ? FAILURE : {})
    await apply(database({ password }), dba)
    await control('promote', DB, lead)
    // The engine's state has the new password now.
    runner.amend = (_, result) =>
      result.is === 'planned' ? { result: { ...result, stableOutputs: ['password'] } } : {}
  }
  await failRotation('two')
  t.regex(stack(DB)?.trouble?.reason ?? '', /^no room; .* not delivered: host, password/)
  await retry(DB, dba)
  t.deepEqual([state(), outputsJob()?.immediate], ['ready', 'urgent'])
  await failRotation('three')
  await apply(database({ password: 'three', host: 'b' }), dba)
  t.is(state(), 'paused')
})

for (const [host, keys] of [
  ['a', undefined],
  ['b', ['host']],
] as const)
  test(`--urgent speeds up only waiting outputs, and no other key of the path: host ${host}`, async t => {
    const { apply, core, order, outputsJob, state, dba, lead } = await start(t)
    await core.joinAs(ROOT, 'web', 'n1')
    await core.applied('web', core.group('web').lastRevision, 'n1')
    await apply(database({ host }), lead)
    await apply(manifest('ConfigSet', { path: DB }, { entries: { extra: 1 } }), dba)
    await order(database({ host }), { urgent: true }, { ...lead, message: 'failover' })
    t.is(state(), 'ready')
    t.deepEqual(outputsJob()?.scope?.paths[0]?.keys, keys)
  })

test('a retry keeps --urgent', async t => {
  const { order, retry, runner, outputsJob, dba } = await start(t)
  runner.amend = () => FAILURE
  await order(database({ host: 'b' }), { urgent: true }, { ...ROOT, message: 'failover' })
  runner.amend = () => ({})
  await retry(DB, dba)
  t.like(outputsJob(), { immediate: 'urgent', message: 'failover' })
})

test('a retry inherits no rights from an order that was aborted before its apply', async t => {
  const { apply, control, core, retry, state, world, dba, lead } = await start(t)
  await core.submit(ROOT, 'freeze', { reason: 'incident' })
  await apply(database({ password: 'two' }), lead)
  await control('abort', DB, lead)
  await core.submit(ROOT, 'thaw', {})
  await retry(DB, dba)
  t.deepEqual([state(), world.get(DB)?.['password']], ['paused', 'one'])
})

test('a dependent inherits only from the dependency that changed', async t => {
  const { apply, state, outputsJob, dba, lead } = await start(t)
  await apply(deploymentAt('/data/user', { password: 'one' }) + deploymentAt('/data/net', { id: 'a' }))
  await apply(database({ password: output('/data/user#password'), host: output('/data/net#id') }))
  await apply(deploymentAt('/data/user', { password: 'two' }), lead)
  t.deepEqual([state(), outputsJob()?.immediate], ['ready', 'urgent'])
  await apply(deploymentAt('/data/net', { id: 'b' }), dba)
  t.is(state(), 'paused')
})

test('a freeze holds the apply, and a role that is revoked meanwhile stops it', async t => {
  const { apply, core, settle, stack, world, lead } = await start(t)
  await core.submit(ROOT, 'freeze', { reason: 'incident' })
  await apply(database({ password: 'two' }), lead)
  await apply(shop('others'))
  await core.submit(ROOT, 'thaw', {})
  await settle()
  t.regex(stack(DB)?.trouble?.reason ?? '', /may still make urgent changes/)
  t.is(world.get(DB)?.['password'], 'one')
})

test('an unplanned change is not urgent without the right', async t => {
  const { apply, runner, outputsJob, dba } = await start(t)
  runner.amend = (_, result) =>
    result.is === 'planned' ? { result: { ...result, stableOutputs: ['password'] } } : {}
  await apply(database({ password: 'two' }), dba)
  t.is(outputsJob()?.immediate, undefined)
  t.regex(outputsJob()?.message ?? '', /^Not urgent/)
})

test('a replacement warns only if its outputs will wait', async t => {
  const { apply, runner, notes } = await start(t)
  runner.amend = (_, result) =>
    result.is === 'planned' ? { result: { ...result, stableOutputs: ['password', 'size'] } } : {}
  await apply(database({ size: 2 }))
  t.is(notes(), 'outputs: A change of host rolls out at the usual pace of web (policy eventual).')
  await apply(manifest('Group', { name: 'web' }, { sets: ['/shop/web'], policy: 'guarded' }))
  await apply(database({ size: 3 }))
  t.regex(notes(), /warning: The plan replaces a resource, but processes keep the old host/)
})

test('a note only counts a group that a viewer of the deployment may not see', async t => {
  const { apply, core, notes } = await start(t)
  await core.submit(SYSTEM, 'claim', { access: { strict: true, operators: null } })
  const spec = { sets: [DB], policy: 'eventual' }
  await apply(
    manifest('Group', { name: 'hidden', namespace: '/shop' }, spec) +
      manifest('Group', { name: 'open' }, spec),
  )
  await apply(database({ password: 'two' }))
  t.regex(notes(), /reach open, web and 1 more at once/)
})

test('a deletion withdraws urgent outputs at once', async t => {
  const { remove, control, notes, stack } = await start(t)
  await remove(DB)
  t.regex(notes(), /reach web at once/)
  await control('promote', DB)
  t.is(stack(DB), undefined)
})

test('forgetting a deployment is not urgent, and needs no right in its groups', async t => {
  const { forget, stack, dba } = await start(t)
  await forget(DB, dba)
  t.is(stack(DB), undefined)
})

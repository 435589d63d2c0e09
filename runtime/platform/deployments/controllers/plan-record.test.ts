import test, { type ExecutionContext } from 'ava'
import { configSetAddress } from '../../../../actors/domain/address.ts'
import { countChanges, type PlanNote } from '../../../../actors/domain/engine-plan.ts'
import { ROOT } from '../../../core/leader/core.test.kit.ts'
import { contextAt } from '../../../core/kernel/actor-record.ts'
import type { Task } from '../../../network/links/runner-protocol.ts'
import { openPart, sealPart } from '../../../lib/sealing/engine-state.ts'
import { manifest, output, startFakePlatform, runnerGroup, deploymentAt } from './fake-platform.test.kit.ts'
import { factsInput } from './record-progress.ts'

const DB = '/shop/db'
const forWeb = { for: ['web'] }

async function withGroup(t: ExecutionContext) {
  const platform = await startFakePlatform(t, undefined, ['script', 'terraform', 'helm'])
  await platform.apply(runnerGroup('web', '/shop/web'))
  const keys = () => contextAt(platform.core.leader.view, configSetAddress(DB))?.head.keys
  return { ...platform, keys, waitsFor: (path = DB) => platform.condition(path)?.waitsFor ?? '' }
}

function offer(choice: object): string {
  const engines = [{ runners: 'runners', ...choice }]
  return manifest('Offer', { name: 'thing' }, { form: { additionalProperties: true }, engines })
}

function stateOf(task: Task | undefined): string | undefined {
  return task?.state ? openPart(task.stateKeys, 'state', task.state)?.toString() : undefined
}

const tfstate = (serial: number, lineage = 'one') => JSON.stringify({ serial, lineage })

test('a note blocks a plan only if it needs approval', async t => {
  const { apply, runner, condition, waitsFor, control, applied } = await withGroup(t)
  const noting = (note: PlanNote) => {
    runner.amend = (_, result) => (result.is === 'planned' ? { result: { ...result, notes: [note] } } : {})
  }
  noting({ kind: 'warning', text: 'Deprecated.' })
  await apply(deploymentAt(DB))
  t.is(condition(DB)?.state, 'ready')
  noting({ kind: 'warning', text: 'A task may delete files.', needsApproval: true })
  await apply(deploymentAt(DB, { count: 2 }))
  t.regex(waitsFor(), /A task may delete files/)
  t.is(applied.length, 1)
  await control('promote', DB)
  t.is(applied.length, 2)
})

test('a plan that removes an output in use waits for approval', async t => {
  const { apply, runner, waitsFor, control, applied, keys } = await withGroup(t)
  runner.amend = ({ values }, result) =>
    result.is === 'planned' ? { result: { ...result, outputNames: Object.keys(values) } } : {}
  await apply(deploymentAt(DB, { host: 'a', port: 1 }, forWeb))
  await apply(deploymentAt(DB, { port: 1 }, forWeb))
  t.regex(waitsFor(), /removes outputs that a group uses: host\./)
  t.is(applied.length, 1)
  await control('promote', DB)
  t.is(keys(), 1)
})

test('an output that disappears unexpectedly stays in its group until a second plan is approved', async t => {
  const { apply, waitsFor, control, keys, condition } = await withGroup(t)
  await apply(deploymentAt(DB, { host: 'a', port: 1 }, forWeb) + deploymentAt('/shop/unused', { host: 'a' }))
  await apply(deploymentAt(DB, { port: 1 }, forWeb) + deploymentAt('/shop/unused'))
  t.is(condition('/shop/unused')?.state, 'ready')
  t.regex(waitsFor(), /removes outputs that a group uses: host\./)
  t.is(keys(), 2)
  await apply(deploymentAt(DB, { host: 'a', port: 1 }, forWeb))
  t.not(condition(DB)?.state, 'paused', 'the operation that restores the output needs no approval')
  await apply(deploymentAt(DB, { port: 1 }, forWeb))
  await control('promote', DB)
  t.deepEqual([condition(DB)?.state, keys()], ['ready', 1])
})

test('a rule sees unmasked resource addresses, and the journal does not', async t => {
  const { apply, runner, stack, condition, core } = await withGroup(t)
  const expression =
    "plan.changes.all(c, !c.address.contains('s3cret-a')) && plan.notes.all(n, n.kind != 'import')"
  await apply(
    manifest('Rule', { path: '/rules/keep' }, { expression, message: 'It stays.' }) +
      manifest('Namespace', { path: '/shop' }, { approvals: 0, rules: ['/rules/keep'] }),
  )
  runner.amend = ({ values, stateKeys, do: what }) => {
    const changes = [{ address: 'db-(sensitive)', action: 'add' }] as const
    const real = { changes: [{ address: `db-s3cret-${values['id'] as string}`, action: 'add' }] }
    const unmasked = sealPart(stateKeys, 'plan', Buffer.from(JSON.stringify(real)))
    const result = { is: 'planned', counts: countChanges(changes), changes, text: '', unmasked } as const
    return what === 'plan' ? { result } : {}
  }
  await apply(deploymentAt(DB, { id: 'a' }) + deploymentAt('/shop/other', { id: 'b' }))
  t.regex(stack(DB)?.trouble?.reason ?? '', /It stays/)
  t.is(condition('/shop/other')?.state, 'ready')
  const blob = await core.leader.getBlob(stack('/shop/other')?.plan?.digest as never)
  t.false(Buffer.from(blob ?? 's3cret').includes('s3cret'))
})

test('--replace waits for approval, is not drift, and applies to one operation', async t => {
  const { apply, order, waitsFor, control, retry, tasks, condition, dispatcher, stack } = await withGroup(t)
  await apply(offer({ terraform: '/m' }) + deploymentAt(DB))
  await order(deploymentAt(DB), { replace: ['db.main'] })
  t.regex(waitsFor(), /--replace db\.main/)
  await control('promote', DB)
  t.like(tasks.at(-1), { do: 'apply', flags: { replace: ['db.main'] } })
  await dispatcher().checkDrift(stack(DB) as never, 'daily')
  await retry(DB)
  t.deepEqual(
    tasks.slice(-3).map(task => task.flags),
    [undefined, undefined, undefined],
  )
  t.is(condition(DB)?.state, 'ready')
  await t.throwsAsync(order(deploymentAt(DB), { forceConflicts: true }), { message: /works with helm/ })
})

test('an adoption persists until it succeeds, and waits for approval if it would change anything', async t => {
  const { apply, order, tasks, waitsFor, control } = await withGroup(t)
  await apply(offer({ helm: '/chart' }))
  await order(deploymentAt(DB, { fail: 'plan' }), { adopt: 'legacy' })
  await apply(deploymentAt(DB))
  t.like(tasks.at(-1), { flags: { adopt: 'legacy' } })
  t.regex(waitsFor(), /changes the infrastructure that it adopts/)
  await control('promote', DB)
  await t.throwsAsync(order(deploymentAt(DB), { adopt: 'other' }), { message: /has a Helm release already/ })
})

test('an initial state survives a failed operation and never overwrites a newer one', async t => {
  const { apply, order, tasks, runner, retry, control, waitsFor } = await withGroup(t)
  await apply(offer({ terraform: '/m' }))
  await t.throwsAsync(order(deploymentAt(DB), { state: Buffer.from('{}') }), {
    message: /not a Terraform state/,
  })
  await order(deploymentAt(DB, { fail: 'plan' }), { state: Buffer.from(tfstate(1)) })
  await apply(deploymentAt(DB, { fail: 'plan', count: 1 }))
  t.is(stateOf(tasks.at(-1)), tfstate(1))
  await apply(deploymentAt(DB))
  t.regex(waitsFor(), /changes the infrastructure that it adopts/)
  runner.amend = task =>
    task.do === 'apply' ? { state: sealPart(task.stateKeys, 'state', Buffer.from(tfstate(3))) } : {}
  await order(deploymentAt(DB, { fail: 'apply' }), { state: Buffer.from(tfstate(2)) })
  await control('promote', DB)
  await retry(DB)
  t.is(stateOf(tasks.findLast(task => task.do === 'plan')), tfstate(3))
  await t.throwsAsync(order(deploymentAt(DB), { state: Buffer.from(tfstate(4)) }), {
    message: /konor state push/,
  })
})

test("a state push applies nothing, needs its Namespace's approvals and advances the lease", async t => {
  const { apply, push, control, member, stack, applied, tasks, retry, waitsFor } = await withGroup(t)
  await apply(deploymentAt(DB))
  const roles = { editor: ['editors'], publisher: ['publishers'] }
  await apply(manifest('Namespace', { path: '/shop' }, { approvals: 1, roles }))
  const [editor, ada, bob] = [
    await member('eve', 'editors'),
    await member('ada', 'publishers'),
    await member('bob', 'publishers'),
  ]
  await t.throwsAsync(push(DB, 'new', editor), { code: 'KONOR_ENGINE_DENIED' })
  await push(DB, 'new', ada)
  t.like(tasks.at(-1), { do: 'preview', lease: 1 })
  t.regex(waitsFor(), /approval 1 of 1.*replace the engine state/)
  await t.throwsAsync(control('promote', DB, ada), { code: 'KONOR_REQUEST_OWN' })
  t.is(stack(DB)?.state, null)
  await control('promote', DB, bob)
  t.is(applied.length, 1)
  await retry(DB)
  const plan = tasks.findLast(task => task.do === 'plan')
  t.deepEqual([stateOf(plan), plan?.lease], ['new', 2])
})

test('an unreadable state is not pushed, and an older one waits for approval', async t => {
  const { apply, push, runner, stack, condition, waitsFor, control } = await withGroup(t)
  await apply(offer({ terraform: '/m' }) + deploymentAt(DB))
  await push(DB, tfstate(5))
  const before = stack(DB)?.state
  await push(DB, tfstate(4))
  t.regex(waitsFor(), /serial 4\) is older/)
  await push(DB, JSON.stringify({ serial: 5, lineage: 'one', resources: [] }))
  t.regex(waitsFor(), /same serial/)
  await push(DB, tfstate(6, 'other'))
  t.regex(waitsFor(), /different lineage/)
  await control('abort', DB)
  runner.amend = () => ({ result: { is: 'failed', diagnostics: [{ summary: 'Invalid state' }] } })
  await push(DB, tfstate(7))
  t.deepEqual([condition(DB)?.state, stack(DB)?.state], ['ready', before])
})

test('fixed values reach the engine and cannot be overridden', async t => {
  const { apply, tasks } = await withGroup(t)
  await apply(offer({ script: '/m', values: { tier: 'prod', server: { backups: true } } }))
  await apply(deploymentAt(DB, { server: { size: 2 } }))
  t.deepEqual(tasks.at(-1)?.values, { tier: 'prod', server: { size: 2, backups: true } })
  await t.throwsAsync(apply(deploymentAt(DB, { server: { backups: false } })), {
    message: /fixed value for server\.backups/,
  })
})

test("a runner without the offer's binary gets no task", async t => {
  const { apply, tasks, waitsFor } = await withGroup(t)
  await apply(offer({ terraform: '/m', binary: 'tofu' }) + deploymentAt(DB))
  t.deepEqual(tasks, [])
  t.regex(waitsFor(), /needs tofu/)
})

test('an automatic change shows that its preceding drift check failed', async t => {
  const { apply, runner, stack, condition } = await withGroup(t)
  await apply(deploymentAt('/shop/net', { id: 1 }) + deploymentAt(DB, { net: output('/shop/net#id') }))
  runner.amend = task =>
    task.do === 'preview' ? { result: { is: 'failed', diagnostics: [{ summary: 'bad password' }] } } : {}
  await apply(deploymentAt('/shop/net', { id: 2 }))
  t.is(condition(DB)?.state, 'ready')
  t.regex(
    stack(DB)?.plan?.notes?.[0]?.text ?? '',
    /drift check before this automatic change failed.*bad password/,
  )
})

test('an automatic change of outputs that reach a protected group waits for an operator', async t => {
  const { apply, member, control, waitsFor, condition } = await withGroup(t)
  await apply(manifest('Namespace', { path: '/shop' }, { approvals: 0, roles: { publisher: ['shop'] } }))
  const shop = await member('ada', 'shop')
  await apply(deploymentAt('/shop/net', { id: 1 }) + deploymentAt(DB, { net: output('/shop/net#id') }), shop)
  await apply(
    manifest('Namespace', { path: '/bank' }, { approvals: 1 }) +
      manifest('ConfigSet', { path: '/bank/app' }, { entries: {} }) +
      manifest('Group', { name: 'bank' }, { sets: [DB, '/bank/app'], policy: 'eventual' }),
  )
  await apply(deploymentAt('/shop/net', { id: 2 }), shop)
  t.regex(waitsFor(), /Only an operator can promote/)
  await t.throwsAsync(control('promote', DB, shop), { code: 'KONOR_REQUEST_NEEDED' })
  await control('promote', DB, ROOT)
  t.is(condition(DB)?.state, 'ready')
})

test('an error that suggests a flag does not also suggest a retry', async t => {
  const { apply, runner, waitsFor } = await withGroup(t)
  runner.amend = () => ({
    result: { is: 'failed', diagnostics: [{ summary: 'Order with --force-conflicts' }] },
  })
  await apply(deploymentAt(DB))
  t.regex(waitsFor(), /--force-conflicts$/)
})

test('after a push, a retry continues a failed deletion', async t => {
  const { apply, remove, control, push, retry, runner, stack } = await withGroup(t)
  await apply(deploymentAt(DB))
  runner.amend = task =>
    task.do === 'apply' ? { result: { is: 'failed', diagnostics: [{ summary: 'locked' }] } } : {}
  await remove(DB)
  await control('promote', DB)
  await push(DB, 'edited')
  await retry(DB)
  t.is(stack(DB)?.order?.to, 'destroy')
})

test('an output that is predicted but missing does not cause a planning loop', async t => {
  const { apply, runner, waitsFor, applied } = await withGroup(t)
  await apply(deploymentAt(DB, { host: 'a' }, forWeb))
  runner.amend = (_, result) =>
    result.is === 'planned' ? { result: { ...result, outputNames: ['host'] } } : {}
  await apply(deploymentAt(DB, {}, forWeb))
  t.regex(waitsFor(), /removes outputs/)
  t.is(applied.length, 2)
})

test('a rule against destroys also forbids removing a resource from the state', async t => {
  const { apply, runner, stack } = await withGroup(t)
  await apply(
    manifest('Rule', { path: '/rules/keep' }, { expression: 'plan.destroy == 0', message: 'It stays.' }) +
      manifest('Namespace', { path: '/shop' }, { approvals: 0, rules: ['/rules/keep'] }),
  )
  const notes = [{ kind: 'forget', address: 'db', text: '', needsApproval: true }] as const
  runner.amend = (_, result) => (result.is === 'planned' ? { result: { ...result, notes } } : {})
  await apply(deploymentAt(DB))
  t.regex(stack(DB)?.trouble?.reason ?? '', /It stays/)
})

test('a plan under a later lease waits while the newest state exists only on a runner', async t => {
  const { apply, runner, waitsFor, core, stack, stall } = await withGroup(t)
  runner.amend = task =>
    task.do === 'apply'
      ? { isStateTooLarge: true, result: { is: 'failed', diagnostics: [{ summary: 'large' }] } }
      : {}
  await apply(deploymentAt(DB))
  runner.amend = () => ({})
  const resume = stall(DB)
  await apply(deploymentAt(DB, { count: 1 }))
  const events = ['r2', 'r1'].map(node => ({ type: 'ASSIGN', node, groups: ['runners'] }) as const)
  await core.leader.submit(() => ({
    input: factsInput({ path: DB, task: stack(DB)?.task?.id ?? null, events }),
  }))
  await resume()
  t.regex(waitsFor(), /outdated state.*state\.lease-1/)
})

test('a runner learns whether the offer has an applied deployment', async t => {
  const { apply, tasks } = await withGroup(t)
  await apply(deploymentAt(DB))
  await apply(deploymentAt('/shop/second'))
  t.deepEqual(
    tasks.filter(task => task.do === 'plan').map(task => task.isOfferUnused),
    [true, undefined],
  )
})

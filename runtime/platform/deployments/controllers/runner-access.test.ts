import test, { type ExecutionContext } from 'ava'
import { prepareApply } from '../../../core/leader/prepare/prepare-apply.ts'
import { parseManifests } from '../../../core/manifest/parse-manifests.ts'
import { DOCUMENT_VERSIONS_KEPT_MAX } from '../../../../actors/document/statechart.ts'
import { deploymentStateAddress } from '../../../../actors/domain/addresses.ts'
import type { Caller } from '../../../core/contract/caller.ts'
import { ROOT } from '../../../core/leader/core.test.kit.ts'
import { contextAt } from '../../../core/kernel/actor-record.ts'
import type { LongMessages } from '../../../network/links/long-messages.ts'
import { decodeToRunner, encodeRunnerMessage } from '../../../network/links/runner-protocol.ts'
import { manifest, output, startFakePlatform, runnerGroup, deploymentAt } from './fake-platform.test.kit.ts'

function namespace(path: string, team: string): string {
  return manifest('Namespace', { path }, { approvals: 0, roles: { admin: [team] } })
}

function offer(runners: string | undefined, about = ''): string {
  const form = { additionalProperties: true }
  return manifest('Offer', { name: 'db' }, { about, form, engines: [{ script: '/db', runners }] })
}

function order(path = '/bank/db', more: object = {}): string {
  return manifest('Deployment', { path }, { uses: 'db', ...more })
}

async function twoTeams(t: ExecutionContext) {
  const platform = await startFakePlatform(t)
  const { core, apply, member, settle } = platform
  await apply(namespace('/bank', 'bank') + namespace('/shop', 'shop'))
  return {
    ...platform,
    bank: await member('bank', 'bank'),
    shop: await member('shop', 'shop'),
    waitsFor: (path = '/bank/db') => platform.condition(path)?.waitsFor ?? '',
    async deleteGroup(group: string): Promise<void> {
      await core.deleteGroup(group)
      await settle()
    },
    /** Joins and connects a runner that never responds. Returns the paths of the tasks that it receives. */
    async runner(by: Caller, group: string, node: string): Promise<readonly string[]> {
      const paths: string[] = []
      const send = (_: string, make: () => Uint8Array): void => {
        const message = decodeToRunner(make())
        if (message.t === 'task') paths.push(message.task.path)
      }
      await core.joinAs(by, group, node)
      const hello = encodeRunnerMessage({ t: 'engines', engines: ['script'] })
      platform.dispatcher().onMessage(node, { send } as unknown as LongMessages, hello)
      await settle()
      return paths
    },
  }
}

test('a stored offer without runners sends no node the tasks or outputs of a Namespace', async t => {
  const { core, apply, tasks, waitsFor, condition, dispatcher, stack } = await twoTeams(t)
  // Without its hooks, central stores the offer as an earlier release did.
  await core.leader.submit(({ registry, ...preparation }) =>
    prepareApply(
      { ...preparation, registry: { ...registry, applyHooks: [] } },
      core.request('apply', {}, ROOT),
      parseManifests([{ file: 'offer', text: offer(undefined) }], registry.kinds),
    ),
  )
  await t.throwsAsync(apply(offer(undefined, 'a new version')), {
    message: /has no spec.engines\[0\].runners/,
  })
  await apply(offer(undefined) + deploymentAt('/bank/source', { password: 'secret' }))
  await apply(
    order() + order('/outside', { with: { note: output('/bank/source#password') } }) + order('/plain'),
  )
  t.deepEqual([...new Set(tasks.map(({ path }) => path))], ['/bank/source', '/plain'])
  for (const path of ['/bank/db', '/outside']) {
    t.regex(waitsFor(path), /names no runners.*spec\.version/)
    t.true(condition(path)?.needsPerson)
  }
  const preview = await dispatcher().preview(
    '/bank/db',
    stack('/bank/db')?.declared as never,
    {},
    async () => undefined,
  )
  t.regex(JSON.stringify(preview), /names no runners/)

  await apply(offer('runners') + order('/bank/db', { version: 2 }))
  t.is(condition('/bank/db')?.state, 'ready')
})

test('in an open group, only the nodes that an operator added receive tasks', async t => {
  const { apply, runner, shop, waitsFor } = await twoTeams(t)
  await apply(runnerGroup('open', '/open') + offer('open'))
  const stranger = await runner(shop, 'open', 'stranger')
  await apply(order())
  t.regex(waitsFor(), /operator's token.*put its ConfigSet in a Namespace/)
  t.deepEqual(await runner(ROOT, 'open', 'trusted'), ['/bank/db'])
  t.deepEqual(stranger, [])
})

test('a Namespace in which everyone publishes does not close a group', async t => {
  const { apply, runner, shop } = await twoTeams(t)
  await apply(namespace('/commons', 'everyone') + runnerGroup('open', '/commons') + offer('open') + order())
  t.deepEqual(await runner(shop, 'open', 'stranger'), [])
})

test('a node that joined an open group stays untrusted after the group is closed', async t => {
  const { apply, runner, shop, bank, waitsFor } = await twoTeams(t)
  await apply(runnerGroup('pool', '/pool') + offer('pool'))
  const stranger = await runner(shop, 'pool', 'stranger')
  await apply(namespace('/pool', 'bank') + order())
  t.regex(waitsFor(), /need a new token/)
  t.deepEqual(await runner(bank, 'pool', 'trusted'), ['/bank/db'])
  t.deepEqual(stranger, [])
})

test('a team that claims an open runner group receives no tasks through it', async t => {
  const { apply, runner, shop, waitsFor } = await twoTeams(t)
  await apply(runnerGroup('pool', '/pool') + offer('pool'))
  await apply(runnerGroup('pool', '/shop/pool'), shop)
  await apply(order())
  t.deepEqual(await runner(shop, 'pool', 'stranger'), [])
  t.regex(waitsFor(), /took that group over/)
})

test('a recreated runner group receives no tasks for an older offer version', async t => {
  const { apply, runner, shop, waitsFor, deleteGroup } = await twoTeams(t)
  await apply(runnerGroup('pool', '/bank/pool') + offer('pool'))
  await apply(offer('runners'))
  await deleteGroup('pool')
  await apply(runnerGroup('pool', '/shop/pool'), shop)
  await apply(order('/bank/db', { version: 1 }))
  t.deepEqual(await runner(shop, 'pool', 'stranger'), [])
  t.deepEqual(await runner(ROOT, 'pool', 'added-for-the-shop'), [])
  t.regex(waitsFor(), /group pool was deleted after version 1/)
})

test('a deployment keeps its runners after its offer version is no longer retained', async t => {
  const { apply, core, condition } = await twoTeams(t)
  await apply(offer('runners') + order())
  for (let count = 0; count < DOCUMENT_VERSIONS_KEPT_MAX; count++)
    await core.apply(offer('runners', `edit ${count}`), {}, ROOT)
  await apply(order('/bank/db', { with: { note: 1 } }))
  t.is(condition('/bank/db')?.state, 'ready')
  t.like(contextAt(core.leader.view, deploymentStateAddress('/bank/db'))?.applied, {
    offer: { version: 1 },
    values: { note: 1 },
  })
})

test("a machine that takes a removed runner's name does not receive its apply", async t => {
  const { apply, core, runner, shop, stall, control, stack, unlink } = await twoTeams(t)
  await apply(runnerGroup('shop', '/shop/app') + deploymentAt('/bank/db', { size: 1 }))
  await apply(deploymentAt('/bank/db', { size: 2 }))
  stall('/bank/db')
  await control('promote', '/bank/db')
  t.like(stack('/bank/db')?.task, { do: 'apply', isAssigned: true })
  unlink()
  await core.submit(ROOT, 'remove-node', { node: 'r1' })
  t.deepEqual(await runner(shop, 'shop', 'r1'), [])
})

import test, { type ExecutionContext } from 'ava'
import { DOCUMENT_VERSIONS_KEPT_MAX } from '../../../../actors/document/chart.ts'
import { stackAddress } from '../../../../actors/vocabulary/addresses.ts'
import type { Caller } from '../../../core/contract/caller.ts'
import { FIRST } from '../../../core/leader/engine.test.kit.ts'
import { contextAt } from '../../../core/kernel/actor-record.ts'
import type { LongMessages } from '../../../network/links/long-messages.ts'
import { decodeToRunner, encodeRunnerMessage } from '../../../network/links/runner-protocol.ts'
import { manifest, output, playedPlatform, runnerGroup, thing } from './played-platform.test.kit.ts'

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
  const platform = await playedPlatform(t)
  const { engine, apply, member, settle } = platform
  await apply(namespace('/bank', 'bank') + namespace('/shop', 'shop'))
  return {
    ...platform,
    bank: await member('bank', 'bank'),
    shop: await member('shop', 'shop'),
    waitsFor: (path = '/bank/db') => platform.condition(path)?.waitsFor ?? '',
    async deleteGroup(group: string): Promise<void> {
      await engine.deleteGroup(group)
      await settle()
    },
    /** Joins and links a runner that never answers. Returns the paths of the tasks that it receives. */
    async runner(by: Caller, group: string, node: string): Promise<readonly string[]> {
      const paths: string[] = []
      const send = (_: string, make: () => Uint8Array): void => {
        const message = decodeToRunner(make())
        if (message.t === 'task') paths.push(message.task.path)
      }
      await engine.joinAs(by, group, node)
      const hello = encodeRunnerMessage({ t: 'engines', engines: ['script'] })
      platform.dispatcher().heard(node, { send } as unknown as LongMessages, hello)
      await settle()
      return paths
    },
  }
}

test('an offer without runners gives no node the work or the outputs of a Namespace', async t => {
  const { apply, tasks, waitsFor, condition, dispatcher, stack } = await twoTeams(t)
  await apply(offer(undefined) + thing('/bank/source', { password: 'secret' }))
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

test('in a group that any key can join, only the nodes that an operator added get the work', async t => {
  const { apply, runner, shop, waitsFor } = await twoTeams(t)
  await apply(runnerGroup('open', '/open') + offer('open'))
  const stranger = await runner(shop, 'open', 'stranger')
  await apply(order())
  t.regex(waitsFor(), /operator's token.*put its ConfigSet in a Namespace/)
  t.deepEqual(await runner(FIRST, 'open', 'trusted'), ['/bank/db'])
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

test('a team that makes an open runner group its own gets no work through it', async t => {
  const { apply, runner, shop, waitsFor } = await twoTeams(t)
  await apply(runnerGroup('pool', '/pool') + offer('pool'))
  await apply(runnerGroup('pool', '/shop/pool'), shop)
  await apply(order())
  t.deepEqual(await runner(shop, 'pool', 'stranger'), [])
  t.regex(waitsFor(), /took that group over/)
})

test('a later group with the name of a runner group gets no work of an older offer version', async t => {
  const { apply, runner, shop, waitsFor, deleteGroup } = await twoTeams(t)
  await apply(runnerGroup('pool', '/bank/pool') + offer('pool'))
  await apply(offer('runners'))
  await deleteGroup('pool')
  await apply(runnerGroup('pool', '/shop/pool'), shop)
  await apply(order('/bank/db', { version: 1 }))
  t.deepEqual(await runner(shop, 'pool', 'stranger'), [])
  t.deepEqual(await runner(FIRST, 'pool', 'added-for-the-shop'), [])
  t.regex(waitsFor(), /group pool was deleted after version 1/)
})

test('a deployment keeps its runners after the offer has dropped its version', async t => {
  const { apply, engine, condition } = await twoTeams(t)
  await apply(offer('runners') + order())
  for (let count = 0; count < DOCUMENT_VERSIONS_KEPT_MAX; count++)
    await engine.apply(offer('runners', `edit ${count}`), {}, FIRST)
  await apply(order('/bank/db', { with: { note: 1 } }))
  t.is(condition('/bank/db')?.state, 'ready')
  t.like(contextAt(engine.leader.view, stackAddress('/bank/db'))?.applied, {
    offer: { version: 1 },
    values: { note: 1 },
  })
})

test('a machine that takes the name of a removed runner does not get its apply', async t => {
  const { apply, engine, runner, shop, stall, steer, stack, unlink } = await twoTeams(t)
  await apply(runnerGroup('shop', '/shop/app') + thing('/bank/db', { size: 1 }))
  await apply(thing('/bank/db', { size: 2 }))
  stall('/bank/db')
  await steer('promote', '/bank/db')
  t.like(stack('/bank/db')?.task, { do: 'apply', isAssigned: true })
  unlink()
  await engine.submit(FIRST, 'remove-node', { node: 'r1' })
  t.deepEqual(await runner(shop, 'shop', 'r1'), [])
})

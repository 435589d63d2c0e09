import test from 'ava'
import { pollUntil } from '../../../simulations/kit/poll-until.test.kit.ts'
import { DENIED, type Member, outcome, twoTeams } from '../../core/governance/two-teams.test.kit.ts'

test('a group and a job offer only the actions that the caller may take', async t => {
  const { root, shop, bank } = await twoTeams(t, [
    'ConfigSet /shop/base { entries: { a: 1 } }',
    'Group staging { sets: [/shop/base], policy: eventual }',
    // The bank sees the group through this layer.
    'Namespace /common { approvals: 0, roles: { viewer: [bank-admin], publisher: [shop-publisher] } }',
    'ConfigSet /common { entries: {} }',
    'Group prod { sets: [/common, /shop/base], policy: eventual, after: { groups: [staging], soak: 2h } }',
  ])
  const statusFor = async ({ ask }: Member) => (await ask('GET', 'groups/prod')).body.statuses[0]
  const { body: job } = await root.ask('PUT', 'config/shop/base/a', { value: 2 }, { prefer: 'wait=0' })
  await pollUntil('the change soaks', async () => (await statusFor(root)).phase === 'soaking')
  t.deepEqual((await statusFor(shop.publisher)).actions, ['skip-wait', 'undo', 'abort'])
  const foreign = await statusFor(bank.admin)
  t.deepEqual([foreign.phase, foreign.actions], ['soaking', []])
  t.notRegex(foreign.reason, /staging/)
  const { body: overview } = await bank.admin.ask('GET', 'overview')
  t.deepEqual(overview.groups.items[0].statuses, [foreign])
  t.deepEqual(overview.jobs.items, [{ id: job.id, group: overview.groups.items[0], status: foreign }])
  for (const member of [shop.editor, shop.publisher, bank.admin]) {
    const expected = (await statusFor(member)).actions.includes('undo') ? 'ok' : DENIED
    t.is(outcome(await member.ask('POST', `jobs/${job.id}/undo?dryRun=true`)), expected)
  }
  const deniedFor = async ({ ask }: Member) => (await ask('GET', `jobs/${job.id}`)).body.denied
  t.deepEqual(await deniedFor(bank.admin), ['undo', 'cancel', 'retry'])
  t.is(await deniedFor(shop.publisher), undefined)
})

test('ignoring requests needs the right to promote, and the job and the audit log mark it', async t => {
  const { root, shop, bank } = await twoTeams(t, [
    'ConfigSet /shop/base { entries: { a: 1 } }',
    'Group prod { sets: [/shop/base], policy: guarded }',
  ])
  const retry = 'groups/prod/rollout/retry?ignoreRequests=true'
  for (const { ask } of [shop.editor, bank.admin])
    for (const route of [retry, 'groups/prod/rollout/promote'])
      t.is(outcome(await ask('POST', route)), DENIED)
  const { body: job } = await shop.publisher.ask('POST', retry)
  t.true(job.ignoreRequests)
  const { body: audit } = await root.ask('GET', 'audit?action=rollout.retry')
  t.like(
    audit.items.find((one: { outcome: string }) => one.outcome === 'accepted'),
    { detail: { job: job.id, ignoreRequests: true } },
  )
})

test('a write that ignores requests needs that right too, also in a dry run', async t => {
  const { root, shop } = await twoTeams(t, [
    'ConfigSet /shop/base { entries: { a: 1 } }',
    'Group prod { sets: [/shop/base], policy: guarded }',
  ])
  const manifest = { apiVersion: 'konorkestra/v1', kind: 'ConfigSet', metadata: { path: '/shop/base' } }
  const writes = [
    ['PUT', 'config/shop/base/b?ignoreRequests=true', { value: 2 }],
    ['DELETE', 'config/shop/base/b?ignoreRequests=true', undefined],
    ['PATCH', 'config/shop/base/?ignoreRequests=true', { set: { a: 2 } }],
    ['POST', 'apply?ignoreRequests=true', [{ ...manifest, spec: { entries: { a: 3 } } }]],
  ] as const
  for (const [method, route, body] of writes) {
    t.is(outcome(await shop.editor.ask(method, route, body)), DENIED, route)
    if (method === 'PATCH' || method === 'POST') {
      t.is(outcome(await shop.editor.ask(method, `${route}&dryRun=true`, body)), DENIED)
      t.is(outcome(await shop.publisher.ask(method, `${route}&dryRun=true`, body)), 'ok')
    }
    const { body: job } = await shop.publisher.ask(method, route, body, { prefer: 'wait=0' })
    t.true(job.ignoreRequests, route)
    const { body: audit } = await root.ask('GET', 'audit')
    t.like(
      audit.items.find((one: { detail?: { job?: string } }) => one.detail?.job === job.id),
      { detail: { ignoreRequests: true } },
    )
  }
  t.is(outcome(await shop.editor.ask('PUT', 'config/shop/base/c', { value: 1 }, { prefer: 'wait=0' })), 'ok')
})

import test, { type ExecutionContext } from 'ava'
import { type ApiCall, manifests, startTestCentral } from '../../../simulations/kit/central.test.kit.ts'

const apply = (ask: ApiCall, ...lines: readonly string[]) =>
  ask('POST', 'apply', manifests(...lines), { prefer: 'wait=30' })
const layering = (sets: string): string => `Group web {sets: [${sets}], policy: eventual}`

/** The group `web` layers one ConfigSet of the shop and one of the bank. */
async function twoTeams(t: ExecutionContext) {
  const { root, person } = await startTestCentral(t)
  const shop = await person('ana', 'shop')
  await apply(
    root,
    'ConfigSet /shop/app {entries: {a: 1}}',
    'ConfigSet /bank/db {entries: {host: vault}}',
    layering('/shop/app, /bank/db'),
    'Namespace /shop {approvals: 0, roles: {admin: [shop]}}',
    'Namespace /bank {approvals: 0, roles: {admin: [bank]}}',
  )
  return { root, shop }
}

test("a rollback to a revision with another team's path requires a role at that path", async t => {
  const { root, shop } = await twoTeams(t)
  await apply(root, layering('/shop/app'))
  for (const body of [{}, { to: 1 }])
    t.like(await shop('POST', 'groups/web/rollback', body), { status: 403 }, JSON.stringify(body))
  await apply(shop, 'ConfigSet /shop/app {entries: {a: 2}}')
  t.is((await shop('POST', 'groups/web/rollback', {})).status, 202)
})

test("creating a token for a group that still runs another team's path requires a role there", async t => {
  const { root, shop } = await twoTeams(t)
  await apply(root, layering('/shop/app'))
  const { id } = (await shop('POST', 'tokens', { group: 'web' })).body
  t.is(typeof id, 'string')
  await root('POST', 'groups/web/rollback', {}, { prefer: 'wait=30' })

  const refused = await shop('POST', 'tokens', { group: 'web' })
  t.is(refused.status, 403)
  t.regex(refused.body.detail, /web still runs .*\/bank\/db/)
  t.true((await shop('DELETE', `tokens/${id}`)).status < 300)
})

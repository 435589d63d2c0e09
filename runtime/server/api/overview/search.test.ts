import test from 'ava'
import type { NeedsView, SearchView } from '../../../core/contract/overview-views.ts'
import { type ApiCall, manifests, startTestCentral } from '../../../../simulations/kit/central.test.kit.ts'

async function found(ask: ApiCall, text: string, more = ''): Promise<readonly string[]> {
  const { items } = (await ask('GET', `search?search=${encodeURIComponent(text)}${more}`)).body as SearchView
  return items.map(({ kind, name, detail }) => `${kind} ${name}${kind === 'key' ? `=${detail}` : ''}`)
}

async function needed(ask: ApiCall): Promise<readonly string[]> {
  return ((await ask('GET', 'needs')).body as NeedsView).items.map(({ kind }) => kind)
}

test('search and needs return only what each reader may see, and no secrets', async t => {
  const { root, person } = await startTestCentral(t)
  const [ana, ada, ben] = [await person('ana', 'a'), await person('ada', 'a'), await person('ben', 'b')]
  const apply = (...lines: string[]) => root('POST', 'apply', manifests(...lines), { prefer: 'wait=60' })
  const { body: job } = await apply(
    'ConfigSet /a/shop {entries: {host: okapi.example, db-password: okapi-4711}}',
    'ConfigSet /open {entries: {a-okapi: 1, b-okapi: 2, okapi: 3}}',
  )
  await apply(
    'Namespace /a {approvals: 1, roles: {admin: [a]}}',
    'Namespace /open {approvals: 0, roles: {viewer: [everyone]}}',
  )
  const seal = { changes: [{ path: '/open', set: { greeting: 'zebra' }, seal: ['greeting'] }], submit: true }
  const { body: request } = await root('POST', 'requests', seal)
  await root('POST', `requests/${request.id}/publish`, {}, { prefer: 'wait=60' })
  t.truthy((await root('GET', 'config/open/greeting')).body.value.$sealed)

  t.deepEqual(await found(ana, 'OKAPI shop'), ['key host=okapi.example'])
  t.deepEqual(await found(ana, 'db-password'), ['key db-password=undefined'])
  t.deepEqual(await found(ana, 'greeting'), ['key greeting=undefined'])
  for (const secret of ['4711', 'zebra', '$sealed']) t.deepEqual(await found(root, secret), [])
  t.deepEqual(await found(ben, 'shop'), [])
  t.like((await ben('GET', 'search?search=okapi')).body, { counts: { key: 3 } })
  t.deepEqual(await found(ben, 'okapi', '&limit=1'), ['key okapi=3'])
  t.is((await found(ada, 'ada'))[0], 'person key/ada')
  t.false((await found(ben, 'ada')).includes('person key/ada'))
  t.deepEqual(await found(root, job.id), [`job ${job.id}`])
  t.deepEqual(await found(root, 'greeting', `&at=${job.index.split('-')[1]}`), [])

  await ana('POST', 'requests', { changes: [{ path: '/a/shop', set: { host: 'x' } }], submit: true })
  t.deepEqual(await Promise.all([ana, ada, ben].map(needed)), [[], ['request-to-review'], []])
})

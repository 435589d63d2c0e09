import test from 'ava'
import { type ApiCall, manifests, startTestCentral } from '../../../simulations/kit/central.test.kit.ts'

const NAMESPACE = 'Namespace /app { approvals: 2, roles: { editor: [devs], publisher: [ops] } }'

async function app(t: Parameters<typeof startTestCentral>[0]) {
  const { root, person } = await startTestCentral(t)
  const people = {
    root,
    person,
    ana: await person('ana', 'devs', 'ops'),
    bo: await person('bo', 'ops'),
    cy: await person('cy', 'ops'),
    di: await person('di', 'devs'),
  }
  await root(
    'POST',
    'apply',
    manifests(
      'ConfigSet /app { entries: { limit: 1, old: true } }',
      'Group web { sets: [/app], policy: eventual }',
      NAMESPACE,
    ),
  )
  const ask = async (by: ApiCall, set: object, submit = true): Promise<string> =>
    (await by('POST', 'requests', { title: 'more', changes: [{ path: '/app', set }], submit })).body['id']
  return { ...people, ask }
}

test('a change request can be published once enough other users approve its plan', async t => {
  const { root, ana, bo, cy, ask } = await app(t)
  const id = await ask(ana, { limit: 2 })
  t.like(await ana('POST', `requests/${id}/approve`), { status: 403, body: { code: 'KONOR_REQUEST_OWN' } })
  t.is((await ana('POST', `requests/${id}/publish`)).status, 409)
  const once = await bo('POST', `requests/${id}/approve`)
  t.like(once.body, { state: 'pending-review', needed: 2, author: 'key/ana' })
  t.is((await bo('POST', `requests/${id}/approve`)).body['approvals'].length, 1)
  const twice = await cy('POST', `requests/${id}/approve`, { digest: once.body['plan'].digest })
  t.like(twice.body, { state: 'approved' })
  t.is((await ana('GET', 'config/app/limit')).body['value'], 1)
  const published = await ana('POST', `requests/${id}/publish`, { reason: 'for the sale' })
  t.like(published.body, { state: 'published', reason: 'for the sale' })
  t.is((await ana('GET', 'config/app/limit')).body['value'], 2)
  t.is((await root('GET', `jobs/${published.body['job']}`)).status, 200)
  t.is((await bo('POST', `requests/${id}/reject`)).status, 409)
})

test('a change request accepts manifests as large as an apply does', async t => {
  const { root } = await app(t)
  const entries = JSON.stringify({ text: 'x'.repeat(2 * 1024 * 1024) })
  const documents = manifests(`ConfigSet /apart { entries: ${entries} }`)
  const { status, body } = await root('POST', 'requests', { documents, submit: true })
  t.like({ status, body }, { status: 201, body: { documents, problems: [] } })
  t.is((await root('GET', 'requests')).body['items'][0].documents, undefined)
  t.like((await root('POST', `requests/${body.id}/publish`)).body, { state: 'published' })
})

test('a step can be retried with an idempotency key after a lost response', async t => {
  const { ana, bo } = await app(t)
  const twice = async (by: ApiCall, method: string, path: string, body?: object) => {
    const key = { 'idempotency-key': `${method} ${path}`.replaceAll(' ', '-') }
    const first = await by(method, path, body, key)
    t.deepEqual(await by(method, path, body, key), first, path)
    return first
  }
  const changes = [{ path: '/app', set: { limit: 2 } }]
  const { status, body } = await twice(ana, 'POST', 'requests', { changes, submit: true })
  t.like({ status, body }, { status: 201, body: { state: 'pending-review' } })
  const rejected = await twice(bo, 'POST', `requests/${body.id}/reject`, { reason: 'too much' })
  t.like(rejected, { status: 200, body: { state: 'rejected' } })
  t.is((await twice(ana, 'POST', `requests/${body.id}/submit`)).status, 200)
  t.is((await twice(ana, 'POST', `requests/${body.id}/withdraw`)).status, 200)
  t.is((await ana('POST', `requests/${body.id}/withdraw`)).status, 409)
})

test('an approval from a revoked key does not count, and other users can replace it', async t => {
  const { root, person, ana, bo, cy, ask } = await app(t)
  const id = await ask(ana, { limit: 2 })
  await bo('POST', `requests/${id}/approve`)
  t.like((await cy('POST', `requests/${id}/approve`)).body, { state: 'approved' })
  await root('DELETE', 'keys/bo')
  t.regex((await ana('POST', `requests/${id}/publish`)).body.detail, /1 of 2 approvals/)
  const seen = (await ana('GET', `requests/${id}`)).body
  t.regex(seen.unless.publish, /1 of 2 approvals/)
  const ed = await person('ed', 'ops')
  t.is((await ed('GET', `requests/${id}`)).body.unless.approve, undefined)
  t.like(await ed('POST', `requests/${id}/approve`), { status: 200, body: { state: 'approved' } })
  t.is((await cy('POST', `requests/${id}/approve`)).status, 409, 'it has all that it needs')
  t.like((await ana('POST', `requests/${id}/publish`)).body, { state: 'published' })
})

test('a change request lists the actions that the caller may not perform, and why', async t => {
  const { root, ana, bo, di, ask } = await app(t)
  const id = await ask(di, { limit: 2 })
  const unless = async (by: ApiCall) => (await by('GET', `requests/${id}`)).body['unless']
  t.regex((await unless(di)).approve, /is an author of request/)
  t.regex((await unless(di)).publish, /has the editor role at \/app, but this requires publisher/)
  t.deepEqual(Object.keys(await unless(bo)), ['withdraw'])
  await bo('POST', `requests/${id}/approve`)
  t.is((await unless(bo)).approve, 'you have already approved this request')
  const about = async (by: ApiCall, address: string) =>
    (await by('GET', `whoami?about=${address}`)).body['unless']
  t.regex(await about(di, 'group/web'), /requires publisher/)
  t.deepEqual(
    [await about(ana, 'group/web'), await about(di, 'configset/app'), await about(root, 'node/none')],
    [undefined, undefined, undefined],
  )
  t.is((await ana('POST', 'gossip/rotation')).status, 403, 'it is cluster-wide')
})

test('an edit clears approvals, and a change to one of its keys makes a request stale', async t => {
  const { root, ana, bo, cy, di, ask } = await app(t)
  const id = await ask(ana, { limit: 2 })
  const seen = (await bo('GET', `requests/${id}`)).body['plan'].digest
  await bo('POST', `requests/${id}/approve`)
  await cy('POST', `requests/${id}/approve`)
  const edited = await di('PUT', `requests/${id}`, { changes: [{ path: '/app', set: { limit: 3 } }] })
  t.like(edited.body, { state: 'pending-review', approvals: [], authors: ['key/ana', 'key/di'] })
  t.like(await cy('POST', `requests/${id}/approve`, { digest: seen }), {
    status: 409,
    body: { code: 'KONOR_ENGINE_PLAN_MOVED' },
  })
  const other = await ask(di, { limit: 4 })
  const forced = await root('POST', `requests/${other}/publish`, { breakGlass: 'the shop is down' })
  t.like(forced.body, { state: 'published', reason: 'the shop is down' })
  t.like((await ana('GET', `requests/${id}`)).body, { state: 'stale', approvals: [] })
  t.is((await cy('POST', `requests/${id}/approve`)).status, 409)
  t.like((await ana('POST', `requests/${id}/submit`)).body, { state: 'pending-review' })
  const { items } = (await root('GET', 'audit?action=request.break-glass')).body
  t.like(items[0], { actor: 'key/admin', detail: { request: { id: other, force: 'the shop is down' } } })
})

test('an invalid draft lists its problems and cannot be submitted for review', async t => {
  const { root, di, ask } = await app(t)
  const unfit = await ask(di, { limit: 2, $order: 1, secret: { $secret: '' } }, false)
  const found = (await di('GET', `requests/${unfit}`)).body
  t.deepEqual(
    found.problems.map(({ pointer }: { pointer: string }) => pointer),
    ['/changes/0/set/$order', '/changes/0/set/secret/$secret'],
  )
  t.is((await di('POST', `requests/${unfit}/submit`)).status, 422)
  await root(
    'POST',
    'apply',
    manifests(
      `Schema /schemas/app { schema: { properties: {
        limit: { type: integer }, size: { x-confman-allowed-values: { s: small, l: large } }, old: { x-confman-deprecated: true } } } }`,
      'Namespace /app { approvals: 0, schema: /schemas/app, roles: { editor: [devs] } }',
    ),
  )
  const id = await ask(di, { limit: 'many', size: 'm', old: false }, false)
  const { problems, state, plan } = (await di('GET', `requests/${id}`)).body
  t.deepEqual([state, plan.digest], ['draft', null])
  t.deepEqual(problems.map(({ pointer }: { pointer: string }) => pointer).sort(), ['/limit', '/old', '/size'])
  t.is((await di('POST', `requests/${id}/submit`)).status, 422)
  const changes = [{ path: '/app', set: { limit: 'many' } }]
  t.like(await di('POST', 'requests', { changes, submit: true }), {
    status: 422,
    body: { errors: [{ pointer: '/limit' }] },
  })
  t.is((await di('GET', 'requests')).body.items[0].id, id, 'a refused submission leaves no draft')
  t.like(await di('PUT', 'config/app/limit', { value: 'many' }), {
    status: 422,
    body: { errors: [{ pointer: '/limit' }] },
  })
  t.is((await di('PUT', 'config/app/size', { value: 's' })).status, 202)
  const unknown = 'Schema /schemas/app { schema: { properties: { limit: { x-confman-secret: true } } } }'
  t.like(await root('POST', 'apply', manifests(unknown)), {
    status: 422,
    body: { errors: [{ pointer: '/spec/schema/properties/limit/x-confman-secret' }] },
  })
  const pattern = (text: string) =>
    root('POST', 'apply', manifests(`Schema /schemas/text { schema: { pattern: '${text}' } }`))
  for (const slow of ['^(a+)+$', '^([a-z]*)*$', '(?:\\w+){2,}!'])
    t.is((await pattern(slow)).status, 422, slow)
  t.is((await pattern('^(a|a)*$')).status, 202, 'a reviewer cannot see that it is slow')
  await root('POST', 'apply', manifests('Namespace /text { approvals: 0, schema: /schemas/text }'))
  await root(
    'POST',
    'apply',
    manifests("Schema /schemas/text { schema: { properties: { a: { pattern: '^(a|a)*$' } } } }"),
  )
  t.like(await root('PUT', 'config/text/a', { value: `${'a'.repeat(40)}!` }), {
    status: 422,
    body: { errors: [{ message: 'takes too long to validate: check the schema for a slow pattern' }] },
  })
  t.is((await root('PUT', 'config/text/a', { value: 'aaa' })).status, 202)
  for (const quick of ['^[a-z]+(-[a-z0-9]+)*$', '^([a-z]+\\.)+[a-z]+$', '(a+)?'])
    t.is((await pattern(quick)).status, 202, quick)
})

test("concurrent approvals and edits leave a request's state consistent with its approvals", async t => {
  const { ana, bo, cy, di, ask } = await app(t)
  const id = await ask(ana, { limit: 2 })
  const operations = Array.from({ length: 50 }, (_, index) => {
    if (index % 5 === 4)
      return di('PUT', `requests/${id}`, { changes: [{ path: '/app', set: { limit: index } }] })
    return (index % 2 === 0 ? bo : cy)('POST', `requests/${id}/approve`)
  })
  for (const { status } of await Promise.all(operations)) t.true([200, 409].includes(status), String(status))
  const { state, approvals, plan } = (await ana('GET', `requests/${id}`)).body
  t.is(state, approvals.length === 2 ? 'approved' : 'pending-review')
  t.true(approvals.every(({ digest }: { digest: string }) => digest === plan.digest))
})

test('an unparsable draft is stored after a Schema was deleted', async t => {
  const { root } = await startTestCentral(t)
  await root('POST', 'apply', manifests('Schema /gone { schema: { type: object } }'))
  t.is((await root('DELETE', 'schemas/%2Fgone')).status, 202)
  t.like(await root('POST', 'requests', { documents: 'kind: [' }), { status: 201, body: { state: 'draft' } })
})

test('a draft with invalid manifests is accessible only to editors of their paths', async t => {
  const { root, person } = await startTestCentral(t)
  const ana = await person('ana', 'devs')
  const di = await person('di', 'devs')
  const eve = await person('eve', 'others')
  const declared = await root(
    'POST',
    'apply',
    manifests(
      'Schema /schemas/app { schema: { properties: { limit: { type: integer } } } }',
      'Namespace /app { approvals: 1, schema: /schemas/app, roles: { editor: [devs] } }',
    ),
  )
  t.is(declared.status, 202)
  const draft = async (documents: string) => (await ana('POST', 'requests', { documents })).body
  const unfit = await draft(manifests('ConfigSet /app { entries: { limit: many } }'))
  t.like(unfit, { state: 'draft', plan: { digest: null }, base: { '/app': 0 } })
  const unread = await draft('kind: [')
  t.deepEqual(unread.base, {})
  const group = await draft(manifests('Group new { sets: [/app], policy: eventual }'))
  t.deepEqual(group.base, { 'group/new': 0 })
  const team = await draft(manifests('Team leads { members: [ana] }'))
  t.is((await ana('POST', `requests/${team.id}/publish`, { breakGlass: 'we need it' })).status, 422)
  const statuses = async (id: string, by: ApiCall) => {
    const { items } = (await by('GET', 'requests')).body
    const isListed = items.some((one: { readonly id: string }) => one.id === id)
    const shown = await by('GET', `requests/${id}`)
    const forced = await by('POST', `requests/${id}/publish`, { breakGlass: 'an emergency' })
    return [isListed, shown.status, forced.status, (await by('POST', `requests/${id}/withdraw`)).status]
  }
  t.deepEqual(await statuses(unfit.id, eve), [false, 403, 403, 403])
  t.deepEqual(await statuses(unread.id, eve), [false, 403, 403, 403])
  t.deepEqual(await statuses(group.id, eve), [false, 403, 403, 403])
  t.is((await di('GET', `requests/${unfit.id}`)).status, 200)
  t.is((await di('GET', `requests/${unread.id}`)).status, 403, 'its effect is unknown')
  const any = await root('POST', 'apply', manifests('Schema /schemas/app { schema: { type: object } }'))
  t.is(any.status, 202)
  t.is((await eve('POST', `requests/${unfit.id}/publish`, { breakGlass: 'it fits now' })).status, 403)
  t.is((await ana('POST', `requests/${unread.id}/withdraw`)).status, 200)
})

test('a change request must name its base version when groups run different ones', async t => {
  const { root, ana, bo, cy } = await app(t)
  const twin = await root('POST', 'apply', manifests('Group twin { sets: [/app], policy: eventual }'))
  t.is(twin.status, 202)
  const publish = async (id: string) => {
    for (const by of [bo, cy]) await by('POST', `requests/${id}/approve`)
    return (await ana('POST', `requests/${id}/publish`)).body
  }
  const ask = (change: object) =>
    ana('POST', 'requests', { changes: [{ path: '/app', ...change }], submit: true })
  t.like(await publish((await ask({ set: { limit: 2 } })).body['id']), { state: 'published' })
  const set = { old: false }
  const before = (await ask({ set })).body['id']
  t.is((await root('POST', 'groups/twin/rollback', undefined, { prefer: 'wait=5' })).status, 200)
  t.like(await bo('POST', `requests/${before}/approve`), {
    status: 409,
    body: { code: 'KONOR_ENGINE_VERSIONS_DIFFER' },
  })
  t.is((await ana('GET', `requests/${before}`)).body.state, 'pending-review')
  t.regex(
    (await ask({ set })).body['detail'],
    /version 2 in web and version 1 in twin\).*choose the base version/,
  )
  const found = (await ask({ set, from: 1 })).body
  t.like(found, { state: 'pending-review', changes: [{ from: 1 }] })
  t.like(await publish(found['id']), { state: 'published' })
  t.is((await ana('GET', 'config/app/limit')).body['value'], 1)
})

test("a request outlasts another layer's values, but not a change of its group or a stricter schema", async t => {
  const { root, ana, bo, cy, ask } = await app(t)
  const id = await ask(ana, { limit: 2 })
  t.is((await bo('POST', `requests/${id}/approve`)).status, 200)
  await root(
    'POST',
    'apply',
    manifests('ConfigSet /free { entries: { a: 1 } }', 'Group web { sets: [/app, /free], policy: eventual }'),
  )
  t.like((await ana('GET', `requests/${id}`)).body, { state: 'stale', approvals: [] })
  t.is((await cy('POST', `requests/${id}/submit`)).status, 200)
  for (const by of [bo, cy]) t.is((await by('POST', `requests/${id}/approve`)).status, 200)
  t.is((await root('PATCH', 'config/free/', { set: { a: 3 } }, { prefer: 'wait=5' })).status, 200)
  t.like((await ana('POST', `requests/${id}/publish`)).body, { state: 'published' })
  const large = await ask(ana, { limit: 9 })
  await root(
    'POST',
    'apply',
    manifests(
      'Schema /small { schema: { properties: { limit: { maximum: 5 } } } }',
      NAMESPACE.replace('{', '{ schema: /small,'),
    ),
  )
  t.like(await bo('POST', `requests/${large}/approve`), {
    status: 409,
    body: { code: 'KONOR_REQUEST_STALE' },
  })
  t.is((await ana('GET', `requests/${large}`)).body.state, 'stale')
})

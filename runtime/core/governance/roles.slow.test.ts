import test from 'ava'
import { type ApiCall, manifests, startTestCentral } from '../../../simulations/kit/central.test.kit.ts'

const ROLES = ['nobody', 'viewer', 'editor', 'publisher', 'admin'] as const

/** The minimum role for each action, as documented in the guide. Lower roles must be denied and all others allowed. */
const NEEDED: Readonly<Record<string, (typeof ROLES)[number]>> = {
  'read what is published': 'viewer',
  'read its history': 'viewer',
  'read a draft': 'editor',
  'draft a change': 'editor',
  'ask for reviews': 'editor',
  approve: 'publisher',
  reject: 'publisher',
  publish: 'publisher',
  'control a rollout': 'publisher',
  'hold up all rollouts, and let them go': 'publisher',
  'change how a rollout goes': 'publisher',
  'manage roles': 'admin',
  'publish without approvals': 'admin',
  'delete a ConfigSet': 'admin',
}

/** Where the roles are granted, and the path that they are tested on. */
const PLACES = {
  'in the namespace itself': { at: '/own', path: '/own/app', isGiven: true },
  'from a namespace above': { at: '/above', path: '/above/team/app', isGiven: true },
  'cut off from it': { at: '/cut', path: '/cut/team/app', isGiven: false },
}

/** No role allows this under strict access. */
const FREEZE = 'hold up all rollouts, and let them go'

const CASES = Object.entries(PLACES).flatMap(([place, where]) => [
  { place, ...where, isStrict: true },
  { place: `${place}, with exempt keys`, ...where, isStrict: false },
])

for (const { place, at, path, isGiven, isStrict } of CASES) {
  test(`each role may perform exactly its actions, ${place}`, async t => {
    const { root, person } = await startTestCentral(t, { closesAccess: isStrict })
    const people = new Map<string, ApiCall>()
    for (const role of ROLES) people.set(role, await person(`one-${role}`, `${role}s`))
    const author = await person('author', 'authors')
    const other = await person('other', 'others')
    const inner = `${path.slice(0, path.lastIndexOf('/'))}`
    const roles = `{ viewer: [viewers], editor: [editors, authors], publisher: [publishers, others], admin: [admins] }`
    const declared = await root(
      'POST',
      'apply',
      manifests(
        `ConfigSet ${path} { entries: { limit: 1 } }`,
        `ConfigSet ${path}-gone { entries: { limit: 1 } }`,
        'Policy quick { uses: eventual, with: { floor: 1 } }',
        'Policy late { uses: constrained, with: { every: 1m, then: quick } }',
        `Group web { sets: [${path}], policy: late }`,
        `Namespace ${at} { owner: the leads, approvals: 1, roles: ${roles} }`,
        ...(inner === at
          ? []
          : [
              `Namespace ${inner} { inherit: ${isGiven}, approvals: 1, roles: { editor: [authors], publisher: [others] } }`,
            ]),
      ),
    )
    t.is(declared.status, 202)
    const draft = async (): Promise<string> =>
      (await author('POST', 'requests', { changes: [{ path, set: { limit: 2 } }] })).body['id']
    const submitted = async (): Promise<string> => {
      const id = await draft()
      await author('POST', `requests/${id}/submit`)
      return id
    }
    const approved = async (): Promise<string> => {
      const id = await submitted()
      await other('POST', `requests/${id}/approve`)
      return id
    }
    let floor = 1
    const actions: Readonly<Record<string, (ask: ApiCall) => Promise<{ readonly status: number }>>> = {
      'read what is published': ask => ask('GET', `config${path}/limit`),
      'read its history': ask => ask('GET', `history${path}`),
      'read a draft': async ask => ask('GET', `requests/${await draft()}`),
      'draft a change': ask => ask('POST', 'requests', { changes: [{ path, set: { limit: 3 } }] }),
      'ask for reviews': async ask => ask('POST', `requests/${await draft()}/submit`),
      approve: async ask => ask('POST', `requests/${await submitted()}/approve`),
      reject: async ask => ask('POST', `requests/${await submitted()}/reject`),
      publish: async ask => ask('POST', `requests/${await approved()}/publish`),
      'control a rollout': ask => ask('POST', 'groups/web/rollback'),
      'hold up all rollouts, and let them go': async ask => {
        await ask('POST', 'freeze')
        return ask('POST', 'thaw')
      },
      'change how a rollout goes': async ask => {
        const documents = manifests(`Policy quick { uses: eventual, with: { floor: ${++floor} } }`)
        const { id } = (await root('POST', 'requests', { documents, submit: true })).body
        const approval = await ask('POST', `requests/${id}/approve`)
        return approval.status >= 300 ? approval : ask('POST', `requests/${id}/publish`)
      },
      'manage roles': ask =>
        ask('POST', 'apply', manifests(`Namespace ${inner}/app/below { owner: somebody, approvals: 1 }`)),
      'publish without approvals': async ask =>
        ask('POST', `requests/${await draft()}/publish`, { breakGlass: 'an emergency' }),
      'delete a ConfigSet': ask => ask('DELETE', `config${path}-gone/`),
    }
    t.deepEqual(Object.keys(actions), Object.keys(NEEDED))
    for (const [action, act] of Object.entries(actions)) {
      for (const role of ROLES) {
        const { status } = await act(people.get(role) ?? root)
        const needed = NEEDED[action] ?? 'admin'
        const may =
          isGiven && !(isStrict && action === FREEZE) && ROLES.indexOf(role) >= ROLES.indexOf(needed)
        // Only 403 counts. An action can fail for other reasons, such as a rollback in a group with one revision.
        t.is(status !== 403, may, `${role}: ${action} gave ${status}`)
      }
    }
  })
}

test('a change that needs approval cannot be made directly, and role revocation is immediate', async t => {
  const { root, person } = await startTestCentral(t)
  const ana = await person('ana', 'devs')
  let limit = 0
  const change = () => ana('PATCH', 'config/app/', { set: { limit: ++limit } })
  t.is((await change()).status, 403)
  const namespace = (approvals: number, editors: string) =>
    root(
      'POST',
      'apply',
      manifests(`Namespace /app { approvals: ${approvals}, roles: { editor: ${editors} } }`),
    )
  await namespace(1, '[devs]')
  t.like(await change(), { status: 403, body: { code: 'KONOR_REQUEST_NEEDED' } })
  t.like(await root('PATCH', 'config/app/', { set: { limit: 9 } }), { status: 403 })
  await namespace(0, '[devs]')
  t.is((await change()).status, 202)
  await namespace(0, '[]')
  t.like(await change(), { status: 403, body: { code: 'KONOR_ENGINE_DENIED' } })
  t.is((await ana('POST', 'keys', { name: 'more' })).status, 403)
  t.is((await ana('PATCH', 'config/elsewhere/', { set: { limit: 3 } })).status, 403)
})

test('lists, counts, the audit log and diffs omit what the caller may not read', async t => {
  const { root, person } = await startTestCentral(t)
  const bo = await person('bo', 'others')
  await root(
    'POST',
    'apply',
    manifests(
      'ConfigSet /open { entries: { a: 1 } }',
      'ConfigSet /secret/one { entries: { a: hidden-value } }',
      'ConfigSet /secret/two { entries: { a: 1 } }',
      'Group both { sets: [/secret/one, /open], policy: eventual }',
      'Namespace /secret { owner: the leads, roles: { viewer: [leads] } }',
      'Namespace /open { approvals: 0, roles: { viewer: [others] } }',
    ),
  )
  const seen = await Promise.all(
    [
      'config/?recursive=true',
      'config?limit=1',
      'namespaces',
      'actors?limit=200',
      'audit?limit=200',
      'config/secret/one/a',
      'history/secret/one',
      'groups/both/effective',
      'groups/both/diff?from=1&to=1',
      'actors/configset/secret/one',
      'records',
      'requests',
    ].map(path => bo('GET', path)),
  )
  t.false(JSON.stringify(seen).includes('hidden-value'))
  t.false(JSON.stringify(seen.slice(0, 5)).includes('/secret'))
  t.deepEqual(
    seen.slice(5, 11).map(({ status }) => status),
    [403, 403, 403, 403, 403, 403],
  )
  const { body: group } = await bo('GET', 'groups/both')
  t.deepEqual(Object.keys((group.committed ?? group.candidate).pins), ['/open'])
  t.deepEqual(group.sets, ['/secret/one', '/open'], 'who sees a group sees which paths it layers')
  const diff = await bo('POST', 'diff', manifests('ConfigSet /secret/one { entries: { a: 2 } }'))
  t.is(diff.status, 403)
  t.deepEqual((await bo('GET', 'whoami')).body, {
    name: 'bo',
    kind: 'key',
    teams: ['others'],
    roles: [{ path: '/open', role: 'viewer' }],
    elsewhere: 'none',
    strictAccess: true,
  })
  t.deepEqual((await root('GET', 'whoami')).body['roles'], [{ path: '/', role: 'admin' }])
})

test('a user who may not view a path gets the same response for right and wrong guesses', async t => {
  const { root, person } = await startTestCentral(t)
  const bo = await person('bo', 'others')
  await root(
    'POST',
    'apply',
    manifests(
      'ConfigSet /secret { entries: { pin: 7 } }',
      'Namespace /secret { owner: the leads, approvals: 0, roles: { viewer: [leads] } }',
    ),
  )
  const guess = async (pin: number, key: string) => {
    const declared = manifests(`ConfigSet /secret { entries: { pin: ${pin} } }`)
    const answers = [
      await bo('PUT', 'config/secret/pin', { value: pin }),
      await bo('PATCH', 'config/secret/', { remove: [key] }),
      await bo('POST', 'apply', declared),
      await bo('POST', 'apply?dryRun=true', declared),
      await bo('POST', 'plan', declared),
      await bo('POST', 'diff', declared),
      await bo('POST', 'requests', { documents: declared }),
    ]
    return answers.map(({ status, body }) => [status, body.code, body.detail])
  }
  const right = await guess(7, 'pin')
  t.deepEqual(right, await guess(8, 'other'))
  t.true(right.every(([status]) => status === 403))
  const gone = [await bo('DELETE', 'config/secret/'), await bo('DELETE', 'config/secret/none/')]
  t.deepEqual(
    gone.map(({ status }) => status),
    [403, 403],
  )
  const { items } = (await root('GET', 'audit?actor=key/bo')).body
  t.true(items.length > 0, 'the audit log records the attempt')
})

for (const isStrict of [true, false])
  test(`drafts are hidden from ${isStrict ? 'viewers' : 'exempt viewers'}`, async t => {
    const { root, person } = await startTestCentral(t, { closesAccess: isStrict })
    const ana = await person('ana', 'devs')
    const vic = await person('vic')
    await root('POST', 'apply', manifests('Namespace /app { roles: { viewer: [everyone], editor: [devs] } }'))
    const { id } = (await ana('POST', 'requests', { changes: [{ path: '/app', set: { a: 1 } }] })).body
    for (const [ask, status, seen] of [
      [vic, 403, 0],
      [ana, 200, 1],
    ] as const) {
      t.is((await ask('GET', `requests/${id}`)).status, status)
      // Under strict access, only operators read an actor's state.
      for (const route of [`actors/proposal/${id}`, `actors/proposal/${id}/events`])
        t.is((await ask('GET', route)).status, isStrict ? 403 : status)
      t.is((await ask('GET', 'audit?resource=proposal')).body.items.length, seen)
      t.is((await ask('GET', 'actors?kind=proposal')).body.items.length, seen)
    }
  })

test('an unknown team causes a warning, not an error', async t => {
  const { root, person } = await startTestCentral(t)
  await person('ana', 'shop-devs')
  const namespace = (team: string) => `Namespace /shop { roles: { editor: [${team}, shop-devs, everyone] } }`
  const slip = manifests(namespace('shop-laeds'), 'Team shop-leads { members: [bo] }')
  const warnings = [
    'Namespace /shop grants a role to team shop-laeds, which has no Team resource and no API keys (did you mean "shop-leads"?)',
  ]
  t.like((await root('POST', 'diff', slip)).body, { warnings })
  t.like((await root('POST', 'apply?dryRun=true', slip)).body, { diff: { warnings } })
  t.like(await root('POST', 'apply', slip), { status: 202, body: { warnings } })
  t.like((await root('POST', 'apply', slip, { prefer: 'wait=5' })).body, { state: 'succeeded', warnings })
  const right = manifests(namespace('shop-ops'), 'Team shop-ops { members: [cy] }')
  t.is((await root('POST', 'diff', right)).body['warnings'], undefined, 'it is declared with it')
  t.is((await root('POST', 'apply', right)).body['warnings'], undefined)
})

test('an approver sees a change even if a group also layers a path that is hidden from them', async t => {
  const { root, person, withNewKey } = await startTestCentral(t)
  const [ana, bo] = [await person('ana', 'devs'), await person('bo', 'leads')]
  const declared = await root(
    'POST',
    'apply',
    manifests(
      'ConfigSet /app { entries: { limit: 1 } }',
      'ConfigSet /secret { entries: { pin: hidden-value } }',
      'Group both { sets: [/secret, /app], policy: eventual }',
      'Group open { sets: [/app], policy: eventual }',
      'Namespace /app { approvals: 1, roles: { editor: [devs], publisher: [leads] } }',
      'Namespace /secret { approvals: 0, roles: { viewer: [others] } }',
    ),
  )
  t.is(declared.status, 202)
  const change = { changes: [{ path: '/app', set: { limit: 2 } }], submit: true }
  const { id } = (await ana('POST', 'requests', change)).body
  const seen = await bo('GET', `requests/${id}/diff`)
  t.like(seen, {
    status: 200,
    body: { hidden: ['both'], sets: [{ path: '/app' }], groups: [{ group: 'open' }] },
  })
  t.is(seen.body.groups.length, 1)
  const manifest = manifests('ConfigSet /app { entries: { limit: hidden-value } }')
  const eye = await withNewKey({ name: 'eye', readOnly: true, teams: ['leads'] })
  t.like(await eye('POST', 'diff', manifest), { status: 200, body: { hidden: ['both'] } })
  t.deepEqual(
    (await eye('POST', 'plan', manifest)).body.plan.groups.map(
      ({ group }: { readonly group: string }) => group,
    ),
    ['open'],
  )
  t.is((await bo('GET', 'groups/both/effective')).status, 403)
  t.is((await bo('POST', `requests/${id}/approve`)).status, 200)
  const { job } = (await bo('POST', `requests/${id}/publish`)).body
  const { plan } = (await bo('GET', `jobs/${job}/plan`)).body
  t.deepEqual(
    plan.groups.map(({ group }: { readonly group: string }) => group),
    ['open'],
  )
})

test('a publisher of one path in a request reviews that path and cannot see the others', async t => {
  const { root, person } = await startTestCentral(t)
  const [ana, bo, eve] = [await person('ana', 'devs'), await person('bo', 'leads'), await person('eve')]
  const declared = await root(
    'POST',
    'apply',
    manifests(
      'Namespace /a { approvals: 1, roles: { editor: [devs], publisher: [leads] } }',
      'Namespace /b { approvals: 1, roles: { editor: [devs], publisher: [others] } }',
    ),
  )
  t.is(declared.status, 202)
  const changes = ['/a', '/b'].map(path => ({ path, set: { text: `text of ${path}` } }))
  const documents = manifests('ConfigSet /b/more { entries: { text: text of /b/more } }')
  const { id } = (await ana('POST', 'requests', { changes, documents, submit: true })).body
  t.is((await eve('GET', `requests/${id}`)).status, 403)
  const seen = await bo('GET', `requests/${id}`)
  t.like(seen, { status: 200, body: { base: { '/a': 0, '/b': 0 }, changes: [{ path: '/a' }] } })
  const diff = await bo('GET', `requests/${id}/diff`)
  t.like(diff, { status: 200, body: { sets: [{ path: '/a' }] } })
  const approved = await bo('POST', `requests/${id}/approve`)
  t.like(approved, { status: 200, body: { state: 'pending-review', approvals: [{ by: 'key/bo' }] } })
  const all = [seen, diff, approved, await bo('GET', 'requests')]
  t.false(JSON.stringify(all).includes('text of /b'))
})

test('a schema for an invalid ConfigSet path is rejected with the correct path as a hint', async t => {
  const { root } = await startTestCentral(t)
  const schema = 'Schema /schemas/app { schema: { properties: { pin: { x-confman-encrypted: true } } } }'
  const apply = (place: string) =>
    root(
      'POST',
      'apply',
      manifests(
        schema,
        `Namespace /shop { approvals: 0, schema: { ${JSON.stringify(place)}: /schemas/app } }`,
      ),
    )
  for (const [place, expected] of [
    ['/stripe', 'expected "stripe", the path relative to /shop'],
    ['stripe/', 'expected "stripe", the path relative to /shop'],
    ['./stripe//eu', 'expected "stripe/eu", the path relative to /shop'],
    ['/shop/stripe', 'expected "stripe", the path relative to /shop'],
    ['Stripe', 'expected "stripe", the path relative to /shop'],
    ['.', 'expected "" to refer to /shop itself'],
    ['/', 'expected "" to refer to /shop itself'],
    ['/shop', 'expected "" to refer to /shop itself'],
    ['..', 'expected a path below /shop, without ".."'],
    ['../other', 'expected a path below /shop, without ".."'],
    [
      'stripe/*',
      'expected one ConfigSet path relative to /shop, without wildcards. To use one schema for all ConfigSets, write "schema: /schemas/…"',
    ],
    ['two words', /^expected a path relative to \/shop, such as "stripe"/],
  ] as const) {
    const { status, body } = await apply(place)
    t.is(status, 422, place)
    const [{ message }] = body.errors
    if (typeof expected === 'string') t.is(message, expected, place)
    else t.regex(message, expected)
  }
  for (const [place, path] of [
    ['', 'shop'],
    ['stripe', 'shop/stripe'],
  ] as const) {
    t.like(await apply(place), {
      status: 202,
      body: {
        warnings: [`Namespace /shop sets a schema for /${path}, but no ConfigSet exists at that path`],
      },
    })
    await root('PUT', `config/${path}/pin`, { value: 'hidden' })
    t.regex(JSON.stringify((await root('GET', `config/${path}/pin`)).body.value), /^\{"\$sealed"/)
    t.is((await apply(place)).body.warnings, undefined)
  }
})

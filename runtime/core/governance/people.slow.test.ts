import test from 'ava'
import { CLIENT, TestOidcProvider } from '../../../simulations/kit/oidc-provider.test.kit.ts'
import { SESSION_MS } from '../../server/api/sessions/sessions.ts'
import { OidcProvider } from '../identity/oidc-provider.ts'
import { nodeClock } from '../../lib/ports/node/node-clock.ts'
import { manifests, startTestCentral } from '../../../simulations/kit/central.test.kit.ts'

const TEAMS = manifests(
  'Team devs { claims: [{ groups: developers }] }',
  'Team leads { claims: [{ realm_access.roles: lead, groups: developers }, { email: cy@example.com }] }',
)
const ANA = { sub: '1', email: 'ana@example.com', groups: ['developers'] }
const BO = { ...ANA, sub: '2', email: 'bo@example.com', realm_access: { roles: ['lead'] } }

async function withProvider(t: Parameters<typeof startTestCentral>[0]) {
  const at = await TestOidcProvider.start(t)
  const identity = new OidcProvider(
    {
      ...CLIENT,
      issuer: new URL(at.issuer),
      audiences: [CLIENT.clientId],
      nameClaim: 'email',
      scopes: ['openid', 'email'],
    },
    nodeClock,
  )
  const central = await startTestCentral(t, { identity })
  const { root, withKey } = central
  await root('POST', 'apply', TEAMS)
  const as = async (claims: object, aheadMs = 0) =>
    withKey(await at.token({ ...claims }, nodeClock.wallMs() + aheadMs))
  return { ...central, at, as, ...browserOf(central.url) }
}

/** Simulates the requests of the web UI in a browser. */
function browserOf(url: string) {
  const post = (path: string, body: object, cookie = '') =>
    fetch(`${url}/api/v1/${path}`, {
      method: 'POST',
      headers: { 'content-type': 'application/json', cookie },
      body: JSON.stringify(body),
    })
  const cookieOf = (answer: Response) => answer.headers.get('set-cookie')?.split(';', 1)[0] ?? ''
  /** Follows the redirect to the provider and its callback. */
  const visitProvider = async () => {
    const begun = await post('sign-in', { returnTo: `${url}/sign-in` })
    const { url: there } = (await begun.json()) as { url: string }
    const back = await fetch(there, { redirect: 'manual' })
    const returned = new URL(back.headers.get('location') ?? '').search.slice(1)
    return { returned, cookie: cookieOf(begun) }
  }
  return { post, cookieOf, go: visitProvider }
}

test('users get the teams that their claims match, and all others are denied', async t => {
  const { root, as } = await withProvider(t)
  const [ana, bo] = [await as(ANA), await as(BO)]
  t.like((await ana('GET', 'whoami')).body, { name: 'ana@example.com', kind: 'person', teams: ['devs'] })
  t.like((await bo('GET', 'whoami')).body, { teams: ['devs', 'leads'] })
  const namesake = await as({ ...ANA, sub: '7', email: 'admin' })
  t.is((await namesake('POST', 'keys/rotation')).status, 403, 'the root key counts as another admin')
  const stranger = await as({ ...ANA, sub: '8', email: 'eve@example.com', groups: ['sales'] })
  t.like(await stranger('GET', 'whoami'), { status: 403, body: { code: 'KONOR_API_NO_TEAM' } })
  t.is((await (await as({ ...ANA, aud: 'another' }))('GET', 'whoami')).status, 401)

  await root('POST', 'apply', manifests('Namespace /app { approvals: 0, roles: { editor: [devs] } }'))
  t.is((await ana('PATCH', 'config/app/', { set: { limit: 1 } })).status, 202)
  // The provider now issues different claims for her, so the older token's claims no longer count.
  const moved = await as({ ...ANA, groups: ['sales'] }, 1_000)
  t.is((await moved('GET', 'whoami')).status, 403)
  t.is((await ana('PATCH', 'config/app/', { set: { limit: 2 } })).status, 403)
  const bare = { sub: '5', email: 'di@example.com' }
  const statusOf = async (claims: object, aheadMs = 0) =>
    (await (await as(claims, aheadMs))('GET', 'whoami')).status
  t.is(await statusOf({ ...ANA, ...bare }), 200)
  t.is(await statusOf(bare, SESSION_MS - 60_000), 200, 'the token does not list her groups')
  t.is(await statusOf(bare, SESSION_MS + 60_000), 403, 'and that expires')
  await root('POST', 'apply', manifests('Team devs { claims: [{ groups: engineers }] }'))
  t.like((await bo('GET', 'whoami')).body, { teams: ['leads'] })
})

test('each sign-in retains browser-only claims for one more session', async t => {
  const { root, control } = await withProvider(t)
  await root('GET', 'whoami')
  const whole = { name: 'di@example.com', claims: { groups: ['developers'] }, isComplete: true as const }
  const hourMs = 60 * 60 * 1_000
  for (const issuedAtMs of [0, 24 * hourMs]) await control.authenticateUser({ ...whole, issuedAtMs })
  const bare = { name: whole.name, claims: {} }
  t.truthy(await control.authenticateUser({ ...bare, issuedAtMs: 25 * hourMs }))
  t.is(await control.authenticateUser({ ...bare, issuedAtMs: 24 * hourMs + SESSION_MS }), undefined)
})

test('a user with two keys and a token can neither self-approve nor approve twice', async t => {
  const { root, withKey, as } = await withProvider(t)
  const keyOf = async (name: string, person: string) =>
    withKey((await root('POST', 'keys', { name, person, teams: ['leads'] })).body['key'])
  await root(
    'POST',
    'apply',
    manifests(
      'ConfigSet /app { entries: { limit: 1 } }',
      'Namespace /app { approvals: 2, roles: { publisher: [leads] } }',
    ),
  )
  const [bo, boAtWork] = [await as(BO), await keyOf('bo-laptop', 'bo@example.com')]
  const [cy, cyToo] = [await keyOf('cy-1', 'cy@example.com'), await keyOf('cy-2', 'cy@example.com')]
  const { id } = (
    await bo('POST', 'requests', { changes: [{ path: '/app', set: { limit: 2 } }], submit: true })
  ).body
  t.like(await boAtWork('POST', `requests/${id}/approve`), {
    status: 403,
    body: { code: 'KONOR_REQUEST_OWN' },
  })
  await cy('POST', `requests/${id}/approve`)
  const again = await cyToo('POST', `requests/${id}/approve`)
  t.like(again.body, { state: 'pending-review' })
  t.deepEqual(
    again.body['approvals'].map(({ by }: { by: string }) => by),
    ['key/cy-2'],
  )
  const di = await as({ ...BO, sub: '4', email: 'di@example.com' })
  t.like((await di('POST', `requests/${id}/approve`)).body, { state: 'approved' })
  // No claims match the leads team now, so earlier approvals by those users no longer count.
  await root('POST', 'apply', manifests('Team leads { members: [cy-1] }'))
  t.regex((await cy('POST', `requests/${id}/publish`)).body.detail, /1 of 2 approvals/)
})

test('identity follows the subject when a name is reassigned or a user is renamed', async t => {
  const { root, as, withKey } = await withProvider(t)
  await root(
    'POST',
    'apply',
    manifests(
      'ConfigSet /app { entries: { limit: 1 } }',
      'Namespace /app { approvals: 1, roles: { publisher: [leads] } }',
    ),
  )
  const change = { changes: [{ path: '/app', set: { limit: 2 } }], submit: true }
  const bo = await as(BO)
  const { id } = (await bo('POST', 'requests', change)).body
  const { key } = (await root('POST', 'keys', { name: 'laptop', person: BO.email, teams: ['leads'] })).body

  const renamed = await as({ ...BO, email: 'bo.new@example.com' }, 1_000)
  t.like((await renamed('GET', 'whoami')).body, { name: 'bo.new@example.com', teams: ['devs', 'leads'] })
  for (const own of [renamed, bo, withKey(key)])
    t.like((await own('POST', `requests/${id}/approve`)).body, { code: 'KONOR_REQUEST_OWN' })

  const heir = await as({ ...BO, sub: '12' }, 2_000)
  t.like((await heir('GET', 'whoami')).body, { name: 'bo@example.com~2', teams: ['devs', 'leads'] })
  t.like((await heir('POST', `requests/${id}/approve`)).body, { state: 'approved' })
  const { items } = (await root('GET', 'audit?action=request.approve')).body
  t.is(items[0].actor, 'person/bo@example.com~2')
})

test('a lockout applies everywhere immediately, until an admin lifts it', async t => {
  const { root, as, withKey, url, at, post, cookieOf, go: visitProvider } = await withProvider(t)
  const governed = 'Namespace /app { approvals: 1, roles: { publisher: [leads] } }'
  await root('POST', 'apply', manifests('ConfigSet /app { entries: { limit: 1 } }', governed))
  const { id } = (
    await root('POST', 'requests', { changes: [{ path: '/app', set: { limit: 2 } }], submit: true })
  ).body
  const bo = await as(BO)
  t.like((await bo('POST', `requests/${id}/approve`)).body, { state: 'approved' })
  const { key } = (await root('POST', 'keys', { name: 'laptop', person: BO.email, teams: ['leads'] })).body
  at.as = BO
  const signIn = async () => {
    const { returned, cookie } = await visitProvider()
    return post('session', { returned }, cookie)
  }
  // One session through the provider and one through a `konor ui` link. A second link stays unused.
  const links = await Promise.all([1, 2].map(async () => (await withKey(key)('POST', 'session/codes')).body))
  const browsers = [await signIn(), await post('session', { code: links[0].code })].map(cookieOf)
  const whoamiStatus = async (cookie: string) =>
    (await fetch(`${url}/api/v1/whoami`, { headers: { cookie } })).status
  t.deepEqual(await Promise.all(browsers.map(whoamiStatus)), [200, 200])
  const streams = await Promise.all(
    browsers.map(cookie => fetch(`${url}/api/v1/events`, { headers: { cookie } })),
  )

  const person = encodeURIComponent(`person/${BO.email}`)
  t.is((await root('DELETE', `keys/${person}`)).status, 204)
  await t.notThrowsAsync(Promise.all(streams.map(stream => stream.text())), 'what was open ends')
  const isOut = async () => {
    t.deepEqual(await Promise.all(browsers.map(whoamiStatus)), [401, 401])
    t.is((await post('session', { code: links[1].code })).status, 401)
  }
  await isOut()
  t.like(await bo('GET', 'whoami'), { status: 403, body: { code: 'KONOR_API_LOCKED_OUT' } })
  t.is((await (await as({ ...BO, email: 'other@example.com' }, 1_000))('GET', 'whoami')).status, 403)
  t.is((await withKey(key)('GET', 'whoami')).status, 401)
  t.is((await signIn()).status, 403)
  t.regex((await root('POST', `requests/${id}/publish`)).body.detail, /0 of 1 approvals/)
  const { items } = (await root('GET', 'keys')).body
  t.like(items.at(-1), { id: `person/${BO.email}`, state: 'revoked', by: 'key/admin' })

  t.is((await root('POST', `keys/${person}/allow`)).status, 204)
  t.is((await bo('GET', 'whoami')).status, 200)
  t.is((await withKey(key)('GET', 'whoami')).status, 200)
  await isOut()
  t.is((await signIn()).status, 200)
  const audit = (await root('GET', `audit?resource=${person}`)).body.items
  t.deepEqual(
    audit
      .map(({ action }: { action: string }) => action)
      .filter((action: string) => action !== 'person.meet'),
    ['person.allow', 'person.revoke'],
  )
})

test('a user that an earlier release stored by name only keeps their teams', async t => {
  const { root, control, as } = await withProvider(t)
  await root('GET', 'whoami')
  const issuedAtMs = nodeClock.wallMs() - 60_000
  await control.authenticateUser({ name: ANA.email, claims: ANA, issuedAtMs })
  const ana = await as({ sub: ANA.sub, email: ANA.email })
  t.like((await ana('GET', 'whoami')).body, { name: ANA.email, teams: ['devs'] })
  const heir = await as({ ...ANA, sub: '13' }, 1_000)
  t.like((await heir('GET', 'whoami')).body, { name: `${ANA.email}~2` })
})

test('when a token omits groups for its size, teams last a week and then the error explains why', async t => {
  const { root, control, as } = await withProvider(t)
  await root('GET', 'whoami')
  const dayMs = 24 * 60 * 60 * 1_000
  const di = { name: 'di@example.com', subject: 'a.di', isComplete: true } as const
  await control.authenticateUser({ ...di, claims: { groups: ['developers'] }, issuedAtMs: 0 })
  const untold = { ...di, claims: {}, untold: ['groups'] }
  for (const day of [1, 3, 6])
    t.truthy(await control.authenticateUser({ ...untold, issuedAtMs: day * dayMs }), `${day}`)
  t.regex(
    control.principalOf({ person: di.name })?.warning ?? '',
    /date from 1970-01-01 and expire on 1970-01-08/,
  )
  const bare = { name: di.name, subject: di.subject, claims: {} }
  t.truthy(
    await control.authenticateUser({ ...bare, issuedAtMs: 6.2 * dayMs }),
    'a client whose token has fewer claims',
  )
  t.is(await control.authenticateUser({ ...untold, issuedAtMs: 7 * dayMs }), undefined)
  t.truthy(
    await control.authenticateUser({ ...di, claims: { groups: ['developers'] }, issuedAtMs: 8 * dayMs }),
  )
  t.is(
    await control.authenticateUser({ ...di, claims: {}, issuedAtMs: 8.1 * dayMs }),
    undefined,
    'the token lists no groups',
  )

  const elsewhere = {
    _claim_names: { groups: 'src1' },
    _claim_sources: { src1: { endpoint: 'https://graph' } },
  }
  const cy = await as({ sub: '20', email: 'ed@example.com', ...elsewhere })
  const refused = await cy('GET', 'whoami')
  t.is(refused.status, 403)
  t.regex(
    refused.body.detail,
    /omitted groups from the token.* assigned to the application, or use app roles/,
  )
})

test('a browser signs in through the provider and gets a session', async t => {
  const { url, at, as, post, cookieOf, go: visitProvider } = await withProvider(t)
  t.like(await (await fetch(`${url}/api/v1/sign-in`)).json(), { provider: { name: new URL(at.issuer).host } })
  at.as = BO
  // The clock skew that is also allowed for a bearer token.
  at.aheadMs = 55_000
  const { returned, cookie } = await visitProvider()
  t.is((await post('session', { returned })).status, 401, 'another browser')
  t.is((await post('session', { returned }, (await visitProvider()).cookie)).status, 401, 'another sign-in')
  const signedIn = await post('session', { returned }, cookie)
  t.like(await signedIn.json(), { name: 'bo@example.com', role: 'admin' })
  const who = await fetch(`${url}/api/v1/whoami`, { headers: { cookie: cookieOf(signedIn) } })
  t.like(await who.json(), { teams: ['devs', 'leads'] })
  t.is((await post('session', { returned }, cookie)).status, 401, 'a second time')

  // The provider includes groups only in browser sign-ins. Other tokens omit them.
  const bare = { sub: '2', email: 'bo@example.com' }
  t.is((await (await as(bare, 1_000))('GET', 'whoami')).status, 200)
  at.as = bare
  const moved = await visitProvider()
  t.is(
    (await post('session', { returned: moved.returned }, moved.cookie)).status,
    403,
    'it has been asked for all',
  )

  at.as = undefined
  const refused = await visitProvider()
  t.regex(
    await (await post('session', { returned: refused.returned }, refused.cookie)).text(),
    /access_denied/,
  )
  at.as = { sub: '9', email: 'eve@example.com' }
  const stranger = await visitProvider()
  t.is((await post('session', { returned: stranger.returned }, stranger.cookie)).status, 403)
  for (const returnTo of ['https://konor.example/', 'javascript:alert(1)', '/sign-in'])
    t.is((await post('sign-in', { returnTo })).status, 400)
})

// Calls every operation of the OpenAPI document with the names of the bank's resources, as callers of other teams.
// A new route fails here until its path parameters and its body can be filled in.

import test, { type ExecutionContext } from 'ava'
import { pollUntil } from '../../../simulations/kit/poll-until.test.kit.ts'
import { manifests } from '../../../simulations/kit/central.test.kit.ts'
import { BANK, NAMED, PRIVATE, markedCluster } from './marked-cluster.test.kit.ts'
import { type Member, outcome, twoTeams } from './two-teams.test.kit.ts'

type Cluster = Awaited<ReturnType<typeof markedCluster>>

interface Parameter {
  readonly name: string
  readonly in: string
  readonly required?: boolean
  readonly schema: { readonly type?: string; readonly enum?: readonly string[] }
}

interface Operation {
  /** For example, `POST groups/{name}/rollback`. */
  readonly id: string
  readonly method: string
  readonly path: string
  readonly parameters: readonly Parameter[]
  readonly needsBody: boolean
}

/** Reads that have no data in this cluster, which has no runner, no simulator and no browser session. */
const WITHOUT_DATA = /^GET (engine-plans|engine-states|rehearsals|session$|fleet\/diff)/

/** Writes that any caller may make. They change no team's state, but their responses are also searched for markers. */
const OPEN_WRITES = /^(POST (session\/codes|policies\/check|validate-dependencies)|DELETE session)$/

/** Writes that this cluster cannot serve for any caller, with their response status. */
const UNSERVED_WRITES: Readonly<Record<string, number>> = {
  'POST centrals/hand-over': 409,
  'POST rehearsals': 503,
  'DELETE rehearsals/{id}': 503,
}

const changedSet = manifests(`ConfigSet ${BANK.set} { entries: { limit: 3 } }`)
const change = { changes: [{ path: BANK.set, set: { limit: 3 } }] }
const promotion = { from: BANK.set, to: '/shop/app', all: true }
const order = { path: BANK.deployment, uses: BANK.offer }

const BODIES: Readonly<Record<string, unknown>> = {
  'POST apply': changedSet,
  'POST plan': changedSet,
  'POST diff': changedSet,
  'POST policies/check': manifests(`Policy ${BANK.policy} { uses: eventual }`),
  'POST rehearsals': { manifests: [{ file: 'change.yaml', text: changedSet }] },
  'PATCH config/{path}/': { set: { limit: 3 } },
  'PUT config/{path}/{key}': { value: 3 },
  'POST promotions': promotion,
  'POST requests/preview': { changes: [{ path: BANK.set, set: { a: 1 } }] },
  'POST promotions/preview': promotion,
  'POST import': { changes: [{ path: BANK.set, set: { limit: 3 } }] },
  'POST seal/values': { path: BANK.set, entries: { limit: 3 } },
  'POST tokens': { group: BANK.group },
  'POST keys': { name: 'intruder', teams: [BANK.team] },
  'POST requests': change,
  'PUT requests/{id}': change,
  'POST requests/{id}/reject': { reason: 'no' },
  'POST session': { apiKey: 'wrong' },
  'POST session/continue': { ticket: 'wrong' },
  'POST sign-in': { returnTo: 'http://127.0.0.1/sign-in' },
  'POST nodes/{name}/forget': { process: 'app' },
  'POST deploy': order,
  'POST deploy/preview': order,
  'POST deployments/{path}/state/push': { state: 'e30=' },
  'POST validate-dependencies': { deployments: [order] },
  'POST teams/{name}/validate': { deployments: [order] },
  'POST gitops/sync': { source: BANK.source },
  'POST centrals/hand-over': {},
  'POST centrals/announce': { addresses: ['127.0.0.1:1'] },
  'POST admin/rollback': { namespace: BANK.set },
}

/** Values of path parameters, by the segment before the parameter. */
function pathValues({ ids }: Cluster, seqs: readonly string[]): Readonly<Record<string, readonly string[]>> {
  const rollout = `rollout/${BANK.group}/3`
  return {
    groups: [BANK.group],
    nodes: [BANK.node],
    apps: [BANK.node],
    '{node}': [BANK.app],
    teams: [BANK.team],
    config: [BANK.set],
    history: [BANK.set],
    usage: [BANK.set],
    '{path}': [BANK.key, 'limit'],
    revisions: ['2', '3'],
    namespaces: [BANK.namespace],
    quotas: [BANK.namespace],
    audit: [BANK.namespace],
    schemas: [BANK.schema],
    rules: [BANK.rule],
    policies: [BANK.policy],
    checks: [BANK.check],
    offers: [BANK.offer],
    catalog: [BANK.offer],
    sources: [BANK.source],
    keys: ['person/somebody'],
    deployments: [BANK.deployment],
    'engine-plans': [BANK.deployment],
    'engine-states': [BANK.deployment],
    rehearsals: ['none'],
    jobs: ids.jobs,
    requests: [ids.request],
    tokens: [ids.token],
    records: seqs,
    actors: [`group/${BANK.group}`, rollout, `sub/${BANK.group}/${BANK.node}`, `job/${ids.jobs[0]}`],
    errors: ['konor-engine-denied'],
  }
}

function queryValues({ name, schema }: Parameter, seqs: readonly string[]): readonly string[] {
  if (name === 'fresh') return []
  if (schema.type === 'boolean') return ['true']
  const byName: Readonly<Record<string, readonly string[]>> = {
    at: seqs,
    around: seqs,
    revision: ['3'],
    version: ['3'],
    search: ['zq', 'key'],
    key: ['limit'],
    sides: [BANK.set, `group/${BANK.group}`],
    group: [BANK.group],
    node: [BANK.node],
    uses: [BANK.offer],
    actor: [`key/${BANK.apiKey}`],
    path: [BANK.deployment],
    deployment: [BANK.deployment],
    below: [BANK.namespace],
    by: ['role'],
    about: [`group/${BANK.group}`, `node/${BANK.node}`],
    resource: ['group/', 'token/'],
  }
  return schema.enum ?? byName[name] ?? []
}

async function operationsOf({ root }: Cluster): Promise<readonly Operation[]> {
  type Described = {
    readonly parameters?: Parameter[]
    readonly requestBody?: { readonly required?: boolean }
  }
  const paths: Record<string, Record<string, Described>> = (await root('GET', 'openapi.json')).body.paths
  return Object.entries(paths).flatMap(([path, methods]) =>
    Object.entries(methods).map(([name, { parameters = [], requestBody }]) => {
      const method = name.toUpperCase()
      const id = `${method} ${path.replace('/api/v1/', '')}`
      return { id, method, path, parameters, needsBody: requestBody?.required === true }
    }),
  )
}

/** The URLs of an operation: one for each value of its path parameters, and each again with every query value. */
function urlsOf(
  cluster: Cluster,
  { id, path, parameters }: Operation,
  seqs: readonly string[],
): readonly string[] {
  const values = pathValues(cluster, seqs)
  let urls = [path]
  for (const [parameter, before = ''] of path.matchAll(/(?<=\/([^/]+)\/)\{\w+\}/g)) {
    const known = values[before]
    if (known === undefined) throw new Error(`${id}: add a value for ${parameter} to pathValues`)
    urls = urls.flatMap(url => known.map(value => url.replace(parameter, encodeURIComponent(value))))
  }
  const query = parameters.filter(one => one.in === 'query')
  // `from=2&to=3` of a diff, and the whole history of the event stream.
  const fixed = query
    .filter(one => one.required)
    .map((one, at) => `${one.name}=${queryValues(one, seqs)[0] ?? at + 2}`)
  if (query.some(({ name }) => name === 'since')) fixed.push('since=1h')
  // The group's latest change was rolled back.
  if (id === 'GET groups/{name}/undo') fixed.push('to=1')
  const variants = query.flatMap(one =>
    queryValues(one, seqs).map(value => [`${one.name}=${encodeURIComponent(value)}`]),
  )
  const searchOf = (variant: readonly string[]) =>
    new URLSearchParams(Object.fromEntries(new URLSearchParams([...fixed, ...variant].join('&'))))
  return urls.flatMap(url => [[], ...variants].map(variant => `${url}?${searchOf(variant)}`))
}

/** The last event of the cluster, after which the sweep stops reading the event stream. */
const LAST_EVENT = 'cluster.thawed'

async function call({ url }: Cluster, key: string, method: string, target: string, body?: unknown) {
  const isText = typeof body === 'string'
  const response = await fetch(url + target, {
    method,
    headers: {
      'x-api-key': key,
      ...(body !== undefined && { 'content-type': isText ? 'application/yaml' : 'application/json' }),
    },
    ...(body !== undefined && { body: isText ? body : JSON.stringify(body) }),
  })
  let text = ''
  for await (const chunk of response.body ?? []) {
    text += Buffer.from(chunk as Uint8Array).toString()
    if (target.startsWith('/api/v1/events') && text.includes(LAST_EVENT)) break
  }
  return { status: response.status, text }
}

/** Returns the marked words in a response that the caller did not send. */
function leaksIn(text: string, sent: string, markers: readonly string[]): readonly string[] {
  const words = text.replaceAll('%2F', '/').match(new RegExp(`(${markers.join('|')})[\\w-]*`, 'g')) ?? []
  const known: readonly string[] = sent.replaceAll('%2F', '/').match(/zq[\w-]*/g) ?? []
  return [...new Set(words)].filter(word => !known.includes(word))
}

async function sweepReads(t: ExecutionContext, cluster: Cluster, markers: readonly string[]): Promise<void> {
  const { root, keys, rootKey } = cluster
  const last = Number((await root('GET', 'records')).body.last)
  const seqs = [Math.floor(last / 2), last - 4].map(String)
  const seenByBank = new Set<string>()
  for (const operation of (await operationsOf(cluster)).filter(({ method }) => method === 'GET')) {
    // A stream of one group has no last event to wait for.
    const urls = urlsOf(cluster, operation, seqs).filter(url => !/^\/api\/v1\/events.*group=/.test(url))
    const { status } = await call(cluster, rootKey, 'GET', urls[0] ?? '')
    t.true(
      status === 200 ||
        WITHOUT_DATA.test(operation.id) ||
        (!cluster.hasNamespaces && /namespaces|quotas/.test(operation.id)),
      `${operation.id} answers the root key ${status}`,
    )
    for (const url of urls) {
      const [bank, ...others] = await Promise.all(
        [keys.bank, keys.shop, keys.nobody].map(key => call(cluster, key, 'GET', url)),
      )
      for (const word of leaksIn(bank?.text ?? '', url, markers)) seenByBank.add(word)
      for (const { text } of others) t.deepEqual(leaksIn(text, url, markers), [], url)
    }
  }
  const expected = ['value', 'quoted', 'rejection', 'title', 'order', 'why', 'app', 'rule-message']
  const messages = ['change', 'rejected-change', 'drain', 'token'].map(what => `message-of-${what}`)
  for (const word of [...expected, ...messages])
    t.true(seenByBank.has(`${PRIVATE}-${word}`), `the bank reads ${word}`)
}

async function sweepWrites(t: ExecutionContext, cluster: Cluster): Promise<void> {
  const { root, keys } = cluster
  const notRefused: string[] = []
  for (const operation of (await operationsOf(cluster)).filter(({ method }) => method !== 'GET')) {
    const { id, method, needsBody } = operation
    const body = BODIES[id]
    t.false(needsBody && body === undefined, `${id}: add a body to BODIES`)
    for (const url of urlsOf(cluster, operation, []))
      for (const key of [keys.shop, keys.nobody]) {
        const { status, text } = await call(cluster, key, method, url, body)
        const isRefused = [401, 403, 404, UNSERVED_WRITES[id]].includes(status)
        if (!isRefused && !(OPEN_WRITES.test(id) && status < 300))
          notRefused.push(`${method} ${url}: ${text}`)
        t.deepEqual(leaksIn(text, url + JSON.stringify(body), [PRIVATE]), [], `${method} ${url}`)
      }
  }
  t.deepEqual(notRefused, [])
  for (const actor of ['key/shop-admin', 'key/nobody']) {
    const entries: { readonly outcome: string }[] = (await root('GET', `audit?actor=${actor}&limit=500`)).body
      .items
    t.true(entries.length > 0)
    t.deepEqual(
      entries.filter(({ outcome }) => outcome !== 'refused'),
      [],
    )
  }
}

for (const mode of ['strict', 'exempt', 'upgraded'] as const)
  test(`no route reveals or changes another team's state, in the mode ${mode}`, async t => {
    t.timeout(120_000)
    const isStrict = mode !== 'exempt'
    const cluster = await markedCluster(t, mode)
    await cluster.root('POST', 'freeze')
    await cluster.root('POST', 'thaw')
    await sweepReads(t, cluster, isStrict ? [PRIVATE, NAMED] : [PRIVATE])
    await sweepWrites(t, cluster)
    const who = await cluster.withKey(cluster.keys.nobody)('GET', 'whoami')
    t.is(who.body['elsewhere'], isStrict ? 'none' : 'admin')
  })

test("reusing a deleted group's name grants no access to its history", async t => {
  t.timeout(120_000)
  const cluster = await markedCluster(t, 'exempt')
  const { root, bank, keys, withKey } = cluster
  const past = Number((await root('GET', 'records')).body.last)
  await bank('DELETE', `groups/${BANK.group}?force=true`, undefined, { prefer: 'wait=60' })
  const reused = manifests(`Group ${BANK.group} { sets: [/shop/app], policy: eventual }`)
  t.is((await withKey(keys.shop)('POST', 'apply', reused, { prefer: 'wait=60' })).status, 200)
  await pollUntil(
    "the deleted group's alert is cleared",
    async () => (await root('GET', 'alerts?state=cleared&kind=failed-rollout')).body.items[0],
  )
  await root('POST', 'freeze')
  await root('POST', 'thaw')
  const group = `groups/${BANK.group}`
  for (const url of [
    'jobs?',
    'alerts?',
    'audit?limit=500',
    'events?since=1h',
    'needs?',
    `${group}?`,
    `${group}?at=${past}`,
    `${group}/revisions/3/timeline?`,
  ])
    t.deepEqual(
      leaksIn((await call(cluster, keys.shop, 'GET', `/api/v1/${url}`)).text, '', [PRIVATE]),
      [],
      url,
    )
})

test("reusing a deleted Policy's or Check's name grants no access to its audit entries", async t => {
  const { root, shop } = await twoTeams(t, [])
  const owned = (namespace: string) =>
    [
      { kind: 'Policy', spec: { uses: 'eventual' } },
      { kind: 'Check', spec: { all: [{ metric: 'errorRate', max: 0.01 }] } },
    ]
      .map(one =>
        JSON.stringify({ apiVersion: 'konorkestra/v1', metadata: { name: 'x', namespace }, ...one }),
      )
      .join('\n---\n')
  const why = { prefer: 'wait=30', 'konor-message': `${PRIVATE}-why` }
  t.is(outcome(await root.ask('POST', 'apply', owned('/bank'), why)), 'ok')
  for (const kind of ['policies', 'checks'])
    t.is(outcome(await root.ask('DELETE', `${kind}/x`, undefined, why)), 'ok')
  t.is(outcome(await shop.publisher.ask('POST', 'apply', owned('/shop'), { prefer: 'wait=30' })), 'ok')
  const hasMessage = async ({ ask }: Member) =>
    JSON.stringify((await ask('GET', 'audit?limit=500')).body).includes(PRIVATE)
  t.deepEqual([await hasMessage(root), await hasMessage(shop.publisher)], [true, false])
})

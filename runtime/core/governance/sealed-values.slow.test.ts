import { readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test, { type ExecutionContext } from 'ava'
import { pollUntil } from '../../../simulations/kit/poll-until.test.kit.ts'
import { tempDir } from '../../../simulations/kit/temp-dir.test.kit.ts'
import { openRingFile, openSharedRing } from '../../server/central/keys/ring-file.ts'
import { silentLogger } from '../../lib/ports/logger.ts'
import { nodeRandom } from '../../lib/ports/node/node-random.ts'
import { nodeClock } from '../../lib/ports/node/node-clock.ts'
import { allBytesIn } from '../../journal/all-bytes.test.kit.ts'
import { derivedSecret } from '../../lib/sealing/key-ring.ts'
import { type ApiCall, manifests, startTestCentral } from '../../../simulations/kit/central.test.kit.ts'

const SCHEMA = `Schema /schemas/app { schema: { properties: {
  password: { type: string, minLength: 8, x-confman-encrypted: true },
  database: { properties: { user: { type: string }, pin: { type: integer, x-confman-encrypted: true } } } } } }`
const ROLES = 'roles: { viewer: [eyes], editor: [devs], publisher: [ops], admin: [leads] }'

async function app(t: ExecutionContext, approvals = 0) {
  const dataDir = join(tempDir(t), 'data')
  const central = await startTestCentral(t, { dataDir })
  const { root } = central
  const applied = await root(
    'POST',
    'apply',
    manifests(
      SCHEMA,
      `Namespace /app { approvals: ${approvals}, schema: /schemas/app, ${ROLES} }`,
      'ConfigSet /app { entries: { limit: 1, plainly: visible-marker, password: hidden-marker-1 } }',
      'Group web { sets: [/app], policy: eventual }',
    ),
  )
  t.is(applied.status, 202, JSON.stringify(applied.body))
  return { ...central, dataDir }
}

const shown = async (ask: ApiCall, path: string): Promise<unknown> => (await ask('GET', path)).body['value']

test('a sealed value never appears in plaintext in anything that central writes', async t => {
  const { root, person, dataDir, close } = await app(t)
  const di = await person('di', 'devs')
  const set = (by: ApiCall, value: unknown, key = 'password') => by('PUT', `config/app/${key}`, { value })
  t.is((await set(di, 'hidden-marker-2')).status, 202)
  t.is((await set(di, 'hidden')).status, 422, 'it is checked before it is sealed')
  const inside = await set(di, { user: 1, pin: 'hidden-marker', 'hidden-marker': 1 }, 'database')
  t.like(inside.body, { errors: [{ pointer: '/database' }] })
  t.is((await set(di, { user: 'hidden-marker', pin: 1 }, 'database')).status, 202, 'all of it is sealed')
  const changes = [{ path: '/app', set: { password: 'hidden-marker-3' } }]
  const request = await di('POST', 'requests', { changes, submit: true })
  t.regex(JSON.stringify(request.body), /\$sealed/)
  const wrong = await di('POST', 'requests', {
    changes: [{ path: '/app', set: { database: 'hidden-marker' } }],
  })
  t.is(wrong.status, 201)
  const documents = `# hidden-marker\n${manifests('ConfigSet /app { entries: { password: hidden-marker-4 } }')}`
  t.is((await di('POST', 'requests', { documents })).status, 201)
  const broken = `${documents}\n  password: *hidden-marker`
  t.like(await di('POST', 'requests', { documents: broken }), { status: 422 })
  await root('POST', 'diff', documents)
  t.is((await root('POST', `requests/${request.body['id']}/publish`, { breakGlass: 'now' })).status, 200)
  t.is(await shown(root, 'config/app/password?reveal=true'), 'hidden-marker-3')
  for (const route of [
    'audit',
    'history/app?changes=true',
    'requests',
    'groups/web/effective',
    'config/app/',
  ])
    t.notRegex(JSON.stringify((await root('GET', route)).body), /hidden-marker/, route)
  await close()
  const written = await allBytesIn(dataDir)
  t.true(written.includes('visible-marker'), 'the search finds what is there')
  t.false(written.includes('hidden-marker'))
})

test('a value can be sealed without a schema, and stays sealed until it is explicitly unsealed', async t => {
  const dataDir = join(tempDir(t), 'data')
  const { root, close } = await startTestCentral(t, { dataDir })
  const patch = (path: string, body: object, headers = {}) => root('PATCH', `config/${path}/`, body, headers)
  const key = { 'idempotency-key': 'hidden-once' }
  const set = { 'db-password': 'hidden-marker-1', limit: 'visible-marker' }
  const sealed = { set, seal: ['db-password'] }
  t.like(await patch('app', sealed, key), { status: 202, body: { warnings: undefined } })
  t.is((await patch('app', sealed, key)).status, 202, 'also when the answer was lost')
  const isSealedNow = async (): Promise<boolean> =>
    JSON.stringify(await shown(root, 'config/app/db-password')).startsWith('{"$sealed"')
  t.true(await isSealedNow())
  t.is(await shown(root, 'config/app/db-password?reveal=true'), 'hidden-marker-1')
  // Every kind of write leaves the value sealed, although none requests that.
  await root('PUT', 'config/app/db-password', { value: 'hidden-marker-2' })
  await root('POST', 'apply', manifests('ConfigSet /app { entries: { db-password: hidden-marker-3 } }'))
  const changes = [{ path: '/app', set: { 'db-password': 'hidden-marker-4' } }]
  const { id } = (await root('POST', 'requests', { changes, submit: true })).body
  t.is((await root('POST', `requests/${id}/publish`, { breakGlass: 'now' })).status, 200)
  const documents = manifests('ConfigSet /app { entries: { db-password: hidden-marker-5 } }')
  t.is((await root('POST', 'requests', { documents })).status, 201)
  t.is((await root('POST', 'requests', { documents: `${documents}\n  a: *hidden-marker` })).status, 422)
  t.is(await shown(root, 'config/app/db-password?reveal=true'), 'hidden-marker-4')
  const other = [{ path: '/other', set: { pin: 'hidden-marker-6' }, seal: ['pin'] }]
  t.regex(
    JSON.stringify((await root('POST', 'requests', { changes: other })).body.changes),
    /"pin":\{"\$sealed"/,
  )
  await root('PUT', 'config/app/token', { value: 'hidden-marker-7', seal: true })
  await close()
  const written = await allBytesIn(dataDir)
  t.true(written.includes('visible-marker'), 'the search finds what is there')
  t.false(written.includes('hidden-'))
})

test('a plaintext value can be sealed in place; unsealing needs the value and a schema that allows it', async t => {
  const { root } = await app(t)
  const patch = (body: object) => root('PATCH', 'config/app/', body)
  const secretWarning = (key: string) => [
    `${key} in /app looks like a secret but is not sealed: use konor config set /app KEY=VALUE --seal`,
  ]
  t.deepEqual(
    (await patch({ set: { token: 'abc', 'token-ttl': '5m' } })).body['warnings'],
    secretWarning('token'),
  )
  t.like(await patch({ seal: ['token'] }), { status: 202, body: { warnings: undefined } })
  t.regex(JSON.stringify(await shown(root, 'config/app/token')), /^\{"\$sealed"/)
  t.is((await root('GET', 'config/app/token')).body['version'], 2, 'its value stayed')
  t.like(await patch({ seal: ['none'] }), { status: 422 })
  t.like(await patch({ unseal: ['token'] }), { status: 422, body: { details: { key: 'token' } } })
  t.like(await patch({ set: { password: 'hidden-marker-2' }, unseal: ['password'] }), { status: 422 })
  t.deepEqual(
    (await patch({ set: { token: 'def' }, unseal: ['token'] })).body['warnings'],
    secretWarning('token'),
  )
  t.is(await shown(root, 'config/app/token'), 'def')
  await patch({ set: { token: 'ghi' } })
  t.is(await shown(root, 'config/app/token'), 'ghi')
})

test('a publisher can reveal a sealed value, and the audit log records who did', async t => {
  const { root, person } = await app(t)
  const url = 'config/app/password?reveal=true'
  for (const [name, team, status] of [
    ['eve', 'eyes', 403],
    ['di', 'devs', 403],
    ['bo', 'ops', 200],
    ['al', 'leads', 200],
    ['xi', 'others', 403],
  ] as const) {
    const ask = await person(name, team)
    t.is((await ask('GET', url)).status, status, team)
    t.is((await ask('GET', 'config/app/?reveal=true')).status, status, team)
    if (team !== 'others')
      t.regex(JSON.stringify(await shown(ask, 'config/app/password')), /^\{"\$sealed"/, team)
  }
  const { items } = (await root('GET', 'audit?action=config.reveal')).body
  t.like(items[0], { actor: 'key/al', resource: 'configset/app', detail: { keys: ['password'] } })
})

test('an exported sealed value can be reapplied, but only at its original location', async t => {
  const { root } = await app(t)
  const password = await shown(root, 'config/app/password')
  const apply = (set: object) =>
    root('POST', 'apply', manifests(`ConfigSet /app { entries: ${JSON.stringify(set)} }`))
  t.is((await apply({ limit: 2, password })).status, 202)
  t.is(await shown(root, 'config/app/password?reveal=true'), 'hidden-marker-1')
  const { version } = (await root('GET', 'config/app/password')).body
  t.is(version, 1, 'it did not change')
  await apply({ limit: 2, password: 'hidden-marker-1' })
  t.deepEqual(await shown(root, 'config/app/password'), password, 'nor does the value itself change it')
  t.like(await apply({ limit: 2, database: password }), { body: { code: 'KONOR_SEAL_KEY_UNKNOWN' } })
  t.like(await root('PUT', 'config/other/password', { value: password }), {
    body: { code: 'KONOR_SEAL_KEY_UNKNOWN' },
  })
  t.is((await apply({ limit: 2, password: { $sealed: 'hidden' } })).status, 422)
})

test('a plaintext or overdue secret causes a warning, and the next change seals it', async t => {
  const clock = { ...nodeClock, wallMs: () => nodeClock.wallMs() + aheadMs }
  let aheadMs = 0
  const { root } = await startTestCentral(t, { clock })
  const schema = '{ properties: { password: { x-confman-encrypted: true, x-confman-rotation-days: 90 } } }'
  await root('POST', 'apply', manifests('ConfigSet /app { entries: { password: plain, limit: 1 } }'))
  await root(
    'POST',
    'apply',
    manifests(
      `Schema /schemas/app { schema: ${schema} }`,
      'Namespace /app { schema: /schemas/app, approvals: 0 }',
    ),
  )
  const warning = async () => (await root('GET', 'config/app/password')).body['warning']
  t.regex(await warning(), /was stored as plaintext/)
  t.regex((await root('GET', 'config/app/')).body['warnings'].password, /was stored as plaintext/)
  await root('PUT', 'config/app/limit', { value: 2 })
  t.is(await warning(), undefined, 'any change of the path seals it')
  aheadMs = 90 * 24 * 60 * 60 * 1_000
  t.regex(await warning(), /is 90 days old/)
  await root('PUT', 'config/app/password', { value: 'another' })
  t.is(await warning(), undefined)
})

test('after key rotation and renewal, the old key is unused and can be removed', async t => {
  const { root, person, dataDir } = await app(t, 1)
  const status = async () => (await root('GET', 'seal')).body
  const [old] = (await status()).keys
  t.like(old, { isNewest: true, values: 1 })
  t.like(await root('DELETE', `seal/keys/${old.id}`), { body: { code: 'KONOR_SEAL_KEY_IN_USE' } })
  t.is((await (await person('bo', 'leads'))('POST', 'seal/keys')).status, 403, 'it is cluster-wide')
  const before = await root('GET', 'config/app/password')
  const changes = [{ path: '/app', set: { password: 'hidden-marker-2' } }]
  const { id } = (await root('POST', 'requests', { changes })).body
  t.is((await root('POST', 'seal/keys')).status, 201)
  t.like(await status(), { keys: [{ isNewest: false }, { isNewest: true, values: 0 }], behind: 1, lost: 0 })
  t.like((await root('POST', 'seal/renewal')).body, { job: { kind: 'apply' }, skipped: [], left: 0 })
  const after = await root('GET', 'config/app/password')
  t.notDeepEqual(after.body['value'], before.body['value'])
  t.is(after.body['version'], before.body['version'], 'the value is as old as it was')
  t.is(await shown(root, 'config/app/password?reveal=true'), 'hidden-marker-1')
  t.like((await root('POST', 'seal/renewal')).body, { job: null, requests: [id] })
  await pollUntil('the group runs the resealed value', async () => (await status()).keys[0].values === 1)
  t.like((await root('DELETE', `seal/keys/${old.id}`)).body, { details: { requests: [id] } })
  t.is((await root('POST', `requests/${id}/withdraw`)).status, 200)
  t.like((await root('POST', 'seal/renewal')).body, { job: null, requests: [] })
  t.is((await root('DELETE', `seal/keys/${old.id}`)).status, 204)
  t.like(await status(), { keys: [{ isNewest: true }], lost: 0 })
  t.like((await root('GET', 'config/app/password?version=1&reveal=true')).body, {
    code: 'KONOR_SEAL_KEY_UNKNOWN',
  })
  t.is(await shown(root, 'config/app/password?reveal=true'), 'hidden-marker-1')
  t.like((await root('POST', 'groups/web/rollback', { to: 1 })).body, {
    code: 'KONOR_SEAL_KEY_UNKNOWN',
  })
  const file = join(dataDir, 'values.keys')
  t.is(statSync(file).mode & 0o777, 0o600)
  t.notRegex(readFileSync(file, 'utf8'), new RegExp(Buffer.from(old.id).toString('base64url')))
})

test('the history distinguishes a resealed value from a changed one', async t => {
  const { root } = await app(t)
  await root('PUT', 'config/app/password', { value: 'hidden-marker-2' })
  await root('POST', 'seal/keys')
  t.like((await root('POST', 'seal/renewal')).body, { job: { kind: 'apply' } })
  const { items } = (await root('GET', 'history/app?changes=true')).body
  t.like(items, [
    { version: 3, changes: [{ key: 'password', resealed: true }] },
    { version: 2, changes: [{ key: 'password', resealed: false }] },
  ])
})

test('an undo after key rotation skips the resealed version and restores the previous values', async t => {
  const { root } = await app(t)
  const runs = async (): Promise<string> => JSON.stringify((await root('GET', 'groups/web/effective')).body)
  t.is((await root('PUT', 'config/app/limit', { value: 222_222 })).status, 202)
  await pollUntil('it runs', async () => (await runs()).includes('222222'))
  // The second request simulates a retry after a lost response.
  const headers = { 'idempotency-key': 'one' }
  const { body: key } = await root('POST', 'seal/keys', undefined, headers)
  t.like(await root('POST', 'seal/keys', undefined, headers), { status: 201, body: { id: key.id } })
  t.is((await root('GET', 'seal')).body['keys'].length, 2)
  t.like((await root('POST', 'seal/renewal')).body, { job: { kind: 'apply' } })
  await pollUntil('all values are resealed', async () => (await root('GET', 'seal')).body['behind'] === 0)
  t.deepEqual((await root('GET', 'groups/web/undo')).body, { to: 1 })
  const { status, body } = await root('POST', 'groups/web/rollback', {})
  t.is(status, 202, JSON.stringify(body))
  await pollUntil('the first limit is back', async () => !(await runs()).includes('222222'))
  t.like(await root('POST', 'admin/rollback', { namespace: '/app' }), { status: 202 })
  t.not((await root('GET', 'config/app/limit')).body['value'], 222_222, 'as does an undo of the path')
})

test('a lost key blocks only its own values, which are readable again once the key is restored', async t => {
  const { root, dataDir } = await app(t)
  for (const user of ['a', 'b']) await root('PUT', 'config/app/database', { value: { user } })
  t.is((await root('POST', 'groups/web/rollback', {})).status, 202, 'the group runs another version')
  const file = join(dataDir, 'values.keys')
  const kept = readFileSync(file, 'utf8')
  const ring = await openedRing(file)
  await ring.add?.()
  const [head = '', , newest = ''] = readFileSync(file, 'utf8').split('\n')
  writeFileSync(file, `${head}\n${newest}\n`)
  t.like((await root('GET', 'seal')).body, { lost: 4 })
  t.like((await root('GET', 'config/app/password?reveal=true')).body, { code: 'KONOR_SEAL_KEY_UNKNOWN' })
  t.is((await root('PUT', 'config/app/limit', { value: 3 })).status, 202, 'a neighboring entry changes')
  writeFileSync(file, `${head}\n${newest}\n${kept}${newest}\n`)
  t.like((await root('GET', 'seal')).body, {
    keys: [{ isNewest: false, values: 2 }, { isNewest: true }],
    lost: 0,
  })
  t.is((await openedRing(file)).secrets().at(-1)?.id, ring.secrets().at(-1)?.id, 'the newest key seals')
  t.is(await shown(root, 'config/app/password?reveal=true'), 'hidden-marker-1')
  writeFileSync(file, `${head}\n${newest}\n`)
  await root('GET', 'seal')
  t.is((await root('PUT', 'config/app/password', { value: 'hidden-marker-2' })).status, 202)
  t.is(await shown(root, 'config/app/password?reveal=true'), 'hidden-marker-2')
})

test('a central that starts without its keys reports how many values it cannot decrypt', async t => {
  const { dataDir, close } = await app(t)
  await close()
  const file = join(dataDir, 'values.keys')
  rmSync(file)
  const warnings: unknown[] = []
  await startTestCentral(t, { dataDir, logger: { ...silentLogger, warn: context => warnings.push(context) } })
  await pollUntil('it warns', async () => warnings.length > 0)
  t.like(warnings, [{ lost: 1, file }])
})

test("a new cluster's key file starts with one random key, and an existing one's with the derived key", async t => {
  const [dataDir, secret] = [tempDir(t), new Uint8Array(32)]
  const idsOf = async (name: string, hasStarted: boolean) => {
    const ports = { clock: nodeClock, random: nodeRandom, isBootstrapped: async () => hasStarted }
    return (await openSharedRing(dataDir, join(dataDir, name), secret, ports)).secrets().map(({ id }) => id)
  }
  const [one, other] = await Promise.all([idsOf('new', false), idsOf('new', false)])
  t.deepEqual(one, other)
  t.notDeepEqual(await idsOf('again', false), one)
  t.deepEqual(await idsOf('later', true), [derivedSecret(secret).id])
  t.deepEqual(readdirSync(dataDir).toSorted(), ['again', 'later', 'new'])
})

async function openedRing(file: string) {
  const first = (): never => {
    throw new Error('it is there')
  }
  return openRingFile({ file, clock: nodeClock, random: nodeRandom, first })
}

test("a Namespace that restores inheritance in the same job seals what the parent's schema marks", async t => {
  const { root } = await app(t)
  await root('POST', 'apply', manifests('Namespace /app/own { inherit: false, approvals: 0 }'))
  const entries = '{ password: hidden-marker }'
  const both = manifests('Namespace /app/own { approvals: 0 }', `ConfigSet /app/own { entries: ${entries} }`)
  t.is((await root('POST', 'apply', both)).status, 202)
  t.regex(JSON.stringify(await shown(root, 'config/app/own/password')), /^\{"\$sealed"/)
})

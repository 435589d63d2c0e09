import test, { type ExecutionContext } from 'ava'
import {
  type ApiCall,
  manifests,
  startTestCentral,
  type TestCentral,
} from '../../../simulations/kit/central.test.kit.ts'
import { runKonor } from '../../../simulations/kit/spawn-konor.test.kit.ts'
import { tempDir } from '../../../simulations/kit/temp-dir.test.kit.ts'
import type { CentralOptions } from '../../server/central/start-central.ts'

const WAIT = { prefer: 'wait=60' }
const SHOP = manifests(
  'ConfigSet /shop { entries: { a: 1 } }',
  'Group shop { sets: [/shop], policy: eventual }',
)
const write = async (ask: ApiCall, path = 'shop') =>
  (await ask('PUT', `config/${path}/a`, { value: 2 }, WAIT)).status

/** `restart` opens the same data as `konor up` does. */
async function start(t: ExecutionContext, closesAccess: boolean) {
  const dataDir = tempDir(t)
  let central: TestCentral = await startTestCentral(t, { dataDir, closesAccess })
  await central.root('POST', 'apply', SHOP, WAIT)
  return {
    root: ((...request) => central.root(...request)) as ApiCall,
    async key(name: string, more: object = {}): Promise<ApiCall> {
      const { key } = (await central.root('POST', 'keys', { name, ...more })).body
      return (...request) => central.withKey(key)(...request)
    },
    konor: (line: string, key = central.rootKey) =>
      runKonor(dataDir, line.split(' '), { env: { KONOR_URL: central.url, KONOR_API_KEY: key } }),
    async restart(more: Partial<CentralOptions> = {}): Promise<void> {
      await central.close()
      central = await startTestCentral(t, { dataDir, ...more })
    },
    stateOf: async (token: string) =>
      (await central.root('GET', 'tokens')).body.items.find(({ id }: { id: string }) => id === token).state,
  }
}

const newToken = async (ask: ApiCall, group = 'shop'): Promise<string> =>
  (await ask('POST', `groups/${group}/tokens`, { ephemeral: true })).body.id

test('a key of a new cluster has no rights, also after a restart, and its refusal has the way out', async t => {
  const { root, key, restart } = await start(t, true)
  const ana = await key('ana', { teams: ['shop'] })
  await restart()
  t.is((await ana('GET', 'config/shop/a')).status, 403)
  const { status, body } = await ana('PUT', 'config/shop/a', { value: 2 })
  t.is(status, 403)
  await root('POST', 'apply', /\{ apiVersion.*\}/.exec(body.detail)?.[0], WAIT)
  t.is(await write(ana), 200)
  t.is((await ana('POST', 'keys', { name: 'script' })).status, 403)
})

test('the manifest in a refusal changes no other Namespace', async t => {
  const { root, key } = await start(t, true)
  await root('POST', 'apply', manifests('Namespace /shop/prod { owner: ops }'), WAIT)
  const ana = await key('ana', { teams: ['shop'] })
  const manifestFor = async (path: string) =>
    /\{ apiVersion.*\}/.exec((await ana('PUT', `config/${path}/a`, { value: 2 })).body.detail)?.[0]
  await root('POST', 'apply', await manifestFor('shop/staging/eu'), WAIT)
  t.regex((await ana('PUT', 'config/shop/prod/a', { value: 2 })).body.detail, /has no role/)
  await root('POST', 'apply', await manifestFor('shop'), WAIT)
  t.is((await ana('PUT', 'config/shop/prod/a', { value: 2 })).body.code, 'KONOR_REQUEST_NEEDED')
})

test('a restart without --operators does not open an upgraded cluster', async t => {
  const { key, restart } = await start(t, false)
  const ana = await key('ana')
  await key('bo')
  await restart({ access: { strict: false, operators: 'ops' } })
  await restart()
  t.is((await ana('DELETE', 'keys/bo')).status, 403)
  t.is(await write(ana), 200)
})

test('an operator takes one command, and key create prints what a key may do', async t => {
  const { konor, root } = await start(t, true)
  const operator = await konor('key create ana --operator')
  t.regex(operator.err, /is an operator/)
  t.like(await konor('config set /shop a=2', operator.out.trim()), { code: 0 })
  t.regex(
    (await konor('key create bo --team shop', operator.out.trim())).err,
    /no role yet.*editor: \[shop\]/,
  )
  await root('POST', 'apply', manifests('Namespace /shop { roles: { viewer: [shop] } }'), WAIT)
  t.regex((await konor('key create cy --team shop')).err, /is viewer at \/shop/)
  const reader = (await konor('key create board --operator --read-only')).out.trim()
  t.is((await konor('config get /shop/a', reader)).out.trim(), '2')
  for (const line of ['config set /shop a=3', 'key create more', 'token create shop', 'freeze'])
    t.is((await konor(line, reader)).code, 5, line)
})

test('an upgrade exempts only the existing keys, until --strict-access ends that for good', async t => {
  const { root, key, restart, konor } = await start(t, false)
  const [ana] = [await key('ana', { teams: ['ops'] }), await key('ci')]
  await restart()
  await root('DELETE', 'keys/ci')
  const later = [await key('ci'), await key('bo', { teams: ['ops'] })]
  await restart()
  t.is(await write(ana), 200)
  t.is((await ana('POST', 'keys', { name: 'script' })).status, 403)
  for (const one of later) t.is(await write(one), 403)
  t.deepEqual((await konor('key ls')).out.match(/^\S+(?=.*exempt)/gm), ['ana'])
  await restart({ access: { strict: true, operators: null } })
  await restart()
  t.is(await write(ana), 403)
})

test('an upgrade ends no token, but a later revocation or deletion does', async t => {
  const { root, key, restart, stateOf } = await start(t, false)
  const [ana, bo] = [await key('ana'), await key('bo')]
  const [ofAna, ofBo, ofRoot] = [await newToken(ana), await newToken(bo), await newToken(root)]
  await root('DELETE', 'keys/ana')
  await restart()
  for (const token of [ofAna, ofBo, ofRoot]) t.is(await stateOf(token), 'active')
  await root('DELETE', 'keys/bo')
  t.deepEqual([await stateOf(ofAna), await stateOf(ofBo)], ['active', 'invalid'])
  await root('DELETE', 'groups/shop', undefined, WAIT)
  await root('POST', 'apply', SHOP, WAIT)
  t.is(await stateOf(ofRoot), 'invalid')
})

test('a token expires with its key, and key revoke names or keeps the tokens', async t => {
  const { konor, key, stateOf } = await start(t, true)
  const guest = (await konor('key create guest --operator --expires 1h')).out.trim()
  const made = await konor('token create shop --ephemeral -o json', guest)
  const { id, expiresAt } = JSON.parse(made.out)
  t.true(Date.parse(expiresAt) <= Date.now() + 3_600_000)
  t.regex(made.err, /when your API key expires/)
  await konor('key create child', guest)
  const { err } = await konor('key revoke key/guest')
  t.regex(err, new RegExp(`token/${id} for group shop admits no more nodes`))
  t.regex(err, /still valid: key\/child/)
  t.is(await stateOf(id), 'invalid')
  await konor('key revoke guest --keep-tokens')
  t.is(await stateOf(id), 'invalid')
  const kept = await newToken(await key('ana', { operator: true }))
  t.regex((await konor('key revoke ana --keep-tokens')).err, /is now yours/)
  t.is(await stateOf(kept), 'active')
})

test('a new key with an old name neither sees nor withdraws what the old key wrote', async t => {
  const { root, key } = await start(t, true)
  const teams = ['shop', 'blog'].map(name => `Namespace /${name} { roles: { editor: [${name}] } }`)
  await root('POST', 'apply', manifests(...teams), WAIT)
  const old = await key('ci', { teams: ['shop'] })
  const requests = [
    await old('POST', 'requests', { changes: [{ path: '/shop', set: { a: 3 } }], submit: true }),
    await old('POST', 'requests', { title: 'no path yet' }),
  ]
  await root('DELETE', 'keys/ci')
  const namesake = await key('ci', { teams: ['blog'] })
  t.deepEqual((await namesake('GET', 'requests')).body.items, [])
  for (const { body } of requests)
    t.true((await namesake('POST', `requests/${body.id}/withdraw`, {})).status >= 403)
  const { items } = (await namesake('GET', 'audit?actor=key/ci')).body
  t.false(items.some(({ outcome }: { outcome: string }) => outcome === 'accepted'))
})

test('a later approval does not make a new key with an old name the author', async t => {
  const { root, key } = await start(t, true)
  await root('POST', 'apply', manifests('Namespace /shop { roles: { editor: [shop], viewer: [all] } }'), WAIT)
  const old = await key('ci', { teams: ['shop'] })
  const { body } = await old('POST', 'requests', {
    changes: [{ path: '/shop', set: { a: 3 } }],
    submit: true,
  })
  await root('DELETE', 'keys/ci')
  const namesake = await key('ci', { teams: ['all'] })
  t.is((await root('POST', `requests/${body.id}/approve`, {})).status, 200)
  t.true((await namesake('POST', `requests/${body.id}/withdraw`, {})).status >= 403)
})

test('a role at a path includes reading the Schema that applies there', async t => {
  const { root, key } = await start(t, true)
  const schemas = ['shop', 'bank'].map(name => `Schema /schemas/${name} { schema: { type: object } }`)
  const namespace = 'Namespace /shop { schema: /schemas/shop, roles: { viewer: [shop] } }'
  await root('POST', 'apply', manifests(...schemas, namespace), WAIT)
  const ana = await key('ana', { teams: ['shop'] })
  t.is((await ana('GET', 'schemas/%2Fschemas%2Fshop')).status, 200)
  t.is((await ana('GET', 'schemas/%2Fschemas%2Fbank')).status, 403)
})

import test, { type ExecutionContext } from 'ava'
import { tokenAddress } from '../../../../actors/domain/addresses.ts'
import { digestOf } from '../../../../actors/domain/canonical/digest.ts'
import { expiringTokens } from '../../../monitoring/health/expiring-tokens.ts'
import type { Caller } from '../../contract/caller.ts'
import { manifests, startTestCentral } from '../../../../simulations/kit/central.test.kit.ts'
import { contextAt } from '../../kernel/actor-record.ts'
import { ROOT, NODE, TestCore } from '../core.test.kit.ts'
import { PROPOSALS_PER_PERSON_MAX } from '../commands/request-limits.ts'
import { whyTokenInvalid } from '../commands/token-validity.ts'
import { TOKENS_PER_PERSON_MAX } from '../commands/tokens.ts'
import { peerKeyGenerationOf } from '../selection.ts'

const DAY_MS = 86_400_000
const GROUP = [
  'ConfigSet /bank/app { entries: { a: 1 } }',
  'Group bank { sets: [/bank/app], policy: eventual }',
]
const NAMESPACE = 'Namespace /bank { approvals: 0, roles: { admin: [bank] } }'
const TEAM = 'Team bank { members: [ana, ana-ci, bo] }'

async function cluster(t: ExecutionContext, documents = [...GROUP, NAMESPACE, TEAM]) {
  const core = await TestCore.start()
  t.teardown(() => core.stop())
  const apply = (...lines: readonly string[]) => core.apply(manifests(...lines), {}, ROOT)
  await apply(...documents)
  let count = 0
  const key = async (name: string, more: object = {}): Promise<Caller> => {
    const made = { name, serial: `s${++count}`, digest: name, teams: [], readOnly: false, expiresAtMs: null }
    await core.submit(ROOT, 'create-key', { ...made, idempotency: null, ...more })
    return { principal: `key/${name}`, scopes: ['admin'] }
  }
  const token = async (by: Caller, more: object = {}): Promise<string> => {
    const id = `t${++count}`
    const expiresAtMs = core.clock.wallMs() + 365 * DAY_MS
    const made = { id, group: 'bank', uses: 9, expiresAtMs, secretDigest: id, idempotency: null }
    await core.submit(by, 'create-token', { ...made, ...more })
    return id
  }
  const redeem = (id: string, name = `n${++count}`) =>
    core.submit(NODE, 'redeem', { token: id, secretDigest: id, key: digestOf(name), name })
  const refused = (id: string, message: RegExp, name?: string) =>
    t.throwsAsync(redeem(id, name), { code: 'KONOR_ENGINE_TOKEN_REFUSED', message })
  return { core, apply, key, token, redeem, refused }
}

test('a token cannot join a recreated group, and that group has a new peer key', async t => {
  const { core, apply, token, redeem, refused } = await cluster(t)
  const old = await token(ROOT)
  const keyBefore = peerKeyGenerationOf(core.leader.view, 'bank')
  await core.deleteGroup('bank')
  await apply(...GROUP)
  await refused(old, /its group bank was deleted/)
  await t.notThrowsAsync(redeem(await token(ROOT)))
  t.true(peerKeyGenerationOf(core.leader.view, 'bank') > keyBefore)
})

test('revoking a key invalidates its tokens, even if a new key reuses the name', async t => {
  const { core, key, token, redeem, refused } = await cluster(t)
  const id = await token(await key('ana'), { ephemeral: true })
  await redeem(id, 'pod')
  await core.submit(ROOT, 'revoke-key', { name: 'ana' })
  await refused(id, /key\/ana was revoked/)
  await refused(id, /key\/ana was revoked/, 'pod')
  t.regex(expiringTokens(core.clock).evaluate(core.leader.view)?.[0]?.summary ?? '', /because its creator/)
  await key('ana')
  await refused(id, /key\/ana was revoked/)
})

test("a revocation that keeps the tokens passes the valid ones to the caller's key", async t => {
  const { core, key, token, redeem, refused } = await cluster(t)
  const ended = await token(await key('ana'))
  await core.submit(ROOT, 'revoke-key', { name: 'ana' })
  const kept = await token(await key('ana'))
  await core.submit(await key('ops', { isOperator: true }), 'revoke-key', { name: 'ana', keepsTokens: true })
  await t.notThrowsAsync(redeem(kept))
  await refused(ended, /key\/ana was revoked/)
  await core.submit(ROOT, 'revoke-key', { name: 'ops' })
  await refused(kept, /key\/ops was revoked/)
})

test("a token becomes invalid when its creator's key expires, or the creator is locked out or demoted", async t => {
  const { core, apply, key, token, refused } = await cluster(t)
  const expiring = await token(await key('ana', { expiresAtMs: core.clock.wallMs() + 1_000 }))
  const locked = await token(await key('ana-ci', { person: 'ana@example.com' }))
  const ofBo = await key('bo')
  const demoted = [
    await token(ofBo),
    await token(ofBo, { binds: { labels: { a: 'b' }, namespace: '/bank' } }),
  ]
  core.clock.advanceBy(1_000)
  await refused(expiring, /has expired/)
  await core.submit(ROOT, 'revoke-person', { name: 'ana@example.com' })
  await refused(locked, /was locked out/)
  await apply('Team bank { members: [ana] }')
  for (const id of demoted) await refused(id, /no longer has the required role/)
})

test('a token created by the root key survives root key rotation', async t => {
  const { core, token, redeem } = await cluster(t)
  const id = await token(ROOT)
  await core.submit(ROOT, 'rotate-first-key', { serial: 'next', digest: 'next', idempotency: null })
  await t.notThrowsAsync(redeem(id))
})

test('a token from an earlier release is invalid for a recreated key or group', async t => {
  const { core, key, token } = await cluster(t)
  const { view } = core.leader
  const stored = contextAt(view, tokenAddress(await token(await key('ana'))))
  if (stored === undefined) return t.fail('the token is stored')
  const { keySerial: _, createdSeq: __, ...earlier } = stored
  const { group: ___, ...withoutGroup } = { ...earlier, binds: { labels: { a: 'b' }, namespace: '/bank' } }
  const nowMs = core.clock.wallMs()
  t.regex(whyTokenInvalid(view, earlier, nowMs) ?? '', /group bank was deleted/)
  t.is(whyTokenInvalid(view, withoutGroup, nowMs), undefined)
  t.regex(whyTokenInvalid(view, { ...withoutGroup, createdAtMs: nowMs - DAY_MS }, nowMs) ?? '', /was revoked/)
})

test('without Namespaces a token outlives its key and its group', async t => {
  const { core, apply, key, token, redeem } = await cluster(t, GROUP)
  const id = await token(await key('ana'))
  await core.submit(ROOT, 'revoke-key', { name: 'ana' })
  await core.deleteGroup('bank')
  await apply(...GROUP)
  await t.notThrowsAsync(redeem(id))
})

test("the token limit applies per user, across all of the user's keys", async t => {
  const { key, token } = await cluster(t)
  const ana = await key('ana')
  await Promise.all(Array.from({ length: TOKENS_PER_PERSON_MAX }, () => token(ana)))
  await t.throwsAsync(token(await key('ana-ci', { person: 'ana' })), { code: 'KONOR_ENGINE_QUEUE_FULL' })
  await t.notThrowsAsync(token(await key('bo')))
})

test("the change request limit applies per user, across all of the user's keys", async t => {
  const { root, person, withNewKey } = await startTestCentral(t)
  await root('POST', 'apply', manifests(...GROUP, NAMESPACE, TEAM))
  const [ana, bo, ci] = [
    await person('ana'),
    await person('bo'),
    await withNewKey({ name: 'ana-ci', person: 'ana' }),
  ]
  const draft = { changes: [{ path: '/bank/app', set: { a: 2 } }] }
  const { body: oldest } = await ana('POST', 'requests', draft)
  for (let count = 1; count < PROPOSALS_PER_PERSON_MAX; count++) await ana('POST', 'requests', draft)
  t.regex((await ci('POST', 'requests', draft)).body.detail, /100 open requests per user/)
  t.is((await bo('POST', 'requests', draft)).status, 201)
  await ana('POST', `requests/${oldest.id}/withdraw`, {})
  t.is((await ci('POST', 'requests', draft)).status, 201)
})

test('the token list shows that a token is invalid, and why', async t => {
  const { root, person } = await startTestCentral(t)
  await root('POST', 'apply', manifests(...GROUP, NAMESPACE, TEAM))
  await (
    await person('ana')
  )('POST', 'tokens', { group: 'bank' })
  t.like((await root('GET', 'tokens')).body.items, [{ state: 'active', reason: undefined }])
  await root('DELETE', 'keys/ana')
  t.like((await root('GET', 'tokens')).body.items, [
    { state: 'invalid', reason: 'its creator key/ana was revoked' },
  ])
})

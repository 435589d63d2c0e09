import test from 'ava'
import type { Caller } from '../../contract/caller.ts'
import { ADMIN, declare, TestCore } from '../core.test.kit.ts'

const DAY_MS = 24 * 60 * 60 * 1_000

test("the fold enforces a key's permissions, regardless of the scopes in the request", async t => {
  const core = await TestCore.start()
  const create = (name: string, more: object = {}) => {
    const key = {
      name,
      serial: `s-${name}`,
      digest: 'aa',
      readOnly: false,
      teams: ['ops'],
      expiresAtMs: null,
    }
    return core.submit(ADMIN, 'create-key', { ...key, idempotency: null, ...more })
  }
  await create('ana')
  await create('board', { readOnly: true })
  await create('guest', { expiresAtMs: core.clock.wallMs() + DAY_MS })
  const freezeAs = (name: string) => {
    const caller: Caller = { principal: `key/${name}`, scopes: ['admin'] }
    return core.submit(caller, 'freeze', {})
  }
  await freezeAs('ana')
  await freezeAs('guest')
  await t.throwsAsync(freezeAs('board'), { code: 'KONOR_ENGINE_DENIED', message: /is read-only/ })
  core.clock.advanceBy(DAY_MS)
  await t.throwsAsync(freezeAs('guest'), { code: 'KONOR_ENGINE_DENIED', message: /has expired/ })

  await t.throwsAsync(create('ana'), { code: 'KONOR_ENGINE_NOT_POSSIBLE', message: /revoke it first/ })
  await core.submit(ADMIN, 'revoke-key', { name: 'ana' })
  await t.throwsAsync(freezeAs('ana'), { code: 'KONOR_ENGINE_DENIED', message: /was revoked/ })
  await create('ana')
  await freezeAs('ana')

  await core.submit(ADMIN, 'thaw', {})
  await t.notThrowsAsync(core.apply(declare('one')))
  await core.stop()
})

test("changing a group's absentAfter or labels requires permission to control the group", async t => {
  const core = await TestCore.start()
  const group = (more: object) => {
    const spec = { sets: ['/a'], policy: 'eventual', ...more }
    return JSON.stringify({ apiVersion: 'konorkestra/v1', kind: 'Group', metadata: { name: 'web' }, spec })
  }
  await core.apply(declare('one'))
  const keyFields = { name: 'bo', serial: 'bo', digest: 'bb', readOnly: false, teams: [], expiresAtMs: null }
  await core.submit(ADMIN, 'create-key', { ...keyFields, idempotency: null })
  const namespace = { kind: 'Namespace', metadata: { path: '/a' }, spec: { roles: { publisher: ['leads'] } } }
  await core.apply(JSON.stringify({ apiVersion: 'konorkestra/v1', ...namespace }))
  const bo: Caller = { principal: 'key/bo', scopes: ['admin'] }
  await t.notThrowsAsync(core.apply(group({}), {}, bo), 'nothing changes')
  await t.notThrowsAsync(core.apply(group({ absentAfter: '60m' }), {}, bo), 'nor by the default, written out')
  await t.throwsAsync(core.apply(group({ absentAfter: '5m' }), {}, bo), { code: 'KONOR_ENGINE_DENIED' })
  await core.stop()
})

test("superseding another caller's rollout requires permission to control the group", async t => {
  const core = await TestCore.start()
  await core.apply(declare('one', 'strong'))
  await core.join('web', 'n1')
  await core.applied('web', 1, 'n1')
  const keyFields = { serial: '1', digest: 'bb', readOnly: false, expiresAtMs: null, idempotency: null }
  for (const [name, team] of Object.entries({ bo: 'devs', cy: 'leads' }))
    await core.submit(ADMIN, 'create-key', { ...keyFields, name, teams: [team] })
  const spec = { approvals: 0, roles: { editor: ['devs'], publisher: ['leads'] } }
  const namespace = { apiVersion: 'konorkestra/v1', kind: 'Namespace', metadata: { path: '/a' }, spec }
  await core.apply(JSON.stringify(namespace))
  const by = (name: string): Caller => ({ principal: `key/${name}`, scopes: ['admin'] })
  await core.apply(declare('two', 'strong'), {}, by('cy'))
  t.is(core.group('web').candidate?.revision, 2)
  await t.throwsAsync(core.apply(declare('three', 'strong'), { supersede: true }, by('bo')), {
    code: 'KONOR_ENGINE_DENIED',
    message: /has the editor role at \/a, but this requires publisher/,
  })
  t.is(core.group('web').candidate?.revision, 2, 'it goes on')
  await core.applied('web', 2, 'n1')
  await core.apply(declare('three', 'strong'), {}, by('bo'))
  const own = core.apply(declare('four', 'strong'), { supersede: true }, by('bo'))
  await t.notThrowsAsync(own, 'the rollout contains only his change')
  t.not(core.group('web').candidate?.revision, 3)
  await core.stop()
})

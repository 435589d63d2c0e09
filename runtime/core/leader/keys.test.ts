import test from 'ava'
import type { Caller } from '../contract/caller.ts'
import { ADMIN, declare, TestEngine } from './engine.test.kit.ts'

const DAY_MS = 24 * 60 * 60 * 1_000

test('what a key may change is decided in the fold, whatever its request claims', async t => {
  const engine = await TestEngine.start()
  const create = (name: string, more: object = {}) => {
    const key = {
      name,
      serial: `s-${name}`,
      digest: 'aa',
      readOnly: false,
      teams: ['ops'],
      expiresAtMs: null,
    }
    return engine.submit(ADMIN, 'create-key', { ...key, idempotency: null, ...more })
  }
  await create('ana')
  await create('board', { readOnly: true })
  await create('guest', { expiresAtMs: engine.clock.wallMs() + DAY_MS })
  const freezeAs = (name: string) => {
    const caller: Caller = { principal: `key/${name}`, scopes: ['admin'] }
    return engine.submit(caller, 'freeze', {})
  }
  await freezeAs('ana')
  await freezeAs('guest')
  await t.throwsAsync(freezeAs('board'), { code: 'KONOR_ENGINE_DENIED', message: /is read-only/ })
  engine.clock.advanceBy(DAY_MS)
  await t.throwsAsync(freezeAs('guest'), { code: 'KONOR_ENGINE_DENIED', message: /has expired/ })

  await t.throwsAsync(create('ana'), { code: 'KONOR_ENGINE_NOT_POSSIBLE', message: /revoke it first/ })
  await engine.submit(ADMIN, 'revoke-key', { name: 'ana' })
  await t.throwsAsync(freezeAs('ana'), { code: 'KONOR_ENGINE_DENIED', message: /was revoked/ })
  await create('ana')
  await freezeAs('ana')

  await engine.submit(ADMIN, 'thaw', {})
  await t.notThrowsAsync(engine.apply(declare('one')))
  await engine.stop()
})

test('what a group waits for, and its labels, are changed by who may steer it', async t => {
  const engine = await TestEngine.start()
  const group = (more: object) => {
    const spec = { sets: ['/a'], policy: 'eventual', ...more }
    return JSON.stringify({ apiVersion: 'konorkestra/v1', kind: 'Group', metadata: { name: 'web' }, spec })
  }
  await engine.apply(declare('one'))
  const born = { name: 'bo', serial: 'bo', digest: 'bb', readOnly: false, teams: [], expiresAtMs: null }
  await engine.submit(ADMIN, 'create-key', { ...born, idempotency: null })
  const namespace = { kind: 'Namespace', metadata: { path: '/a' }, spec: { roles: { publisher: ['leads'] } } }
  await engine.apply(JSON.stringify({ apiVersion: 'konorkestra/v1', ...namespace }))
  const bo: Caller = { principal: 'key/bo', scopes: ['admin'] }
  await t.notThrowsAsync(engine.apply(group({}), {}, bo), 'nothing changes')
  await t.notThrowsAsync(
    engine.apply(group({ absentAfter: '60m' }), {}, bo),
    'nor by the default, written out',
  )
  await t.throwsAsync(engine.apply(group({ absentAfter: '5m' }), {}, bo), { code: 'KONOR_ENGINE_DENIED' })
  await engine.stop()
})

test('a change takes back what is being rolled out only for those who may steer the group', async t => {
  const engine = await TestEngine.start()
  await engine.apply(declare('one', 'strong'))
  await engine.join('web', 'n1')
  await engine.applied('web', 1, 'n1')
  const born = { serial: '1', digest: 'bb', readOnly: false, expiresAtMs: null, idempotency: null }
  for (const [name, team] of Object.entries({ bo: 'devs', cy: 'leads' }))
    await engine.submit(ADMIN, 'create-key', { ...born, name, teams: [team] })
  const spec = { approvals: 0, roles: { editor: ['devs'], publisher: ['leads'] } }
  const namespace = { apiVersion: 'konorkestra/v1', kind: 'Namespace', metadata: { path: '/a' }, spec }
  await engine.apply(JSON.stringify(namespace))
  const by = (name: string): Caller => ({ principal: `key/${name}`, scopes: ['admin'] })
  await engine.apply(declare('two', 'strong'), {}, by('cy'))
  t.is(engine.group('web').candidate?.revision, 2)
  await t.throwsAsync(engine.apply(declare('three', 'strong'), { supersede: true }, by('bo')), {
    code: 'KONOR_ENGINE_DENIED',
    message: /has the editor role at \/a, but this requires publisher/,
  })
  t.is(engine.group('web').candidate?.revision, 2, 'it goes on')
  await engine.applied('web', 2, 'n1')
  await engine.apply(declare('three', 'strong'), {}, by('bo'))
  const own = engine.apply(declare('four', 'strong'), { supersede: true }, by('bo'))
  await t.notThrowsAsync(own, 'what rolls is his own')
  t.not(engine.group('web').candidate?.revision, 3)
  await engine.stop()
})

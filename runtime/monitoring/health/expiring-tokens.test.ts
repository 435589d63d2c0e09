import test from 'ava'
import { ADMIN, declare, NODE, TestCore } from '../../core/leader/core.test.kit.ts'
import { expiringTokens } from './expiring-tokens.ts'

const DAY_MS = 86_400_000

test('a token for future nodes raises an alert from 30 days before its expiry until it is replaced', async t => {
  const core = await TestCore.start()
  await core.apply(declare('one'))
  const startMs = core.clock.wallMs()
  const create = (id: string, days: number, more: object) => {
    const token = { id, group: 'web', uses: 5, secretDigest: 'digest', idempotency: null }
    return core.submit(ADMIN, 'create-token', { ...token, expiresAtMs: startMs + days * DAY_MS, ...more })
  }
  const alertsOn = (day: number) =>
    expiringTokens({ wallMs: () => startMs + day * DAY_MS })
      .evaluate(core.leader.view)
      ?.map(({ subject }) => subject)
      .toSorted()

  await create('pods', 365, { ephemeral: true })
  await create('image', 100, {})
  await create('one-day', 1, {})
  await create('one-node', 365, { uses: 1 })
  t.deepEqual([alertsOn(0), alertsOn(79), alertsOn(81)], [[], [], ['token/image']])
  await create('next-image', 900, {})
  t.deepEqual([alertsOn(334), alertsOn(336), alertsOn(400)], [[], ['token/pods'], ['token/pods']])

  const node = { token: 'pods', secretDigest: 'digest', key: 'ab'.repeat(32), name: 'pod' }
  await core.submit(NODE, 'redeem', node)
  await create('next-pods', 900, { ephemeral: true })
  t.deepEqual(alertsOn(400), ['token/pods'], 'a node still holds the old token')
  await core.submit(ADMIN, 'revoke-token', { id: 'pods' })
  t.deepEqual(alertsOn(400), [])
  await core.stop()
})

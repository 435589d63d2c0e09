import test from 'ava'
import { manifests, startTestCentral } from '../../../../simulations/kit/central.test.kit.ts'
import { pollUntil } from '../../../../simulations/kit/poll-until.test.kit.ts'
import type { Clock } from '../../../lib/ports/clock.ts'
import { nodeClock } from '../../../lib/ports/node/node-clock.ts'
import { RESOLUTION_MS } from '../../../monitoring/health/health-store.ts'

const DAY_MS = 24 * 3_600_000

test('an overdue value raises an alert without a read, and a new value clears it', async t => {
  let aheadMs = 0
  const clock: Clock = {
    ...nodeClock,
    wallMs: () => nodeClock.wallMs() + aheadMs,
    // Central evaluates its alerts at this interval, less the duration of an evaluation.
    startTimer: (delayMs, fire) =>
      nodeClock.startTimer(Math.ceil(delayMs / 1_000) * 1_000 === RESOLUTION_MS['10s'] ? 50 : delayMs, fire),
  }
  const { root } = await startTestCentral(t, { clock })
  const properties = '{ password: { x-confman-rotation-days: 90 }, token: { x-confman-rotation-days: 365 } }'
  const setUp = manifests(
    `Schema /schemas/app { schema: { properties: ${properties} } }`,
    'Namespace /app { schema: /schemas/app, approvals: 0 }',
    'ConfigSet /app { entries: { password: hidden-marker, token: hidden-marker, limit: 1 } }',
  )
  t.is((await root('POST', 'apply', setUp)).status, 202)
  const active = async () =>
    (await root('GET', 'alerts')).body.items.filter(
      ({ kind, state }: Record<string, string>) => kind === 'overdue-rotation' && state !== 'cleared',
    )

  aheadMs = 89 * DAY_MS
  await root('PUT', 'config/app/limit', { value: 2 })
  aheadMs = 91 * DAY_MS
  const alert = await pollUntil('the alert', async () => (await active())[0])
  t.is(alert.summary, '/app has values that are overdue for rotation: password (every 90 days)')
  t.notRegex(JSON.stringify(alert), /hidden-marker/)

  // An alert keeps its first summary, which must not name a value that has been rotated.
  aheadMs = 366 * DAY_MS
  await root('PUT', 'config/app/password', { value: 'another' })
  await pollUntil('it names only the token', async () =>
    (await active())[0]?.summary.endsWith('rotation: token (every 365 days)'),
  )

  const { body: rotation } = await root('PUT', 'config/app/token', { value: 'another' })
  await pollUntil('no alert', async () => (await active()).length === 0)

  // The undo restores the old token, which keeps its age.
  await root('PUT', 'config/app/limit', { value: 3 })
  t.is((await root('POST', `jobs/${rotation.id}/undo`, {})).status, 202)
  t.regex((await root('GET', 'config/app/token')).body.warning, /^is 366 days old/)
  await pollUntil('the alert returns', async () => (await active())[0]?.summary.includes('token'))

  const { body: removal } = await root('DELETE', 'config/app/token')
  t.is((await root('POST', `jobs/${removal.id}/undo`, {})).status, 202)
  t.regex((await root('GET', 'config/app/token')).body.warning, /^is 366 days old/)
})

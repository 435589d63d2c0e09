import test, { type ExecutionContext } from 'ava'
import { ADMIN, declare, SYSTEM } from '../../../core/leader/core.test.kit.ts'
import { silentLogger } from '../../../lib/ports/logger.ts'
import { AlertReconciler } from '../../../monitoring/health/alert-reconciler.ts'
import { refusedTokens } from '../../../monitoring/health/refused-tokens.ts'
import { watchConditions } from '../../../monitoring/health/watch-conditions.ts'
import { settle, TestHost } from './link-host.test.kit.ts'

const MINUTE_MS = 60_000
const WEB = { process: 'web', instance: '1', revision: 1, state: 'running', sinceMs: 0 } as const
const [WARNING, BOTH] = ['warning refused-token', 'critical locked-out-group,warning refused-token']

async function setup(t: ExecutionContext) {
  const host = await TestHost.start()
  t.teardown(() => host.stop())
  const { core } = host
  const { leader, clock } = core
  await core.apply(declare('one'))
  const revoked = await host.token('web')
  await core.submit(ADMIN, 'revoke-token', { id: revoked })
  const reconciler = new AlertReconciler({ leader, logger: silentLogger, targets: [] })
  let conditions = refusedTokens(clock)
  return {
    host,
    core,
    revoked,
    restart: () => void (conditions = refusedTokens(clock)),
    async refuse(token = revoked, secret?: string) {
      const agent = await host.dial(`pod-${host.agents.length}`)
      agent.redeem(token, secret)
      await agent.next('refused')
      await settle()
    },
    async work(node: string) {
      await core.join('web', node)
      core.programs.set(node, [WEB])
      await core.applied('web', 1, node)
    },
    /** Evaluates once, after this time. */
    async alertsAfter(ms: number) {
      clock.advanceBy(ms)
      await reconciler.reconcile(watchConditions(conditions, leader.view, reconciler.open(), silentLogger))
      const open = reconciler.open().map(({ severity, kind }) => `${severity} ${kind}`)
      return open.toSorted().join()
    },
    lose: (node: string) => core.submit(SYSTEM, 'liveness', { changes: [{ node, to: 'left' }] }),
  }
}

test('only the holder of a secret can raise the warning, which ends 15 minutes after the last refusal', async t => {
  const { host, core, revoked, refuse, alertsAfter } = await setup(t)
  await refuse(revoked, 'a guess')
  await refuse('no-such-token')
  t.is(await alertsAfter(0), '')
  await refuse()
  const first = core.group('web').refusedToken
  t.like(first, { token: revoked, reason: 'revoked' })
  t.is(await alertsAfter(10_000), WARNING)
  await refuse()
  t.is(core.group('web').refusedToken, first, 'a crash loop does not rewrite the group')
  t.is(await alertsAfter(14 * MINUTE_MS), WARNING, 'a group that has never worked does not page')
  t.is(await alertsAfter(MINUTE_MS), '')

  const [single, expiring] = [await host.token('web', 1), await host.token('web')]
  const admitted = await host.dial('n1')
  admitted.redeem(single)
  await admitted.next('redeemed')
  await refuse(single)
  t.like(core.group('web').refusedToken, { reason: 'exhausted' })
  await alertsAfter(25 * 60 * MINUTE_MS)
  await refuse(expiring)
  t.like(core.group('web').refusedToken, { reason: 'expired' })
})

test('the page lasts while no node works, also across a restart, and both alerts end after a join', async t => {
  const { refuse, work, lose, restart, alertsAfter } = await setup(t)
  await work('n1')
  await refuse()
  t.is(await alertsAfter(0), WARNING)
  await lose('n1')
  t.is(await alertsAfter(0), WARNING)
  t.is(await alertsAfter(30_000), BOTH)
  restart()
  t.is(await alertsAfter(0), BOTH)
  t.is(await alertsAfter(60 * MINUTE_MS), BOTH, 'a refused container may never try again')
  await refuse()
  await work('n2')
  t.is(await alertsAfter(0), WARNING)
  await lose('n2')
  await alertsAfter(0)
  t.is(await alertsAfter(30_000), WARNING, 'a scale to zero after the repair does not page')
  t.is(await alertsAfter(30_000), '')
})

test('the page of a retired service ends a day after the last refusal', async t => {
  const { refuse, work, lose, alertsAfter } = await setup(t)
  await work('n1')
  await lose('n1')
  await refuse()
  await alertsAfter(0)
  t.is(await alertsAfter(30_000), BOTH)
  t.is(await alertsAfter(24 * 60 * MINUTE_MS), '')
})

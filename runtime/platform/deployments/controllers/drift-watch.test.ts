import test, { type ExecutionContext } from 'ava'
import type { DeploymentContext } from '../../../../actors/deployment/context.ts'
import { nextDriftCheckAtMs } from '../drift-schedule.ts'
import { silentLogger } from '../../../lib/ports/logger.ts'
import { CONCURRENT_DRIFT_CHECKS_MAX } from './dispatcher.ts'
import { deploymentConditions, DRIFT_CHECK_FAILURE_GRACE_MS } from './deployment-conditions.ts'
import { DriftWatch, DRIFT_CHECK_GAP_MS, RETRY_PAUSE_MS, RUNNER_GRACE_MS } from './drift-watch.ts'
import { manifest, output, startFakePlatform, deploymentAt } from './fake-platform.test.kit.ts'
import { DRIFT_CHECK_TIMEOUT_MS, PREVIEW_TIMEOUT_MS } from './previews.ts'

const DAY_MS = 86_400_000
/** Long enough to read the schedule and start a few drift checks. */
const MOMENT_MS = 20_000

async function start(t: ExecutionContext) {
  const platform = await startFakePlatform(t)
  const { leader, clock } = platform.core
  const events: string[] = []
  leader.onFolded(({ outputs }) => events.push(...outputs.map(({ type }) => type)))
  const createWatch = () =>
    new DriftWatch({ leader, clock, logger: silentLogger, runners: platform.dispatcher() })
  let watch = createWatch()
  t.teardown(() => watch.stop())
  const pass = async (ms: number): Promise<void> => {
    for (let passed = 0; passed < ms; passed += DRIFT_CHECK_GAP_MS) {
      clock.advanceBy(DRIFT_CHECK_GAP_MS)
      await platform.core.quiet()
    }
  }
  return {
    ...platform,
    events,
    pass,
    nextDay: () => Promise.resolve(clock.jumpWallBy(DAY_MS)).then(() => pass(MOMENT_MS)),
    looks: () => platform.tasks.filter(({ isLook }) => isLook),
    alerts: () =>
      deploymentConditions(clock).flatMap(one => one.evaluate(leader.view)?.map(({ subject }) => subject)),
    restart(): void {
      watch.stop()
      platform.failOver()
      watch = createWatch()
    },
  }
}

test('drift is reported once, is not repaired, and clears when it disappears', async t => {
  const {
    apply,
    world,
    nextDay,
    condition,
    applied,
    events,
    alerts,
    looks: driftChecks,
    restart,
    pass,
  } = await start(t)
  await apply(deploymentAt('/db', { count: 1 }))
  events.length = 0
  await nextDay()
  t.deepEqual([driftChecks().length, events], [1, []])
  restart()
  await pass(MOMENT_MS)
  t.is(driftChecks().length, 1, 'a new leader knows the last drift check')

  world.set('/db', { count: 7 })
  await nextDay()
  await nextDay()
  t.deepEqual(
    [condition('/db')?.state, events, alerts()],
    ['drifted', ['deployment.drifted'], ['deployment/db']],
  )
  await apply(deploymentAt('/db', { count: 1 }))
  t.deepEqual([condition('/db')?.state, applied], ['drifted', ['apply /db']])

  world.set('/db', { count: 1 })
  await nextDay()
  t.deepEqual([condition('/db')?.state, alerts()], ['ready', []])
})

test('repeating an operation does not repair drift, even after a failed plan', async t => {
  const { apply, world, condition } = await start(t)
  await apply(deploymentAt('/db', { count: 1 }))
  world.set('/db', { count: 7 })
  await apply(deploymentAt('/db', { fail: 'plan' }))
  t.is(condition('/db')?.state, 'failed')
  await apply(deploymentAt('/db', { count: 1 }))
  t.deepEqual([condition('/db')?.state, world.get('/db')], ['drifted', { count: 7 }])
})

test('an offer can disable drift checks for all versions, and an invalid interval is rejected', async t => {
  const { apply, nextDay, looks: driftChecks } = await start(t)
  const offer = (driftCheckInterval: string) =>
    manifest(
      'Offer',
      { name: 'thing' },
      { driftCheckInterval, engines: [{ script: '/thing', runners: 'runners' }] },
    )
  await apply(deploymentAt('/db'))
  await apply(offer('never'))
  await nextDay()
  t.deepEqual(driftChecks(), [])
  for (const every of ['0s', 'daily'])
    await t.throwsAsync(apply(offer(every)), { message: /driftCheckInterval.*expected never/ })
})

test('a failed drift check is reported once, leaves the state unchanged and is retried with backoff', async t => {
  const { apply, nextDay, pass, stack, condition, looks: driftChecks, core, alerts, events } = await start(t)
  await apply(deploymentAt('/db', { fail: 'preview' }))
  const { seenAtMs } = stack('/db') ?? {}
  events.length = 0
  await nextDay()
  t.like(stack('/db'), { seenAtMs, unlooked: { why: 'no room' } })
  t.deepEqual([condition('/db')?.state, driftChecks().length, alerts()], ['ready', 1, []])
  const { seq } = core.leader.position
  await pass(RETRY_PAUSE_MS)
  t.deepEqual([driftChecks().length, core.leader.position.seq, events], [2, seq, ['deployment.unlooked']])
  core.clock.jumpWallBy(DRIFT_CHECK_FAILURE_GRACE_MS)
  t.deepEqual(alerts(), ['offer/thing'])
})

test('a missing or hung runner is reported, and a slow plan still counts', async t => {
  const { apply, nextDay, pass, stack, unlink, restart, stall, core, stops } = await start(t)
  await apply(deploymentAt('/db'))
  unlink()
  await nextDay()
  t.falsy(stack('/db')?.unlooked)
  await pass(RUNNER_GRACE_MS)
  t.regex(stack('/db')?.unlooked?.why ?? '', /no eligible runner with --engine script/)

  const answer = stall('/db')
  restart()
  await pass(MOMENT_MS)
  core.clock.advanceBy(2 * PREVIEW_TIMEOUT_MS)
  await answer()
  t.is(stack('/db')?.unlooked, null)

  stall('/db')
  await nextDay()
  stops.length = 0
  core.clock.advanceBy(DRIFT_CHECK_TIMEOUT_MS)
  await core.quiet()
  t.regex(stack('/db')?.unlooked?.why ?? '', /r1 did not return a plan within/)
  t.is(stops.length, 1)
})

test('an operation or a diff preempts a running drift check, which then records nothing', async t => {
  const {
    apply,
    world,
    nextDay,
    pass,
    stack,
    stall,
    stops,
    looks: driftChecks,
    dispatcher,
    condition,
  } = await start(t)
  await apply(deploymentAt('/db', { count: 1 }))
  world.set('/db', { count: 7 })
  const answer = stall('/db')
  await nextDay()
  await apply(deploymentAt('/other'))
  t.deepEqual([condition('/other')?.state, stops.includes(driftChecks()[0]?.id ?? '')], ['ready', true])

  await pass(RETRY_PAUSE_MS + MOMENT_MS)
  const second = driftChecks().filter(({ path }) => path === '/db')[1]
  const order = stack('/other')?.declared
  t.like(order && (await dispatcher().preview('/other', order, {}, async () => undefined)), {
    changes: [],
  })
  t.true(stops.includes(second?.id ?? ''))
  await answer()
  t.like(stack('/db'), { trouble: null, unlooked: undefined })
})

test('drift checks are spread over the interval, and overdue ones are rate-limited', async t => {
  const { apply, pass, stack, stall, looks: driftChecks, core } = await start(t)
  const paths = Array.from({ length: 24 }, (_, at) => `/db-${at}`)
  await apply(paths.map(path => deploymentAt(path)).join(''))
  const waits = paths.map(
    path =>
      (nextDriftCheckAtMs(core.leader.view, stack(path) as DeploymentContext) ?? NaN) - core.clock.wallMs(),
  )
  t.true(waits.every(ms => ms <= DAY_MS))
  t.is(new Set(waits.map(ms => Math.floor((4 * ms) / DAY_MS))).size, 4)

  core.clock.jumpWallBy(30 * DAY_MS)
  await pass(MOMENT_MS)
  const started = driftChecks().length
  t.true(started > 0 && started <= MOMENT_MS / DRIFT_CHECK_GAP_MS)
  for (const path of paths) stall(path)
  await pass(MOMENT_MS)
  t.is(driftChecks().length, started + CONCURRENT_DRIFT_CHECKS_MAX)
})

test('a changed output is not propagated if that would revert a manual change', async t => {
  const { apply, world, condition, retry, nextDay } = await start(t)
  const uses = { count: 1, secret: output('/net#password') }
  await apply(
    deploymentAt('/net', { password: 'first' }) +
      deploymentAt('/kept', uses) +
      deploymentAt('/touched', uses) +
      deploymentAt('/undone', uses),
  )
  for (const path of ['/touched', '/undone']) world.set(path, { count: 7, secret: 'first' })
  await apply(deploymentAt('/net', { password: 'second' }))
  t.deepEqual(world.get('/kept'), { count: 1, secret: 'second' })
  t.deepEqual(world.get('/touched'), { count: 7, secret: 'first' })
  t.regex(condition('/touched')?.waitsFor ?? '', /drift detected.*apply a changed output/)
  await retry('/touched')
  world.set('/undone', { count: 1, secret: 'first' })
  await nextDay()
  for (const path of ['/touched', '/undone']) t.deepEqual(world.get(path), world.get('/kept'))
})

test('the drift check before an output propagates is shown while it runs and reported if it fails', async t => {
  const { apply, stall, condition, events, world } = await start(t)
  await apply(
    deploymentAt('/net', { id: 1 }) + deploymentAt('/db', { on: output('/net#id'), fail: 'preview' }),
  )
  const answer = stall('/db')
  await apply(deploymentAt('/net', { id: 2 }))
  t.regex(condition('/db')?.waitsFor ?? '', /a drift check on r1/)
  await answer()
  t.true(events.includes('deployment.unlooked'))
  t.like(world.get('/db'), { on: 2 })
})

import test, { type ExecutionContext } from 'ava'
import type { StackContext } from '../../../../actors/stack/context.ts'
import { nextLookAtMs } from '../looks.ts'
import { silentLogger } from '../../../lib/ports/logger.ts'
import { LOOKS_AT_ONCE_MAX } from './dispatcher.ts'
import { deploymentConditions, UNLOOKED_GRACE_MS } from './deployment-conditions.ts'
import { DriftWatch, LOOK_GAP_MS, RETRY_PAUSE_MS, RUNNER_GRACE_MS } from './drift-watch.ts'
import { manifest, output, playedPlatform, thing } from './played-platform.test.kit.ts'
import { LOOK_TIMEOUT_MS, PREVIEW_TIMEOUT_MS } from './previews.ts'

const DAY_MS = 86_400_000
/** Long enough for the timetable to be read, and a few looks to begin. */
const MOMENT_MS = 20_000

async function start(t: ExecutionContext) {
  const platform = await playedPlatform(t)
  const { leader, clock } = platform.engine
  const events: string[] = []
  leader.onFolded(({ outputs }) => events.push(...outputs.map(({ type }) => type)))
  const watchAnew = () =>
    new DriftWatch({ leader, clock, logger: silentLogger, runners: platform.dispatcher() })
  let watch = watchAnew()
  t.teardown(() => watch.stop())
  const pass = async (ms: number): Promise<void> => {
    for (let passed = 0; passed < ms; passed += LOOK_GAP_MS) {
      clock.advanceBy(LOOK_GAP_MS)
      await platform.engine.quiet()
    }
  }
  return {
    ...platform,
    events,
    pass,
    nextDay: () => Promise.resolve(clock.jumpWallBy(DAY_MS)).then(() => pass(MOMENT_MS)),
    looks: () => platform.tasks.filter(({ isLook }) => isLook),
    alerts: () =>
      deploymentConditions(clock).flatMap(one => one.look(leader.view)?.map(({ subject }) => subject)),
    restart(): void {
      watch.stop()
      platform.leadAnew()
      watch = watchAnew()
    },
  }
}

test('drift is found and said once, is not mended, and clears itself', async t => {
  const { apply, world, nextDay, condition, applied, events, alerts, looks, restart, pass } = await start(t)
  await apply(thing('/db', { count: 1 }))
  events.length = 0
  await nextDay()
  t.deepEqual([looks().length, events], [1, []])
  restart()
  await pass(MOMENT_MS)
  t.is(looks().length, 1, 'a new leader knows of the last look')

  world.set('/db', { count: 7 })
  await nextDay()
  await nextDay()
  t.deepEqual(
    [condition('/db')?.state, events, alerts()],
    ['drifted', ['deployment.drifted'], ['deployment/db']],
  )
  await apply(thing('/db', { count: 1 }))
  t.deepEqual([condition('/db')?.state, applied], ['drifted', ['apply /db']])

  world.set('/db', { count: 1 })
  await nextDay()
  t.deepEqual([condition('/db')?.state, alerts()], ['ready', []])
})

test('the same order again mends no drift, also after a plan has failed', async t => {
  const { apply, world, condition } = await start(t)
  await apply(thing('/db', { count: 1 }))
  world.set('/db', { count: 7 })
  await apply(thing('/db', { fail: 'plan' }))
  t.is(condition('/db')?.state, 'failed')
  await apply(thing('/db', { count: 1 }))
  t.deepEqual([condition('/db')?.state, world.get('/db')], ['drifted', { count: 7 }])
})

test('an offer turns looks off for all its versions, and a period that is none is refused', async t => {
  const { apply, nextDay, looks } = await start(t)
  const offer = (lookEvery: string) =>
    manifest('Offer', { name: 'thing' }, { lookEvery, engines: [{ script: '/thing' }] })
  await apply(thing('/db'))
  await apply(offer('never'))
  await nextDay()
  t.deepEqual(looks(), [])
  for (const every of ['0s', 'daily'])
    await t.throwsAsync(apply(offer(every)), { message: /lookEvery.*expected never/ })
})

test('a look that fails is said once, leaves the state, and is tried again after a pause', async t => {
  const { apply, nextDay, pass, stack, condition, looks, engine, alerts, events } = await start(t)
  await apply(thing('/db', { fail: 'preview' }))
  const { seenAtMs } = stack('/db') ?? {}
  events.length = 0
  await nextDay()
  t.like(stack('/db'), { seenAtMs, unlooked: { why: 'no room' } })
  t.deepEqual([condition('/db')?.state, looks().length, alerts()], ['ready', 1, []])
  const { seq } = engine.leader.position
  await pass(RETRY_PAUSE_MS)
  t.deepEqual([looks().length, engine.leader.position.seq, events], [2, seq, ['deployment.unlooked']])
  engine.clock.jumpWallBy(UNLOOKED_GRACE_MS)
  t.deepEqual(alerts(), ['offer/thing'])
})

test('a missing runner is said, and so is one that hangs; a slow plan counts', async t => {
  const { apply, nextDay, pass, stack, unlink, restart, stall, engine, stops } = await start(t)
  await apply(thing('/db'))
  unlink()
  await nextDay()
  t.falsy(stack('/db')?.unlooked)
  await pass(RUNNER_GRACE_MS)
  t.regex(stack('/db')?.unlooked?.why ?? '', /no eligible runner with --engine script/)

  const answer = stall('/db')
  restart()
  await pass(MOMENT_MS)
  engine.clock.advanceBy(2 * PREVIEW_TIMEOUT_MS)
  await answer()
  t.is(stack('/db')?.unlooked, null)

  stall('/db')
  await nextDay()
  stops.length = 0
  engine.clock.advanceBy(LOOK_TIMEOUT_MS)
  await engine.quiet()
  t.regex(stack('/db')?.unlooked?.why ?? '', /r1 did not return a plan within/)
  t.is(stops.length, 1)
})

test('a look that has begun gives way to an order and to a diff, and records nothing', async t => {
  const { apply, world, nextDay, pass, stack, stall, stops, looks, dispatcher, condition } = await start(t)
  await apply(thing('/db', { count: 1 }))
  world.set('/db', { count: 7 })
  const answer = stall('/db')
  await nextDay()
  await apply(thing('/other'))
  t.deepEqual([condition('/other')?.state, stops.includes(looks()[0]?.id ?? '')], ['ready', true])

  await pass(RETRY_PAUSE_MS + MOMENT_MS)
  const second = looks().filter(({ path }) => path === '/db')[1]
  const order = stack('/other')?.declared
  t.like(order && (await dispatcher().preview('/other', order, {}, async () => undefined)), {
    changes: [],
  })
  t.true(stops.includes(second?.id ?? ''))
  await answer()
  t.like(stack('/db'), { trouble: null, unlooked: undefined })
})

test('looks are spread over the period, and overdue ones begin one by one and few on a runner', async t => {
  const { apply, pass, stack, stall, looks, engine } = await start(t)
  const paths = Array.from({ length: 24 }, (_, at) => `/db-${at}`)
  await apply(paths.map(path => thing(path)).join(''))
  const waits = paths.map(
    path => (nextLookAtMs(engine.leader.view, stack(path) as StackContext) ?? NaN) - engine.clock.wallMs(),
  )
  t.true(waits.every(ms => ms <= DAY_MS))
  t.is(new Set(waits.map(ms => Math.floor((4 * ms) / DAY_MS))).size, 4)

  engine.clock.jumpWallBy(30 * DAY_MS)
  await pass(MOMENT_MS)
  const begun = looks().length
  t.true(begun > 0 && begun <= MOMENT_MS / LOOK_GAP_MS)
  for (const path of paths) stall(path)
  await pass(MOMENT_MS)
  t.is(looks().length, begun + LOOKS_AT_ONCE_MAX)
})

test('a changed output is not followed where that would undo a change by hand', async t => {
  const { apply, world, condition, retry, nextDay } = await start(t)
  const uses = { count: 1, secret: output('/net#password') }
  await apply(
    thing('/net', { password: 'first' }) +
      thing('/kept', uses) +
      thing('/touched', uses) +
      thing('/undone', uses),
  )
  for (const path of ['/touched', '/undone']) world.set(path, { count: 7, secret: 'first' })
  await apply(thing('/net', { password: 'second' }))
  t.deepEqual(world.get('/kept'), { count: 1, secret: 'second' })
  t.deepEqual(world.get('/touched'), { count: 7, secret: 'first' })
  t.regex(condition('/touched')?.waitsFor ?? '', /drift detected.*apply a changed output/)
  await retry('/touched')
  world.set('/undone', { count: 1, secret: 'first' })
  await nextDay()
  for (const path of ['/touched', '/undone']) t.deepEqual(world.get(path), world.get('/kept'))
})

test('the look before a changed output is followed is named while it lasts, and said where it fails', async t => {
  const { apply, stall, condition, events, world } = await start(t)
  await apply(thing('/net', { id: 1 }) + thing('/db', { on: output('/net#id'), fail: 'preview' }))
  const answer = stall('/db')
  await apply(thing('/net', { id: 2 }))
  t.regex(condition('/db')?.waitsFor ?? '', /a drift check on r1/)
  await answer()
  t.true(events.includes('deployment.unlooked'))
  t.like(world.get('/db'), { on: 2 })
})

import test from 'ava'
import { crashLoopOf, withNewCrashes } from './crash-loops.ts'
import { type Container, planPass } from './plan-pass.ts'
import { NEW_APP } from './state.ts'

/** A container with exits at the given seconds. It was restarted at the last one. */
function web(exits: Readonly<Record<number, number | 'early'>>, uptimeSeconds = 1): Container {
  const list = Object.entries(exits).map(([seconds, end]) => ({
    atMs: Number(seconds) * 1_000,
    code: end === 'early' ? 1 : end,
    isEarly: end === 'early',
  }))
  const restarts = {
    id: 'c',
    startedMs: list.at(-1)?.atMs ?? 0,
    uptimeMs: uptimeSeconds * 1_000,
    exits: list,
  }
  return { app: 'shop', service: 'web', isHealthy: true, health: 'running', image: 'i', restarts }
}

const isLoop = (container: Container) => crashLoopOf('shop', undefined, [container]) !== undefined

test('a loop is three close crashes in a row of a service that had come up', t => {
  t.true(isLoop(web({ 20: 1, 40: 137, 60: 1 })))
  t.false(isLoop(web({ 20: 1, 40: 1 })))
  t.false(isLoop(web({ 20: 0, 40: 0, 60: 0 })))
  t.false(isLoop(web({ 20: 1, 40: 1, 60: 0, 80: 1 })))
  t.false(isLoop(web({ 1: 'early', 2: 'early', 3: 'early', 60: 1 })))
  t.false(isLoop(web({ 20: 1, 40: 1, 3_600: 1 })))
})

test('a loop ends when a run has clearly outlasted the earlier ones', t => {
  const exits = { 300: 1, 600: 1, 900: 1 }
  t.true(isLoop(web(exits, 400)))
  t.false(isLoop(web(exits, 700)))
})

test('crashes add up across syncs after Docker has forgotten them, and count once', t => {
  const first = withNewCrashes('shop', undefined, [web({ 20: 1, 40: 1 })])
  t.is(crashLoopOf('shop', first, [web({ 20: 1, 40: 1 })]), undefined)
  t.regex(crashLoopOf('shop', first, [web({ 160: 1 })]) ?? '', /^web keeps crashing/)
  t.deepEqual(withNewCrashes('shop', first, []).times, {})
})

test('a repair during a restart does not hide the loop', t => {
  const good = { content: '1', commit: '1', images: { web: 'i' } }
  const apps = { shop: { ...NEW_APP, good, applied: '1' } }
  const state = {
    version: '1',
    last_commit: null,
    last_deploy_time: null,
    instance: 'i',
    checkedAt: null,
    apps,
  }
  const containers = [{ ...web({ 20: 1, 40: 1, 60: 1 }), isHealthy: false, health: 'restarting' }]
  const wanted = [{ name: 'shop', content: '1', commit: '1' }]
  const [step] = planPass(state, { wanted, read: [''], containers }, { heal: true, prune: false })
  t.like(step, { do: 'heal', crashLoop: 'web keeps crashing: see `docker logs c`' })
})

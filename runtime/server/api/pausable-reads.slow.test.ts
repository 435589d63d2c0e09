import test, { type ExecutionContext } from 'ava'
import { serveApi } from '../../../simulations/kit/central.test.kit.ts'
import { pollUntil } from '../../../simulations/kit/poll-until.test.kit.ts'
import type { Control } from '../../core/contract/control.ts'
import { twoTeams } from '../../core/governance/two-teams.test.kit.ts'
import { nodeClock } from '../../lib/ports/node/node-clock.ts'

/** Starts a second API on which every long read stops at its first pause, until the test releases it. */
async function startHeldApi(t: ExecutionContext) {
  const central = await twoTeams(t, [
    'ConfigSet /shop/base { entries: { a: 1 } }',
    'Group staging { sets: [/shop/base], policy: eventual }',
    'Group prod { sets: [/shop/base], policy: eventual, after: { groups: [staging], soak: 2h } }',
  ])
  const counts = { readers: 0 }
  const control: Control = {
    ...central.control,
    readerOf(principal) {
      counts.readers++
      return central.control.readerOf(principal)
    },
  }
  let [nowMs, isHeld] = [0, true]
  const held: (() => void)[] = []
  const clock = {
    ...nodeClock,
    monotonicMs: () => (nowMs += 10),
    startTimer: (delayMs: number, fire: () => void) =>
      nodeClock.startTimer(delayMs, () => (isHeld ? held.push(fire) : fire())),
  }
  const { call } = await serveApi(t, { control, rootKey: central.rootKey }, { clock })
  return {
    root: central.root,
    /** Returns a function that reads a route with a new key of that team. */
    async readerIn(team: string) {
      const { key } = (await central.root.ask('POST', 'keys', { name: `of-${team}`, teams: [team] })).body
      return async (route: string) =>
        (await call(`/api/v1/${route}`, { headers: { 'x-api-key': key } })).text()
    },
    /** Lets a read pass its first pause, after which it has its permissions, and holds it at the second. */
    async untilSecondPause() {
      const before = counts.readers
      await pollUntil('the read has its permissions', async () => {
        if (counts.readers === before) held.shift()?.()
        return counts.readers > before && held.length > 0
      })
    },
    release() {
      isHeld = false
      for (const fire of held.splice(0)) fire()
    },
  }
}

test('a list that pauses shows nothing that the caller lost access to meanwhile', async t => {
  const { root, readerIn, untilSecondPause, release } = await startHeldApi(t)
  const open = 'approvals: 0, roles: { viewer: [everyone] }'
  await root.apply(`Namespace /shop { ${open} }`, `Namespace /bank { ${open} }`)
  const guest = await readerIn('guests')
  const seesPins = async () => /"pins":\{"\/shop/.test(await guest('groups'))
  const paused = seesPins()
  await untilSecondPause()
  t.is((await root.apply('Namespace /shop { approvals: 0 }')).body.state, 'succeeded')
  release()
  t.false(await paused)
  await root.apply(`Namespace /shop { ${open} }`)
  t.true(await seesPins())
})

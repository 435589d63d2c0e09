import test from 'ava'
import { serveGroups } from '../../../agent/socket/serve-groups.test.kit.ts'
import { pollUntil } from '../../../simulations/kit/poll-until.test.kit.ts'
import { FollowedGroups } from './followed-groups.ts'

const NO_PROBLEM = () => undefined

test('acknowledges values after a sync has run with them, or rejects them with its reason', async t => {
  const { path, groups } = await serveGroups(t)
  groups.activate('g', { 'rate-limit': 5 })
  let changes = 0
  const followed = new FollowedGroups({ socket: path, onChanged: () => changes++ })
  t.teardown(() => followed.close())
  const first = await followed.read('g')
  t.deepEqual(first?.files()['konor.env'], 'RATE_LIMIT=5\n')
  t.deepEqual(groups.acknowledgements('g'), [])
  followed.settled(NO_PROBLEM, true)
  await groups.until(() => groups.acknowledgements('g').length === 1)

  await followed.read('g')
  groups.activate('g', { 'rate-limit': 500 })
  await pollUntil('it reports an update', () => changes > 0)
  // A sync that read the previous values must not settle the new ones.
  followed.settled(() => ({ reason: 'too early', mayPass: false }), true)
  t.is((await followed.read('g'))?.values['rate-limit'], 500)
  followed.settled(() => ({ reason: 'web is failed', mayPass: false }), true)
  await groups.until(() => groups.acknowledgements('g').length === 2)
  t.like(groups.acknowledgements('g')[0], { outcome: 'ok' })
  t.like(groups.acknowledgements('g')[1], { outcome: 'rejected', reason: 'web is failed' })
  // An operator has fixed the server.
  for (let pass = 0; pass < 2; pass++) {
    await followed.read('g')
    followed.settled(NO_PROBLEM, true)
    await groups.until(() => groups.acknowledgements('g').length === 3)
  }
  t.like(groups.acknowledgements('g')[2], { outcome: 'ok' })
})

test('stops following and acknowledging a group that no application uses', async t => {
  const { path, groups } = await serveGroups(t)
  groups.activate('g', { 'rate-limit': 5, 'rate.limit': 6 })
  const followed = new FollowedGroups({ socket: path, onChanged: () => undefined })
  t.teardown(() => followed.close())
  const reading = await followed.read('g')
  t.throws(() => reading?.files(), { code: 'KONOR_RUN_ENV_COLLISION' })
  followed.settled(NO_PROBLEM, true)
  await groups.until(() => groups.acknowledgements('g').length === 1)
  // The groups that an unreadable repository needs are unknown.
  followed.settled(NO_PROBLEM, false)
  t.is(groups.count('bye'), 0)
  followed.settled(NO_PROBLEM, true)
  await groups.until(() => groups.count('bye') === 1)
  // Candidates are not validated, because the response would wait for the current sync.
  await followed.read('g')
  groups.prepare('g', { 'rate-limit': 7 })
  followed.settled(NO_PROBLEM, true)
  await groups.until(() => groups.acknowledgements('g').length === 2)
  t.true(groups.acknowledgements('g').every(({ phase }) => phase === 'applied'))
  t.is(groups.registered('g'), 1)
})

test('a transient problem rejects a change only at its deadline, and a later success acknowledges it', async t => {
  const { path, groups } = await serveGroups(t)
  const timers: (readonly [delayMs: number, fire: () => void])[] = []
  const startTimer = (delayMs: number, fire: () => void): void => void timers.push([delayMs, fire])
  let changes = 0
  const followed = new FollowedGroups({ socket: path, onChanged: () => changes++, startTimer })
  t.teardown(() => followed.close())
  const unreachable = () => ({ reason: 'the Git host does not answer', mayPass: true })
  groups.activate('g', { commit: 'a' })
  await followed.read('g')
  followed.settled(unreachable, false)
  const [late, again] = timers
  t.is(changes, 0)
  again?.[1]()
  t.is(changes, 1, 'the next pass tries it again soon')
  t.deepEqual(groups.acknowledgements('g'), [])
  late?.[1]()
  await groups.until(() => groups.acknowledgements('g').length === 1)
  t.like(groups.acknowledgements('g')[0], { outcome: 'rejected', reason: 'the Git host does not answer' })
  followed.settled(unreachable, false)
  t.is(timers.length, 2, 'then it has time')

  await followed.read('g')
  followed.settled(NO_PROBLEM, true)
  await groups.until(() => groups.acknowledgements('g').length === 2)
  t.like(groups.acknowledgements('g')[1], { outcome: 'ok' })
})

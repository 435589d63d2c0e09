import test from 'ava'
import { serveGroups } from '../../../agent/socket/serve-groups.test.kit.ts'
import { pollUntil } from '../../../simulations/kit/poll-until.test.kit.ts'
import { FollowedGroups } from './followed-groups.ts'

const WELL = () => undefined

test('values are applied when a pass has run with them, and turned down with its reason', async t => {
  const { path, groups } = await serveGroups(t)
  groups.activate('g', { 'rate-limit': 5 })
  let news = 0
  const followed = new FollowedGroups({ socket: path, onChanged: () => news++ })
  t.teardown(() => followed.close())
  const first = await followed.read('g')
  t.deepEqual(first?.files()['konor.env'], 'RATE_LIMIT=5\n')
  t.deepEqual(groups.acknowledgements('g'), [])
  followed.settled(WELL, true)
  await groups.until(() => groups.acknowledgements('g').length === 1)

  await followed.read('g')
  groups.activate('g', { 'rate-limit': 500 })
  await pollUntil('it says that there is something new', () => news > 0)
  // A pass that had read the values of before says nothing of these.
  followed.settled(() => ({ reason: 'too early', mayPass: false }), true)
  t.is((await followed.read('g'))?.values['rate-limit'], 500)
  followed.settled(() => ({ reason: 'web is failed', mayPass: false }), true)
  await groups.until(() => groups.acknowledgements('g').length === 2)
  t.like(groups.acknowledgements('g')[0], { outcome: 'ok' })
  t.like(groups.acknowledgements('g')[1], { outcome: 'rejected', reason: 'web is failed' })
  // Somebody put the server right.
  for (let pass = 0; pass < 2; pass++) {
    await followed.read('g')
    followed.settled(WELL, true)
    await groups.until(() => groups.acknowledgements('g').length === 3)
  }
  t.like(groups.acknowledgements('g')[2], { outcome: 'ok' })
})

test('a group that no application asks for any more is followed no more, nor has a word in it', async t => {
  const { path, groups } = await serveGroups(t)
  groups.activate('g', { 'rate-limit': 5, 'rate.limit': 6 })
  const followed = new FollowedGroups({ socket: path, onChanged: () => undefined })
  t.teardown(() => followed.close())
  const reading = await followed.read('g')
  t.throws(() => reading?.files(), { code: 'KONOR_RUN_ENV_COLLISION' })
  followed.settled(WELL, true)
  await groups.until(() => groups.acknowledgements('g').length === 1)
  // What a repository wants that could not be read is not known.
  followed.settled(WELL, false)
  t.is(groups.count('bye'), 0)
  followed.settled(WELL, true)
  await groups.until(() => groups.count('bye') === 1)
  // Candidates are not asked about: the answer would wait for the pass under way.
  await followed.read('g')
  groups.prepare('g', { 'rate-limit': 7 })
  followed.settled(WELL, true)
  await groups.until(() => groups.acknowledgements('g').length === 2)
  t.true(groups.acknowledgements('g').every(({ phase }) => phase === 'applied'))
  t.is(groups.registered('g'), 1)
})

test('what may pass turns a change down only when its time is over, and that is taken back when it runs', async t => {
  const { path, groups } = await serveGroups(t)
  const timers: (readonly [delayMs: number, fire: () => void])[] = []
  const startTimer = (delayMs: number, fire: () => void): void => void timers.push([delayMs, fire])
  let news = 0
  const followed = new FollowedGroups({ socket: path, onChanged: () => news++, startTimer })
  t.teardown(() => followed.close())
  const away = () => ({ reason: 'the Git host does not answer', mayPass: true })
  groups.activate('g', { commit: 'a' })
  await followed.read('g')
  followed.settled(away, false)
  const [late, again] = timers
  t.is(news, 0)
  again?.[1]()
  t.is(news, 1, 'the next pass tries it again soon')
  t.deepEqual(groups.acknowledgements('g'), [])
  late?.[1]()
  await groups.until(() => groups.acknowledgements('g').length === 1)
  t.like(groups.acknowledgements('g')[0], { outcome: 'rejected', reason: 'the Git host does not answer' })
  followed.settled(away, false)
  t.is(timers.length, 2, 'then it has time')

  await followed.read('g')
  followed.settled(WELL, true)
  await groups.until(() => groups.acknowledgements('g').length === 2)
  t.like(groups.acknowledgements('g')[1], { outcome: 'ok' })
})

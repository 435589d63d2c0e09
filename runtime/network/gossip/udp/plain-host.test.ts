import test from 'ava'
import { pollUntil } from '../../../../simulations/kit/poll-until.test.kit.ts'
import type { MemberEvent } from '../core/step.ts'
import { PlainHost } from './plain-host.test.kit.ts'
import { PRESETS } from '../core/config.ts'

const QUICK_CONFIG = { ...PRESETS.fast, probeIntervalMs: 200, gossipIntervalMs: 50, digestIntervalMs: 1_000 }

test('the core runs on a plain socket without the rest of the project', async t => {
  const events: MemberEvent[] = []
  const hosts: PlainHost[] = []
  for (const digit of ['a', 'b', 'c']) {
    const host = await PlainHost.start(digit.repeat(32), QUICK_CONFIG, event => void events.push(event))
    t.teardown(() => host.close())
    hosts.push(host)
    const [first] = hosts
    if (first !== undefined && first !== host) host.step({ kind: 'join', seeds: [first.address] })
  }
  await pollUntil('all members know each other', () => hosts.every(({ member }) => member.liveCount === 3))
  const [, , last] = hosts
  last?.step({ kind: 'leave' })
  await pollUntil('the others receive its graceful leave', () =>
    hosts.slice(0, 2).every(({ member }) => member.liveCount === 2),
  )
  t.true(events.some(({ type }) => type === 'MEMBER_LEFT'))
  t.false(events.some(({ type }) => type === 'MEMBER_DEAD'))
})

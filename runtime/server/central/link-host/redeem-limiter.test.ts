import test from 'ava'
import { VirtualClock } from '../../../lib/ports/virtual-clock.ts'
import { REDEEMS_AT_ONCE_PER_ADDRESS_MAX as MAX } from './link-host-options.ts'
import { RedeemLimiter } from './redeem-limiter.ts'

test('a queued attempt stays tracked when all other attempts finish at once', async t => {
  const limiter = new RedeemLimiter(new VirtualClock())
  const ends: (() => void)[] = []
  let most = 0
  let underWay = 0
  const join = (): Promise<void> =>
    limiter.run(
      'a',
      async () => {
        most = Math.max(most, ++underWay)
        await new Promise<void>(resolve => ends.push(resolve))
        underWay--
      },
      () => false,
    )
  const first = Array.from({ length: 2 * MAX }, join)
  for (const end of ends.splice(0)) end()
  await Promise.all(first.slice(0, MAX))
  const later = Array.from({ length: MAX }, join)
  while (ends.length > 0) {
    for (const end of ends.splice(0)) end()
    await new Promise(resolve => setImmediate(resolve))
  }
  await Promise.all([...first, ...later])
  t.is(most, MAX)
  t.is(limiter.size, 0)
})

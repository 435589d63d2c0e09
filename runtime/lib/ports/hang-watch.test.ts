import test from 'ava'
import { VirtualClock } from './virtual-clock.ts'
import { HANG_MS, HangWatch } from './hang-watch.ts'

function watching() {
  const clock = new VirtualClock()
  const changes: boolean[] = []
  const watch = new HangWatch(clock, isHung => changes.push(isHung))
  /** Opens a write, and returns the function that ends it. */
  const open = (outcome: 'succeeds' | 'fails' = 'succeeds'): (() => Promise<void>) => {
    let end = (): void => {}
    const write = new Promise<void>((resolve, reject) => (end = outcome === 'fails' ? reject : resolve))
    watch.track(write)
    return () => {
      end()
      return write.catch(() => {})
    }
  }
  return { clock, changes, watch, open }
}

for (const outcome of ['succeeds', 'fails'] as const)
  test(`a write hangs until it ${outcome}, although later writes begin`, async t => {
    const { clock, changes, open } = watching()
    const end = open(outcome)
    clock.advanceBy(HANG_MS - 1)
    open()
    t.deepEqual(changes, [])
    clock.advanceBy(1)
    t.deepEqual(changes, [true])
    await end()
    t.deepEqual(changes, [true, false])
  })

test('a slow disk with a long queue does not hang, and neither does an idle one', async t => {
  const { clock, changes, open } = watching()
  for (const end of [open(), open(), open()]) {
    clock.advanceBy(HANG_MS - 1)
    await end()
  }
  clock.advanceBy(2 * HANG_MS)
  t.deepEqual(changes, [])
})

test('a forgotten write has no effect', async t => {
  const { clock, changes, watch, open } = watching()
  const end = open()
  clock.advanceBy(HANG_MS)
  watch.reset()
  t.false(watch.isHung)
  await end()
  t.deepEqual(changes, [true])
})

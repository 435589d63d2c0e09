import test from 'ava'
import { VirtualClock } from '../../runtime/lib/ports/virtual-clock.ts'
import { ClientCore, type ProcessOutcome } from './client-core.ts'
import type { Snapshot } from './snapshot.ts'

function snapshotOf(activation: number, timeout: number): Snapshot {
  const digest = String(timeout).padStart(64, '0') as Snapshot['digest']
  return { group: 'web', revision: activation, digest, activation, stale: false, values: { timeout } }
}

test('a change with a lower activation than the current one is rejected and not swapped in', async t => {
  const outcomes: ProcessOutcome[] = []
  const core = new ClientCore({
    group: 'web',
    clock: new VirtualClock(),
    settleMs: 1_000,
    acknowledge: outcome => outcomes.push(outcome),
    warn: () => undefined,
  })
  const notified: number[] = []
  core.onChange(({ next }) => void notified.push(next.activation))
  core.handleHello(snapshotOf(5, 50), false, true)
  core.change(snapshotOf(4, 40))
  core.change(snapshotOf(6, 60))
  await core.idle()
  t.like(outcomes[0], { activation: 4, phase: 'applied', outcome: 'rejected' })
  t.like(outcomes[1], { activation: 6, phase: 'applied', outcome: 'ok' })
  t.deepEqual(notified, [6])
  t.is(core.snapshot.activation, 6)
  t.is(core.get('timeout', 0), 60)
})

test('an async staleness listener may fail, and is not called after close', async t => {
  const warnings: string[] = []
  const warned = new Promise<void>(resolve => {
    const core = new ClientCore({
      group: 'web',
      clock: new VirtualClock(),
      settleMs: 1_000,
      acknowledge: () => undefined,
      warn: message => {
        warnings.push(message)
        resolve()
      },
    })
    core.onStale(() => Promise.reject(new Error('no health page')))
    core.handleHello(snapshotOf(1, 10), false, true)
    core.close()
    core.setStale(true)
  })
  await warned
  t.deepEqual(warnings, ['web: a staleness listener failed: Error: no health page'])
})

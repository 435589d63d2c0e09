import test from 'ava'
import type { RunningAgent } from '../../../agent/agent.ts'
import type { Clock } from '../../lib/ports/clock.ts'
import { awaitGroup } from './await-group.ts'

/** Returns the time at which the command starts, if the committed revision arrives at `arrivesMs`. */
async function startTime(arrivesMs: number): Promise<number> {
  let nowMs = 0
  const clock = {
    monotonicMs: () => nowMs,
    startTimer: (delayMs: number, done: () => void) => {
      nowMs += delayMs
      done()
    },
  } as unknown as Clock
  const groups = {
    groups: () => ['payments'],
    listedProcesses: () => ['shop'],
    lacksFirstRevision: () => nowMs < arrivesMs,
  }
  const agent = { node: 'n1', link: 'up', ended: new Promise(() => {}), groups } as unknown as RunningAgent
  const stop = new AbortController().signal
  const print = (): void => {}
  await awaitGroup({ agent, group: 'payments', last: undefined, timeoutMs: undefined, stop, clock, print })
  return nowMs
}

test('a new node starts its command after the committed revision has arrived, or after ten seconds', async t => {
  t.is(await startTime(0), 0)
  t.is(await startTime(3_000), 3_000)
  t.is(await startTime(Infinity), 10_000)
})

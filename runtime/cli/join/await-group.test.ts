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

/** Returns the time and the result of a start that central does not welcome. */
async function startAlone(
  central: 'silent' | 'unreachable' | 'rejecting',
  hasValues: boolean,
): Promise<string> {
  let nowMs = 0
  const clock = {
    monotonicMs: () => nowMs,
    startTimer: (delayMs: number, done: () => void) => {
      nowMs += delayMs
      done()
    },
  } as unknown as Clock
  const agent = {
    node: 'n1',
    link: 'down',
    isCentralUnreachable: central === 'unreachable',
    ended: central === 'rejecting' ? Promise.resolve(new Error('expired')) : new Promise(() => {}),
    whyUnserved: () => undefined,
    groups: {
      groups: () => ['payments'],
      listedProcesses: () => undefined,
      state: () => hasValues || undefined,
    },
  } as unknown as RunningAgent
  const wait = { agent, group: 'payments', last: undefined, timeoutMs: 5_000, clock, print: () => {} }
  const result = await awaitGroup({ ...wait, stop: new AbortController().signal }).then(
    () => 'starts',
    () => 'fails',
  )
  return `${result} after ${Math.round(nowMs / 1_000)} s`
}

test('a node with stored values waits only for a silent central', async t => {
  t.is(await startAlone('silent', true), 'starts after 2 s')
  t.is(await startAlone('unreachable', true), 'starts after 0 s')
  t.is(await startAlone('rejecting', true), 'starts after 0 s')
  t.is(await startAlone('unreachable', false), 'fails after 5 s')
  t.is(await startAlone('rejecting', false), 'fails after 0 s')
})

import { setImmediate } from 'node:timers/promises'
import test from 'ava'
import { silentLogger } from '../../lib/ports/logger.ts'
import { VirtualClock } from '../../lib/ports/virtual-clock.ts'
import type { UnsentReason } from './api-context.ts'
import { Forwarder, type LeaderResponse } from './forwarder.ts'

const leaderUrl = 'http://leader'
const ACCEPTED: LeaderResponse = { index: undefined, unavailable: undefined }
const WRITE = {
  isWrite: true,
  isForLeader: true,
  needsJournal: true,
  isForwarded: false,
  isUnmet: false,
  bypassesLeader: false,
}

/** Forwards a write while the probes fail with `code`. Each attempt ends with `result` after `afterMs`. */
async function forward(code: string, afterMs: number, result: LeaderResponse | UnsentReason) {
  const clock = new VirtualClock()
  const centrals = {
    isLeader: () => false,
    leaderUrl: () => leaderUrl,
    refusal: () => undefined,
    whyLeaderUnreachable: () => ({ leaderUrl, code, reason: 'the probe failed' }),
    isAbandoned: () => false,
  }
  const control = { waitForIndex: () => Promise.reject(new Error('no index')) }
  let [attempts, outcome] = [0, 'pending']
  new Forwarder({ centrals, control, clock, logger: silentLogger })
    .forward<LeaderResponse>(WRITE, (_, signal) => {
      attempts++
      return new Promise(resolve => {
        clock.startTimer(afterMs, () => resolve(result))
        signal.addEventListener('abort', () => resolve('unanswered'))
      })
    })
    .then(
      () => (outcome = 'accepted'),
      (error: { code: string }) => (outcome = error.code),
    )
  while (clock.monotonicMs() < 22_000) {
    clock.advanceBy(250)
    await setImmediate()
  }
  return { attempts, outcome }
}

test('a write reaches a slow leader whose probes time out', async t => {
  t.deepEqual(await forward('ETIMEDOUT', 8_000, ACCEPTED), { attempts: 1, outcome: 'accepted' })
})

test('a write to a leader that never responds ends with an unknown outcome', async t => {
  t.deepEqual(await forward('ETIMEDOUT', 600_000, ACCEPTED), {
    attempts: 1,
    outcome: 'KONOR_ENGINE_UNDECIDED',
  })
})

test('a write that cannot connect is known to be unwritten', async t => {
  const unsent = { leaderUrl, code: 'UND_ERR_CONNECT_TIMEOUT', reason: 'no connection' }
  t.deepEqual(await forward('ETIMEDOUT', 10_000, unsent), { attempts: 1, outcome: 'KONOR_ENGINE_NO_LEADER' })
  t.deepEqual(await forward('ECONNREFUSED', 0, ACCEPTED), { attempts: 0, outcome: 'KONOR_ENGINE_NO_LEADER' })
})

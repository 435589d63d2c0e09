import test from 'ava'
import { findings } from './change-history.test.kit.ts'
import { soakEvidence } from './soak-evidence.ts'
import { BEFORE, type Lifetime, pipelineOf, running } from './soak-history.test.kit.ts'

function judge(startS: number, ...lifetimes: readonly Lifetime[]): string {
  return findings(soakEvidence(pipelineOf({ startS, lifetimes: [BEFORE, ...lifetimes] })))
}

test('accepts a whole soak, and one that an outage extends', t => {
  t.is(judge(30, running(10)), '')
  t.is(judge(50, running(10, 15), running(35)), '')
})

test('detects a soak that counts an outage, or time without the value', t => {
  t.regex(judge(30, running(10, 15)), /staging had run it for only 5.0 s of the soak of 20.0 s/)
  t.regex(judge(30, running(10, 15), { ...running(15), revision: 3, hasValue: false }), /only 5.0 s/)
})

test('accepts a plain timer if the upstream group had no process', t => {
  t.deepEqual(soakEvidence(pipelineOf({ startS: 30, lifetimes: [] })), [])
})

test('detects a soak that starts again after a restart', t => {
  t.regex(judge(46, running(10, 25), running(26)), /started in prod only at 46.000 s/)
})

test('allows one crash and any number of clean stops, and detects a second crash', t => {
  t.is(judge(30, running(10, 14, 'crash'), running(14, 18), running(18, 20), running(20)), '')
  t.regex(
    judge(30, running(10, 14, 'crash'), running(14, 18, 'crash'), running(18)),
    /n1\/app crashed 2 times/,
  )
})

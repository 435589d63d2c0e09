import test from 'ava'
import {
  accept,
  event,
  findings,
  historyOf,
  seeing,
  setKeys,
  step,
  type Step,
} from './change-history.test.kit.ts'
import { urgentChanges } from './urgent-changes.ts'

const check = (...steps: Step[]): string => findings(urgentChanges(historyOf(...steps)))
const REQUEST = { ...setKeys('x'), urgent: true } as const
const AUDIT = ['audit', { detail: { urgent: true } }] as const
const START = event('rollout.started', 'u', 2)
const URGENT = accept('u', REQUEST, AUDIT, START)

test('accepts a marked change that starts at once', t => {
  t.is(check(seeing(URGENT, 2, { x: 'u' })), '')
})

test('detects a missing mark, a late start and a second wave', t => {
  t.regex(check(accept('u', REQUEST, START)), /audit entry of u is not marked/)
  t.regex(check(accept('u', REQUEST, AUDIT), step(START)), /u started in web only/)
  t.regex(check(URGENT, step(event('rollout.wave', 'u', 2, { wave: 2 }))), /u had to wait in web/)
})

test('detects a carried value, also of a job that has the same key', t => {
  const carrying = seeing(URGENT, 2, { x: 'u', y: 'a' })
  t.regex(check(accept('a', setKeys('y')), carrying), /u carried y=a to web/)
  t.regex(check(accept('a', setKeys('x', 'y')), carrying), /u carried y=a to web/)
})

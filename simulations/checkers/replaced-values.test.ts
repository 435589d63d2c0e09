import test from 'ava'
import {
  accept,
  ended,
  event,
  findings,
  historyOf,
  seeing,
  setKeys,
  step,
  type Step,
} from './change-history.test.kit.ts'
import { replacedValues } from './replaced-values.ts'

const check = (...steps: Step[]): string => findings(replacedValues(historyOf(...steps)))
const FIRST = seeing(accept('a', setKeys('x', 'y'), event('rollout.started', 'a', 2)), 2, { x: 'a', y: 'a' })
const SECOND = accept('b', setKeys('x'), event('rollout.started', 'b', 3))
const END = step(event('group.committed', 'b', 3), ended('b'), ended('a'))

test('accepts a later job that takes over the other keys and ends both jobs', t => {
  t.is(check(FIRST, seeing(SECOND, 3, { x: 'b', y: 'a' }), END), '')
})

test('detects a further wave of the replaced value, also under another job', t => {
  t.regex(check(FIRST, SECOND, step(event('rollout.wave', 'a', 2)), END), /x=a went further/)
  const carrier = seeing(accept('c', setKeys('z'), event('rollout.started', 'c', 4)), 4, { x: 'a' })
  t.regex(check(FIRST, SECOND, carrier, END), /x=a went further/)
})

test('detects a different outcome and a dropped key', t => {
  t.regex(check(FIRST, SECOND, step(ended('b', 'failed'), ended('a'))), /a ended as succeeded/)
  t.regex(check(FIRST, seeing(SECOND, 3, { x: 'b' }), END), /web lacks y/)
})

test('detects a write that waits behind a soaking job', t => {
  const soaking = accept('a', setKeys('x'), event('rollout.soaking', 'a', 0))
  t.is(check(soaking, accept('b', setKeys('y'), event('rollout.started', 'b', 2))), '')
  t.regex(check(soaking, accept('b', setKeys('y'))), /b was blocked/)
})

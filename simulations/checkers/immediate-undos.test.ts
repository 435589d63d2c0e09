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
import { immediateUndos } from './immediate-undos.ts'

const check = (...steps: Step[]): string => findings(immediateUndos(historyOf(...steps)))
const WRITE = seeing(accept('a', setKeys('x'), event('group.committed', 'a', 2), ended('a')), 2, { x: 'a' })
const REQUEST = { kind: 'undo-job', of: 'a' } as const
const UNDO = accept('u', REQUEST, event('rollout.started', 'u', 4), event('group.committed', 'u', 4))
const END = step(ended('u'))

test('accepts an undo that commits at once and succeeds after the process has applied it', t => {
  t.is(check(WRITE, seeing(UNDO, 4, {}), END), '')
})

test('detects an undo that waits', t => {
  const found = check(WRITE, accept('u', REQUEST, event('rollout.soaking', 'u', 0)))
  t.regex(found, /u had to wait in web/)
  t.regex(found, /u had not removed x=a from web/)
})

test('detects success while a connected process runs the undone value', t => {
  t.regex(check(WRITE, UNDO, END), /n1\/app still ran x=a/)
})

test('detects a later value that is removed, delivered early or lost', t => {
  const later = accept('b', setKeys('y'))
  const committed = seeing(step(event('group.committed', 'b', 3), ended('b')), 3, { x: 'a', y: 'b' })
  t.regex(check(WRITE, later, committed, seeing(UNDO, 4, {}), END), /u removed y=b from web/)
  t.regex(check(WRITE, later, seeing(UNDO, 4, { y: 'b' }), END), /u carried y=b to web/)
  t.regex(check(WRITE, later, seeing(UNDO, 4, {}), END, step(ended('b', 'failed'))), /ended as failed/)
  t.regex(check(WRITE, later, seeing(UNDO, 4, {}), END, step(ended('b'))), /web lacks y=b/)
})

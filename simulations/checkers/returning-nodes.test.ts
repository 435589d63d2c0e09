import test from 'ava'
import {
  accept,
  event,
  findings,
  historyOf,
  seeing,
  setKeys,
  type Step,
  step,
} from './change-history.test.kit.ts'
import type { Output } from './evidence.test.kit.ts'
import { returningNodes } from './returning-nodes.ts'

const VALUES = { a: 'd1' }
const RETURNED = membership('returned')

function membership(what: string, node = 'n1'): Output {
  return [`subscription.${what}`, { group: 'web', node }]
}

function judge(...after: readonly Step[]): string {
  const write = accept(
    'd1',
    setKeys('a'),
    event('rollout.started', 'd1', 2),
    event('group.committed', 'd1', 2),
  )
  return findings(returningNodes(historyOf(step(membership('absent')), write, ...after)))
}

test('accepts a returning node that gets the change from a new rollout', t => {
  t.is(judge(step(RETURNED), seeing(step(event('rollout.started', 'retry', 4)), 4, VALUES)), '')
})

test('detects a returning node that gets a change which no node ran', t => {
  t.regex(judge(seeing(step(RETURNED), 2, VALUES)), /n1 returned to web and saw d1 .* without a rollout/)
})

test('accepts the committed revision after a new node has joined', t => {
  t.is(judge(step(membership('joined', 'n2')), seeing(step(RETURNED), 2, VALUES)), '')
})

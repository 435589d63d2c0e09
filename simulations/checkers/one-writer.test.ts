import test from 'ava'
import { CLAIM, evidenceOf, journalOf, wireOf } from './evidence.test.kit.ts'
import { oneWriter } from './one-writer.ts'

const welcome = (atMs: number, epoch: number, link: number, timeline = 1) =>
  wireOf(atMs, 'got', ['central', 'n1'], { t: 'welcome', timeline, epoch }, link)
const report = (atMs: number, link: number) => wireOf(atMs, 'sent', ['n1', 'central'], { t: 'report' }, link)
const hello = (atMs: number, epoch: number) =>
  wireOf(atMs, 'sent', ['n1', 'central'], { t: 'hello', timeline: 1, epoch }, 9)
const judge = (...wire: ReturnType<typeof welcome>[]) => oneWriter(evidenceOf({ wire })).length

test('detects an unclaimed epoch, an epoch claimed twice, and an epoch with two writers', t => {
  const violations = (records: ReturnType<typeof journalOf>) => oneWriter(evidenceOf({ records })).length
  const lifetime = {
    name: 'central',
    machine: 'central',
    fromMs: 0,
    toMs: undefined,
    end: undefined,
    suspensions: [],
  }
  const records = journalOf(CLAIM, [[], []])
  t.is(violations(records), 0)
  t.is(violations(records.map((one, index) => ({ ...one, writer: { ...lifetime, fromMs: index } }))), 1)
  t.is(violations(journalOf([[], []])), 1)
  t.is(violations(journalOf(CLAIM, CLAIM)), 1)
})

test('accepts an agent that follows higher epochs and ignores a deposed leader', t => {
  t.is(
    judge(welcome(1, 1, 1), report(2, 1), welcome(3, 2, 2), report(4, 2), welcome(5, 1, 3), hello(6, 2)),
    0,
  )
  t.is(judge(welcome(1, 9, 1), report(2, 1), welcome(3, 1, 2, 2), report(4, 2)), 0)
})

test('detects an agent that responds to a deposed leader or forgets its epoch', t => {
  t.is(judge(welcome(1, 2, 1), report(2, 1), welcome(3, 1, 2), report(4, 2)), 1)
  t.is(judge(hello(1, 5), hello(2, 4)), 1)
  t.is(judge(welcome(1, 2, 1), report(2, 1), hello(3, 1)), 1)
})

test('allows an agent to forget its epoch after bit rot or a disk replacement', t => {
  const fault = { id: 'n1', atMs: 2, kind: 'bit-rot', machine: 'n1', file: 'state' } as const
  const wire = [hello(1, 5), hello(3, 4)]
  t.is(oneWriter(evidenceOf({ wire, spans: [{ fault, fromMs: 2, toMs: 3 }] })).length, 0)
  t.is(oneWriter(evidenceOf({ wire, rebuilt: [{ node: 'n1', atMs: 2 }] })).length, 0)
})

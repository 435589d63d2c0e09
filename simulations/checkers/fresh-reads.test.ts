import test from 'ava'
import { freshReads } from './fresh-reads.ts'
import { evidenceOf } from './evidence.test.kit.ts'

const during = (at: number) => ({ startedAt: at, endedAt: at + 1, fromMs: at * 10, toMs: at * 10 + 5 })
const read = (key: string, at: number, value: string, version: number) =>
  ({ key, ...during(at), did: { kind: 'read', value }, version }) as const
const write = (key: string, at: number, value: string) =>
  ({ key, ...during(at), did: { kind: 'write', value } }) as const
const swap = (key: string, at: number, expected: string | null, value: string) =>
  ({ key, ...during(at), did: { kind: 'swap', expected, value, isDone: true } }) as const

test('checks each key independently', t => {
  const operations = [write('a', 1, 'x'), write('b', 3, 'y'), read('a', 5, 'x', 1), read('b', 7, 'y', 2)]
  t.deepEqual(freshReads(evidenceOf({ operations })), [])
})

test('detects a stale read, and a version with two values', t => {
  const stale = [write('a', 1, 'x'), write('a', 3, 'y'), read('a', 5, 'x', 1)]
  t.is(freshReads(evidenceOf({ operations: stale })).length, 1)
  const twice = [write('a', 1, 'x'), read('a', 3, 'x', 1), write('a', 5, 'y'), read('a', 7, 'y', 1)]
  t.is(freshReads(evidenceOf({ operations: twice })).length, 1)
})

test('allows a restore to lose writes, but detects stale reads and values that were never written', t => {
  const restores = [{ atMs: 30, keptMs: 5, keptSeq: 0, lost: [] }]
  const lost = [swap('a', 1, null, 'x'), read('a', 4, 'none', 0)].map(one =>
    one.did.kind === 'read' ? { ...one, did: { kind: 'read', value: null } as const } : one,
  )
  t.is(freshReads(evidenceOf({ operations: lost })).length, 1)
  t.deepEqual(freshReads(evidenceOf({ operations: lost, restores })), [])
  const strange = [swap('a', 1, null, 'x'), read('a', 4, 'z', 3)]
  t.is(freshReads(evidenceOf({ operations: strange, restores })).length, 1)
  const stale = [swap('a', 1, null, 'x'), swap('a', 4, null, 'y'), read('a', 6, 'x', 1)]
  t.is(freshReads(evidenceOf({ operations: stale, restores })).length, 1)
})

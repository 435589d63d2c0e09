import test from 'ava'
import * as fc from 'fast-check'
import { findNonLinearizable, type Operation, type RegisterValue } from './linearizable.ts'

const isLinearizable = (operations: readonly Operation[]) => findNonLinearizable(operations) === undefined
const read = (startedAt: number, endedAt: number, value: RegisterValue): Operation => ({
  startedAt,
  endedAt,
  did: { kind: 'read', value },
})
const write = (startedAt: number, endedAt: number, value: RegisterValue): Operation => ({
  startedAt,
  endedAt,
  did: { kind: 'write', value },
})
const swap = (
  startedAt: number,
  endedAt: number,
  expected: RegisterValue,
  value: RegisterValue,
  isDone: boolean | undefined,
): Operation => ({ startedAt, endedAt, did: { kind: 'swap', expected, value, isDone } })

test('accepts concurrent writes in either order if the readers agree', t => {
  t.true(isLinearizable([write(1, 6, 'a'), write(2, 5, 'b'), read(3, 4, 'b'), read(7, 8, 'a')]))
  t.true(isLinearizable([write(1, 6, 'a'), write(2, 5, 'b'), read(7, 8, 'b'), read(9, 10, 'b')]))
})

test('rejects a read of a value that was overwritten before the read started', t => {
  t.false(isLinearizable([write(1, 2, 'a'), write(3, 4, 'b'), read(5, 6, 'a')]))
  t.false(isLinearizable([write(1, 2, 'a'), read(3, 4, null)]))
})

test('rejects readers that disagree on the order of two writes', t => {
  const writes = [write(1, 4, 'a'), write(2, 3, 'b')]
  t.false(isLinearizable([...writes, read(5, 6, 'a'), read(7, 8, 'b')]))
})

test('accepts one of two competing swaps, and rejects both as a lost update', t => {
  t.true(isLinearizable([swap(1, 4, null, 'a', true), swap(2, 3, null, 'b', false), read(5, 6, 'a')]))
  t.false(isLinearizable([swap(1, 4, null, 'a', true), swap(2, 3, null, 'b', true)]))
  t.false(isLinearizable([swap(1, 2, null, 'a', false)]))
})

test('a call without a response may take effect late or never, but not twice', t => {
  const open = swap(1, Infinity, null, 'a', undefined)
  t.true(isLinearizable([open, read(2, 3, null), read(4, 5, 'a')]))
  t.true(isLinearizable([open, read(2, 3, null), write(4, 5, 'b'), read(6, 7, 'b')]))
  t.false(isLinearizable([open, read(2, 3, 'a'), read(4, 5, null)]))
})

test('returns the impossible operation, even at the end of a long history', t => {
  const swaps = Array.from({ length: 1_000 }, (_, at) => swap(at * 10, at * 10 + 25, at, at + 1, true))
  t.is(findNonLinearizable(swaps, 0), undefined)
  const [lostWrite, staleRead] = [swap(60_000, 60_001, 7, 'b', true), read(60_000, 60_001, 7)]
  const [unknownValue, wrongRefusal] = [read(60_000, 60_001, 'x'), swap(60_000, 60_001, 1_000, 'b', false)]
  for (const bad of [lostWrite, staleRead, unknownValue, wrongRefusal])
    t.is(findNonLinearizable([...swaps, bad, read(60_002, 60_003, 1_000)], 0), bad)
  const early = read(0, 5, 'a')
  t.is(findNonLinearizable([early, write(10, 20, 'a')]), early)
  t.is(findNonLinearizable([early, write(5, 20, 'a')]), undefined)
})

test('accepts any history of a real register, whatever the call latencies', async t => {
  const steps = fc.array(
    fc.record({ kind: fc.constantFrom('read', 'write', 'swap'), value: fc.nat(3), lag: fc.nat(3) }),
    { maxLength: 12 },
  )
  await t.notThrowsAsync(
    fc.assert(
      fc.property(steps, calls => {
        let held: RegisterValue = null
        const operations = calls.map(({ kind, value, lag }, index): Operation => {
          const [startedAt, endedAt] = [index * 10 - lag * 10 - 1, index * 10 + lag * 10 + 1]
          if (kind === 'read') return read(startedAt, endedAt, held)
          if (kind === 'write') return write(startedAt, endedAt, (held = value))
          const isDone = held === value
          if (isDone) held = value + 1
          return swap(startedAt, endedAt, value, value + 1, isDone)
        })
        return isLinearizable(operations)
      }),
    ),
  )
})

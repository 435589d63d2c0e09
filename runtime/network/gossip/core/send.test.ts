import test from 'ava'
import * as fc from 'fast-check'
import { SeededRandom } from '../../../lib/ports/seeded-random.ts'
import { Member } from './member.ts'
import type { MemberRecord } from './member-record.ts'
import type { MemberState } from './member-state.ts'
import { MemberTable } from './member-table.ts'
import { pickMembers } from './send.ts'

function recordOf(id: string, status: MemberRecord['status']): MemberRecord {
  const common = { epoch: 0, incarnation: 0, accusers: [], address: `${id}:1`, joined: true, sinceMs: 0 }
  return { id, status, ...common }
}

/** Creates members `m0`, `m1`, … with `m0` as the picker, and a random source that cycles through `fractions`. */
function stateOf(
  statuses: readonly MemberRecord['status'][],
  fractions: readonly number[],
): Pick<MemberState, 'table' | 'random' | 'self'> {
  const table = new MemberTable()
  for (const [index, status] of statuses.entries()) table.set(recordOf(`m${index}`, status))
  let drawn = 0
  const random = { fraction: () => fractions[drawn++ % fractions.length] ?? 0 }
  return { table, random, self: { id: 'm0' } as MemberState['self'] }
}

const isAlive = ({ status }: MemberRecord): boolean => status === 'alive'

test('picks a member that the random draws never hit', t => {
  const state = stateOf(['alive', 'alive', 'dead', 'alive', 'left', 'alive'], [0.2])
  t.deepEqual(
    pickMembers(state, 3, isAlive)
      .map(({ id }) => id)
      .toSorted(),
    ['m1', 'm3', 'm5'],
  )
})

test('picks distinct eligible members up to the count, and never itself', async t => {
  const status = fc.constantFrom('alive' as const, 'dead' as const, 'left' as const)
  const fraction = fc.double({ min: 0, max: 0.999, noNaN: true })
  const shape = [
    fc.array(status, { minLength: 1, maxLength: 12 }),
    fc.array(fraction, { minLength: 1, maxLength: 5 }),
    fc.integer({ min: 0, max: 5 }),
  ] as const
  await fc.assert(
    fc.property(...shape, (statuses, fractions, count) => {
      const picked = pickMembers(stateOf(statuses, fractions), count, isAlive)
      const wanted = statuses.slice(1).filter(one => one === 'alive').length
      t.is(picked.length, Math.min(count, wanted))
      t.is(new Set(picked.map(({ id }) => id)).size, picked.length)
      t.true(picked.every(record => isAlive(record) && record.id !== 'm0'))
    }),
  )
})

test('a sample of live addresses scans no table, even one of mostly tombstones', t => {
  const state = stateOf(
    Array.from({ length: 5_000 }, (_, index) => (index % 100 === 0 ? 'alive' : 'left')),
    [],
  )
  state.table.records = () => t.fail('scanned the table')
  const addresses = new Member(state as MemberState).sampleAddresses(4, new SeededRandom('sample'))
  t.is(new Set(addresses).size, 4)
  for (const address of addresses) t.regex(address, /^m\d+00:1$/)
})

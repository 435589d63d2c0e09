import test from 'ava'
import * as fc from 'fast-check'
import { NEED_TONES, type NeedKind } from '../../../core/contract/need-kinds.ts'
import { CASES_MAX, fold, ITEMS_OF_KIND_MAX } from './needs.ts'

const KINDS = (Object.keys(NEED_TONES) as NeedKind[]).slice(0, 3)
const cases = fc
  .array(fc.record({ kind: fc.constantFrom(...KINDS), cause: fc.nat(6).map(String) }), { size: 'medium' })
  .map(all => all.map(one => ({ ...one, view: { name: one.cause, reason: '' } })))

test('folding counts every case once, creates one item per cause, and is bounded', async t => {
  await fc.assert(
    fc.property(cases, all => {
      const items = fold(all)
      for (const kind of KINDS) {
        const own = items.filter(item => item.kind === kind)
        const counted = own.reduce((sum, { count }) => sum + count, 0)
        t.is(counted, all.filter(one => one.kind === kind).length)
        t.true(own.length <= ITEMS_OF_KIND_MAX && own.every(item => item.cases.length <= CASES_MAX))
        const causes = own.map(item => new Set(item.cases.map(({ name }) => name)))
        t.true(own.every(({ isRemainder }, at) => isRemainder === true || causes[at]?.size === 1))
        const named = causes.flatMap(some => [...some])
        t.is(new Set(named).size, named.length)
      }
    }),
  )
})

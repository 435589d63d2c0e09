import test from 'ava'
import * as fc from 'fast-check'
import { appliedOf, type Counts, NO_COUNTS } from '../../actors/domain/counts.ts'
import type { PolicyContext } from './context.ts'
import { requiredNodeCount, policyGuards } from './guards.ts'

const countsOf = (some: Partial<Counts>): Counts => ({ ...NO_COUNTS, ...some })

test('a majority is more than half of the live nodes', async t => {
  await fc.assert(
    fc.property(fc.integer({ min: 1, max: 1_000 }), nodes => {
      t.true(requiredNodeCount(countsOf({ nodes }), 'majority', 0) * 2 > nodes)
    }),
  )
})

test('a quorum is unreachable if and only if too few nodes have not rejected', async t => {
  const some = fc.tuple(fc.integer({ min: 1, max: 60 }), fc.nat(60)).filter(([nodes, no]) => no <= nodes)
  await fc.assert(
    fc.property(some, fc.constantFrom('majority', 1, '40%'), ([nodes, rejected], quorum) => {
      const options = { quorum }
      const now = { options, counts: countsOf({ nodes, rejected }) } as unknown as PolicyContext
      const best = {
        options,
        counts: countsOf({ nodes, rejected, applied: nodes - rejected }),
      } as unknown as PolicyContext
      t.is(
        policyGuards['quorum-out-of-reach'](now),
        rejected > 0 && !policyGuards['quorum-applied'](best),
        `${rejected} of ${nodes} rejected`,
      )
    }),
  )
})

test('an offline node does not count as applied', t => {
  t.is(appliedOf(countsOf({ nodes: 3, offline: 2, applied: 3, appliedOffline: 2 })), 1)
})

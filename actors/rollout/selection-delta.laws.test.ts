import { deepStrictEqual } from 'node:assert'
import test from 'ava'
import * as fc from 'fast-check'
import type { Cohort, CohortSelection } from '../domain/cohort.ts'
import { fromDelta, toDelta } from './selection-delta.ts'

const names = fc.subarray(Array.from({ length: 40 }, (_, index) => `n${index}`).sort())
const selections = fc
  .tuple(fc.option(names), names, fc.option(names), fc.option(names), names)
  .map(([members, controls, affected, excused, offline]): CohortSelection => {
    const trouble = { ...(affected && { affected }), processes: [], overdue: 0, silent: 0 }
    const excuseOf = (node: string) =>
      ({ node, cause: 'hung', ...(offline.includes(node) && { isOffline: true as const }) }) as const
    return {
      members,
      controls,
      wanted: 1,
      counts: null,
      evidence: { bakes: [], owing: 0, trouble, added: 1, departures: 0, hasUnexcused: false },
      ...(excused && { excused: excused.map(excuseOf) }),
    }
  })

test('a delta restores its selection, whatever the previous one was', async t => {
  const property = fc.property(selections, selections, (before, after) => {
    const rollout = { cohort: before as Cohort, excused: before.excused }
    deepStrictEqual(fromDelta(rollout, toDelta(rollout, after)), after)
  })
  await t.notThrowsAsync(fc.assert(property))
})

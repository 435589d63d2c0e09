import { KonorError } from '../../actors/vocabulary/errors/konor-error.ts'
import { advancePins, sameVector } from './advance-pins.ts'
import { type EntriesOf, NOTHING, type Observed, observedGroup } from './observed.ts'
import { type Compiled, finishPlan } from './planning.ts'
import { policyRef } from './policy-ref.ts'

/**
 * Plans the release of held pins of one group, and of no other: the declared sets in `paths`, or all, go to their
 * heads. `KONOR_PLAN_NOTHING_HELD` when the group already committed exactly that;
 * `KONOR_PLAN_GROUP_UNKNOWN`, `KONOR_PLAN_SET_UNKNOWN`.
 */
export function planRetry(
  group: string,
  observed: Observed,
  entriesOf: EntriesOf,
  paths: readonly string[] = [],
): Compiled {
  const found = observedGroup(group, observed)
  const { sets, committed } = found
  const isAll = paths.length === 0 || sets.every(path => paths.includes(path))
  const advanced = advancePins({
    group,
    declared: sets,
    // Of all sets nothing that stands now is kept: neither an order, nor one that a rollback kept in or out.
    relayered: isAll,
    current: committed ?? NOTHING,
    touched: new Set(isAll ? sets : paths),
    headOf: path => observed.heads[path],
    standingOf: path => observed.heads[path],
  })
  if (committed !== null && committed.isAdopted !== true && sameVector(advanced, committed)) {
    const message = `Group ${group} holds nothing back: it committed the head of every path that was asked for`
    throw new KonorError('KONOR_PLAN_NOTHING_HELD', message, {
      details: { group, revision: committed.revision },
    })
  }
  const policy = policyRef(group, found.policy, new Map(Object.entries(observed.policies)))
  return finishPlan({
    kind: 'retry',
    heads: [],
    moves: [{ ...advanced, group, observed: found, policy }],
    unchanged: [],
    entriesOf,
  })
}

import type { DiffView, PlanView } from '../../control/reads.ts'
import type { EntryDiff } from '../../control/views.ts'
import type { Plan, PlannedGroup } from '../../planner/plan.ts'
import { linesOf, tellChanges } from './change-text.ts'

/**
 * What a plan does, for a person: which versions it declares, and which group comes to which revision, how. Changed
 * policies and fields of groups are no part of a plan, and are told from `diff`.
 */
export function renderPlan({ digest, plan }: PlanView, diff?: DiffView): string {
  const { heads, documents = [], groups, unchanged } = plan as unknown as Plan
  const begun = groups.filter(({ base }) => base === null).map(({ group }) => `group/${group}`)
  const others = (diff?.documents ?? []).filter(
    ({ address, changes }) =>
      !documents.some(one => one.address === address) && !(begun.includes(address) && isNew(changes)),
  )
  const staying = unchanged.filter(group => !others.some(({ address }) => address === `group/${group}`))
  const lines = [
    `digest: ${digest}`,
    ...heads.map(({ path, version, digest: entries }) =>
      entries === null ? `${path} is deleted` : `${path} becomes version ${version}`,
    ),
    ...documents.map(({ address, version, digest: spec }) =>
      spec === null ? `${address} is deleted` : `${address} becomes version ${version}`,
    ),
    ...others.flatMap(({ address, changes }) =>
      isNew(changes)
        ? [`${address} is new`]
        : [`${address} changes:`, ...linesOf(tellChanges(changes)).map(line => `  ${line}`)],
    ),
    ...groups.map(groupText),
    ...staying.map(group => `group/${group} stays as it is`),
  ]
  return lines.map(line => `${line}\n`).join('')
}

/** Every group has `sets`, and every policy `uses` or a `machine`: only a new one gains that and loses nothing. */
function isNew(changes: readonly EntryDiff[]): boolean {
  return (
    changes.every(({ op }) => op === 'added') &&
    changes.some(({ key }) => ['sets', 'uses', 'machine'].includes(key))
  )
}

function groupText({ group, base, generation, policy, changes, held }: PlannedGroup): string {
  const counts = Object.entries(changes).filter(([, count]) => count > 0)
  const keys = counts.map(([what, count]) => `${count} ${what}`).join(', ')
  const from = base === null ? 'begins with' : `goes from revision ${base.revision} to`
  const back = held.map(({ path, pinned }) =>
    pinned === null ? `${path} is held back` : `${path} is held at version ${pinned}`,
  )
  return [
    `group/${group} ${from} revision ${generation.revision} by ${policy.name}`,
    keys === '' ? 'no key changes' : `keys: ${keys}`,
    ...back,
  ].join('; ')
}

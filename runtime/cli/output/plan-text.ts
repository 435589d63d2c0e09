import { nodeMoveLines } from './render-diff.ts'
import type { DiffView, PlanView } from '../../core/contract/views.ts'
import type { EntryDiff, GroupNodeView, Page } from '../../core/contract/views.ts'
import type { Plan, PlannedGroup, PlannedStep } from '../../core/planner/plan.ts'
import type { Client } from '../client/client.ts'
import { RemoteError } from '../../client/remote-error.ts'
import type { Session } from '../session.ts'
import { linesOf, formatChanges } from './change-text.ts'
import { previewText } from './deployment-text.ts'
import { durationText } from '../../../actors/domain/duration.ts'
import { groupRoute } from '../client/routes.ts'

/**
 * Renders a plan: the versions that it declares, and each group's new revision and policy. Changes to policies and
 * group fields are not part of a plan, so they come from `diff`.
 */
export function renderPlan({ digest, plan }: PlanView, diff?: DiffView): string {
  const { heads, documents: planned = [], groups, unchanged, steps } = plan as unknown as Plan
  // The plan has only the digest of a changed selector.
  const documents = planned.filter(({ address }) => !address.startsWith('group/'))
  const newGroups = groups.filter(({ base }) => base === null).map(({ group }) => `group/${group}`)
  const others = (diff?.documents ?? []).filter(
    ({ address, changes }) =>
      !documents.some(one => one.address === address) && !(newGroups.includes(address) && isNew(changes)),
  )
  const unaffected = unchanged.filter(group => !others.some(({ address }) => address === `group/${group}`))
  const waves = new Map(diff?.waves?.map(one => [one.group, one.waves]))
  const lines = [
    `digest: ${digest}`,
    ...heads.map(({ path, version, digest: entries }) =>
      entries === null ? `${path} will be deleted` : `${path} becomes version ${version}`,
    ),
    ...documents.map(({ address, version, digest: spec }) =>
      spec === null ? `${address} will be deleted` : `${address} becomes version ${version}`,
    ),
    ...others.flatMap(({ address, changes }) =>
      isNew(changes)
        ? [`${address} is new`]
        : [`${address} changes:`, ...linesOf(formatChanges(changes)).map(line => `  ${line}`)],
    ),
    ...groups.flatMap(one => [groupText(one), ...(waves.get(one.group) ?? []).map(line => `  ${line}`)]),
    ...steps.flatMap(orderText),
    ...(diff === undefined ? [] : nodeMoveLines(diff)),
    ...unaffected.map(group => `group/${group} is unchanged`),
  ]
  return [...lines.map(line => `${line}\n`), ...(diff?.deployments ?? []).map(previewText)].join('')
}

/**
 * Every group has `sets`, and every policy has `uses` or `machine`. Only a new resource adds one of them and has no
 * other kind of change.
 */
function isNew(changes: readonly EntryDiff[]): boolean {
  return (
    changes.every(({ op }) => op === 'added') &&
    changes.some(({ key }) => ['sets', 'uses', 'machine'].includes(key))
  )
}

function groupText({ group, base, generation, policy, changes, held }: PlannedGroup): string {
  const counts = Object.entries(changes).filter(([, count]) => count > 0)
  const keys = counts.map(([what, count]) => `${count} ${what}`).join(', ')
  const from = base === null ? 'starts at' : `moves from revision ${base.revision} to`
  const heldPaths = held.map(({ path, pinned }) =>
    pinned === null ? `${path} is held and not included` : `${path} is held at version ${pinned}`,
  )
  return [
    `group/${group} ${from} revision ${generation.revision} with policy ${policy.name}`,
    keys === '' ? 'no key changes' : `keys: ${keys}`,
    ...heldPaths,
  ].join('; ')
}

function orderText({ target, after }: PlannedStep): readonly string[] {
  if (after === undefined) return []
  const soak = after.soakMs === 0 ? '' : `, and then for a soak of ${durationText(after.soakMs)}`
  return [`${target} waits for ${after.groups.join(', ')}${soak}`]
}

/** Maximum number of nodes listed per group. */
const NODES_NAMED_MAX = 10

/** Prints a plan's effect to standard error: keys, values and affected nodes. */
export async function printPlanEffects(
  { io }: Pick<Session, 'io'>,
  client: Pick<Client, 'get'>,
  { groups, changed, hidden = [], deployments = [], nodes = [] }: DiffView,
): Promise<void> {
  const changing = groups.filter(({ changes }) => changes.length > 0)
  // A deployment's outputs are known only after its apply.
  if (changing.length + hidden.length + nodes.length === 0 && (!changed || deployments.length === 0))
    io.note(changed ? 'no values change for any process' : 'no changes')
  // Color support is detected on standard output, but this text goes to standard error.
  const colours = io.watched ? { paint: io.paint } : {}
  // Groups that layer the same paths have the same changes, so print them once.
  const groupByChanges = new Map<string, string>()
  for (const { group, variant, changes } of changing) {
    const values = JSON.stringify(changes)
    const first = groupByChanges.get(values)
    groupByChanges.set(values, first ?? (variant === undefined ? group : `${group} where ${variant}`))
    const hasVariants = groups.some(one => one.group === group && one.variant !== undefined)
    const which = variant === undefined ? 'without overrides' : `where ${variant}`
    const where = hasVariants ? `on nodes ${which}` : await nodesOf(client, group)
    io.note(`${group} (${where}): ${first === undefined ? '' : `same changes as ${first}`}`.trimEnd())
    if (first === undefined) for (const line of linesOf(formatChanges(changes, colours))) io.note(`  ${line}`)
  }
  for (const group of hidden)
    io.note(`${group}: changes not shown, because the group includes paths that you cannot read`)
}

async function nodesOf(client: Pick<Client, 'get'>, group: string): Promise<string> {
  const route = `${groupRoute(group)}/nodes`
  try {
    const { items, next } = await client.get<Page<GroupNodeView>>(route, { limit: NODES_NAMED_MAX })
    const names = items.map(({ node, liveness }) => (liveness === 'alive' ? node : `${node} (${liveness})`))
    return names.length === 0 ? 'no nodes yet' : `on ${names.join(', ')}${next === null ? '' : ' and more'}`
  } catch (error) {
    if (error instanceof RemoteError && error.problem.status === 404) return 'new group'
    throw error
  }
}

import { nodeMoveLines } from './render-diff.ts'
import type { DiffView, PlanView } from '../../core/contract/reads.ts'
import type { EntryDiff, GroupNodeView, Page } from '../../core/contract/views.ts'
import type { Plan, PlannedGroup } from '../../core/planner/plan.ts'
import type { Client } from '../client/client.ts'
import { RemoteError } from '../../client/remote-error.ts'
import type { Session } from '../session.ts'
import { linesOf, tellChanges } from './change-text.ts'
import { previewText } from './deployment-text.ts'

/**
 * What a plan does, for a person: which versions it declares, and which group comes to which revision, how. Changed
 * policies and fields of groups are no part of a plan, and are told from `diff`.
 */
export function renderPlan({ digest, plan }: PlanView, diff?: DiffView): string {
  const { heads, documents: planned = [], groups, unchanged } = plan as unknown as Plan
  // Of a changed selector the plan has only a digest.
  const documents = planned.filter(({ address }) => !address.startsWith('group/'))
  const begun = groups.filter(({ base }) => base === null).map(({ group }) => `group/${group}`)
  const others = (diff?.documents ?? []).filter(
    ({ address, changes }) =>
      !documents.some(one => one.address === address) && !(begun.includes(address) && isNew(changes)),
  )
  const staying = unchanged.filter(group => !others.some(({ address }) => address === `group/${group}`))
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
        : [`${address} changes:`, ...linesOf(tellChanges(changes)).map(line => `  ${line}`)],
    ),
    ...groups.map(groupText),
    ...(diff === undefined ? [] : nodeMoveLines(diff)),
    ...staying.map(group => `group/${group} is unchanged`),
  ]
  return [...lines.map(line => `${line}\n`), ...(diff?.deployments ?? []).map(previewText)].join('')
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
  const from = base === null ? 'starts at' : `moves from revision ${base.revision} to`
  const back = held.map(({ path, pinned }) =>
    pinned === null ? `${path} is held and not included` : `${path} is held at version ${pinned}`,
  )
  return [
    `group/${group} ${from} revision ${generation.revision} with policy ${policy.name}`,
    keys === '' ? 'no key changes' : `keys: ${keys}`,
    ...back,
  ].join('; ')
}

/** Nodes that are named of each group. */
const NODES_NAMED_MAX = 10

/** Says on standard error what a plan brings to whom: keys, values and nodes. */
export async function tellPlan(
  { io }: Pick<Session, 'io'>,
  client: Pick<Client, 'get'>,
  { groups, changed, hidden = [], deployments = [], nodes = [] }: DiffView,
): Promise<void> {
  const moving = groups.filter(({ changes }) => changes.length > 0)
  // What a deployment gives out is known after its apply.
  if (moving.length + hidden.length + nodes.length === 0 && (!changed || deployments.length === 0))
    io.note(changed ? 'no values change for any process' : 'no changes')
  // Colours follow standard output, and this goes to standard error.
  const colours = io.watched ? { paint: io.paint } : {}
  // Groups that layer the same paths get the same, which one reads once.
  const told = new Map<string, string>()
  for (const { group, changes } of moving) {
    const values = JSON.stringify(changes)
    const first = told.get(values)
    told.set(values, first ?? group)
    const where = await nodesOf(client, group)
    io.note(`${group} (${where}): ${first === undefined ? '' : `same changes as ${first}`}`.trimEnd())
    if (first === undefined) for (const line of linesOf(tellChanges(changes, colours))) io.note(`  ${line}`)
  }
  for (const group of hidden)
    io.note(`${group}: changes not shown, because the group includes paths that you cannot read`)
}

async function nodesOf(client: Pick<Client, 'get'>, group: string): Promise<string> {
  const route = `/api/v1/groups/${encodeURIComponent(group)}/nodes`
  try {
    const { items, next } = await client.get<Page<GroupNodeView>>(route, { limit: NODES_NAMED_MAX })
    const names = items.map(({ node, liveness }) => (liveness === 'alive' ? node : `${node} (${liveness})`))
    return names.length === 0 ? 'no nodes yet' : `on ${names.join(', ')}${next === null ? '' : ' and more'}`
  } catch (error) {
    if (error instanceof RemoteError && error.problem.status === 404) return 'new group'
    throw error
  }
}

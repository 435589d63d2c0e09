import type { DiffView } from '../../control/reads.ts'
import type { GroupNodeView, Page } from '../../control/views.ts'
import type { Client } from '../client/client.ts'
import { RemoteError } from '../client/remote-error.ts'
import { linesOf, tellChanges } from './change-text.ts'
import type { Session } from '../session.ts'

/** Nodes that are named of each group. */
const NODES_NAMED_MAX = 10

/** Says on standard error what a plan brings to whom: keys, values and nodes. */
export async function tellPlan(
  { io }: Pick<Session, 'io'>,
  client: Pick<Client, 'get'>,
  { groups, changed, hidden = [] }: DiffView,
): Promise<void> {
  const moving = groups.filter(({ changes }) => changes.length > 0)
  if (moving.length + hidden.length === 0)
    io.note(changed ? 'no process gets another value' : 'nothing would change')
  // Colours follow standard output, and this goes to standard error.
  const colours = io.watched ? { paint: io.paint } : {}
  // Groups that layer the same paths get the same, which one reads once.
  const told = new Map<string, string>()
  for (const { group, changes } of moving) {
    const values = JSON.stringify(changes)
    const first = told.get(values)
    told.set(values, first ?? group)
    const where = await nodesOf(client, group)
    io.note(`${group}, ${where}: ${first === undefined ? '' : `the same as ${first}`}`.trimEnd())
    if (first === undefined) for (const line of linesOf(tellChanges(changes, colours))) io.note(`  ${line}`)
  }
  for (const group of hidden)
    io.note(`${group}, which layers paths that are kept from you: what changes is not shown`)
}

async function nodesOf(client: Pick<Client, 'get'>, group: string): Promise<string> {
  const route = `/api/v1/groups/${encodeURIComponent(group)}/nodes`
  try {
    const { items, next } = await client.get<Page<GroupNodeView>>(route, { limit: NODES_NAMED_MAX })
    const names = items.map(({ node, liveness }) => (liveness === 'alive' ? node : `${node} (${liveness})`))
    return names.length === 0
      ? 'which has no nodes yet'
      : `on ${names.join(', ')}${next === null ? '' : ' and more'}`
  } catch (error) {
    if (error instanceof RemoteError && error.problem.status === 404) return 'which is new'
    throw error
  }
}

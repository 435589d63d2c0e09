import { remainingBakeText } from '../../core/contract/bake-phases.ts'
import type { GroupView } from '../../core/contract/views.ts'
import type { Client } from '../client/client.ts'
import { groupRoute } from '../client/routes.ts'

/**
 * Returns the warning for a promote that would skip a bake. Undefined if no bake is running or the group cannot be
 * read.
 */
export async function skippedBakeWarning(
  client: Pick<Client, 'get'>,
  name: string,
): Promise<string | undefined> {
  const route = groupRoute(name)
  const rollout = (await client.get<GroupView>(route).catch(() => undefined))?.rollout
  const bake = remainingBakeText(rollout)
  return bake && `warning: ${name}: promote skipped ${bake}`
}

import type { GroupView } from '../../core/contract/views.ts'
import type { Client } from '../client/client.ts'
import { groupRoute } from '../client/routes.ts'

/** The states in which `gradual` and `canary` wait for a bake. */
const BAKING = /^(baking|watching|rebaking)\b/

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
  if (rollout === undefined || !BAKING.test(rollout.phase)) return undefined
  const wave = rollout.wave === undefined ? '' : ` of wave ${rollout.wave.index}`
  return `warning: ${name}: promote skipped the rest of the bake${wave}`
}

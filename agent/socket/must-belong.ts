import { KonorError } from '../../actors/vocabulary/errors/konor-error.ts'
import type { SessionContext } from './session-context.ts'

/**
 * Throws `KONOR_SOCKET_GROUP_UNKNOWN` unless the node belongs to the group: with what holds its joining up, or with the
 * way to join. Before its first welcome a node belongs to no group, or programs would take "empty" for central's word.
 */
export function mustBelong(
  { service, whyUnserved }: Pick<SessionContext, 'service' | 'whyUnserved'>,
  group: string,
): void {
  const belongs = service.belongs(group)
  if (belongs && service.state(group) !== undefined) return
  const why = whyUnserved?.(group)
  if (belongs && why === undefined) return
  const { node } = service
  const message =
    why === undefined
      ? `node ${node} does not belong to group ${JSON.stringify(group)}: ` +
        `start its agent once with a token from "konor token create ${group}"`
      : `node ${node} has not joined group ${JSON.stringify(group)}: ${why}`
  throw new KonorError('KONOR_SOCKET_GROUP_UNKNOWN', message, { details: { node, group } })
}

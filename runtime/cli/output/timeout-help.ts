import { isTimeout } from '../../core/contract/cause.ts'
import { undoCommand } from '../../core/contract/stop-command.ts'
import type { JobView } from '../../core/contract/views.ts'

const GROUPS_HINTED_MAX = 3

/** A timeout is no verdict on the values, so the retry comes first. */
export function timeoutHelp(groups: readonly string[], discard?: string): string {
  const retries = groups.slice(0, GROUPS_HINTED_MAX).map(group => `\`konor rollout retry ${group}\``)
  const more = groups.length > retries.length ? ', and the same for the other groups' : ''
  const otherwise = discard === undefined ? '' : ` To discard the change, run \`${discard}\`.`
  return `The rollout timed out. When its nodes and processes are ready, run ${retries.join(', then ')}${more}.${otherwise}`
}

/** Returns the help for a job that only timeouts stopped. The groups that it never reached need a retry too. */
export function jobTimeoutHelp({
  id,
  kind,
  groups,
  undoneBy,
  supersededBy,
  undoes,
  deliversOutputs,
}: JobView): string | undefined {
  if (kind === 'rollback' || (undoneBy ?? supersededBy ?? undoes) !== undefined) return undefined
  const failed = groups.filter(({ outcome }) => outcome !== 'committed' && outcome !== 'unchanged')
  const timedOut = failed.filter(({ outcome, cause }) => outcome === 'rolled-back' && isTimeout(cause))
  const stopped = failed.filter(
    ({ cause }) => cause?.code === 'upstream-failed' || cause?.code === 'sibling-failed',
  )
  if (timedOut.length === 0 || timedOut.length + stopped.length < failed.length) return undefined
  const help = timeoutHelp(
    timedOut.map(({ group }) => group),
    undoCommand({ kind, job: id, deliversOutputs }),
  )
  return stopped.length === 0
    ? help
    : `${help} The other stopped groups also need a retry, upstream groups first.`
}

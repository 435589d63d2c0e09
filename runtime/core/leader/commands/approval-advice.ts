// What a caller can do instead of a direct change that needs approvals.

import { type DeclareBody, ROLLBACK_ACTION, UNDO_ACTION } from './declare-body.ts'

export const APPLY_BY_REQUEST = 'konor apply -f FILE --request'

export function approvalAdvice({ sets, documents = [], job, action }: DeclareBody): string {
  if (documents.some(({ declare }) => declare === null)) return 'a request cannot delete, so ask an operator'
  if (sets.some(({ declare }) => declare === null))
    return 'a request cannot delete, so remove it from its groups by request first, or ask an operator'
  const [set] = sets
  if (set !== undefined && (action === UNDO_ACTION || action === ROLLBACK_ACTION))
    return rollbackAdvice(set.path)
  if (action === 'job.retry') return `${APPLY_BY_REQUEST} --redeliver JOB`
  const isUrgent = job.immediate === 'urgent'
  if (set === undefined || action === 'apply')
    return isUrgent
      ? 'run konor request create -f FILE --submit, and publish it with --urgent. The admin role can skip the approvals with konor request publish ID --urgent --message TEXT --break-glass REASON'
      : `run konor apply --request with the same files and flags${job.ignoresRequests ? ', except --ignore-requests' : ''}`
  const isRemoval = job.edits?.every(edit => edit.set.length === 0) === true
  const request = requestCommand(set.path, isRemoval)
  return isUrgent ? `${breakGlassAdvice(set.path, isRemoval)}. Otherwise, run ${request}` : request
}

export function rollbackAdvice(path: string): string {
  return `request the earlier values with ${requestCommand(path, false)}. Or, ${breakGlassAdvice(path, false)}`
}

function requestCommand(path: string, isRemoval: boolean): string {
  return `konor request create ${path} ${isRemoval ? '--remove KEY' : 'KEY=VALUE'} --submit`
}

function breakGlassAdvice(path: string, isRemoval: boolean): string {
  const edit = isRemoval ? `rm ${path} KEY` : `set ${path} KEY=VALUE`
  return `with the admin role, run konor config ${edit} --urgent --break-glass --message TEXT`
}

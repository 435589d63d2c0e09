import type { Address } from '../../../../actors/domain/address.ts'
import { SINCE } from '../../../../actors/domain/fold-version.ts'
import type { InputRefusal } from '../../../../actors/domain/instruction.ts'
import { isGoverned } from '../../governance/access.ts'
import { sameIdentityAs } from '../../governance/user.ts'
import { type ActorRecord, contextOf, isDone, isInState } from '../../kernel/actor-record.ts'
import type { StateView } from '../../kernel/kernel-state.ts'

/** Maximum number of open change requests. */
export const PROPOSALS_OPEN_MAX = 1_000
/** The limit per user, in a cluster with access control. */
export const PROPOSALS_PER_PERSON_MAX = 100
/** The number of break-glass drafts by which both limits may be exceeded. */
const PROPOSALS_RESERVE = 10

/** Returns the change requests to withdraw so that `by` can open a new one, or a refusal. */
export function requestsToWithdraw(
  view: StateView,
  by: string,
  foldVersion: number,
  hasReserve: boolean,
): readonly Address<'proposal'>[] | InputRefusal {
  const reserve = hasReserve ? PROPOSALS_RESERVE : 0
  const open = view.list('proposal').filter(record => !isDone(record))
  if (foldVersion >= SINCE.limitsPerUser && isGoverned(view)) {
    const isTheirs = sameIdentityAs(view, by)
    const own = open.filter(record => isTheirs(contextOf(record).authors[0] ?? ''))
    // The new request replaces one of the user's own, so the cluster's total does not grow.
    if (own.length >= PROPOSALS_PER_PERSON_MAX + reserve)
      return (
        makeRoom(own, PROPOSALS_PER_PERSON_MAX + reserve, foldVersion) ??
        limitRefusal(' per user', 'PROPOSALS_PER_PERSON_MAX', PROPOSALS_PER_PERSON_MAX)
      )
  }
  return (
    makeRoom(open, PROPOSALS_OPEN_MAX + reserve, foldVersion) ??
    limitRefusal('', 'PROPOSALS_OPEN_MAX', PROPOSALS_OPEN_MAX)
  )
}

/** Evicts rejected and stale requests, oldest first. Returns undefined if there are too few. */
function makeRoom(
  open: readonly ActorRecord<'proposal'>[],
  max: number,
  foldVersion: number,
): readonly Address<'proposal'>[] | undefined {
  const needed = open.length - max + 1
  if (needed <= 0) return []
  if (foldVersion < SINCE.abandonedRequestsEvicted) return undefined
  const abandoned = open
    .filter(record => isInState(record, 'rejected') || isInState(record, 'stale'))
    .sort((a, b) => a.changedSeq - b.changedSeq)
  return abandoned.length < needed ? undefined : abandoned.slice(0, needed).map(({ address }) => address)
}

function limitRefusal(scope: string, bound: string, max: number): InputRefusal {
  const message = `the limit of ${max} open requests${scope} is reached: publish or withdraw some`
  return { code: 'KONOR_ENGINE_QUEUE_FULL', message, details: { bound, max } }
}

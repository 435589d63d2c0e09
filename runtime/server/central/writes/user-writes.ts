import type { UserContext } from '../../../../actors/user/statechart.ts'
import type { CborValue } from '../../../../actors/domain/canonical/cbor-value.ts'
import { SESSION_MS } from '../../api/sessions/sessions.ts'
import { matchingRules, MISSING_CLAIMS_GRACE_MS } from '../../../core/governance/claim-rules.ts'
import { resolveUser } from '../../../core/governance/user.ts'
import type { VerifiedUser } from '../../../core/identity/identity-provider.ts'
import { contextOf, isInState } from '../../../core/kernel/actor-record.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { principalOfVerifiedUser } from '../reads/key-reads.ts'
import type { ControlWrites } from '../../../core/contract/writes.ts'
import type { WritesContext } from './writes-context.ts'

/** Records users that the identity provider has authenticated. */
export function userWrites({
  leader,
}: Pick<WritesContext, 'leader'>): Pick<ControlWrites, 'authenticateUser'> {
  return {
    async authenticateUser(verified) {
      const { name, subject } = verified
      if (hasNewClaims(leader.view, verified))
        await leader.submit(({ view }) => {
          const renewal = isRenewal(view, verified) ? { renews: true } : {}
          const whose = subject === undefined ? {} : { subject }
          const body: CborValue = { name, ...whose, ...membershipOf(view, verified), ...renewal }
          return { input: { route: 'meet', by: 'system', scopes: ['system'], body } }
        })
      return principalOfVerifiedUser(leader.view, verified)
    },
  }
}

/** Whether this newer token differs from the stored user. An unknown user who matches no rule is not stored. */
export function hasNewClaims(view: StateView, verified: VerifiedUser): boolean {
  const { fits, issuedAtMs } = membershipOf(view, verified)
  const { name, record } = resolveUser(view, verified)
  if (record === undefined) return fits.length > 0
  const known = contextOf(record)
  const isRenamed = known.name !== name
  // A locked-out user stays locked out, even if the provider renames them.
  if (isRenamed && isInState(record, 'locked')) return false
  const isOther =
    isRenamed ||
    known.fits.join('\n') !== fits.join('\n') ||
    (verified.subject !== undefined && known.subject !== verified.subject)
  return known.issuedAtMs <= issuedAtMs && (isOther || isRenewal(view, verified))
}
/** A sign-in is valid for one session length, so unchanged claims are periodically recorded again. */
function isRenewal(view: StateView, verified: VerifiedUser): boolean {
  const known = knownUserOf(view, verified)
  const { issuedAtMs, isComplete } = verified
  const sinceMs = known?.restsOnMs ?? known?.issuedAtMs ?? issuedAtMs
  return isComplete === true && issuedAtMs - sinceMs >= SESSION_MS / 4
}

type Membership = Pick<UserContext, 'fits' | 'issuedAtMs' | 'restsOnMs' | 'toldAtMs'>

/**
 * Returns the membership rules that a user matches according to a token. Some providers send groups only at browser
 * sign-in, so a missing claim does not affect its rules for one session length. If the provider signals that it omits
 * the groups, the last known ones apply for a few days.
 */
function membershipOf(view: StateView, verified: VerifiedUser): Membership {
  const { claims, issuedAtMs, isComplete = false, untold } = verified
  const membership = { fits: matchingRules(view, claims), issuedAtMs }
  const known = knownUserOf(view, verified)
  if (known === undefined || (isComplete && untold === undefined)) return membership
  const { restsOnMs = known.issuedAtMs, toldAtMs } = known
  const isTooOld =
    untold === undefined
      ? issuedAtMs - restsOnMs >= SESSION_MS
      : issuedAtMs - (toldAtMs ?? restsOnMs) >= MISSING_CLAIMS_GRACE_MS
  const missing = isComplete && untold !== undefined ? { untold } : {}
  const fits = isTooOld ? membership.fits : matchingRules(view, claims, { fits: known.fits, ...missing })
  if (fits.length === membership.fits.length) return membership
  if (untold !== undefined) return { ...membership, fits, toldAtMs: toldAtMs ?? restsOnMs }
  return { ...membership, fits, restsOnMs, ...(toldAtMs === undefined ? {} : { toldAtMs }) }
}

function knownUserOf(view: StateView, verified: VerifiedUser): UserContext | undefined {
  const { record } = resolveUser(view, verified)
  return record && contextOf(record)
}

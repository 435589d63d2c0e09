import type { PersonContext } from '../../../../actors/person/statechart.ts'
import type { CborValue } from '../../../../actors/vocabulary/canonical/cbor-value.ts'
import { SESSION_MS } from '../../api/sessions/sessions.ts'
import { matchingRules, MISSING_CLAIMS_GRACE_MS } from '../../../core/governance/claim-rules.ts'
import { resolveUser } from '../../../core/governance/person.ts'
import type { VerifiedUser } from '../../../core/identity/identity-provider.ts'
import { contextOf, isIn } from '../../../core/kernel/actor-record.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { principalOfVouched } from '../reads/key-reads.ts'
import type { ControlWrites } from '../../../core/contract/writes.ts'
import type { WritesContext } from './writes-context.ts'

/** Records users that the identity provider has authenticated. */
export function personWrites({ leader }: Pick<WritesContext, 'leader'>): Pick<ControlWrites, 'meet'> {
  return {
    async meet(vouched) {
      const { name, subject } = vouched
      if (hasNewClaims(leader.view, vouched))
        await leader.submit(({ view }) => {
          const renewal = isRenewal(view, vouched) ? { renews: true } : {}
          const whose = subject === undefined ? {} : { subject }
          const body: CborValue = { name, ...whose, ...membershipOf(view, vouched), ...renewal }
          return { input: { route: 'meet', by: 'system', scopes: ['system'], body } }
        })
      return principalOfVouched(leader.view, vouched)
    },
  }
}

/** Whether this newer token differs from the stored user. An unknown user who matches no rule is not stored. */
export function hasNewClaims(view: StateView, vouched: VerifiedUser): boolean {
  const { fits, issuedAtMs } = membershipOf(view, vouched)
  const { name, record } = resolveUser(view, vouched)
  if (record === undefined) return fits.length > 0
  const known = contextOf(record)
  const isRenamed = known.name !== name
  // A locked-out user stays locked out, even if the provider renames them.
  if (isRenamed && isIn(record, 'locked')) return false
  const isOther =
    isRenamed ||
    known.fits.join('\n') !== fits.join('\n') ||
    (vouched.subject !== undefined && known.subject !== vouched.subject)
  return known.issuedAtMs <= issuedAtMs && (isOther || isRenewal(view, vouched))
}
/** A sign-in is valid for one session length, so unchanged claims are periodically recorded again. */
function isRenewal(view: StateView, vouched: VerifiedUser): boolean {
  const known = knownOf(view, vouched)
  const { issuedAtMs, isComplete } = vouched
  const sinceMs = known?.restsOnMs ?? known?.issuedAtMs ?? issuedAtMs
  return isComplete === true && issuedAtMs - sinceMs >= SESSION_MS / 4
}

type Membership = Pick<PersonContext, 'fits' | 'issuedAtMs' | 'restsOnMs' | 'toldAtMs'>

/**
 * Returns the membership rules that a user matches according to a token. Some providers send groups only at browser
 * sign-in, so a missing claim does not affect its rules for one session length. If the provider signals that it omits
 * the groups, the last known ones apply for a few days.
 */
function membershipOf(view: StateView, vouched: VerifiedUser): Membership {
  const { claims, issuedAtMs, isComplete = false, untold } = vouched
  const membership = { fits: matchingRules(view, claims), issuedAtMs }
  const known = knownOf(view, vouched)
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

function knownOf(view: StateView, vouched: VerifiedUser): PersonContext | undefined {
  const { record } = resolveUser(view, vouched)
  return record && contextOf(record)
}

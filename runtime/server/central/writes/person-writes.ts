import type { PersonContext } from '../../../../actors/person/chart.ts'
import type { CborValue } from '../../../../actors/vocabulary/canonical/cbor-value.ts'
import { SESSION_MS } from '../../api/sessions/sessions.ts'
import { fittingRules, UNTOLD_MS } from '../../../core/governance/claim-rules.ts'
import { recognise } from '../../../core/governance/person.ts'
import type { Vouched } from '../../../core/identity/identity-provider.ts'
import { contextOf, isIn } from '../../../core/kernel/actor-record.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { principalOfVouched } from '../reads/key-reads.ts'
import type { ControlWrites } from '../../../core/contract/writes.ts'
import type { WritesContext } from './writes-context.ts'

/** People whom the identity provider vouches for. */
export function personWrites({ leader }: Pick<WritesContext, 'leader'>): Pick<ControlWrites, 'meet'> {
  return {
    async meet(vouched) {
      const { name, subject } = vouched
      if (isNews(leader.view, vouched))
        await leader.submit(({ view }) => {
          const renewal = isRenewal(view, vouched) ? { renews: true } : {}
          const whose = subject === undefined ? {} : { subject }
          const body: CborValue = { name, ...whose, ...saidOf(view, vouched), ...renewal }
          return { input: { route: 'meet', by: 'system', scopes: ['system'], body } }
        })
      return principalOfVouched(leader.view, vouched)
    },
  }
}

/** Whether what the state has of somebody is other than this newer token says. Of a stranger it wants nothing. */
export function isNews(view: StateView, vouched: Vouched): boolean {
  const { fits, issuedAtMs } = saidOf(view, vouched)
  const { name, record } = recognise(view, vouched)
  if (record === undefined) return fits.length > 0
  const known = contextOf(record)
  const isRenamed = known.name !== name
  // Whatever their provider calls them now, somebody who was locked out stays out.
  if (isRenamed && isIn(record, 'locked')) return false
  const isOther =
    isRenamed ||
    known.fits.join('\n') !== fits.join('\n') ||
    (vouched.subject !== undefined && known.subject !== vouched.subject)
  return known.issuedAtMs <= issuedAtMs && (isOther || isRenewal(view, vouched))
}
/** A sign-in holds for a session from its own time: what it says again is noted now and then. */
function isRenewal(view: StateView, vouched: Vouched): boolean {
  const known = knownOf(view, vouched)
  const { issuedAtMs, isComplete } = vouched
  const sinceMs = known?.restsOnMs ?? known?.issuedAtMs ?? issuedAtMs
  return isComplete === true && issuedAtMs - sinceMs >= SESSION_MS / 4
}

type Said = Pick<PersonContext, 'fits' | 'issuedAtMs' | 'restsOnMs' | 'toldAtMs'>

/**
 * Which rules a person fits by a token. Some providers tell groups only when a browser signs in, so for the length of a
 * session a token without a claim changes nothing about the rules that ask for it. Where a provider says that it does
 * not tell them at all, what it told last holds for some days.
 */
function saidOf(view: StateView, vouched: Vouched): Said {
  const { claims, issuedAtMs, isComplete = false, untold } = vouched
  const said = { fits: fittingRules(view, claims), issuedAtMs }
  const known = knownOf(view, vouched)
  if (known === undefined || (isComplete && untold === undefined)) return said
  const { restsOnMs = known.issuedAtMs, toldAtMs } = known
  const isTooOld =
    untold === undefined
      ? issuedAtMs - restsOnMs >= SESSION_MS
      : issuedAtMs - (toldAtMs ?? restsOnMs) >= UNTOLD_MS
  const missing = isComplete && untold !== undefined ? { untold } : {}
  const fits = isTooOld ? said.fits : fittingRules(view, claims, { fits: known.fits, ...missing })
  if (fits.length === said.fits.length) return said
  if (untold !== undefined) return { ...said, fits, toldAtMs: toldAtMs ?? restsOnMs }
  return { ...said, fits, restsOnMs, ...(toldAtMs === undefined ? {} : { toldAtMs }) }
}

function knownOf(view: StateView, vouched: Vouched): PersonContext | undefined {
  const { record } = recognise(view, vouched)
  return record && contextOf(record)
}

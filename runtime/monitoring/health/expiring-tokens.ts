import type { TokenContext } from '../../../actors/token/statechart.ts'
import { groupAddress, tokenAddress } from '../../../actors/domain/addresses.ts'
import { hasItsGroup, whyTokenInvalid } from '../../core/leader/commands/token-validity.ts'
import { isGoverned } from '../../core/governance/access.ts'
import type { StateView } from '../../core/kernel/kernel-state.ts'
import type { Clock } from '../../lib/ports/clock.ts'
import { isoTime } from '../../lib/text/iso-time.ts'
import type { Condition, Finding } from './watch-conditions.ts'
import { liveContexts, liveAt } from '../../core/kernel/actor-record.ts'

const DAY_MS = 86_400_000
/** Both must hold, so that a short-lived token raises no alert when it is new. */
const EXPIRES_SOON = { withinMs: 30 * DAY_MS, withinShare: 0.2 }
/** An ordinary token for several nodes with this lifetime usually belongs to an autoscaling group. */
const LONG_LIFE_MS = 30 * DAY_MS

/** A token that future nodes depend on, and that has ended or expires within 30 days. */
export interface EndingToken {
  readonly token: TokenContext
  readonly whyInvalid: string | undefined
  /** False while a valid token has over a fifth of its lifetime left. */
  readonly isDue: boolean
}

/**
 * Raises an alert for each token that future nodes depend on, until it is replaced. The alert starts shortly before the
 * token expires, or when its creator loses the right to it.
 */
export function expiringTokens(clock: Pick<Clock, 'wallMs'>): Condition {
  return {
    kind: 'expiring-token',
    evaluate: view =>
      endingTokens(view, liveContexts(view.list('token')), clock.wallMs())
        .filter(({ isDue }) => isDue)
        .map(({ token, whyInvalid }) => findingOf(token, whyInvalid)),
  }
}

/** Omits the tokens that another of `candidates` has replaced. */
export function endingTokens(
  view: StateView,
  candidates: readonly TokenContext[],
  wallMs: number,
): readonly EndingToken[] {
  const tokens = candidates.filter(token => isForFutureNodes(token) && hasGroup(view, token))
  const invalid = new Map(tokens.map(token => [token, whyTokenInvalid(view, token, wallMs)]))
  const ending = tokens.filter(one => invalid.get(one) ?? one.expiresAtMs - wallMs <= EXPIRES_SOON.withinMs)
  if (ending.length === 0) return []
  const lastExpiryMs = new Map<string, number>()
  for (const token of tokens.toSorted((a, b) => a.expiresAtMs - b.expiresAtMs))
    if (invalid.get(token) === undefined) lastExpiryMs.set(purposeOf(token), token.expiresAtMs)
  // Nodes that still hold an ephemeral token suggest that their Secret has not been updated.
  const isReplaced = (token: TokenContext): boolean =>
    lastExpiryMs.has(purposeOf(token)) &&
    (invalid.get(token) !== undefined || lastExpiryMs.get(purposeOf(token)) !== token.expiresAtMs) &&
    (token.ephemeral !== true || token.redeemedBy.length === 0)
  return ending
    .filter(token => !isReplaced(token))
    .map(token => {
      const whyInvalid = invalid.get(token)
      return { token, whyInvalid, isDue: whyInvalid !== undefined || isNearItsEnd(token, wallMs) }
    })
}

function isForFutureNodes({ ephemeral, uses, redeemedBy, createdAtMs, expiresAtMs }: TokenContext): boolean {
  if (ephemeral === true) return true
  return uses > 1 && redeemedBy.length < uses && expiresAtMs - createdAtMs >= LONG_LIFE_MS
}

function hasGroup(view: StateView, token: TokenContext): boolean {
  const { group } = token
  if (group === undefined || isGoverned(view)) return hasItsGroup(view, token)
  return liveAt(view, groupAddress(group)) !== undefined
}

function isNearItsEnd({ createdAtMs, expiresAtMs }: TokenContext, nowMs: number): boolean {
  return expiresAtMs - nowMs <= (expiresAtMs - createdAtMs) * EXPIRES_SOON.withinShare
}

/** Tokens with the same purpose can replace each other. */
function purposeOf({ group, binds, ephemeral }: TokenContext): string {
  const labels = Object.entries(binds?.labels ?? {}).toSorted(([a], [b]) => (a < b ? -1 : 1))
  return JSON.stringify([group, binds?.namespace, labels, ephemeral])
}

function findingOf({ id, group, expiresAtMs }: TokenContext, whyInvalid: string | undefined): Finding {
  const until = isoTime(expiresAtMs)
  const token = group === undefined ? `token ${id}` : `token ${id} of group ${group}`
  const when = whyInvalid === undefined ? `after ${until}` : `because ${whyInvalid}`
  return {
    subject: tokenAddress(id),
    summary: `no node can join with ${token} ${when}: deploy a new token, then run konor token revoke ${id}`,
    evidence: { until, ...(group !== undefined && { group }) },
  }
}

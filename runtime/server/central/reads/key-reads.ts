import { timingSafeEqual } from 'node:crypto'
import type { ClusterContext } from '../../../../actors/cluster/statechart.ts'
import { CLUSTER, userAddress } from '../../../../actors/domain/addresses.ts'
import { KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import type { Digest } from '../../../../actors/domain/canonical/digest.ts'
import type { AuthenticatedCaller, Caller, CredentialHolder } from '../../../core/contract/caller.ts'
import type { Control } from '../../../core/contract/control.ts'
import type { Leader } from '../../../core/leader/leader.ts'
import { apiKeyDigest, type ApiKeyView } from '../../../core/contract/access-views.ts'
import { MISSING_CLAIMS_GRACE_MS } from '../../../core/governance/claim-rules.ts'
import { currentRecord, EVERYONE, isLockedOut, userOf, resolveUser } from '../../../core/governance/user.ts'
import type { VerifiedUser } from '../../../core/identity/identity-provider.ts'
import { contextAt, contextOf, isDone, isInState } from '../../../core/kernel/actor-record.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import type { Clock } from '../../../lib/ports/clock.ts'
import { isoTime } from '../../../lib/text/iso-time.ts'
import { type Address, kindOf, pathAfterKind } from '../../../../actors/domain/address.ts'
import type { WhoView } from '../../../core/contract/request-views.ts'
import { rolesOf } from '../../../core/governance/reader.ts'
import { pageOf } from './page-of.ts'
import { isStrict } from '../../../core/governance/access.ts'

/** Authenticates and lists API keys. Never returns a key itself. */
export function createKeyReads(
  { view }: Pick<Leader, 'view'>,
  clock: Clock,
): Pick<Control, 'authenticate' | 'principalOf' | 'apiKeys'> {
  return {
    authenticate: apiKey => principalOfKey(view, apiKeyDigest(apiKey), clock.wallMs()),
    principalOf: holder => principalOf(view, holder, clock.wallMs()),
    apiKeys: (page, keep = () => true) =>
      pageOf(
        {
          items: keyViews(view, clock.wallMs()).filter(({ id }) => keep(id)),
          keyOf: ({ id }) => id,
          view: one => one,
        },
        page,
      ),
  }
}

function principalOf(
  view: StateView,
  holder: CredentialHolder,
  wallMs: number,
): AuthenticatedCaller | undefined {
  const found =
    'person' in holder ? principalOfUser(view, holder.person) : principalOfKey(view, holder.keyDigest, wallMs)
  const isSignedOut = holder.locks !== undefined && holder.locks !== (found?.locks ?? 0)
  return isSignedOut ? undefined : found
}

/**
 * Returns the principal of the API key with this digest, or undefined. Compares all digests in constant time to
 * prevent timing attacks.
 */
function principalOfKey(view: StateView, keyDigest: Digest, wallMs: number): AuthenticatedCaller | undefined {
  const given = Buffer.from(keyDigest, 'hex')
  let found: AuthenticatedCaller | undefined
  const compare = (digest: string, name: string, scopes: readonly string[], person?: string): void => {
    const known = Buffer.from(digest, 'hex')
    if (known.length !== given.length || !timingSafeEqual(known, given)) return
    const isLocked = person !== undefined && isLockedOut(view, person)
    found = isLocked ? undefined : { principal: `key/${name}`, scopes, ...locksOf(view, person) }
  }
  for (const { id, digest, scopes } of rootKeys(view)) compare(digest, id, scopes)
  for (const record of view.list('key')) {
    const { name, person = name, digest, readOnly, expiresAtMs } = contextOf(record)
    if (isDone(record) || isExpired(expiresAtMs, wallMs)) continue
    compare(digest, name, [readOnly ? 'read' : 'admin'], person)
  }
  return found
}

/** Returns the principal of a signed-in user, or undefined if the user belongs to no team. */
function principalOfUser(view: StateView, name: string): AuthenticatedCaller | undefined {
  const principal = userAddress(name)
  if (userOf(view, principal).teams.size === 0) return undefined
  const warning = warningFor(view, name)
  return {
    principal,
    scopes: ['admin'],
    ...locksOf(view, name),
    ...(warning === undefined ? {} : { warning }),
  }
}

/** Warns that a user's team memberships will expire because the identity provider no longer sends groups. */
function warningFor(view: StateView, name: string): string | undefined {
  const record = currentRecord(view, name)
  const { toldAtMs, issuedAtMs = 0 } = (record && contextOf(record)) ?? {}
  if (toldAtMs === undefined || toldAtMs >= issuedAtMs) return undefined
  const day = (ms: number): string => isoTime(ms).slice(0, 10)
  return `The identity provider no longer includes your groups in its tokens. Your team memberships date from ${day(toldAtMs)} and expire on ${day(toldAtMs + MISSING_CLAIMS_GRACE_MS)}. Its administrator can configure it to send only the groups that are assigned to the application, or use app roles.`
}

/** Like `principalOfUser`, for a user identified by a token. Throws if the user is locked out. */
export function principalOfVerifiedUser(
  view: StateView,
  verified: VerifiedUser,
): AuthenticatedCaller | undefined {
  const { name, record } = resolveUser(view, verified)
  if (record === undefined || !isInState(record, 'locked')) return principalOfUser(view, name)
  const message = `${record.address} is locked out. An admin can restore access with: konor key allow ${record.address}`
  throw new KonorError('KONOR_API_LOCKED_OUT', message)
}

function locksOf(view: StateView, name: string | undefined): Pick<AuthenticatedCaller, 'locks'> {
  const record = name === undefined ? undefined : currentRecord(view, name)
  const { locks } = (record && contextOf(record)) ?? {}
  return locks === undefined ? {} : { locks }
}

function keyViews(view: StateView, wallMs: number): readonly ApiKeyView[] {
  const first = rootKeys(view).map(({ id, scopes }): ApiKeyView => ({
    id,
    state: 'active',
    readOnly: !scopes.includes('admin'),
    teams: [],
    by: 'system',
  }))
  const others = view.list('key').map((record): ApiKeyView => {
    const { name, readOnly, teams, person, expiresAtMs, createdAtMs, by, isOperator, createdSeq } =
      contextOf(record)
    const isExempt = createdSeq === undefined && !isStrict(view) && !isDone(record)
    return {
      id: name,
      state: isDone(record) ? 'revoked' : isExpired(expiresAtMs, wallMs) ? 'expired' : 'active',
      readOnly,
      teams,
      ...(isOperator && { operator: isOperator }),
      ...(isExempt && { exempt: true }),
      ...(person === undefined ? {} : { person }),
      by,
      createdAt: isoTime(createdAtMs),
      ...(expiresAtMs === null ? {} : { expiresAt: isoTime(expiresAtMs) }),
    }
  })
  const lockedOut = view
    .list('person')
    .filter(record => isInState(record, 'locked'))
    .map((record): ApiKeyView => {
      const { name, lockedBy = '', lockedAtMs = 0 } = contextOf(record)
      const since = { by: lockedBy, createdAt: isoTime(lockedAtMs) }
      return { id: userAddress(name), state: 'revoked', readOnly: false, teams: [], person: name, ...since }
    })
  return [...first, ...others, ...lockedOut].sort((a, b) => (a.id < b.id ? -1 : 1))
}

function rootKeys(view: StateView): ClusterContext['keys'] {
  return contextAt(view, CLUSTER)?.keys ?? []
}

function isExpired(expiresAtMs: number | null, wallMs: number): boolean {
  return expiresAtMs !== null && wallMs >= expiresAtMs
}

export function whoAmIView(
  view: StateView,
  { principal, scopes }: Pick<Caller, 'principal' | 'scopes'>,
): WhoView {
  const { teams, isOperator, isStrict: isLimited } = userOf(view, principal)
  const isReader = !scopes.includes('admin')
  const warning =
    kindOf(principal as Address) === 'person'
      ? warningFor(view, pathAfterKind(principal as Address))
      : undefined
  return {
    name: pathAfterKind(principal as Address),
    kind: kindOf(principal as Address),
    teams: [...teams].filter(team => team !== EVERYONE).sort(),
    roles: rolesOf(view, principal, isReader),
    elsewhere: isLimited && !isOperator ? 'none' : isReader ? 'viewer' : 'admin',
    ...(isLimited && { strictAccess: true }),
    ...(warning === undefined ? {} : { warning }),
  }
}

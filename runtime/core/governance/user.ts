import { type Address, kindOf, pathAfterKind } from '../../../actors/domain/address.ts'
import { CLUSTER, userAddress } from '../../../actors/domain/addresses.ts'
import type { RequestContext } from '../../../actors/request/statechart.ts'
import { type ActorRecord, contextOf, isDone, isInState, contextAt } from '../kernel/actor-record.ts'
import type { StateView } from '../kernel/kernel-state.ts'
import { accessOf, isGoverned, isStrict, ownerOf, declaredDocuments } from './access.ts'
import { ruleText } from './claim-rules.ts'
import type { TeamSpec } from './vocabulary.ts'

/** A caller, as seen by authorization. */
export interface User {
  /** The credential that the caller used, such as `key/ana` or `person/ana@example.com`. */
  readonly principal: string
  /** The same for all of a user's keys and tokens, so that no user counts twice. */
  readonly identity: string
  readonly teams: ReadonlySet<string>
  /** Admin everywhere: the root key, an operator's key, the `--operators` team, unowned Sources and central. */
  readonly isOperator: boolean
  /** For a Source, its owning Namespace. */
  readonly adminOf?: string
  /** True for a read-only key, regardless of its teams' roles. */
  readonly isReader: boolean
  /** The user has no rights outside Namespaces. False only in an upgraded cluster, for its earlier keys and Teams. */
  readonly isStrict: boolean
  /** The key's creation. Earlier records with its name belong to another key. */
  readonly since?: { readonly seq: number; readonly wallMs: number }
}

/** The team of every API key, and of every user whose claims match some team. */
export const EVERYONE = 'everyone'

/**
 * Returns a synthetic principal in only this team, for checking the team's permissions. No caller can sign in as it.
 */
export function memberOf(team: string): string {
  return `team/${team}`
}

/** Returns true if roles apply to this principal. Nodes and central itself have their own permissions. */
export function isUser(principal: string): boolean {
  const kind = kindOf(principal as Address)
  return kind === 'key' || kind === 'person' || kind === 'team'
}

export function userOf(view: StateView, principal: string): User {
  if (kindOf(principal as Address) === 'person') return signedInUser(view, principal)
  if (kindOf(principal as Address) === 'source') return sourceAsUser(view, principal)
  const name = pathAfterKind(principal as Address)
  if (kindOf(principal as Address) === 'team')
    return {
      principal,
      identity: principal,
      teams: new Set([EVERYONE, name]),
      isOperator: false,
      isReader: false,
      isStrict: name === EVERYONE ? isStrict(view) : hasStrictTeams(view, [name]),
    }
  const own = isUser(principal) ? view.get(principal as Address<'key'>) : undefined
  const key = own === undefined ? undefined : contextOf(own)
  const identity = identityOf(view, key?.person ?? name)
  const mode = {
    isStrict: isStrict(view) || key?.createdSeq !== undefined,
    ...(key?.createdSeq !== undefined && { since: { seq: key.createdSeq, wallMs: key.createdAtMs } }),
  }
  // Approvals made with a key that has since been revoked no longer count.
  if (own !== undefined && (isDone(own) || isLockedOut(view, identity)))
    return { principal, identity, teams: new Set(), isOperator: false, isReader: true, ...mode }
  const joined = teamsWhere(view, ({ members = [] }) => members.includes(name))
  const teams = [...(key?.teams ?? []), ...joined]
  const isRoot = key === undefined && (principal === 'system' || isRootKey(view, name))
  return {
    principal,
    identity,
    teams: new Set([EVERYONE, ...teams]),
    isOperator: isRoot || key?.isOperator === true || (key?.readOnly === false && hasOperators(view, teams)),
    isReader: key?.readOnly === true,
    ...mode,
  }
}

/** Only an operator can declare a Source. The Source has operator permissions unless a Namespace owns it. */
function sourceAsUser(view: StateView, principal: string): User {
  const adminOf = ownerOf(view, principal as Address)
  const rights = adminOf === undefined ? { isOperator: true } : { isOperator: false, adminOf }
  return {
    principal,
    identity: principal,
    teams: new Set([EVERYONE]),
    isReader: false,
    isStrict: isStrict(view),
    ...rights,
  }
}

/** Resolves an SSO user. A user in no team has no permissions, not even those of `everyone`. */
function signedInUser(view: StateView, principal: string): User {
  const identity = identityOf(view, pathAfterKind(principal as Address))
  const known = view.get(userAddress(identity))
  const fits = known === undefined || isInState(known, 'locked') ? [] : contextOf(known).fits
  const joined =
    fits.length === 0
      ? []
      : teamsWhere(view, ({ claims = [] }) => claims.some(rule => fits.includes(ruleText(rule))))
  return {
    principal,
    identity,
    teams: new Set(joined.length === 0 ? [] : [EVERYONE, ...joined]),
    isOperator: hasOperators(view, joined),
    isReader: joined.length === 0,
    isStrict: hasStrictTeams(view, joined),
  }
}

function hasStrictTeams(view: StateView, teams: readonly string[]): boolean {
  const exempt = accessOf(view)?.exemptTeams
  return isStrict(view) || (exempt !== undefined && !teams.some(team => exempt.includes(team)))
}

/** Returns true if roles limit this user. */
export function needsRoles(view: StateView, person: User): boolean {
  return !person.isOperator && (person.isStrict || isGoverned(view))
}

function hasOperators(view: StateView, teams: readonly string[]): boolean {
  const operators = accessOf(view)?.operators
  return typeof operators === 'string' && teams.includes(operators)
}

function teamsWhere(view: StateView, matches: (spec: TeamSpec) => boolean): readonly string[] {
  return declaredDocuments(view, 'team')
    .filter(({ spec }) => matches(spec as unknown as TeamSpec))
    .map(({ name }) => name)
}

/** Returns true for the root key. It is created with the cluster and still works when all other keys are lost. */
export function isRootKey(view: StateView, name: string): boolean {
  return contextAt(view, CLUSTER)?.keys.some(({ id }) => id === name) === true
}

/** A user's identity as stated in a token. */
export interface NameInToken {
  /** The user's current name at the identity provider. */
  readonly name: string
  /**
   * `PROVIDER.PERSON`, both digests. The provider's unique, stable ID for the user. Omitted if the token has only a
   * name.
   */
  readonly subject?: string
}

/** The stored user that a token resolves to. */
export interface ResolvedUser {
  /** The name for the audit log: `ana`, or `ana~2` if another user had that name before. */
  readonly name: string
  /** The user's record, possibly under an earlier name. Undefined for a new user. */
  readonly record: ActorRecord<'person'> | undefined
}

/** Resolves a token to a user by its subject, because names can be reassigned and users can be renamed. */
export function resolveUser(view: StateView, token: NameInToken): ResolvedUser {
  const name = availableUserName(view, token)
  const own = view.get(userAddress(name))
  if (own !== undefined && !isInState(own, 'renamed')) return { name, record: own }
  const { subject } = token
  if (subject === undefined) return { name, record: undefined }
  const belongsToSubject = (one: ActorRecord<'person'>): boolean =>
    !isInState(one, 'renamed') && contextOf(one).subject === subject
  return { name, record: view.list('person').find(belongsToSubject) }
}

/** Returns the first of `ana`, `ana~2`, `ana~3`… that belongs to this user or is unused. */
function availableUserName(view: StateView, { name, subject }: NameInToken): string {
  let newest = name
  for (let count = 1; ; count++) {
    const candidate = count === 1 ? name : `${name}~${count}`
    const record = view.get(userAddress(candidate))
    // Without a subject, assume the current holder of the name.
    if (record === undefined) return subject === undefined ? newest : candidate
    if (subject !== undefined && matchesSubject(contextOf(record).subject, subject)) return candidate
    newest = candidate
  }
}

/**
 * Returns true if a record may belong to a subject. A record from an earlier release has no subject. A record from a
 * former provider passes to the user with the same name.
 */
function matchesSubject(known: string | undefined, subject: string): boolean {
  const providerOf = (text: string): string => text.slice(0, text.indexOf('.'))
  return known === undefined || known === subject || providerOf(known) !== providerOf(subject)
}

/** Follows renames to the current record of the user who had this name. Returns undefined for an unknown name. */
export function currentRecord(view: StateView, name: string): ActorRecord<'person'> | undefined {
  const record = view.get(userAddress(name))
  if (record === undefined || !isInState(record, 'renamed')) return record
  return currentRecord(view, contextOf(record).now ?? name)
}

/** Returns the canonical name that all of a user's names, keys and tokens resolve to. */
export function identityOf(view: StateView, name: string): string {
  const record = currentRecord(view, name)
  return record === undefined ? name : pathAfterKind(record.address as Address)
}

/** Returns true if an admin has locked out the user and all of their keys. */
export function isLockedOut(view: StateView, name: string): boolean {
  const record = currentRecord(view, name)
  return record !== undefined && isInState(record, 'locked')
}

/** Returns a memoized predicate for the principals that are the same user as `principal`. */
export function sameIdentityAs(view: StateView, principal: string): (other: string) => boolean {
  const { identity } = userOf(view, principal)
  const known = new Map<string, boolean>()
  return other => {
    const isSame = known.get(other) ?? userOf(view, other).identity === identity
    known.set(other, isSame)
    return isSame
  }
}

/** Returns true if the user wrote a change request. A key that only has the name of an earlier author did not. */
export function isAuthor(
  view: StateView,
  { principal, identity, since }: User,
  { authors, createdAtMs, changedAtMs }: Pick<RequestContext, 'authors' | 'createdAtMs' | 'changedAtMs'>,
): boolean {
  return authors.some((by, index) =>
    by === principal
      ? (index === 0 ? createdAtMs : changedAtMs) >= (since?.wallMs ?? 0)
      : userOf(view, by).identity === identity,
  )
}

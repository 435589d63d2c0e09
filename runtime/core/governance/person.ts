import { type Address, kindOf, restOf } from '../../../actors/vocabulary/address.ts'
import { CLUSTER, personAddress } from '../../../actors/vocabulary/addresses.ts'
import { type ActorRecord, contextOf, isDone, isIn } from '../kernel/actor-record.ts'
import type { StateView } from '../kernel/kernel-state.ts'
import { accessOf, ownerOf } from './access.ts'
import { ruleText } from './claim-rules.ts'
import type { TeamSpec } from './vocabulary.ts'

/** Who asks for something, as far as rights go. */
export interface Person {
  /** What they came with: `key/ana`, `person/ana@example.com`. */
  readonly principal: string
  /** Who it is, whichever key or token they came with: nobody counts twice. */
  readonly identity: string
  readonly teams: ReadonlySet<string>
  /** Admin everywhere: the root key, the team of `--operators`, Sources without an owner, and the cluster itself. */
  readonly isOperator: boolean
  /** Of a Source: the Namespace that owns it. */
  readonly adminOf?: string
  /** A key that was made to read only, whatever its teams may do. */
  readonly isReader: boolean
}

/** Every key is in this team, and everybody whom a team takes in by their claims. */
export const EVERYONE = 'everyone'

/** Stands for a member of this team and of no other, where a question is about the team. Nobody signs in as it. */
export function memberOf(team: string): string {
  return `team/${team}`
}

/** Whether rights are asked of this principal at all: nodes and the cluster itself have their own. */
export function isPerson(principal: string): boolean {
  const kind = kindOf(principal as Address)
  return kind === 'key' || kind === 'person' || kind === 'team'
}

export function personOf(view: StateView, principal: string): Person {
  if (kindOf(principal as Address) === 'person') return signedIn(view, principal)
  if (kindOf(principal as Address) === 'source') return sourceAsPerson(view, principal)
  const name = restOf(principal as Address)
  if (kindOf(principal as Address) === 'team')
    return {
      principal,
      identity: principal,
      teams: new Set([EVERYONE, name]),
      isOperator: false,
      isReader: false,
    }
  const own = isPerson(principal) ? view.get(principal as Address<'key'>) : undefined
  const key = own === undefined ? undefined : contextOf(own)
  const identity = identityOf(view, key?.person ?? name)
  // What somebody approved with a key that was revoked since counts no more.
  if (own !== undefined && (isDone(own) || isLockedOut(view, identity)))
    return { principal, identity, teams: new Set(), isOperator: false, isReader: true }
  const joined = teamsWhere(view, ({ members = [] }) => members.includes(name))
  const teams = [...(key?.teams ?? []), ...joined]
  const isRoot = key === undefined && (principal === 'system' || isFirstKey(view, name))
  return {
    principal,
    identity,
    teams: new Set([EVERYONE, ...teams]),
    isOperator: isRoot || (key?.readOnly === false && hasOperators(view, teams)),
    isReader: key?.readOnly === true,
  }
}

/** Only an operator declares a Source. It acts for that operator, unless the operator gave it to a Namespace. */
function sourceAsPerson(view: StateView, principal: string): Person {
  const adminOf = ownerOf(view, principal as Address)
  const rights = adminOf === undefined ? { isOperator: true } : { isOperator: false, adminOf }
  return { principal, identity: principal, teams: new Set([EVERYONE]), isReader: false, ...rights }
}

/**
 * A person whom the identity provider vouches for. One that no team takes in has no rights, not even those of
 * `everyone`.
 */
function signedIn(view: StateView, principal: string): Person {
  const identity = identityOf(view, restOf(principal as Address))
  const known = view.get(personAddress(identity))
  const fits = known === undefined || isIn(known, 'locked') ? [] : contextOf(known).fits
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
  }
}

function hasOperators(view: StateView, teams: readonly string[]): boolean {
  const operators = accessOf(view)?.operators
  return typeof operators === 'string' && teams.includes(operators)
}

function teamsWhere(view: StateView, takesIn: (spec: TeamSpec) => boolean): readonly string[] {
  return view
    .list('team')
    .filter(record => !isIn(record, 'deleted'))
    .map(record => contextOf(record))
    .filter(({ spec }) => takesIn(spec as unknown as TeamSpec))
    .map(({ name }) => name)
}

/** Whether a key was made with the cluster: its owner gets in with it when all others are lost. */
export function isFirstKey(view: StateView, name: string): boolean {
  const cluster = view.get(CLUSTER)
  return cluster !== undefined && contextOf(cluster).keys.some(({ id }) => id === name)
}

/** Somebody as a token tells of them. */
export interface NameInToken {
  /** What the identity provider calls them now. */
  readonly name: string
  /**
   * `PROVIDER.PERSON`, digests both: what the provider has for this one person, and gives to no other. Left out where a
   * token says nothing but the name.
   */
  readonly subject?: string
}

/** Where the state has somebody who comes with a token. */
export interface Recognised {
  /** How the audit is to call them: `ana`, or `ana~2` where somebody else had that name before. */
  readonly name: string
  /** What is known of them, perhaps still under another name of theirs; undefined of a stranger. */
  readonly record: ActorRecord<'person'> | undefined
}

/** A name may pass to somebody else, and somebody may get another name: the subject of a token tells them apart. */
export function recognise(view: StateView, told: NameInToken): Recognised {
  const name = nameFor(view, told)
  const own = view.get(personAddress(name))
  if (own !== undefined && !isIn(own, 'renamed')) return { name, record: own }
  const { subject } = told
  if (subject === undefined) return { name, record: undefined }
  const isTheirs = (one: ActorRecord<'person'>): boolean =>
    !isIn(one, 'renamed') && contextOf(one).subject === subject
  return { name, record: view.list('person').find(isTheirs) }
}

/** The first of `ana`, `ana~2`, `ana~3` and so on that is theirs, or nobody's. */
function nameFor(view: StateView, { name, subject }: NameInToken): string {
  let newest = name
  for (let count = 1; ; count++) {
    const candidate = count === 1 ? name : `${name}~${count}`
    const record = view.get(personAddress(candidate))
    // Without a subject they are taken for the person who has the name now.
    if (record === undefined) return subject === undefined ? newest : candidate
    if (subject !== undefined && isFor(contextOf(record).subject, subject)) return candidate
    newest = candidate
  }
}

/**
 * Whether a record may be that of a subject. One of an earlier release says nothing of it, and one of a provider that
 * is not asked any more goes on with the person who comes under the same name.
 */
function isFor(known: string | undefined, subject: string): boolean {
  const providerOf = (text: string): string => text.slice(0, text.indexOf('.'))
  return known === undefined || known === subject || providerOf(known) !== providerOf(subject)
}

/** The record under which somebody goes on who had this name; undefined where nobody came under it. */
export function currentRecord(view: StateView, name: string): ActorRecord<'person'> | undefined {
  const record = view.get(personAddress(name))
  if (record === undefined || !isIn(record, 'renamed')) return record
  return currentRecord(view, contextOf(record).now ?? name)
}

/** The one name that all names, keys and tokens of somebody lead to. */
export function identityOf(view: StateView, name: string): string {
  const record = currentRecord(view, name)
  return record === undefined ? name : restOf(record.address as Address)
}

/** Whether an admin keeps somebody out, with all of their keys. */
export function isLockedOut(view: StateView, name: string): boolean {
  const record = currentRecord(view, name)
  return record !== undefined && isIn(record, 'locked')
}

/** A test for the principals that are the same person as `principal`. It looks each principal up once. */
export function sameIdentityAs(view: StateView, principal: string): (other: string) => boolean {
  const { identity } = personOf(view, principal)
  const known = new Map<string, boolean>()
  return other => {
    const isSame = known.get(other) ?? personOf(view, other).identity === identity
    known.set(other, isSame)
    return isSame
  }
}

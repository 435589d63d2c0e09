import { type Address, kindOf, restOf } from '../../actors/vocabulary/address.ts'
import { CLUSTER, personAddress } from '../../actors/vocabulary/addresses.ts'
import { contextOf, isDone, isIn } from '../kernel/actor-record.ts'
import type { StateView } from '../kernel/kernel-state.ts'
import { ruleText } from './claim-rules.ts'
import { identityOf, isLockedOut } from './recognise.ts'
import type { TeamSpec } from './vocabulary.ts'

/** Who asks for something, as far as rights go. */
export interface Person {
  /** What they came with: `key/ana`, `person/ana@example.com`. */
  readonly principal: string
  /** Who it is, whichever key or token they came with: nobody counts twice. */
  readonly identity: string
  readonly teams: ReadonlySet<string>
  /** The first key of the cluster, and the cluster itself: admin everywhere. */
  readonly isOperator: boolean
  /** A key that was made to read only, whatever its teams may do. */
  readonly isReader: boolean
}

/** Every key is in this team, and everybody whom a team takes in by their claims. */
export const EVERYONE = 'everyone'

/** Whether rights are asked of this principal at all: nodes and the cluster itself have their own. */
export function isPerson(principal: string): boolean {
  const kind = kindOf(principal as Address)
  return kind === 'key' || kind === 'person'
}

export function personOf(view: StateView, principal: string): Person {
  if (kindOf(principal as Address) === 'person') return signedIn(view, principal)
  const name = restOf(principal as Address)
  const own = isPerson(principal) ? view.get(principal as Address<'key'>) : undefined
  const key = own === undefined ? undefined : contextOf(own)
  const identity = identityOf(view, key?.person ?? name)
  // What somebody approved with a key that was revoked since counts no more.
  if (own !== undefined && (isDone(own) || isLockedOut(view, identity)))
    return { principal, identity, teams: new Set(), isOperator: false, isReader: true }
  const joined = teamsWhere(view, ({ members = [] }) => members.includes(name))
  return {
    principal,
    identity,
    teams: new Set([EVERYONE, ...(key?.teams ?? []), ...joined]),
    isOperator: key === undefined && (principal === 'system' || isFirstKey(view, name)),
    isReader: key?.readOnly === true,
  }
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
    isOperator: false,
    isReader: joined.length === 0,
  }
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

import type { JobContext } from '../../actors/job/context.ts'
import type { OfferSpec } from '../../actors/stack/offer.ts'
import { type Address, addressNamed, hasKind, kindOf, restOf } from '../../actors/vocabulary/address.ts'
import { stackAddress } from '../../actors/vocabulary/addresses.ts'
import type { CborValue } from '../../actors/vocabulary/canonical/cbor-value.ts'
import { isPath } from '../../actors/vocabulary/names.ts'
import { contextAt, contextOf, isDone } from '../kernel/actor-record.ts'
import type { StateView } from '../kernel/kernel-state.ts'
import { KonorError } from '../../actors/vocabulary/errors/konor-error.ts'
import type { ConfigSetDocument, ManifestDocument } from '../manifest/manifest-document.ts'
import type { Wording } from '../../actors/request/chart.ts'
import { isAtLeast, namespacePaths, namespacesOf, roleIn } from './namespaces.ts'
import { EVERYONE, isPerson, type Person, personOf } from './person.ts'
import type { Reader, Role, RoleAt, Sight } from './vocabulary.ts'

const SEES_ALL: Reader = {
  seesAll: true,
  may: () => true,
  sightOf: () => 'all',
  seesOffer: () => true,
  seesJob: () => true,
  isKept: () => false,
}
/** Kinds whose addresses end with a path. */
const AT_PATHS = new Set(['configset', 'deployment', 'namespace', 'rule', 'schema', 'stack', 'turn'])
/** Addresses that belong to an offer, with its name. */
const OF_OFFER = /^(?:offer|upgrade|policy-run\/offer(?=\/[^/]+\/))\/([^/]+)/

/** Who sees what is said here alone; lists, counts, events and refusals ask a reader. */
export function readerOf(view: StateView, principal: string): Reader {
  const governed = namespacePaths(view)
  // Every key may change every offer then, so `for` only chooses what its lists show.
  if (governed.length === 0)
    return { ...SEES_ALL, seesOffer: name => isOfferedTo(view, principal, offerAt(view, name)?.spec ?? {}) }
  const person = personOf(view, principal)
  if (person.isOperator) return SEES_ALL
  const may = (role: Role, path: string): boolean => {
    const namespaces = namespacesOf(view, path)
    return namespaces.length === 0 || isAtLeast(roleIn(namespaces, person), role)
  }
  const seesOffer = (name: string): boolean => {
    const offer = offerAt(view, name)
    // Of a deleted offer the state does not say any more whom it was for.
    return offer === undefined || (!offer.head.deleted && isFor(person, offer.spec))
  }
  const seesJob = ({ by, groups, touched, stacks = [], documents = [] }: JobContext): boolean => {
    const subjects = [...touched, ...stacks, ...documents.map(({ address }) => address)]
    if (groups.length > 0 || subjects.length === 0 || !subjects.every(isKept)) return true
    return personOf(view, by).identity === person.identity
  }
  const isKeptText = (text: string): boolean => {
    const address = text as Address
    if (hasKind(address, 'proposal')) return !maySeeRequest(view, address, person, may)
    if (hasKind(address, 'job')) {
      const job = contextAt(view, address)
      return job !== undefined && !seesJob(job)
    }
    const offer = OF_OFFER.exec(text)?.[1]
    if (offer !== undefined) return !seesOffer(offer)
    const path = AT_PATHS.has(kindOf(address)) ? `/${restOf(address)}` : text
    return isPath(path) && !may('viewer', path)
  }
  const isKept = (data: CborValue | undefined): boolean => {
    if (typeof data === 'string') return isKeptText(data)
    if (typeof data !== 'object' || data === null || data instanceof Uint8Array) return false
    return Object.entries(data).some(([key, value]) => isKept(key) || isKept(value as CborValue))
  }
  const seesAll =
    governed.every(path => may('viewer', path)) &&
    view.list('offer').every(record => isFor(person, contextOf(record).spec))
  const sightOf = (path: string): Sight =>
    may('viewer', path) ? 'all' : isSharedWith(view, person, path) ? 'shared' : 'none'
  return { seesAll, may, sightOf, seesOffer, seesJob, isKept }
}

type Audience = Pick<OfferSpec, 'for' | 'owner'>

/** Whether the catalog of a principal has an offer. */
export function isOfferedTo(view: StateView, principal: string, offer: Audience): boolean {
  return !isPerson(principal) || isFor(personOf(view, principal), offer)
}

function isFor(person: Person, { for: teams = [EVERYONE], owner = '' }: Audience): boolean {
  return person.isOperator || [...teams, owner].some(team => person.teams.has(team))
}

function offerAt(view: StateView, name: string) {
  return contextAt(view, addressNamed('offer', name))
}

/** An order that adds a share has to pass the gate first; one that takes it away holds at once. */
function isSharedWith(view: StateView, { teams }: Person, path: string): boolean {
  const stack = contextAt(view, stackAddress(path))
  if (stack === undefined) return false
  const { declared, applied } = stack
  return (declared.spec.share ?? []).some(
    team => teams.has(team) && (applied ?? declared).spec.share?.includes(team),
  )
}

/**
 * Requests are for their authors, for people who may edit all that they change, and for those who publish a part of it:
 * these have a say. Of a request of no path no role says who else may see it.
 */
function maySeeRequest(
  view: StateView,
  address: Address<'proposal'>,
  person: Person,
  may: Reader['may'],
): boolean {
  const request = view.get(address)
  if (request === undefined) return false
  const { authors, base } = contextOf(request)
  const paths = requestPaths(view, { base })
  if (authors.some(by => personOf(view, by).identity === person.identity)) return true
  if (paths.length === 0) return false
  const governed = paths.filter(path => namespacesOf(view, path).length > 0)
  return governed.every(path => may('editor', path)) || governed.some(path => may('publisher', path))
}

/** Where somebody has a role; `/` is everywhere that no namespace says otherwise. */
export function rolesOf(view: StateView, principal: string, isReader: boolean): readonly RoleAt[] {
  const governed = namespacePaths(view)
  const person = personOf(view, principal)
  const everywhere: RoleAt = { path: '/', role: isReader ? 'viewer' : 'admin' }
  if (governed.length === 0 || person.isOperator) return [everywhere]
  return governed.flatMap(path => {
    const role = roleIn(namespacesOf(view, path), person)
    return role === undefined ? [] : [{ path, role }]
  })
}

/**
 * The first ConfigSet that somebody declares without being allowed to look at its path. What they hear must not depend
 * on what is there: otherwise "nothing to change" would tell them that they guessed its values.
 */
export function hiddenFrom(
  view: StateView,
  principal: string,
  declared: readonly ManifestDocument[],
): ConfigSetDocument | undefined {
  if (!isPerson(principal)) return undefined
  const reader = readerOf(view, principal)
  return declared
    .filter(document => document.kind === 'ConfigSet')
    .find(({ path }) => !reader.may('viewer', path))
}

export function hiddenAt(view: StateView, principal: string, path: string): boolean {
  return isPerson(principal) && !readerOf(view, principal).may('viewer', path)
}

/** The refusal to show something. */
export function kept(what: string): KonorError {
  return new KonorError(
    'KONOR_ENGINE_DENIED',
    `you have no role that shows ${what}: ask its owner, or who has the first key of the cluster`,
  )
}

/** What a role is needed for: the paths that a request changes, and those that its groups layer. */
export function requestPaths(view: StateView, { base }: Pick<Wording, 'base'>): readonly string[] {
  const paths = Object.keys(base).flatMap(address =>
    address.startsWith('configset/') ? [`/${restOf(address as Address)}`] : layeredBy(view, address),
  )
  return [...new Set(paths)]
}

/** Of a group that is not there yet it is not known here what it is to layer. */
function layeredBy(view: StateView, group: string): readonly string[] {
  const record = view.get(group as Address<'group'>)
  return record === undefined || isDone(record) ? [] : contextOf(record).sets
}

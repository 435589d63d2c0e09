import type { JobContext } from '../../../actors/job/context.ts'
import type { OfferSpec } from '../../../actors/deployment/offer.ts'
import { type Address, addressNamed, hasKind, kindOf, pathAfterKind } from '../../../actors/domain/address.ts'
import {
  CLUSTER,
  groupAddress,
  deploymentStateAddress,
  nodeAddress,
  tokenAddress,
} from '../../../actors/domain/addresses.ts'
import type { CborValue } from '../../../actors/domain/canonical/cbor-value.ts'
import { isPath } from '../../../actors/domain/names.ts'
import { contextAt, contextOf } from '../kernel/actor-record.ts'
import type { StateView } from '../kernel/kernel-state.ts'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import type { ConfigSetDocument, ManifestDocument } from '../manifest/manifest-document.ts'
import type { RequestDraft } from '../../../actors/request/statechart.ts'
import { builtInPolicies } from '../../../policies/built-in.ts'
import { groupPaths, ownerOf } from './access.ts'
import {
  hasRoleEverywhere,
  isAtLeast,
  namespacePaths,
  namespacesFor,
  namespacesOf,
  roleIn,
} from './namespaces.ts'
import { EVERYONE, isAuthor, isUser, type User, userOf } from './user.ts'
import {
  type Reader,
  type Role,
  type RoleAt,
  type DeploymentVisibility,
  schemaPathFor,
} from './vocabulary.ts'

/** Represents paths in no Namespace, which are open to every caller, or only to operators with strict access. */
const ROOT = '/'

interface ResourcePaths {
  /** With strict access, a role at any of these paths lists the resource. */
  readonly listedBy: readonly string[]
  /** Reading the resource's free text requires a role at all of these paths. */
  readonly readBy: readonly string[]
}

/** Kinds whose addresses continue with the name of a group. */
const GROUP_KINDS: ReadonlySet<string> = new Set(['group', 'rollout', 'policy-run', 'sub', 'wait'])
/** Kinds that are cluster-wide unless they have an owning Namespace. */
const OWNABLE_KINDS: ReadonlySet<string> = new Set(['policy', 'check', 'source'])

export const SEES_ALL: Reader = {
  seesAll: true,
  isStrict: false,
  may: () => true,
  visibilityOf: () => 'all',
  seesOffer: () => true,
  seesJob: () => true,
  mayList: () => true,
  mayReadText: () => true,
  isClusterWide: () => false,
  isSelf: () => false,
  mentionsHidden: () => false,
  asOf: () => SEES_ALL,
}
/** Kinds whose addresses end with a path. */
const PATH_ADDRESSED_KINDS = new Set([
  'configset',
  'deployment',
  'namespace',
  'rule',
  'schema',
  'stack',
  'turn',
])
/** Matches addresses that belong to an offer, and captures the offer's name. */
const OFFER_ADDRESS_PATTERN = /^(?:offer|upgrade|policy-run\/offer(?=\/[^/]+\/))\/([^/]+)/

/** Fields that name an author or the origin of a promotion. A resource is never hidden because of either. */
const AUTHOR_FIELDS: ReadonlySet<string> = new Set(['actor', 'author', 'by', 'promotedFrom'])
const IDENTITY_KINDS: ReadonlySet<string> = new Set(['key', 'person', 'team'])

/**
 * Returns the reader that decides what a caller may see. Lists, counts, events and errors all use it.
 * @param past the historical state being read, if any. Roles always come from `view`.
 */
export function readerOf(view: StateView, principal: string, past?: StateView): Reader {
  const person = userOf(view, principal)
  // The caller may change every offer in this case, so `for` only filters its lists.
  if (!person.isStrict && namespacePaths(view).length === 0)
    return { ...SEES_ALL, seesOffer: name => isOfferedTo(view, principal, offerAt(view, name)?.spec ?? {}) }
  return person.isOperator ? SEES_ALL : new RoleReader({ view, person, past })
}

interface ReaderOptions {
  readonly view: StateView
  readonly person: User
  readonly past: StateView | undefined
  /** Set by `asOf`, which also passes on `seesAll` because that is costly to compute. */
  readonly moment?: { readonly seq: number; readonly seesAll: boolean }
}

/** The reader for a caller who is not an operator. Members are arrow functions because callers pass them as filters. */
class RoleReader implements Reader {
  readonly isStrict: boolean
  #seesAll: boolean | undefined
  readonly #view: StateView
  readonly #past: StateView | undefined
  readonly #user: User
  readonly #seq: number | undefined

  constructor({ view, person, past, moment }: ReaderOptions) {
    this.#seq = moment?.seq
    this.#view = view
    this.#past = past
    this.#user = person
    this.isStrict = person.isStrict
    this.#seesAll = moment?.seesAll
  }

  get seesAll(): boolean {
    return (this.#seesAll ??=
      !this.isStrict &&
      hasRoleEverywhere(this.#view, this.#user, 'viewer') &&
      this.#view.list('offer').every(record => this.#isOffered(contextOf(record).name)))
  }

  readonly asOf = (moment: number | Address<'job'>): RoleReader => {
    const [view, past, person] = [this.#view, this.#past, this.#user]
    const seq = typeof moment === 'number' ? moment : (contextAt(past ?? view, moment)?.createdSeq ?? 0)
    return new RoleReader({ view, person, past, moment: { seq, seesAll: this.seesAll } })
  }

  readonly may = (role: Role, path: string): boolean => {
    const namespaces = namespacesFor(this.#view, this.#user, path)
    return namespaces.length === 0 || isAtLeast(roleIn(namespaces, this.#user), role)
  }

  readonly #isViewer = (path: string): boolean => this.may('viewer', path)

  readonly visibilityOf = (path: string): DeploymentVisibility =>
    this.#isViewer(path) ? 'all' : isSharedWith(this.#view, this.#user, path) ? 'shared' : 'none'

  readonly seesOffer = (name: string): boolean => {
    const offer = offerAt(this.#view, name)
    // The state no longer records the audience of a deleted offer.
    return offer === undefined || (!offer.head.deleted && this.#isOffered(name))
  }

  #isOffered(name: string): boolean {
    const owner = ownerOf(this.#view, addressNamed('offer', name))
    return (
      isOwnerOrInTeams(this.#user, offerAt(this.#view, name)?.spec ?? {}) ||
      (owner !== undefined && this.#isViewer(owner))
    )
  }

  readonly isSelf = (principal: string): boolean => {
    const { principal: own, identity, since } = this.#user
    if (principal === own) return (this.#seq ?? Infinity) >= (since?.seq ?? 0)
    return isUser(principal) && userOf(this.#view, principal).identity === identity
  }

  readonly seesJob = (job: JobContext): boolean => {
    const subjects = [...jobSubjects(job), ...job.groups.map(groupAddress)]
    const listed: readonly string[] = subjects.length > 0 ? subjects : (job.visibleWith ?? [])
    if (listed.some(this.asOf(job.createdSeq).mayList)) return true
    return (subjects.length === 0 && !this.isStrict) || this.asOf(job.createdSeq).isSelf(job.by)
  }

  readonly mayList = (text: string): boolean => {
    const address = text as Address
    const kind = kindOf(address)
    if (hasKind(address, 'alert')) return this.#seesAlert(address)
    if (kind === 'lock') return this.mayList(pathAfterKind(address))
    const access = this.#allOrNothingAccess(address)
    if (access !== undefined) return access
    if (kind === 'job') {
      const job = contextAt(this.#past ?? this.#view, address as Address<'job'>)
      return job === undefined ? !this.isStrict : this.seesJob(job)
    }
    if (kind === 'token') return this.mayReadText(address)
    const scopes = this.#scopesOf(address)
    if (OWNABLE_KINDS.has(kind) && scopes.length > 0) return this.mayReadText(address)
    if (kind === 'source') return this.seesAll
    if (!this.isStrict || kind === 'cluster') return true
    if (kind === 'policy')
      return builtInPolicies.has(pathAfterKind(address)) && this.#view.get(address) === undefined
    if (kind === 'team') return this.#user.teams.has(pathAfterKind(address))
    if (IDENTITY_KINDS.has(kind)) return this.isSelf(address)
    return scopes.length > 0 && scopes.every(({ listedBy }) => listedBy.some(this.#isViewer))
  }

  /** An alert quotes its subject. Alerts about a node hold only measurements. */
  #seesAlert(address: Address<'alert'>): boolean {
    const subject = subjectOfAlert(address)
    const isPlain = this.isClusterWide(subject) || subject.startsWith('node/')
    const seq = this.#seq ?? contextAt(this.#view, address)?.raisedSeq ?? 0
    if (!isPlain) return this.asOf(seq).mayReadText(subject)
    return this.mayList(subject) && !(this.isStrict && subject === CLUSTER)
  }

  readonly mayReadText = (text: string): boolean => {
    const address = text as Address
    if (hasKind(address, 'alert')) return this.mayList(address)
    const access = this.#allOrNothingAccess(address)
    if (access !== undefined || this.seesAll) return access ?? true
    if (hasKind(address, 'job')) return this.#readsJob(contextAt(this.#past ?? this.#view, address))
    const token = hasKind(address, 'token') ? contextAt(this.#view, address) : undefined
    if (token !== undefined && this.asOf(token.createdSeq ?? 0).isSelf(token.by)) return true
    const scopes = this.#scopesOf(address)
    return scopes.length > 0 && scopes.every(({ readBy }) => readBy.every(this.#isViewer))
  }

  #readsJob(job: JobContext | undefined): boolean {
    if (job === undefined) return false
    const subjects = jobSubjects(job).filter(address => !this.isClusterWide(address))
    const then = this.asOf(job.createdSeq)
    return then.isSelf(job.by) || (subjects.length > 0 && subjects.every(then.mayReadText))
  }

  /** Requests, offers and resources at a path are visible in full or not at all. Undefined for other kinds. */
  #allOrNothingAccess(address: Address): boolean | undefined {
    if (hasKind(address, 'proposal')) return maySeeRequest(this.#view, address, this.#user, this.may)
    const offer = OFFER_ADDRESS_PATTERN.exec(address)?.[1]
    if (offer !== undefined) return this.seesOffer(offer)
    const path = PATH_ADDRESSED_KINDS.has(kindOf(address)) ? `/${pathAfterKind(address)}` : address
    if (!isPath(path)) return undefined
    return this.#isViewer(path) || (hasKind(address, 'schema') && this.#isBoundBy(path))
  }

  /** Whether a Schema applies in a Namespace in which the caller has a role. */
  #isBoundBy(schema: string): boolean {
    return namespacePaths(this.#view).some(at => {
      const named = namespacesOf(this.#view, at).flatMap(({ path, spec }) =>
        typeof spec.schema === 'object' ? Object.keys(spec.schema).map(name => `${path}/${name}`) : [],
      )
      return [at, ...named].some(
        path => schemaPathFor(namespacesOf(this.#view, path), path) === schema && this.#isViewer(path),
      )
    })
  }

  /** A read of the past needs access to the resource as it was and as it is. */
  #scopesOf(address: Address): readonly ResourcePaths[] {
    return [this.#view, this.#past].flatMap(view => (view && resourcePaths(view, address, this.#seq)) ?? [])
  }

  readonly isClusterWide = (text: string): boolean => {
    const address = text as Address
    const kind = kindOf(address)
    if (OWNABLE_KINDS.has(kind)) return this.#scopesOf(address).length === 0
    if (kind === 'alert') return this.isClusterWide(subjectOfAlert(address))
    const isScoped = GROUP_KINDS.has(kind) || ['job', 'node', 'token'].includes(kind)
    return !isScoped && this.#allOrNothingAccess(address) === undefined
  }

  readonly mentionsHidden = (data: CborValue | undefined): boolean => {
    if (typeof data === 'string') return this.#mentionsHidden(data as Address)
    if (typeof data !== 'object' || data === null || data instanceof Uint8Array) return false
    return Object.entries(data).some(
      ([key, value]) =>
        this.mentionsHidden(key) || (!AUTHOR_FIELDS.has(key) && this.mentionsHidden(value as CborValue)),
    )
  }

  /** Arbitrary text can look like an address, so a resource that does not exist hides nothing. */
  #mentionsHidden(text: Address): boolean {
    if (!text.includes('/')) return false
    const access = this.#allOrNothingAccess(text)
    if (access !== undefined) return !access
    return !IDENTITY_KINDS.has(kindOf(text)) && this.#view.get(text) !== undefined && !this.mayList(text)
  }
}

/** `alert/flapping/node/n7` is about `node/n7`. */
function subjectOfAlert(address: string): string {
  return address.split('/').slice(2).join('/')
}

type Audience = Pick<OfferSpec, 'for' | 'owner'>

/** Whether the catalog of a principal has an offer. */
export function isOfferedTo(view: StateView, principal: string, offer: Audience): boolean {
  return !isUser(principal) || isOwnerOrInTeams(userOf(view, principal), offer)
}

function isOwnerOrInTeams(person: User, { for: teams = [EVERYONE], owner = '' }: Audience): boolean {
  return person.isOperator || [...teams, owner].some(team => person.teams.has(team))
}

function offerAt(view: StateView, name: string) {
  return contextAt(view, addressNamed('offer', name))
}

/** A new share takes effect only after the approval gate. Removing a share takes effect immediately. */
function isSharedWith(view: StateView, { teams }: User, path: string): boolean {
  const stack = contextAt(view, deploymentStateAddress(path))
  if (stack === undefined) return false
  const { declared, applied } = stack
  return (declared.spec.share ?? []).some(
    team => teams.has(team) && (applied ?? declared).spec.share?.includes(team),
  )
}

/**
 * A change request is visible to authors who may view its paths, to editors of all of its paths, and to
 * publishers of any of them, who review it. No role grants access to a request without paths.
 */
function maySeeRequest(
  view: StateView,
  address: Address<'proposal'>,
  person: User,
  may: Reader['may'],
): boolean {
  const request = view.get(address)
  if (request === undefined) return false
  const { base, affects = [] } = contextOf(request)
  const paths = requestPaths(view, { base })
  if (isAuthor(view, person, contextOf(request)) && paths.every(path => may('viewer', path))) return true
  if (affects.some(path => may('publisher', path))) return true
  if (paths.length === 0) return false
  const governed = paths.filter(path => namespacesFor(view, person, path).length > 0)
  return governed.every(path => may('editor', path)) || governed.some(path => may('publisher', path))
}

/** Returns the paths at which a principal has a role. `/` covers everything that no Namespace governs. */
export function rolesOf(view: StateView, principal: string, isReader: boolean): readonly RoleAt[] {
  const governed = namespacePaths(view)
  const person = userOf(view, principal)
  const everywhere: RoleAt = { path: '/', role: isReader ? 'viewer' : 'admin' }
  if ((governed.length === 0 && !person.isStrict) || person.isOperator) return [everywhere]
  return governed.flatMap(path => {
    const role = roleIn(namespacesOf(view, path), person)
    return role === undefined ? [] : [{ path, role }]
  })
}

/**
 * Returns the first declared ConfigSet whose path the principal may not view. The response must not depend on the
 * stored content, or "nothing to change" would confirm a guessed value.
 */
export function firstHiddenSet(
  view: StateView,
  principal: string,
  declared: readonly ManifestDocument[],
): ConfigSetDocument | undefined {
  if (!isUser(principal)) return undefined
  const reader = readerOf(view, principal)
  return declared
    .filter(document => document.kind === 'ConfigSet')
    .find(({ path }) => !reader.may('viewer', path))
}

export function isPathHidden(view: StateView, principal: string, path: string): boolean {
  return isUser(principal) && !readerOf(view, principal).may('viewer', path)
}

/** Creates the error for a denied read. */
export function viewDenied(what: string): KonorError {
  return new KonorError(
    'KONOR_ENGINE_DENIED',
    `permission denied: your roles do not allow you to view ${what}. That needs the viewer role, which an admin grants in \`roles\` of a Namespace, or an operator's key. \`konor whoami\` lists your roles`,
  )
}

/**
 * Returns the paths at which a request's authors need a role: those that it changes, and those that govern its
 * documents.
 */
export function requestPaths(view: StateView, { base }: Pick<RequestDraft, 'base'>): readonly string[] {
  const paths = Object.keys(base).flatMap(address =>
    address.startsWith('configset/')
      ? [`/${pathAfterKind(address as Address)}`]
      : governingPaths(view, address as Address),
  )
  return [...new Set(paths)]
}

/** Returns the paths whose publishers review a change request. */
export function reviewPaths(
  view: StateView,
  wording: Pick<RequestDraft, 'base' | 'affects'>,
): readonly string[] {
  return [...new Set([...requestPaths(view, wording), ...(wording.affects ?? [])])]
}

/** Nothing governs a document that does not exist yet. */
function governingPaths(view: StateView, address: Address): readonly string[] {
  if (kindOf(address) === 'group') return groupPaths(view, pathAfterKind(address))
  const owner = ownerOf(view, address)
  return owner === undefined ? [] : [owner]
}

/**
 * Returns the paths of a group, node, token or owned document, or undefined if the state has no such resource.
 * @param seq the journal record that names the address. A resource that was created later only reuses the name.
 */
function resourcePaths(view: StateView, address: Address, seq?: number): ResourcePaths | undefined {
  const kind = kindOf(address)
  const [name = '', part] = pathAfterKind(address).split('/')
  if (GROUP_KINDS.has(kind)) return pathsOfGroup(view, name, seq, kind === 'sub' ? undefined : Number(part))
  if (kind === 'token') return pathsOfToken(view, name)
  const { createdSeq = 0 } = (view.get(address)?.snapshot.context ?? {}) as { readonly createdSeq?: number }
  if (seq !== undefined && createdSeq > seq) return undefined
  if (kind === 'node') return pathsOfNode(view, name)
  const owner = ownerOf(view, address)
  return owner === undefined ? undefined : only([owner])
}

/** Free text can quote the values of every layer, including layers that only an earlier revision had. */
function pathsOfGroup(
  view: StateView,
  name: string,
  seq = Infinity,
  revision?: number,
): ResourcePaths | undefined {
  const group = contextAt(view, groupAddress(name))
  if (group === undefined || (group.createdSeq ?? 0) > seq) return undefined
  const { namespace, sets, committed, candidate, revisions } = group
  const listedBy = namespace === undefined ? orRoot(sets) : [namespace]
  const requested = revisions.find(one => one.revision === revision)
  const pinned = [committed, candidate, requested].flatMap(one => Object.keys(one?.pins ?? {}))
  return { listedBy, readBy: [...listedBy, ...sets, ...pinned] }
}

/** A node belongs to the Namespace that its token bound, or else to its groups. */
function pathsOfNode(view: StateView, name: string): ResourcePaths | undefined {
  const node = contextAt(view, nodeAddress(name))
  if (node === undefined) return undefined
  const groups = Object.keys(node.groups).flatMap(group => pathsOfGroup(view, group)?.listedBy ?? [])
  const owner = node.bound?.namespace
  return owner === undefined ? only(orRoot(groups)) : { listedBy: [owner, ...groups], readBy: [owner] }
}

/** A token that binds labels outside any Namespace has no paths. Neither has the token of a forgotten group. */
function pathsOfToken(view: StateView, id: string): ResourcePaths | undefined {
  const { group, binds, createdSeq = 0 } = contextAt(view, tokenAddress(id)) ?? {}
  const groupPaths = group === undefined ? [] : pathsOfGroup(view, group, createdSeq)?.listedBy
  if (groupPaths === undefined) return undefined
  const paths = [...groupPaths, ...(binds?.namespace === undefined ? [] : [binds.namespace])]
  return paths.length === 0 ? undefined : only(paths)
}

/**
 * Returns the addresses that a job declared. For a job that declared nothing, such as a rollback, returns its groups.
 */
function jobSubjects(job: JobContext): readonly string[] {
  const { touched, relayered, groups, stacks = [], documents = [] } = job
  const declared = [
    ...[...touched, ...stacks].map(path => addressNamed('configset', path)),
    ...relayered.map(groupAddress),
    ...documents.map(({ address }) => address),
  ]
  return declared.length > 0 ? declared : groups.map(groupAddress)
}

function only(paths: readonly string[]): ResourcePaths {
  return { listedBy: paths, readBy: paths }
}

function orRoot(paths: readonly string[]): readonly string[] {
  return paths.length > 0 ? paths : [ROOT]
}

import { type Address, addressNamed, kindOf, pathAfterKind } from '../../../actors/domain/address.ts'
import { groupAddress } from '../../../actors/domain/addresses.ts'
import type { CborValue } from '../../../actors/domain/canonical/cbor-value.ts'
import { isKonorError, KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { isPath } from '../../../actors/domain/names.ts'
import type { NameFilter, StateReads } from '../../core/contract/reads.ts'
import type { RequestView } from '../../core/contract/request-views.ts'
import type {
  DiffView,
  DocumentView,
  HistoryView,
  Page,
  PathView,
  PlanView,
  RunningView,
} from '../../core/contract/views.ts'
import { webhooksOf } from '../../core/governance/webhooks.ts'
import { viewDenied } from '../../core/governance/reader.ts'
import type { Reader } from '../../core/governance/vocabulary.ts'
import type { Plan } from '../../core/planner/plan.ts'
import { hostOf, shownAddress } from '../../lib/sealing/sealed-address.ts'
import { guardDeployments } from './guard-deployments.ts'
import { redactGroup, redactGroupNode, redactNode, redactRevision, redactVersion } from './redact.ts'
import type { GroupView } from '../../core/contract/group-views.ts'

/** Applies a reader's permissions to all reads. Denies hidden resources, and filters lists before pagination. */
export function guardReads(reads: StateReads, reader: Reader): StateReads {
  const actors: StateReads['actors'] = (page, filter) =>
    reads.actors(page, { ...filter, keep: address => reader.mayList(address) })
  const document: StateReads['document'] = (kind, name) => {
    if (isPath(name) && !listed(reader, kind)(name)) throw viewDenied(name)
    // As in the catalog, an offer for other teams is not found.
    if (kind === 'offer') always.offer(name)
    requireListed(reader, kind, name)
    return hideWebhooks(reader, kind, reads.document(kind, name))
  }
  const documents: StateReads['documents'] = (kind, page) => {
    const { items, next } = reads.documents(kind, page, name =>
      kind === 'offer' ? reader.seesOffer(name) : reader.mayList(addressNamed(kind, name)),
    )
    return { items: items.map(one => hideWebhooks(reader, kind, one)), next }
  }
  const always = { ...guardDeployments(reads, reader), actors, document, documents }
  if (reader.seesAll) return over(reads, always)
  const ofPath = <Rest extends readonly unknown[], Result>(read: (path: string, ...rest: Rest) => Result) => {
    return (path: string, ...rest: Rest): Result => {
      requirePathAccess(reader, path)
      return read(path, ...rest)
    }
  }
  const ofGroup = <Rest extends readonly unknown[], Result>(
    read: (group: string, ...rest: Rest) => Promise<Result>,
  ) => {
    return async (group: string, ...rest: Rest): Promise<Result> => {
      requireListed(reader, 'group', group)
      requireGroupAccess(reads, reader, group)
      const found = await read(group, ...rest)
      // An older revision may have layered paths that the group no longer lists.
      if (reader.mentionsHidden(sourcesIn(found)))
        throw viewDenied(`some ConfigSets of group ${group} at that revision`)
      return found
    }
  }
  return over(reads, {
    async key(path, key, version) {
      return withListedGroups(reader, await ofPath(reads.key)(path, key, version))
    },
    path: async (path, version) => withListedGroups(reader, await ofPath(reads.path)(path, version)),
    history: (path, page) => mapPage(ofPath(reads.history)(path, page), one => redactVersion(reader, one)),
    async changes(path, page, key) {
      return mapPage(await ofPath(reads.changes)(path, page, key), one =>
        redactVersion(reader, withReadOverrides(reader, one)),
      )
    },
    paths: (prefix, page) => reads.paths(prefix, page, path => reader.may('viewer', path)),
    findKeys: (words, limit) => reads.findKeys(words, limit, path => reader.may('viewer', path)),
    ...guardFleet(reads, reader),
    effective: ofGroup(reads.effective),
    values: ofGroup((name, node?: string) => reads.values(name, node, reader)),
    pathUsage: async (path, page, key) => ofPath(reads.pathUsage)(path, page, key, reader),
    flags: below => reads.flags(below, reader),
    groupDiff: ofGroup(reads.groupDiff),
    // A job that is hidden from the reader is not found.
    jobPlan: async id => shownPlan(reads, reader, await reads.jobPlan(always.job(id).id)),
    ...always,
  })
}

/** Passes every group that is read through `change`. */
export function mapGroups(reads: StateReads, change: (group: GroupView) => GroupView): StateReads {
  return over(reads, {
    group: name => change(reads.group(name)),
    groups: (...query) => mapPage(reads.groups(...query), change),
  })
}

/** Guards reads of groups, nodes and policies. */
function guardFleet(reads: StateReads, reader: Reader): Partial<StateReads> {
  const group = (name: string): string => requireListed(reader, 'group', name)
  return {
    group: name => redactGroup(reader, reads.group(group(name))),
    groups: page => mapPage(reads.groups(page, listed(reader, 'group')), one => redactGroup(reader, one)),
    evidence: name => reads.evidence(group(name), reader),
    protection: name => reads.protection(group(name), reader),
    isAtRisk: name => reads.isAtRisk(group(name), reader),
    groupRevisions: (name, page) =>
      mapPage(reads.groupRevisions(group(name), page), one => redactRevision(reader, name, one)),
    groupNodes: (name, page, filter) =>
      mapPage(reads.groupNodes(group(name), page, filter), one => redactGroupNode(reader, name, one)),
    divergedNodes: name => reads.divergedNodes(group(name)).map(one => redactGroupNode(reader, name, one)),
    node: name => redactNode(reader, reads.node(requireListed(reader, 'node', name))),
    nodes: page => mapPage(reads.nodes(page, listed(reader, 'node')), one => redactNode(reader, one)),
    nodeBriefs: () => reads.nodeBriefs().filter(({ name }) => listed(reader, 'node')(name)),
    nodeMap(query) {
      if (query.group !== undefined) group(query.group)
      return reads.nodeMap(query, address => reader.mayList(address))
    },
    policy: name => reads.policy(requireListed(reader, 'policy', name)),
    policies: page => reads.policies(page, listed(reader, 'policy')),
  }
}

function mapPage<Item>({ items, next }: Page<Item>, change: (item: Item) => Item): Page<Item> {
  return { items: items.map(change), next }
}

/** Returns the visibility filter for a list of one kind. */
export function listed(reader: Reader, kind: string): NameFilter {
  return name => reader.mayList(addressNamed(kind, name))
}

/** Returns the name. A hidden resource is reported as not found. */
export function requireListed(reader: Reader, kind: string, name: string): string {
  if (listed(reader, kind)(name)) return name
  throw new KonorError(
    'KONOR_ENGINE_NOT_FOUND',
    `${kind} ${name} not found, or your roles do not allow you to view it`,
  )
}

/** Cluster-wide state is visible to every caller, or only to operators under strict access. */
export function requireClusterWide(reader: Reader, what: string): void {
  if (reader.isStrict) throw viewDenied(what)
}

/** A ConfigSet names the groups that run other versions of it. */
function withListedGroups<View extends Pick<PathView, 'running' | 'startsFrom'>>(
  reader: Reader,
  view: View,
): View {
  const filter = (versions: readonly RunningView[]) =>
    versions.map(one => ({ ...one, groups: one.groups.filter(listed(reader, 'group')) }))
  const { running, startsFrom } = view
  return {
    ...view,
    ...(running && { running: filter(running) }),
    ...(startsFrom && { startsFrom: filter(startsFrom) }),
  }
}

function withReadOverrides(
  reader: Reader,
  { overridden: all = [], unchecked: skipped = [], ...version }: HistoryView,
): HistoryView {
  const overridden = all.filter(
    ({ group, by }) =>
      reader.mayReadText(groupAddress(group)) && by.every(path => reader.may('viewer', path)),
  )
  const unchecked = skipped.filter(group => reader.mayReadText(groupAddress(group)))
  return {
    ...version,
    ...(overridden.length > 0 && { overridden }),
    ...(unchecked.length > 0 && { unchecked }),
  }
}

/**
 * Uses the prototype chain instead of a copy, because reads are resolved per call on a central whose role can change.
 */
function over(reads: StateReads, guarded: Partial<StateReads>): StateReads {
  return Object.assign(Object.create(reads) as StateReads, guarded)
}

/** Requires full read access, for views of the unfiltered state. */
export function requireFullAccess({ seesAll }: Reader, what: string): void {
  if (!seesAll) throw viewDenied(what)
}

/** Requires access to an actor's raw state. Drafts are hidden even from users who may read all published resources. */
export function requireActorAccess(reader: Reader, address: string): void {
  requireFullAccess(reader, 'the internal state of actors')
  if (reader.mentionsHidden(address)) throw viewDenied(address)
}

/** Omits the groups that layer paths hidden from the reader. The plan's digest still covers them. */
export function shownPlan(reads: Pick<StateReads, 'group'>, reader: Reader, view: PlanView): PlanView {
  if (reader.seesAll) return view
  const plan = view.plan as unknown as Plan
  if (reader.mentionsHidden([plan.heads, plan.documents ?? null] as unknown as CborValue))
    throw viewDenied('part of this plan')
  const groups = plan.groups.filter(
    ({ group, sets }) => !isClosed(reads, reader, group) && sets.every(path => reader.may('viewer', path)),
  )
  const shown = new Set(groups.map(({ group }) => group))
  const isListed = (group: string): boolean => shown.has(group) || reader.mayList(groupAddress(group))
  const listed = plan.steps.filter(({ target }) => isListed(pathAfterKind(target as Address)))
  const ids = new Set(listed.map(({ id }) => id))
  const steps = listed.map(step => ({
    ...step,
    needs: step.needs.filter(id => ids.has(id)),
    ...(step.after && { after: { ...step.after, groups: step.after.groups.filter(isListed) } }),
  }))
  const unchanged = plan.unchanged.filter(isListed)
  return { ...view, plan: { ...plan, groups, steps, unchanged } as unknown as CborValue }
}

/** Omits the groups that layer paths hidden from the reader. Throws if the change itself is to a hidden path. */
export function shownDiff(reads: Pick<StateReads, 'group'>, reader: Reader, diff: DiffView): DiffView {
  for (const { address, changes } of diff.documents ?? []) {
    const path = `/${pathAfterKind(address as Address)}`
    if (reader.mentionsHidden(address))
      throw viewDenied(reader.mentionsHidden(path) && !reader.isStrict ? path : address)
    const revealsWebhooks =
      kindOf(address as Address) === 'namespace' && changes.some(({ key }) => key === 'notify')
    if (revealsWebhooks && !reader.may('admin', path)) throw viewDenied(`the webhooks of ${path}`)
  }
  if (reader.seesAll) return diff
  for (const { path } of diff.sets) requirePathAccess(reader, path)
  const hidden = diff.groups
    .filter(one => isClosed(reads, reader, one.group) || reader.mentionsHidden(sourcesIn({ groups: [one] })))
    .map(({ group }) => group)
  if (hidden.length === 0) return diff
  const groups = diff.groups.filter(({ group }) => !hidden.includes(group))
  return {
    ...diff,
    groups,
    ...(diff.waves && { waves: diff.waves.filter(({ group }) => !hidden.includes(group)) }),
    hidden: [...new Set(hidden)].filter(group => !reader.mentionsHidden(groupAddress(group))),
  }
}

/** Omits hidden paths from a change request's diff, for a reviewer who has access to only some of its paths. */
export function shownRequestDiff(reads: Pick<StateReads, 'group'>, reader: Reader, diff: DiffView): DiffView {
  return shownDiff(reads, reader, {
    ...diff,
    sets: diff.sets.filter(({ path }) => reader.may('viewer', path)),
  })
}

/** Omits a change request's changes and manifests for hidden paths. `base` names the changed resources. */
export function shownRequest(reader: Reader, request: RequestView): RequestView {
  const isShown = (path: string): boolean => !isPath(path) || reader.may('viewer', path)
  if (reader.seesAll || Object.keys(request.base).every(isShown)) return request
  // The manifests are one text, so they are omitted entirely. The diff shows the visible part.
  // Evidence names the keys of the request's only path.
  const { documents: _, evidence: _evidence, ...rest } = request
  return { ...rest, changes: request.changes.filter(({ path }) => isShown(path)), problems: [] }
}

export function requirePathAccess(reader: Reader, path: string): void {
  if (!reader.may('viewer', path)) throw viewDenied(path)
}

function requireGroupAccess(reads: Pick<StateReads, 'group'>, reader: Reader, group: string): void {
  if (isClosed(reads, reader, group)) throw viewDenied(`the configuration of group ${group}`)
}

/** Whether the reader may not read a group's configuration. A group that does not exist yet is readable. */
function isClosed(reads: Pick<StateReads, 'group'>, reader: Reader, group: string): boolean {
  if (reader.mayReadText(groupAddress(group))) return false
  try {
    reads.group(group)
    return true
  } catch (thrown) {
    if (isKonorError(thrown, 'KONOR_ENGINE_NOT_FOUND')) return false
    throw thrown
  }
}

/** Returns the source paths of the values in a view. */
function sourcesIn(view: unknown): string[] {
  const {
    from = {},
    groups = [],
    mergedFrom = [],
  } = view as {
    readonly mergedFrom?: readonly string[]
    readonly from?: Readonly<Record<string, string>>
    readonly groups?: DiffView['groups']
  }
  const changed = groups.flatMap(({ changes }) => changes.flatMap(one => one.from ?? []))
  return [...Object.values(from), ...changed, ...mergedFrom, ...groups.flatMap(one => one.overriddenBy ?? [])]
}

/**
 * Redacts a Namespace's webhook URLs. Its admins see the sealed URL, which they can submit again. Other callers see
 * only the host, and so do admins if the URL is stored as plaintext.
 */
function hideWebhooks(reader: Reader, kind: string, view: DocumentView): DocumentView {
  const notify = webhooksOf(kind, view as Readonly<Record<string, CborValue>>)
  if (notify.length === 0) return view
  const shown = reader.may('admin', String(view.path)) ? shownAddress : hostOf
  return { ...view, notify: notify.map(one => ({ ...one, url: shown(one.url) })) as unknown as CborValue }
}

import { policyNamed } from '../versions/policy-named.ts'
import type { JobDocument, JobPlan } from '../../../../../actors/job/context.ts'
import { type Digest, digestOf, digestOfBytes } from '../../../../../actors/domain/canonical/digest.ts'
import { type DeclaredPolicy, referencedPolicies } from '../../../../../policies/resolve-policy.ts'
import type { Blob } from '../../../../journal/journal.ts'
import type { StateView } from '../../../kernel/kernel-state.ts'
import { mapInBlob } from '../../../manifest/canonical-entries.ts'
import type { Entries, ManifestDocument } from '../../../manifest/manifest-document.ts'
import { compilePlanSliced, planRetry } from '../../../planner/compile-plan.ts'
import { digestsNeeded, digestsOfGroup } from '../../../planner/declared.ts'
import type { Desired, Head, Observed, ObservedGroup } from '../../../planner/observed.ts'
import { encodePlan } from '../../../planner/plan.ts'
import { type Compiled, GROUPS_PER_SLICE } from '../../../planner/planning.ts'
import type { GroupContext } from '../../../../../actors/group/context.ts'
import { configSetAddress } from '../../../../../actors/domain/address.ts'
import type { ResolvedPolicy, GroupPlan } from '../../../../../actors/domain/group-plan.ts'
import { builtInPolicies } from '../../../../../policies/built-in.ts'
import { contextOf } from '../../../kernel/actor-record.ts'
import { deltaHint } from '../versions/documents-to-changes.ts'
import { BlobsNeeded } from '../../leader.ts'
import { declaredPolicy, groupNamed, groupsLayering, isVersionRunning, pathsOf } from '../../state-queries.ts'
import { refuseTooManyNodes, refuseTooWide } from '../checks/job-limits.ts'
import { isRolledBack, runningGroups } from '../versions/baseline.ts'
import { ownerField } from '../../../governance/access.ts'
import type { DeclareBody } from '../../commands/declare-body.ts'
import type { Preparation } from '../../preparation.ts'
import { bundleFor, type Layered } from '../../../../../actors/domain/layering.ts'
import type { Caller } from '../../../contract/caller.ts'
import { NOT_CHECKED } from '../checks/gate-condition.ts'
import { checkGate, gatedField, type GateRefusal, undoGateWarnings } from '../checks/gate.ts'
import type { LaterWarnings } from '../checks/later-warnings.ts'
import { joinedOrder, ordered, upstreamAfter } from '../delivery/group-order.ts'
import { type Delivery, PartialPins } from '../delivery/partial-pins.ts'
import { pauseFields } from '../delivery/paused-values.ts'
import { pinnedEntries } from '../../committed-values.ts'
import type { Pin } from '../../../../../actors/domain/revision.ts'
import { eventualPolicy, urgentPolicy } from './immediate-jobs.ts'
import { needsImmediateRevision } from './replacing-plans.ts'
import { runAtOnce, type Sliced, sliceSize } from '../../../kernel/slices.ts'

/** A job's plan, ready for an input: the part that the state retains, and the blobs that must be durable with it. */
export interface CompiledJob {
  readonly compiled: Compiled
  readonly plan: JobPlan
  readonly blobs: readonly Blob[]
  readonly joins: NonNullable<DeclareBody['joins']>
  readonly refusals: readonly GateRefusal[]
  readonly laterWarnings: LaterWarnings | undefined
}

/** The input of a compilation: undeclared documents, paths whose head has already changed, or a retry. */
export interface CompileRequest {
  readonly documents: readonly ManifestDocument[]
  readonly touched: readonly string[]
  readonly removed: readonly string[]
  /** Already declared groups that the job created, or whose ConfigSet list it changed. */
  readonly relayered: readonly string[]
  /** Plain documents that the job declares or has declared. */
  readonly planned?: readonly JobDocument[] | undefined
  /**
   * Groups that run an adopted bundle instead of a ConfigSet that the job declares, even if that ConfigSet is
   * unchanged.
   */
  readonly adopted?: readonly string[]
  /** Paths among `documents` that get a new version even if their content equals the head. */
  readonly redeclared?: readonly string[]
  /** If no group's bundle changes, the groups commit under `eventual` instead of their own policies. */
  readonly skipsPolicyIfSame?: boolean
  /** The keys that the plan may deliver. Without it, every touched path is pinned at its head. */
  readonly delivery?: Delivery
  /** Replaces the pins that `delivery` would choose. */
  readonly pinFor?: (pins: PartialPins) => Desired['pinFor']
  /** The layers to plan in place of the declared ones. */
  readonly layersOf?: (group: string) => Layered | undefined
  /** Groups whose candidate the job ends. An undo succeeds only when their nodes have left it. */
  readonly withdrawn?: ReadonlySet<string>
  /** The plan ignores `spec.after`. */
  readonly skipsWait?: boolean | undefined
  /** The author of a new job. */
  readonly caller?: Caller
  /** The group to retry. */
  readonly retry?: string
  /**
   * The groups whose locks the job holds. A group that added a touched path later belongs to the job that added it.
   * Without that lock, this job could neither start a rollout there nor finish.
   */
  readonly only?: readonly string[]
}

/** Compiles a job against the state in `preparation`. Throws `BlobsNeeded` for blobs that are not in memory. */
export function compileJob(preparation: Preparation, request: CompileRequest): CompiledJob {
  return runAtOnce(compileJobSliced(preparation, request))
}

export function* compileJobSliced(preparation: Preparation, request: CompileRequest): Sliced<CompiledJob> {
  const { view } = preparation
  const declared = request.documents.filter(document => document.kind === 'Group')
  const sets = request.documents.flatMap(one => (one.kind === 'ConfigSet' ? [one.entries] : []))
  const pins = request.delivery && new PartialPins(preparation, request.delivery, sets)
  const unordered = yield* compileUnordered(preparation, request, pins)
  const isWide = unordered.groupPlans.length >= sliceSize(GROUPS_PER_SLICE, preparation)
  if (isWide) yield
  const { order, ...compiled } =
    request.skipsWait === true
      ? { ...unordered, order: [] }
      : ordered(preparation, declared, unordered, request.delivery)
  refuseTooWide(view, declared, compiled.groupPlans)
  const planBytes = encodePlan(compiled.plan)
  if (isWide) yield
  const before = new Map(compiled.groupPlans.flatMap(plan => predecessorsOf(view, plan)))
  const planBlob = { digest: digestOfBytes(planBytes), bytes: planBytes }
  const { delivery, documents, removed, caller } = request
  const job = delivery && {
    delivery,
    documents,
    removed,
    caller,
    declaredGroups: declaredGroupNames(request),
  }
  const refusals = job ? yield* checkGate(preparation, job, compiled) : []
  const load = (pin: Pin): Entries => pins?.entriesOf(pin.digest) ?? pinnedEntries(preparation, pin)
  const groups = compiled.groupPlans.map(plan => ({
    ...plan,
    ...(pins?.batches.has(plan.group) && { isBatch: true as const }),
    ...pauseFields(preparation, plan, load, delivery?.job.immediate !== undefined),
  }))
  return {
    compiled,
    refusals: refusals.filter(({ cause }) => cause !== NOT_CHECKED),
    laterWarnings: undoGateWarnings(job, compiled),
    joins: [...(pins?.joins.values() ?? [])].map(one => ({
      job: one.job.id,
      order: joinedOrder(preparation, declared, one.group, one.job),
    })),
    plan: {
      digest: compiled.plan.digest,
      blob: planBlob.digest,
      groups,
      ...(order.length > 0 && { order }),
      ...gatedField(refusals),
    },
    blobs: [
      ...compiled.bundles.map(({ digest, bytes }) => ({ digest, bytes, ...deltaHint(before.get(digest)) })),
      ...(pins?.blobs ?? []),
      planBlob,
    ],
  }
}

function* compileUnordered(
  preparation: Preparation,
  request: CompileRequest,
  pins?: PartialPins,
): Sliced<Compiled> {
  const { view, seals, sliceSizeMax } = preparation
  const { documents, touched, removed, relayered, planned, redeclared, retry, delivery } = request
  const immediate = delivery?.job.immediate
  const observed = { ...observedFor(view, request), seals, sliceSizeMax }
  if (Object.keys(observed.groups).length >= sliceSize(GROUPS_PER_SLICE, preparation)) yield
  const groups = documents.filter(document => document.kind === 'Group')
  const desired: Desired = {
    documents,
    touched,
    removed,
    relayered,
    planned,
    redeclared,
    pinFor: pins && (request.pinFor?.(pins) ?? pins.pinFor),
    firstPinFor:
      pins &&
      ((group, path, head) =>
        pins.withoutHeldValues(
          path,
          // An ordinary job that adds a layer waits for the upstream groups itself.
          immediate === undefined && groupNamed(view, group)?.committed
            ? pins.ownHead(path, head)
            : pins.firstPinFor(group, upstreamAfter(view, groups, group), path, pins.ownHead(path, head)),
        )),
    policyFor: delivery?.job.ignoresRequests && withoutRequestWatch,
    needsRevision:
      immediate &&
      needsImmediateRevision(view, declaredGroupNames(request), request.withdrawn, immediate === 'undo'),
  }
  const needed = retry === undefined ? digestsNeeded(desired, observed) : digestsOfGroup(retry, observed)
  const stored = entriesIn(preparation, needed)
  const entriesOf = (digest: Digest): Entries => pins?.entriesOf(digest) ?? stored(digest)
  const regular =
    retry === undefined
      ? yield* compilePlanSliced(desired, observed, entriesOf)
      : planRetry(retry, observed, entriesOf, touched, desired)
  // Waves and bakes for a bundle that every node already runs would only delay the next change.
  const isCorrection = retry === undefined && immediate === undefined && followsRollback(view, regular)
  if ((request.skipsPolicyIfSame === true || isCorrection) && keepsEveryBundle(regular))
    return yield* compilePlanSliced({ ...desired, policyFor: () => eventualPolicy() }, observed, entriesOf)
  if (immediate !== 'undo') refuseTooManyNodes(view, regular.groupPlans)
  if (immediate !== 'urgent') return regular
  return yield* compilePlanSliced({ ...desired, policyFor: urgentPolicy }, observed, entriesOf)
}

/** Keeps the waves, bakes and checks of every policy in the chain. */
function withoutRequestWatch(policy: ResolvedPolicy): ResolvedPolicy {
  const { options, digest, then } = policy
  return {
    ...policy,
    digest: digestOf({ policy: digest, watchRequests: false }),
    ...(options.watchRequests === true && { options: { ...options, watchRequests: false } }),
    ...(then && { then: withoutRequestWatch(then) }),
  }
}

function observedFor(view: StateView, request: CompileRequest): Observed {
  const paths = new Set([...request.touched, ...request.removed])
  for (const document of request.documents) if (document.kind === 'ConfigSet') paths.add(document.path)
  const declared = request.documents.filter(document => document.kind === 'Group')
  const listed = new Set(declared.flatMap(({ sets }) => sets))
  const groups = new Set([...request.relayered, ...(request.only ?? request.adopted ?? [])])
  if (request.retry !== undefined) groups.add(request.retry)
  const upcoming = request.documents.filter(document => document.kind === 'Policy')
  const policies = new Set(upcoming.flatMap(document => referencedPolicies(document.with)))
  for (const document of declared) {
    groups.add(document.name)
    policies.add(document.policy)
  }
  // With `only`, the other groups of the paths would be discarded.
  const [named, unnamed] =
    request.only === undefined ? [paths, listed] : [new Set<string>(), new Set([...paths, ...listed])]
  const observed = observe(view, { paths: named, listed: unnamed, groups, policies }, upcoming)
  // Such a job removes only the held keys from a first pin. The running version would also lack the open changes.
  return withLayers(request.delivery?.job.skipsRejected ? { ...observed, standing: {} } : observed, request)
}

/**
 * An immediate job delivers no change of layers but its own. It plans from the running layers, because a touched path
 * would otherwise move to its declared position.
 */
function withLayers(observed: Observed, request: CompileRequest): Observed {
  const { delivery, layersOf } = request
  if (delivery?.job.immediate === undefined && layersOf === undefined) return observed
  const declared = declaredGroupNames(request)
  const groups = Object.entries(observed.groups).map(([name, group]) => {
    const { sets, layering } = layersOf?.(name) ?? (declared.has(name) ? group : (group.committed ?? group))
    return [name, { ...group, sets, layering }] as const
  })
  return { ...observed, groups: Object.fromEntries(groups) }
}

/** Pairs each planned bundle with the committed bundle that it probably resembles. */
function predecessorsOf(view: StateView, plan: GroupPlan): readonly (readonly [Digest, Digest])[] {
  const committed = groupNamed(view, plan.group)?.committed
  if (!committed) return []
  return Object.entries(plan.variants ?? { '': plan }).map(([name, { digest }]) => [
    digest,
    (committed.variants?.[name] ?? bundleFor(committed)).digest,
  ])
}

/** Whether the last rollout of a planned group was rolled back. */
function followsRollback(view: StateView, { plan: { groups } }: Compiled): boolean {
  return groups.some(({ group }) => groupNamed(view, group)?.attempt?.outcome === 'rolled-back')
}

function keepsEveryBundle({ plan }: Compiled): boolean {
  return plan.groups.every(({ base, generation }) => base?.digest === generation.digest)
}

function declaredGroupNames({ documents, relayered }: CompileRequest): ReadonlySet<string> {
  return new Set([...relayered, ...documents.flatMap(one => (one.kind === 'Group' ? one.name : []))])
}

/** Returns a lookup of entries by digest. Throws `BlobsNeeded` with all digests that are not in memory. */
function entriesIn({ blob }: Preparation, needed: readonly Digest[]): (digest: Digest) => Entries {
  const missing = needed.filter(digest => {
    try {
      blob(digest)
      return false
    } catch (thrown) {
      if (thrown instanceof BlobsNeeded) return true
      throw thrown
    }
  })
  if (missing.length > 0) throw new BlobsNeeded(missing)
  // Cache decoded entries, because every group reads a shared ConfigSet.
  const known = new Map<Digest, Entries>()
  return digest => {
    const entries = known.get(digest) ?? mapInBlob(blob(digest))
    known.set(digest, entries)
    return entries
  }
}

/**
 * Collects the planner's view of the state: the named groups and policies, the groups that layer one of `paths`, and
 * everything that they reference. `listed` paths are about to be added to groups, so their other groups are excluded.
 */
export function observe(
  view: StateView,
  {
    paths,
    listed,
    groups,
    policies: named,
  }: Readonly<Record<'paths' | 'listed' | 'groups' | 'policies', ReadonlySet<string>>>,
  /** Policies that are about to be declared. A `then` that names one resolves to the new definition. */
  upcoming: readonly DeclaredPolicy[] = [],
): Observed {
  const heads: Record<string, Head> = {}
  const observed: Record<string, ObservedGroup> = {}
  const policies: Record<string, ResolvedPolicy> = {}
  const observeHead = (path: string): void => {
    const head = Object.hasOwn(heads, path) ? undefined : headOf(view, path)
    if (head !== undefined) heads[path] = head
  }
  const observePolicy = (name: string): void => {
    const resolved = Object.hasOwn(policies, name) ? undefined : policyNamed(view, name, upcoming)
    if (resolved !== undefined) policies[name] = resolved
  }
  // A document may name a policy from an earlier job. The built-in names serve as suggestions for a typo.
  for (const name of named.size === 0 ? [] : [...builtInPolicies.keys(), ...named]) observePolicy(name)
  for (const path of [...paths, ...listed]) observeHead(path)
  const unpinned = new Set(listed)
  const affected = [
    ...[...groups].flatMap(name => groupNamed(view, name) ?? []),
    ...[...paths].flatMap(path => groupsLayering(view, path)),
  ]
  for (const group of new Set(affected)) {
    observed[group.name] = observedGroup(group)
    observePolicy(group.policy)
    for (const path of pathsOf(group)) observeHead(path)
    for (const path of group.sets) if (group.committed?.pins[path] === undefined) unpinned.add(path)
  }
  const runningVersions = runningVersionsOf(view, heads, unpinned)
  return {
    heads,
    groups: observed,
    policies,
    ...(Object.keys(runningVersions).length === 0 ? {} : { standing: runningVersions }),
  }
}

/** Returns the running versions of paths whose head was rolled back in every group. Only new pins need them. */
function runningVersionsOf(
  view: StateView,
  heads: Readonly<Record<string, Head>>,
  unpinned: ReadonlySet<string>,
): Record<string, Head> {
  const runningVersions: Record<string, Head> = {}
  for (const path of unpinned) {
    const head = heads[path]
    if (head === undefined || isVersionRunning(view, path, head.version)) continue
    const [newest] = runningGroups(view, path)
    if (newest !== undefined && isRolledBack(view, path, newest.pin)) runningVersions[path] = newest.pin
  }
  return runningVersions
}

export function headOf(view: StateView, path: string): Head | undefined {
  const record = view.get(configSetAddress(path))
  if (record === undefined) return undefined
  const { version, digest, deleted } = contextOf(record).head
  return deleted ? { version, tombstone: true } : { version, digest }
}

function observedGroup({ sets, layering, policy, committed, lastRevision }: GroupContext): ObservedGroup {
  return {
    sets,
    layering,
    policy,
    committed: committed && {
      revision: committed.revision,
      digest: committed.digest,
      sets: committed.sets,
      pins: committed.pins,
      layering: committed.layering,
      ...(committed.adopted && { isAdopted: true as const }),
    },
    lastRevision,
  }
}

export function declaredPolicies(
  { view }: Preparation,
  documents: readonly ManifestDocument[],
): DeclareBody['policies'] {
  const policies = documents.filter(document => document.kind === 'Policy')
  return policies.map(({ name, uses, with: options, machine, unverified, bounded, ...rest }) => {
    const digest = policyNamed(view, name, policies)?.digest ?? ''
    const before = declaredPolicy(view, name)
    return {
      name,
      ...ownerField(rest),
      uses,
      with: options,
      ...(machine === undefined ? {} : { machine }),
      ...(unverified === undefined ? {} : { unverified }),
      ...(bounded === undefined ? {} : { bounded }),
      digest,
      ...(before?.digest === digest &&
        digestOf(before.with) !== digestOf(options) && { hasOtherOptions: true as const }),
    }
  })
}

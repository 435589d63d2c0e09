import type { JobDocument, JobOutcome, JobPlan } from '../../../actors/job/context.ts'
import { type Digest, digestOfBytes } from '../../../actors/vocabulary/canonical/digest.ts'
import { type DeclaredPolicy, namedBy, resolvePolicy } from '../../../policies/resolve-policy.ts'
import type { Blob } from '../../journal/journal.ts'
import type { StateView } from '../kernel/kernel-state.ts'
import { mapInBlob } from '../manifest/canonical-entries.ts'
import type { Entries, ManifestDocument } from '../manifest/manifest-document.ts'
import { compilePlan, planRetry } from '../planner/compile-plan.ts'
import { digestsNeeded, digestsOfGroup } from '../planner/declared.ts'
import type { Desired, Head, Observed, ObservedGroup } from '../planner/observed.ts'
import { encodePlan } from '../planner/plan.ts'
import type { Compiled } from '../planner/planning.ts'
import type { GroupContext } from '../../../actors/group/context.ts'
import { configSetAddress } from '../../../actors/vocabulary/address.ts'
import { policyAddress } from '../../../actors/vocabulary/addresses.ts'
import type { ResolvedPolicy } from '../../../actors/vocabulary/group-plan.ts'
import { builtInPolicies } from '../../../policies/built-in.ts'
import { contextOf } from '../kernel/actor-record.ts'
import { like } from './documents-to-changes.ts'
import { BlobsNeeded, type Preparation } from './leader.ts'
import { groupNamed, groupsLayering, isVersionRunning, pathsOf } from './lookups.ts'
import { refuseTooFar, refuseTooWide } from './job-limits.ts'
import { isTakenBack, runningGroups } from './baseline.ts'
import { ownerField } from '../governance/access.ts'
import type { DeclareBody } from './commands/declare-body.ts'
import type { CborValue } from '../../../actors/vocabulary/canonical/cbor-value.ts'

/**
 * A job's plan, ready to be an input: what the state keeps of it, and the blobs that must be durable with it.
 */
export interface CompiledJob {
  readonly compiled: Compiled
  readonly plan: JobPlan
  readonly blobs: readonly Blob[]
}

/**
 * What is to be compiled: documents that are not declared yet, paths whose head moved already, or a retry.
 */
export interface JobWish {
  readonly documents: readonly ManifestDocument[]
  readonly touched: readonly string[]
  readonly removed: readonly string[]
  /** Groups that the job made, or whose list of sets it changed, and that are declared already. */
  readonly relayered: readonly string[]
  /** Plain documents that the job declares or declared already. */
  readonly planned?: readonly JobDocument[] | undefined
  /** Groups that run an adopted bundle in place of a set that the job declares, also one that it leaves as it is. */
  readonly adopted?: readonly string[]
  /** Paths among `documents` that get a new version even if their content equals the head. */
  readonly redeclared?: readonly string[]
  /** If no group gets another bundle, the groups commit under `eventual` instead of their own policies. */
  readonly skipsPolicyIfSame?: boolean
  /** The group that a retry is about. */
  readonly retry?: string
  /**
   * The groups whose locks the job holds. One that began to layer a touched path since is the business of the job that
   * declared it so: this one could neither begin a rollout there nor ever end.
   */
  readonly only?: readonly string[]
}

/**
 * Compiles against the state as `preparation` sees it; asks for blobs that are not in memory by
 * `BlobsNeeded`.
 */
export function compileJob(preparation: Preparation, wish: JobWish): CompiledJob {
  const { view } = preparation
  const paths = new Set([...wish.touched, ...wish.removed])
  for (const document of wish.documents) if (document.kind === 'ConfigSet') paths.add(document.path)
  const declared = wish.documents.filter(document => document.kind === 'Group')
  const listed = new Set(declared.flatMap(({ sets }) => sets))
  const groups = new Set([...wish.relayered, ...(wish.only ?? wish.adopted ?? [])])
  if (wish.retry !== undefined) groups.add(wish.retry)
  const soon = wish.documents.filter(document => document.kind === 'Policy')
  const policies = new Set(soon.flatMap(document => namedBy(document.with)))
  for (const document of declared) {
    groups.add(document.name)
    policies.add(document.policy)
  }
  const observed = within(observe(view, { paths, listed, groups, policies }, soon), wish.only)
  const { documents, touched, removed, relayered, planned, redeclared, retry } = wish
  const desired: Desired = { documents, touched, removed, relayered, planned, redeclared }
  const needed = retry === undefined ? digestsNeeded(desired, observed) : digestsOfGroup(retry, observed)
  const entriesOf = entriesIn(preparation, needed)
  const regular =
    retry === undefined
      ? compilePlan(desired, observed, entriesOf)
      : planRetry(retry, observed, entriesOf, touched)
  const compiled =
    wish.skipsPolicyIfSame === true && keepsEveryBundle(regular)
      ? compilePlan(desired, underEventual(observed), entriesOf)
      : regular
  refuseTooFar(view, compiled.groupPlans)
  refuseTooWide(view, declared, compiled.groupPlans)
  const planBytes = encodePlan(compiled.plan)
  const before = new Map(
    compiled.plan.groups.map(({ generation, base }) => [generation.digest, base?.digest]),
  )
  const planBlob = { digest: digestOfBytes(planBytes), bytes: planBytes }
  return {
    compiled,
    plan: {
      digest: compiled.plan.digest,
      blob: planBlob.digest,
      groups: compiled.groupPlans,
    },
    blobs: [
      ...compiled.bundles.map(({ digest, bytes }) => ({ digest, bytes, ...like(before.get(digest)) })),
      planBlob,
    ],
  }
}

/**
 * Jobs that tried this very content after this job was accepted: it shares their outcome instead of repeating
 * it.
 */
export function sharedOutcomes(
  view: StateView,
  plan: JobPlan,
  job: { readonly id: string; readonly createdSeq: number },
): readonly (JobOutcome & { readonly job: string })[] {
  return plan.groups.flatMap(({ group, digest }) => {
    const context = groupNamed(view, group)
    const attempt = context?.attempt
    if (attempt === undefined || attempt === null || attempt.job === job.id) return []
    if (attempt.digest !== digest || attempt.seq < job.createdSeq || attempt.outcome === 'pending') return []
    // What committed may have been taken back since, by a rollback or since a sibling failed: then nobody has it.
    const isTakenBack = attempt.outcome === 'committed' && context?.committed?.digest !== digest
    // Otherwise the group has it by the other job: this one did nothing there, and has nothing to take back.
    const fromCommit = isTakenBack ? 'rolled-back' : 'unchanged'
    return [
      {
        group,
        revision: context?.lastRevision ?? null,
        outcome: attempt.outcome === 'committed' ? fromCommit : attempt.outcome,
        reason: `shared with ${attempt.job}`,
        job: attempt.job,
      },
    ]
  })
}

function keepsEveryBundle({ plan }: Compiled): boolean {
  return plan.groups.every(({ base, generation }) => base?.digest === generation.digest)
}

/** Waves and bakes of a bundle that every node already runs would only delay the next change. */
function underEventual(observed: Observed): Observed {
  const eventual = resolvePolicy({ name: 'eventual', uses: 'eventual', with: {} })
  if (eventual === undefined) throw new TypeError('the policy eventual is not built in')
  const groups = Object.entries(observed.groups).map(
    ([name, group]) => [name, { ...group, policy: eventual.name }] as const,
  )
  return { ...observed, groups: Object.fromEntries(groups), policies: { eventual } }
}

function within(observed: Observed, only: readonly string[] | undefined): Observed {
  if (only === undefined) return observed
  const held = new Set(only)
  const groups = Object.fromEntries(Object.entries(observed.groups).filter(([name]) => held.has(name)))
  return { ...observed, groups }
}

/** The entries behind digests. Throws `BlobsNeeded` with all of them that are not in memory. */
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
  // A shared set is asked for by every group.
  const known = new Map<Digest, Entries>()
  return digest => {
    const entries = known.get(digest) ?? mapInBlob(blob(digest))
    known.set(digest, entries)
    return entries
  }
}

/**
 * What the compiler is told of the state: the groups that layer one of `paths` or are named, the named policies, and
 * all they refer to. `listed` are paths that groups are about to layer: their other groups have no part in that.
 */
export function observe(
  view: StateView,
  {
    paths,
    listed,
    groups,
    policies: named,
  }: Readonly<Record<'paths' | 'listed' | 'groups' | 'policies', ReadonlySet<string>>>,
  /** Policies that are about to be declared: those that go on with one of them do so as it will be. */
  soon: readonly DeclaredPolicy[] = [],
): Observed {
  const heads: Record<string, Head> = {}
  const observed: Record<string, ObservedGroup> = {}
  const policies: Record<string, ResolvedPolicy> = {}
  const noteHead = (path: string): void => {
    const head = Object.hasOwn(heads, path) ? undefined : headOf(view, path)
    if (head !== undefined) heads[path] = head
  }
  const notePolicy = (name: string): void => {
    const resolved = Object.hasOwn(policies, name) ? undefined : policyNamed(view, name, soon)
    if (resolved !== undefined) policies[name] = resolved
  }
  // A document may name a policy that an earlier job declared. The built-in ones are hints for a misspelt name.
  for (const name of named.size === 0 ? [] : [...builtInPolicies.keys(), ...named]) notePolicy(name)
  for (const path of [...paths, ...listed]) noteHead(path)
  const unpinned = new Set(listed)
  const concerned = [
    ...[...groups].flatMap(name => groupNamed(view, name) ?? []),
    ...[...paths].flatMap(path => groupsLayering(view, path)),
  ]
  for (const group of new Set(concerned)) {
    observed[group.name] = observedGroup(group)
    notePolicy(group.policy)
    for (const path of pathsOf(group)) noteHead(path)
    for (const path of group.sets) if (group.committed?.pins[path] === undefined) unpinned.add(path)
  }
  const standing = standingHeads(view, heads, unpinned)
  return { heads, groups: observed, policies, ...(Object.keys(standing).length === 0 ? {} : { standing }) }
}

/** What runs of the paths whose newest version was taken back from every group. Only a new pin asks for that. */
function standingHeads(
  view: StateView,
  heads: Readonly<Record<string, Head>>,
  unpinned: ReadonlySet<string>,
): Record<string, Head> {
  const standing: Record<string, Head> = {}
  for (const path of unpinned) {
    const head = heads[path]
    if (head === undefined || isVersionRunning(view, path, head.version)) continue
    const [newest] = runningGroups(view, path)
    if (newest !== undefined && isTakenBack(view, path, newest.pin)) standing[path] = newest.pin
  }
  return standing
}

export function headOf(view: StateView, path: string): Head | undefined {
  const record = view.get(configSetAddress(path))
  if (record === undefined) return undefined
  const { version, digest, deleted } = contextOf(record).head
  return deleted ? { version, tombstone: true } : { version, digest }
}

/** A declared policy, or a built-in one by its own name with its defaults. */
export function policyNamed(
  view: StateView,
  name: string,
  soon: readonly DeclaredPolicy[] = [],
): ResolvedPolicy | undefined {
  const declared = (wanted: string): DeclaredPolicy | undefined => {
    const record = view.get(policyAddress(wanted))
    const known = record === undefined ? undefined : contextOf(record)
    return soon.find(one => one.name === wanted) ?? known
  }
  return resolvePolicy(declared(name) ?? { name, uses: name, with: {} }, declared)
}

function observedGroup({ sets, policy, committed, lastRevision }: GroupContext): ObservedGroup {
  return {
    sets,
    policy,
    committed: committed && {
      revision: committed.revision,
      digest: committed.digest,
      sets: committed.sets,
      pins: committed.pins,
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
  return policies.map(({ name, uses, with: options, machine, unverified, bounded, ...rest }) => ({
    name,
    ...ownerField(rest),
    uses,
    with: options,
    ...(machine === undefined ? {} : { machine: machine as unknown as CborValue }),
    ...(unverified === undefined ? {} : { unverified }),
    ...(bounded === undefined ? {} : { bounded }),
    digest: policyNamed(view, name, policies)?.digest ?? '',
  }))
}

import type { JobDocument, JobOutcome, JobPlan } from '../../actors/job/context.ts'
import { type Digest, digestOfBytes } from '../../actors/vocabulary/canonical/digest.ts'
import { namedBy } from '../../policies/resolve-policy.ts'
import type { Blob } from '../journal/journal.ts'
import type { StateView } from '../kernel/kernel-state.ts'
import { mapInBlob } from '../manifest/canonical-entries.ts'
import type { Entries, ManifestDocument } from '../manifest/manifest-document.ts'
import { compilePlan } from '../planner/compile-plan.ts'
import { digestsNeeded, digestsOfGroup } from '../planner/digests-needed.ts'
import type { Desired, Observed } from '../planner/observed.ts'
import { encodePlan } from '../planner/plan.ts'
import type { Compiled } from '../planner/planning.ts'
import { planRetry } from '../planner/plan-retry.ts'
import { like } from './documents-to-changes.ts'
import { BlobsNeeded, type Preparation } from './leader.ts'
import { groupNamed } from './group-named.ts'
import { observe } from './observe.ts'
import { refuseTooFar } from './refuse-too-far.ts'
import { refuseTooWide } from './refuse-too-wide.ts'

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
export interface Wish {
  readonly documents: readonly ManifestDocument[]
  readonly touched: readonly string[]
  readonly removed: readonly string[]
  /** Groups that the job made, or whose list of sets it changed, and that are declared already. */
  readonly relayered: readonly string[]
  /** Plain documents that the job declares or declared already. */
  readonly planned?: readonly JobDocument[] | undefined
  /** Groups that run an adopted bundle in place of a set that the job declares, also one that it leaves as it is. */
  readonly adopted?: readonly string[]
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
export function compileJob(preparation: Preparation, wish: Wish): CompiledJob {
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
  const { documents, touched, removed, relayered, planned, retry } = wish
  const desired: Desired = { documents, touched, removed, relayered, planned }
  const needed = retry === undefined ? digestsNeeded(desired, observed) : digestsOfGroup(retry, observed)
  const entriesOf = entriesIn(preparation, needed)
  const compiled =
    retry === undefined
      ? compilePlan(desired, observed, entriesOf)
      : planRetry(retry, observed, entriesOf, touched)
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

function within(observed: Observed, only: readonly string[] | undefined): Observed {
  if (only === undefined) return observed
  const held = new Set(only)
  const groups = Object.fromEntries(Object.entries(observed.groups).filter(([name]) => held.has(name)))
  return { ...observed, groups }
}

/** The entries behind digests. Throws `BlobsNeeded` with all of them that are not in memory. */
export function entriesIn({ blob }: Preparation, needed: readonly Digest[]): (digest: Digest) => Entries {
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

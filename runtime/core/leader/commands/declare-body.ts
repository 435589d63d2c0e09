import type { PolicyOptions } from '../../../../actors/domain/policy-options.ts'
import type { NodeLabels } from '../../../../actors/domain/node-labels.ts'
import { DOCUMENT_STATECHART } from '../../../../actors/document/statechart.ts'
import {
  type JobContext,
  type JobInput,
  type JobPlan,
  type OwnVersion,
  type Replan,
  WIDE_PLAN_GROUPS,
} from '../../../../actors/job/context.ts'
import type { DeploymentOperation } from '../../../../actors/deployment/context.ts'
import { type Address, documentAddress, configSetAddress } from '../../../../actors/domain/address.ts'
import { groupAddress } from '../../../../actors/domain/addresses.ts'
import type { CborValue } from '../../../../actors/domain/canonical/cbor-value.ts'
import type { Digest } from '../../../../actors/domain/canonical/digest.ts'
import type { StateConfig } from '../../../../actors/domain/statechart.ts'
import type { GroupPlan, ResolvedPolicy } from '../../../../actors/domain/group-plan.ts'
import { type Instruction, spawn, send } from '../../../../actors/domain/instruction.ts'
import type { Pin, Revision } from '../../../../actors/domain/revision.ts'
import { hasOwnership } from '../../governance/access.ts'
import { type ActorRecord, contextOf, isDone, isInState, contextAt } from '../../kernel/actor-record.ts'
import type { StateView } from '../../kernel/kernel-state.ts'
import type { Reference } from '../../manifest/references.ts'
import { declaredPolicy } from '../state-queries.ts'
import type { Idempotency } from './idempotency.ts'
import type { ManifestOrigin, Origin } from '../../../../actors/configset/statechart.ts'
import { type LayerEdit, type Layering, variantFields } from '../../../../actors/domain/layering.ts'
import type { GroupOrder } from '../../../../actors/domain/group-order.ts'
import type { GroupSettings } from '../../../../actors/group/settings.ts'

/**
 * A new version of one path, as the dispatcher prepared it. `base` is the head that it was derived from, or 0 for a
 * new path.
 */
export interface SetChange {
  readonly path: string
  readonly base: number
  /** Null deletes the path. */
  readonly declare: {
    readonly digest: Digest
    readonly versions: Digest
    readonly keys: number
    readonly sizeBytes: number
    readonly labels: Readonly<Record<string, string>>
    /** Since fold version 15. */
    readonly promotedFrom?: Origin
  } | null
}

/** The entries that a manifest submitted for a path. */
export interface ManifestRecord {
  readonly path: string
  readonly digest: Digest
  /** Omitted if it stays, and before fold version 34. */
  readonly origin?: ManifestOrigin
}

/** The action of a declaration that copies committed values from another path. */
export const PROMOTE_ACTION = 'config.promote'

/** The action of a declaration that restores an earlier version of a path. */
export const ROLLBACK_ACTION = 'config.rollback'

/** The action of a job that restores an earlier revision of a group. */
export const GROUP_ROLLBACK_ACTION = 'rollout.rollback'

/** The action of a declaration that restores the keys and layers that one job changed. */
export const UNDO_ACTION = 'job.undo'

/** The action that compiles a change request for review. It is never recorded. */
export const DRAFT_ACTION = 'request.draft'

/** The actions whose whole ConfigSets come from a user's manifests. Every other write is an edit. */
export const MANIFEST_ACTIONS: ReadonlySet<string> = new Set([
  'apply',
  DRAFT_ACTION,
  'request.publish',
  'request.break-glass',
])

/** The action of a declaration that reseals values without changing them. */
export const SEAL_ACTION = 'config.seal'

/** The action of a declaration that publishes a deployment's outputs. */
export const OUTPUTS_ACTION = 'deployment.outputs'

/** The action that removes the outputs of a deleted deployment. A schema cannot block it. */
export const WITHDRAW_ACTION = 'deployment.withdraw'

/** An operation (`order`) for the deployment at a path. */
export interface PlacedOrder {
  readonly path: string
  readonly order: DeploymentOperation
}

export type GroupChange = Readonly<GroupSettings> & {
  readonly name: string
  readonly namespace?: string
  readonly sets: readonly string[]
  readonly layering?: Layering
  readonly policy: string
  readonly labels: Readonly<Record<string, string>>
  readonly selector?: NodeLabels
}

export type PolicyChange = {
  readonly name: string
  readonly namespace?: string
  readonly uses: string
  readonly with: PolicyOptions
  readonly machine?: StateConfig
  readonly unverified?: string
  readonly bounded?: string
  readonly digest: string
  /** The options differ, although the digest is the same. A digest covers some defaults as their earlier values. */
  readonly hasOtherOptions?: true
}

/** Returns false if the policy is only reapplied, as CI pipelines do. */
export function changesPolicy(
  view: StateView,
  { name, namespace, digest, unverified, hasOtherOptions }: PolicyChange,
): boolean {
  if (hasOtherOptions) return true
  const before = declaredPolicy(view, name)
  if (before?.digest !== digest || before.namespace !== namespace) return true
  return hasOwnership(view) && before.unverified !== unverified
}

export interface AddedReference extends Reference {
  readonly from: Address
}

/** The caller's change requests that a pipeline's job or request replaces. Since fold version 31. */
export interface Withdrawals {
  readonly withdraws?: readonly string[]
  /** By request, a text that names its changed documents that the new files lack. */
  readonly omits?: Readonly<Record<string, string>>
}

export interface DeclareBody extends Withdrawals {
  readonly job: JobInput
  readonly sets: readonly SetChange[]
  /** The records that change, with or without a new version. Omitted if empty, and before fold version 27. */
  readonly manifests?: readonly ManifestRecord[]
  /** The groups whose edited layers change. Omitted if empty, and before fold version 34. */
  readonly layerEdits?: readonly { readonly group: string; readonly edits: readonly LayerEdit[] }[]
  readonly groups: readonly GroupChange[]
  readonly policies: readonly PolicyChange[]
  /** Omitted if the job adds none, and before fold version 12. */
  readonly references?: readonly AddedReference[]
  /** Plain documents of any kind. Omitted if empty, as in older journals. */
  readonly documents?: readonly DocumentChange[]
  /** Omitted if empty. */
  readonly orders?: readonly PlacedOrder[]
  /** Groups whose quarantines are lifted by an admin's retry. */
  readonly retry: readonly string[]
  readonly idempotency: Idempotency | null
  readonly action: string
  /**
   * Rejects the deletion of a path that a group lists, or of the only Namespace that governs a path. Omitted in a
   * forced deletion and in older journals.
   */
  readonly onlyUnused?: true
  /** Rolls back the rollouts in progress in the job's groups. If omitted, the job queues. */
  readonly supersede?: true
  /** The unfinished jobs whose changes this job undoes entirely. */
  readonly undone?: readonly string[]
  /** The unfinished jobs that continue without the values that this job replaces. */
  readonly replans?: readonly (Replan & { readonly job: string })[]
  /** The unfinished jobs that this job queues behind. Since fold version 20. */
  readonly ahead?: readonly { readonly job: string; readonly ownVersions: readonly OwnVersion[] }[]
  /** The unfinished jobs whose change a new group starts without, and then waits for. */
  readonly joins?: readonly { readonly job: string; readonly order: GroupOrder }[]
  /** The change request that this job publishes, and why. `force` is the admin's reason for bypassing approvals. */
  readonly request?: {
    readonly id: string
    readonly reason?: string
    readonly force?: string
    /** Marks the notifications. Set with `force` since fold version 31. */
    readonly isBreakGlass?: true
  }
}

/** A new version of one plain document. `base` is the head that it was derived from, or 0 for a new document. */
export interface DocumentChange {
  /** The kind as it appears in the address, such as `team`. */
  readonly kind: string
  readonly name: string
  readonly base: number
  /** Null deletes the document. */
  readonly declare: {
    readonly digest: Digest
    readonly namespace?: string
    readonly labels: Readonly<Record<string, string>>
    readonly spec: Readonly<Record<string, CborValue>>
  } | null
}

/** Returns the head version of a plain document, or 0 if it never existed. */
export function versionOf(view: StateView, address: Address<'document'>): number {
  return contextAt(view, address)?.head.version ?? 0
}

export function recordManifests({ manifests = [] }: Pick<DeclareBody, 'manifests'>): readonly Instruction[] {
  return manifests.map(({ path, ...record }) =>
    send(configSetAddress(path), { type: 'RECORD_MANIFEST', ...record }),
  )
}

export function declareDocument(
  view: StateView,
  { kind, name, declare }: DocumentChange,
  by: string,
  job: string,
): Instruction {
  const address = documentAddress(kind, name)
  if (declare === null) return send(address, { type: 'DELETE', by, job })
  const body = { ...declare, by, job }
  return view.get(address) === undefined
    ? spawn(address, { kind, name, ...body }, DOCUMENT_STATECHART)
    : send(address, { type: 'DECLARE', ...body })
}

/** A group's plan, with its policy and layers as indexes into the tables of `Packed`. */
type Row = readonly [
  group: string,
  base: Revision | null,
  digest: Digest,
  sizeBytes: number,
  policy: number,
  layers: readonly number[],
  varying?: Pick<
    GroupPlan,
    'layering' | 'variants' | 'firstWave' | 'isBatch' | 'carries' | 'isPaused' | 'lastPause'
  >,
]

interface Packed {
  readonly policies: readonly ResolvedPolicy[]
  readonly layers: readonly (readonly [path: string, pin: Pin])[]
  readonly rows: readonly Row[]
}

/** A plan as stored in a record. If `packed` is set, `groups` is empty. */
export interface RecordedPlan extends JobPlan {
  readonly packed?: Packed
}

/**
 * Packs a wide plan by storing each policy and pinned version once. Repeating them per group would reach the record
 * size limit several times sooner. A narrow plan stays unpacked for readability.
 */
export function packPlan(plan: JobPlan): RecordedPlan {
  if (plan.groups.length < WIDE_PLAN_GROUPS) return plan
  const policies = new InternTable<ResolvedPolicy>()
  const layers = new InternTable<Packed['layers'][number]>()
  const rows = plan.groups.map(({ group, base, digest, sizeBytes, policy, sets, pins, ...rest }): Row => {
    const places = sets.map(path => {
      const pin = required(pins[path])
      return layers.intern(`${pin.version} ${pin.digest} ${pin.plus?.join()} ${path}`, [path, pin])
    })
    const row = [
      group,
      base,
      digest,
      sizeBytes,
      policies.intern(`${policy.name} ${policy.digest}`, policy),
      places,
    ] as const
    const { isBatch, carries, isPaused, lastPause } = rest
    const varying = {
      ...variantFields(rest),
      ...(isBatch && { isBatch }),
      ...(carries && { carries }),
      ...(isPaused && { isPaused }),
      ...(lastPause && { lastPause }),
    }
    return Object.keys(varying).length === 0 ? row : [...row, varying]
  })
  return { ...plan, groups: [], packed: { policies: policies.items, layers: layers.items, rows } }
}

/** Reverses `packPlan`. Records before fold version 7 have no packed plans. */
export function unpackPlan({ packed, ...plan }: RecordedPlan): JobPlan {
  if (packed === undefined) return plan
  const groups = packed.rows.map(([group, base, digest, sizeBytes, policy, places, varying]): GroupPlan => {
    const layers = places.map(place => required(packed.layers[place]))
    const [sets, pins] = [layers.map(([path]) => path), Object.fromEntries(layers)]
    return {
      group,
      base,
      digest,
      sizeBytes,
      sets,
      pins,
      ...varying,
      policy: required(packed.policies[policy]),
    }
  })
  return { ...plan, groups }
}

/** Interns items by key, in insertion order. */
class InternTable<Item> {
  readonly items: Item[] = []
  readonly #indexes = new Map<string, number>()

  intern(key: string, item: Item): number {
    const place = this.#indexes.get(key) ?? this.items.push(item) - 1
    this.#indexes.set(key, place)
    return place
  }
}

function required<Item>(item: Item | undefined): Item {
  if (item === undefined) throw new TypeError('a plan names a pin or a policy that it does not hold')
  return item
}

/**
 * Returns the queued jobs that this job overwrites entirely, because it sets or removes every key that they name or
 * redeclares their paths in full. A job that also changes another key stays queued.
 */
export function replacedJobs(view: StateView, { job, sets }: DeclareBody): readonly ActorRecord<'job'>[] {
  const declared = new Set(sets.map(({ path }) => path))
  if (declared.size === 0) return []
  return view
    .list('job')
    .filter(record => !isDone(record) && !isInState(record, 'rolling') && !isInState(record, 'following'))
    .filter(record => isOverwrittenBy(contextOf(record), job, declared))
}

export function isOverwrittenBy(
  waiting: JobContext,
  job: Pick<JobInput, 'edits'>,
  declared: ReadonlySet<string>,
): boolean {
  const { kind, touched, relayered, documents = [], stacks, replaces } = waiting
  if (stacks !== undefined || replaces !== undefined) return false
  if (kind !== 'apply' || touched.length === 0 || relayered.length + documents.length > 0) return false
  return touched.every(path => declared.has(path) && isOverwritten(path, waiting, job))
}

function isOverwritten(path: string, before: JobContext, after: Pick<JobInput, 'edits'>): boolean {
  const keys = editedKeys(after, path)
  // A full document determines every key.
  if (keys === undefined) return true
  return editedKeys(before, path)?.every(key => keys.includes(key)) === true
}

/** Returns the keys of a path that a job edits, or undefined if the job declares the whole path. */
function editedKeys({ edits = [] }: Pick<JobInput, 'edits'>, path: string): readonly string[] | undefined {
  const edit = edits.find(one => one.path === path)
  return edit && [...edit.set, ...edit.remove]
}

/** Returns the named groups that have a rollout in progress. A superseding job rolls these back. */
export function rollingGroups(view: StateView, names: readonly string[]): readonly string[] {
  return names.filter(name => {
    const record = view.get(groupAddress(name))
    return record !== undefined && !isDone(record) && isInState(record, 'rolling')
  })
}

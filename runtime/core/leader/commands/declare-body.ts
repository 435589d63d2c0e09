import type { NodeLabels } from '../../../../actors/vocabulary/node-labels.ts'
import { DOCUMENT_CHART } from '../../../../actors/document/chart.ts'
import {
  type JobContext,
  type JobInput,
  type JobPlan,
  WIDE_PLAN_GROUPS,
} from '../../../../actors/job/context.ts'
import type { Order } from '../../../../actors/stack/context.ts'
import { type Address, documentAddress } from '../../../../actors/vocabulary/address.ts'
import { groupAddress } from '../../../../actors/vocabulary/addresses.ts'
import type { CborValue } from '../../../../actors/vocabulary/canonical/cbor-value.ts'
import type { Digest } from '../../../../actors/vocabulary/canonical/digest.ts'
import type { GroupPlan, ResolvedPolicy } from '../../../../actors/vocabulary/group-plan.ts'
import { type Instruction, spawn, tell } from '../../../../actors/vocabulary/instruction.ts'
import type { Pin, Revision } from '../../../../actors/vocabulary/revision.ts'
import { hasOwnership } from '../../governance/access.ts'
import { type ActorRecord, contextOf, isDone, isIn } from '../../kernel/actor-record.ts'
import type { StateView } from '../../kernel/kernel-state.ts'
import type { Reference } from '../../manifest/references.ts'
import { declaredPolicy } from '../lookups.ts'
import type { Idempotency } from './idempotency.ts'

/**
 * One path's new version, as the dispatcher prepared it. `base` is the head it was made from; 0: there was
 * none.
 */
export interface SetChange {
  readonly path: string
  readonly base: number
  /** Null deletes the path. */
  readonly declare: {
    readonly digest: string
    readonly versions: string
    readonly keys: number
    readonly sizeBytes: number
    readonly labels: Readonly<Record<string, string>>
  } | null
}

/** The action of a declaration that brings back what a path had before. */
export const ROLLBACK_ACTION = 'config.rollback'

/** The action under which a request is compiled for review. It is never recorded. */
export const DRAFT_ACTION = 'request.draft'

/** The action of a declaration that seals values anew, and changes none. */
export const SEAL_ACTION = 'config.seal'

/** The action of the declaration by which a deployment gives out its outputs. */
export const OUTPUTS_ACTION = 'deployment.outputs'

/** The action by which a deployment that is gone takes its outputs back: no schema can keep them there. */
export const WITHDRAW_ACTION = 'deployment.withdraw'

/** An order for the deployment at a path. */
export interface PlacedOrder {
  readonly path: string
  readonly order: Order
}

export type GroupChange = {
  readonly name: string
  readonly namespace?: string
  readonly sets: readonly string[]
  readonly policy: string
  readonly labels: Readonly<Record<string, string>>
  readonly absentAfter?: string
  readonly processes?: readonly string[]
  readonly selector?: NodeLabels
}

export type PolicyChange = {
  readonly name: string
  readonly namespace?: string
  readonly uses: string
  readonly with: Readonly<Record<string, CborValue>>
  readonly machine?: CborValue
  readonly unverified?: string
  readonly bounded?: string
  readonly digest: string
}

/** A pipeline that repeats its manifests changes no policy. */
export function changesPolicy(
  view: StateView,
  { name, namespace, digest, unverified }: PolicyChange,
): boolean {
  const before = declaredPolicy(view, name)
  if (before?.digest !== digest || before.namespace !== namespace) return true
  return hasOwnership(view) && before.unverified !== unverified
}

export interface AddedReference extends Reference {
  readonly from: Address
}

export interface DeclareBody {
  readonly job: JobInput
  readonly sets: readonly SetChange[]
  readonly groups: readonly GroupChange[]
  readonly policies: readonly PolicyChange[]
  /** Left out where the job adds none, and before fold version 12. */
  readonly references?: readonly AddedReference[]
  /** Plain documents of any kind; left out where there are none, as in journals from before there were any. */
  readonly documents?: readonly DocumentChange[]
  /** Left out where there are none. */
  readonly orders?: readonly PlacedOrder[]
  /** Groups whose quarantines an admin's retry lifts. */
  readonly retry: readonly string[]
  readonly idempotency: Idempotency | null
  readonly action: string
  /**
   * Refuse to delete a path that a group lists, and a namespace that alone holds somewhere. Left out where somebody
   * insists, as in journals from before.
   */
  readonly onlyUnused?: true
  /** Take back what is under way in the groups of the job. Left out where it waits for its turn. */
  readonly supersede?: true
  /** The request that this publishes, and why. `force`: why its admin does not wait for approvals. */
  readonly request?: { readonly id: string; readonly reason?: string; readonly force?: string }
}

/** The new version of one plain document. `base` is the head that it was made from; 0: there was none. */
export interface DocumentChange {
  /** As its address has it: `team`. */
  readonly kind: string
  readonly name: string
  readonly base: number
  /** Null deletes it. */
  readonly declare: {
    readonly digest: Digest
    readonly namespace?: string
    readonly labels: Readonly<Record<string, string>>
    readonly spec: Readonly<Record<string, CborValue>>
  } | null
}

/** The newest version of a plain document; 0 when it never was. */
export function versionOf(view: StateView, address: Address<'document'>): number {
  const record = view.get(address)
  return record === undefined ? 0 : contextOf(record).head.version
}

export function declareDocument(
  view: StateView,
  { kind, name, declare }: DocumentChange,
  by: string,
  job: string,
): Instruction {
  const address = documentAddress(kind, name)
  if (declare === null) return tell(address, { type: 'DELETE', by, job })
  const body = { ...declare, by, job }
  return view.get(address) === undefined
    ? spawn(address, { kind, name, ...body }, DOCUMENT_CHART)
    : tell(address, { type: 'DECLARE', ...body })
}

/** A group's plan in which its policy and its layers are places in the tables of `Packed`. */
type Row = readonly [
  group: string,
  base: Revision | null,
  digest: Digest,
  sizeBytes: number,
  policy: number,
  layers: readonly number[],
]

interface Packed {
  readonly policies: readonly ResolvedPolicy[]
  readonly layers: readonly (readonly [path: string, pin: Pin])[]
  readonly rows: readonly Row[]
}

/** A plan as a record holds it. Where it is `packed`, its `groups` are empty. */
export interface RecordedPlan extends JobPlan {
  readonly packed?: Packed
}

/**
 * A wide plan with each policy and each pinned version written once. Repeated for every group, they would fill a record
 * several times sooner. A narrow plan stays as people can read it.
 */
export function packPlan(plan: JobPlan): RecordedPlan {
  if (plan.groups.length < WIDE_PLAN_GROUPS) return plan
  const policies = new Table<ResolvedPolicy>()
  const layers = new Table<Packed['layers'][number]>()
  const rows = plan.groups.map(({ group, base, digest, sizeBytes, policy, sets, pins }): Row => {
    const places = sets.map(path => {
      const pin = found(pins[path])
      return layers.placeOf(`${pin.version} ${path}`, [path, pin])
    })
    return [group, base, digest, sizeBytes, policies.placeOf(policy.name, policy), places]
  })
  return { ...plan, groups: [], packed: { policies: policies.items, layers: layers.items, rows } }
}

/** Undoes `packPlan`. Records before fold version 7 hold no packed plan. */
export function unpackPlan({ packed, ...plan }: RecordedPlan): JobPlan {
  if (packed === undefined) return plan
  const groups = packed.rows.map(([group, base, digest, sizeBytes, policy, places]): GroupPlan => {
    const layers = places.map(place => found(packed.layers[place]))
    const [sets, pins] = [layers.map(([path]) => path), Object.fromEntries(layers)]
    return { group, base, digest, sizeBytes, sets, pins, policy: found(packed.policies[policy]) }
  })
  return { ...plan, groups }
}

/** Items in the order in which their keys were first seen. */
class Table<Item> {
  readonly items: Item[] = []
  readonly #places = new Map<string, number>()

  placeOf(key: string, item: Item): number {
    const place = this.#places.get(key) ?? this.items.push(item) - 1
    this.#places.set(key, place)
    return place
  }
}

function found<Item>(item: Item | undefined): Item {
  if (item === undefined) throw new TypeError('a plan names a pin or a policy that it does not hold')
  return item
}

/**
 * Jobs that wait, and of which nothing is left once this one has declared its values: it sets or removes every key that
 * they name, or says all of their paths anew. One that brings another key as well goes on with that.
 */
export function replacedJobs(view: StateView, { job, sets }: DeclareBody): readonly ActorRecord<'job'>[] {
  const declared = new Set(sets.map(({ path }) => path))
  if (declared.size === 0) return []
  return view.list('job').filter(record => {
    if (isDone(record) || isIn(record, 'rolling')) return false
    const waiting = contextOf(record)
    const { kind, touched, relayered, documents = [], stacks } = waiting
    if (stacks !== undefined) return false
    if (kind !== 'apply' || touched.length === 0 || relayered.length + documents.length > 0) return false
    return touched.every(path => declared.has(path) && isSaidAnew(path, waiting, job))
  })
}

function isSaidAnew(path: string, before: JobContext, after: JobInput): boolean {
  const keys = keysNamed(after, path)
  // A whole document says what becomes of every key.
  if (keys === undefined) return true
  return keysNamed(before, path)?.every(key => keys.includes(key)) === true
}

/** The keys of a path that a job names; undefined when it declares all of the path. */
function keysNamed({ edits = [] }: Pick<JobInput, 'edits'>, path: string): readonly string[] | undefined {
  const edit = edits.find(one => one.path === path)
  return edit && [...edit.set, ...edit.remove]
}

/** Those of these groups in which something is being rolled out: a job that supersedes it takes that back. */
export function rollingGroups(view: StateView, names: readonly string[]): readonly string[] {
  return names.filter(name => {
    const record = view.get(groupAddress(name))
    return record !== undefined && !isDone(record) && isIn(record, 'rolling')
  })
}

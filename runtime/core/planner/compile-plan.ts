import type { ResolvedPolicy } from '../../../actors/vocabulary/group-plan.ts'
import { resolvePolicy } from '../../../policies/resolve-policy.ts'
import { KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import { hintFor } from '../manifest/nearest-name.ts'
import type { Pin } from '../../../actors/vocabulary/revision.ts'
import {
  concernedGroups,
  type DeclaredGroup,
  type DeclaredHeads,
  declareGroups,
  declareHeads,
} from './declared.ts'
import {
  type Desired,
  type EntriesOf,
  type Head,
  NO_ENTRIES_DIGEST,
  NOTHING,
  type Observed,
  type ObservedGroup,
  observedGroup,
  observedIn,
  type PinVector,
} from './observed.ts'
import { type Compiled, finishPlan, type GroupMove } from './planning.ts'
import { compareText } from './compare-text.ts'
import type { HeldPin } from './plan.ts'

/**
 * Compiles a job: (desired, observed, entries) → plan. Pure: reads nothing else, and the order of documents,
 * paths and keys in its input does not matter.
 *
 * A group takes part when the job makes it, changes its list of sets, or touches one of its paths. Its revision
 * advances exactly when its vector (the order of its sets and the version of each) moves, also when the
 * resolved bytes stay the same: what is pinned is what the next job starts from. Otherwise it is listed as
 * unchanged. A changed policy alone moves nothing; it governs the next rollout. Before its first commit a group
 * has nothing to hold on to: all its sets are pinned at their heads.
 *
 * Throws `KONOR_PLAN_SET_UNKNOWN`, `KONOR_PLAN_POLICY_UNKNOWN`, `KONOR_BUNDLE_KEYS`,
 * `KONOR_BUNDLE_BYTES`, `KONOR_PLAN_ENTRIES_MISSING`.
 */
export function compilePlan(desired: Desired, observed: Observed, entriesOf: EntriesOf): Compiled {
  const heads = declareHeads(desired, observed)
  const declared = declareGroups(desired, observed)
  const policies = policiesAfter(desired, observed)
  for (const [name, { policy }] of declared) policyRef(name, policy, policies)
  const moves: GroupMove[] = []
  const unchanged: string[] = []
  for (const name of concernedGroups(declared, observed, heads)) {
    const move = moveOf(name, declared.get(name), observedIn(observed, name), heads, policies)
    if (isSettled(move)) unchanged.push(name)
    else moves.push(move)
  }
  return finishPlan({
    kind: 'apply',
    heads: heads.planned,
    documents: desired.planned ?? [],
    moves,
    unchanged,
    entriesOf: digest => heads.entries.get(digest) ?? entriesOf(digest),
  })
}

function policiesAfter(desired: Desired, observed: Observed): Map<string, ResolvedPolicy> {
  const policies = new Map(Object.entries(observed.policies))
  const documents = desired.documents.filter(document => document.kind === 'Policy')
  const named = (name: string) => documents.find(one => one.name === name) ?? observed.policies[name]
  for (const document of documents) {
    const resolved = resolvePolicy(document, named)
    if (resolved !== undefined) policies.set(document.name, resolved)
  }
  return policies
}

function moveOf(
  group: string,
  declared: DeclaredGroup | undefined,
  observed: ObservedGroup | undefined,
  heads: DeclaredHeads,
  policies: ReadonlyMap<string, ResolvedPolicy>,
): GroupMove {
  const committed = observed?.committed ?? null
  const advanced = advancePins({
    group,
    declared: declared?.sets ?? observed?.sets ?? [],
    relayered: committed === null || declared?.relayered === true,
    current: committed ?? NOTHING,
    touched: heads.touched,
    headOf: heads.headOf,
    standingOf: heads.standingOf,
  })
  const policy = policyRef(group, declared?.policy ?? observed?.policy ?? '', policies)
  return { ...advanced, group, observed, policy }
}

/** Whether the group already committed this vector. */
function isSettled(move: GroupMove): boolean {
  const committed = move.observed?.committed ?? null
  return committed !== null && committed.isAdopted !== true && sameVector(move, committed)
}

/**
 * Plans the release of held pins of one group, and of no other: the declared sets in `paths`, or all, go to their
 * heads. `KONOR_PLAN_NOTHING_HELD` when the group already committed exactly that;
 * `KONOR_PLAN_GROUP_UNKNOWN`, `KONOR_PLAN_SET_UNKNOWN`.
 */
export function planRetry(
  group: string,
  observed: Observed,
  entriesOf: EntriesOf,
  paths: readonly string[] = [],
): Compiled {
  const found = observedGroup(group, observed)
  const { sets, committed } = found
  const isAll = paths.length === 0 || sets.every(path => paths.includes(path))
  const advanced = advancePins({
    group,
    declared: sets,
    // Of all sets nothing that stands now is kept: neither an order, nor one that a rollback kept in or out.
    relayered: isAll,
    current: committed ?? NOTHING,
    touched: new Set(isAll ? sets : paths),
    headOf: path => observed.heads[path],
    standingOf: path => observed.heads[path],
  })
  if (committed !== null && committed.isAdopted !== true && sameVector(advanced, committed)) {
    const message = `Group ${group} has no held path to retry: it already runs the latest version of each path`
    throw new KonorError('KONOR_PLAN_NOTHING_HELD', message, {
      details: { group, revision: committed.revision },
    })
  }
  const policy = policyRef(group, found.policy, new Map(Object.entries(observed.policies)))
  return finishPlan({
    kind: 'retry',
    heads: [],
    moves: [{ ...advanced, group, observed: found, policy }],
    unchanged: [],
    entriesOf,
  })
}

/**
 * The policy that a group names, as a plan pins it. `KONOR_PLAN_POLICY_UNKNOWN` when there is none of that
 * name.
 */
function policyRef(
  group: string,
  name: string,
  policies: ReadonlyMap<string, ResolvedPolicy>,
): ResolvedPolicy {
  const found = policies.get(name)
  if (found !== undefined) return found
  const hint = hintFor(name, [...policies.keys()].sort())
  const message = `Group ${group} refers to policy ${name}, which does not exist${hint}`
  throw new KonorError('KONOR_PLAN_POLICY_UNKNOWN', message, { details: { group, policy: name } })
}

export interface Advance {
  readonly group: string
  /** The declared sets after this job. */
  readonly declared: readonly string[]
  /** Whether this job makes the group or changes its list of sets. */
  readonly relayered: boolean
  /** What the group stands on. */
  readonly current: PinVector
  readonly touched: ReadonlySet<string>
  headOf(path: string): Head | undefined
  /** Its head, or what runs where that was taken back and the job does not name the path. */
  standingOf(path: string): Head | undefined
}

export interface Advanced extends PinVector {
  readonly touched: readonly string[]
  readonly held: readonly HeldPin[]
}

/**
 * The vector of a group after a job. The law: a job moves only what it names.
 *
 * - A touched path is pinned at its head; every other pin stays where it is, also behind its head (`held`): a
 *   rolled-back poison does not return with the next unrelated edit.
 * - A job that changes the group's list of sets takes that list as it is: its order, a set without a pin at its
 *   head (or at what runs, where the head was taken back), and nothing that is not on it. Any other job leaves list
 *   and order as they run, also where a rollback keeps a declared set out, or an undeclared one in.
 */
function advancePins(advance: Advance): Advanced {
  const { declared, relayered, current, touched } = advance
  const sets = relayered ? declared : presentOrder(advance)
  const pins: Record<string, Pin> = {}
  for (const path of sets) {
    const pinned = touched.has(path) ? undefined : current.pins[path]
    pins[path] = pinned ?? newPin(advance, path)
  }
  const involved = [...new Set([...declared, ...current.sets])].sort(compareText)
  const isFree = (path: string): boolean =>
    touched.has(path) || (relayered && Object.hasOwn(pins, path) !== Object.hasOwn(current.pins, path))
  return { sets, pins, touched: involved.filter(isFree), held: heldOf(advance, involved, pins) }
}

/** The order that runs; a declared set that a touch brings in takes its declared place. */
function presentOrder({ declared, current, touched }: Advance): string[] {
  const order = current.sets.filter(path => declared.includes(path) || !touched.has(path))
  for (const path of declared) {
    if (!touched.has(path) || order.includes(path)) continue
    const nearest = declared.slice(0, declared.indexOf(path)).findLast(earlier => order.includes(earlier))
    order.splice(nearest === undefined ? 0 : order.indexOf(nearest) + 1, 0, path)
  }
  return order
}

function newPin({ group, current, standingOf }: Advance, path: string): Pin {
  const head = standingOf(path)
  // A removed path may stay layered, without entries; it cannot be layered anew.
  const isNew = !Object.hasOwn(current.pins, path)
  if (head === undefined || (isNew && 'tombstone' in head)) {
    const message = `Group ${group} refers to ${path}, which does not exist: declare it in the same apply, or correct the path`
    throw new KonorError('KONOR_PLAN_SET_UNKNOWN', message, { details: { group, path } })
  }
  return { version: head.version, digest: 'tombstone' in head ? NO_ENTRIES_DIGEST : head.digest }
}

function heldOf(
  { declared, headOf }: Advance,
  involved: readonly string[],
  pins: Readonly<Record<string, Pin>>,
): HeldPin[] {
  const held: HeldPin[] = []
  for (const path of involved) {
    const head = headOf(path)
    const pinned = pins[path]?.version ?? null
    const concerns = pinned !== null || declared.includes(path)
    if (concerns && head !== undefined && head.version !== pinned)
      held.push({ path, pinned, head: head.version })
  }
  return held
}

/** Whether two vectors are the same: order and every pin. */
function sameVector(left: PinVector, right: PinVector): boolean {
  if (left.sets.length !== right.sets.length) return false
  return left.sets.every((path, index) => {
    const a = left.pins[path]
    const b = right.pins[path]
    return path === right.sets[index] && a?.version === b?.version && a?.digest === b?.digest
  })
}

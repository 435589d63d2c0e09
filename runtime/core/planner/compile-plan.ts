import { RECOMMENDED_POLICY } from '../../../actors/domain/policy-presets.ts'
import type { ResolvedPolicy } from '../../../actors/domain/group-plan.ts'
import { inOneWave, resolvePolicy } from '../../../policies/resolve-policy.ts'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { didYouMean } from '../manifest/nearest-name.ts'
import type { Pin } from '../../../actors/domain/revision.ts'
import {
  affectedGroups,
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
  EMPTY_VECTOR,
  type Observed,
  type ObservedGroup,
  observedGroup,
  observedIn,
  type PinVector,
} from './observed.ts'
import { type Compiled, finishPlan, type GroupMove, GROUPS_PER_SLICE } from './planning.ts'
import { compareText } from './compare-text.ts'
import type { HeldPin } from './plan.ts'
import {
  type Layering,
  type Override,
  layeringField,
  isSameLayering,
} from '../../../actors/domain/layering.ts'
import { type Digest, digestOf } from '../../../actors/domain/canonical/digest.ts'
import { runAtOnce, type Sliced, sliceSize } from '../kernel/slices.ts'

/**
 * Compiles a job into a plan. It is a pure function of its arguments, and the order of documents, paths and keys does
 * not matter.
 *
 * The plan includes a group if the job creates it, changes its ConfigSet list or touches one of its paths. The group
 * gets a new revision if and only if its pin vector (the order and versions of its ConfigSets) changes. This holds
 * even if the bundle is identical, because the next job starts from the pins. Otherwise the group is listed as
 * unchanged. A policy change causes no revision and applies to the next rollout. Before a group's first commit, all
 * its ConfigSets are pinned at their heads, or at the running version if a head was rolled back.
 *
 * Throws `KONOR_PLAN_SET_UNKNOWN`, `KONOR_PLAN_POLICY_UNKNOWN`, `KONOR_BUNDLE_KEYS`, `KONOR_BUNDLE_BYTES` or
 * `KONOR_PLAN_ENTRIES_MISSING`.
 */
export function compilePlan(desired: Desired, observed: Observed, entriesOf: EntriesOf): Compiled {
  return runAtOnce(compilePlanSliced(desired, observed, entriesOf))
}

export function* compilePlanSliced(
  desired: Desired,
  observed: Observed,
  entriesOf: EntriesOf,
): Sliced<Compiled> {
  const heads = declareHeads(desired, observed)
  const declared = declareGroups(desired, observed)
  const policies = policiesAfter(desired, observed)
  for (const [name, { policy }] of declared) policyRef(name, policy, policies)
  const moves: GroupMove[] = []
  const unchanged: string[] = []
  for (const name of affectedGroups(declared, observed, heads)) {
    const move = moveOf(name, declared.get(name), observedIn(observed, name), { ...desired, heads, policies })
    const isChanged = !isSettled(move)
    if (desired.needsRevision?.(name, move, isChanged) ?? isChanged) moves.push(move)
    else unchanged.push(name)
    if ((moves.length + unchanged.length) % sliceSize(GROUPS_PER_SLICE, observed) === 0) yield
  }
  return yield* finishPlan({
    kind: 'apply',
    sliceSizeMax: observed.sliceSizeMax,
    heads: heads.planned,
    documents: desired.planned ?? [],
    moves,
    unchanged,
    entriesOf: digest => heads.entries.get(digest) ?? entriesOf(digest),
    seals: observed.seals,
  })
}

function policiesAfter(desired: Desired, observed: Observed): Map<string, ResolvedPolicy> {
  const policies = new Map(Object.entries(observed.policies))
  const documents = desired.documents.filter(document => document.kind === 'Policy')
  const policyNamed = (name: string) => documents.find(one => one.name === name) ?? observed.policies[name]
  for (const document of documents) {
    const resolved = resolvePolicy(document, policyNamed)
    if (resolved !== undefined) policies.set(document.name, resolved)
  }
  return policies
}

interface MoveRules extends Pick<Desired, 'pinFor' | 'firstPinFor' | 'policyFor'> {
  readonly heads: DeclaredHeads
  readonly policies: ReadonlyMap<string, ResolvedPolicy>
}

function moveOf(
  group: string,
  declared: DeclaredGroup | undefined,
  observed: ObservedGroup | undefined,
  { heads, policies, pinFor, firstPinFor, policyFor }: MoveRules,
): GroupMove {
  const committed = observed?.committed ?? null
  const advanced = advancePins({
    group,
    declared: declared?.sets ?? observed?.sets ?? [],
    layering: (declared ?? observed)?.layering,
    relayered: committed === null || declared?.relayered === true,
    current: committed ?? EMPTY_VECTOR,
    touched: heads.touched,
    headOf: heads.headOf,
    baseVersionOf: heads.baseVersionOf,
    pinFor,
    firstPinFor,
  })
  const own = policyRef(group, declared?.policy ?? observed?.policy ?? '', policies)
  // No process starts without values, so later waves would only keep a new service down.
  const policy = committed === null ? inOneWave(own) : own
  return { ...advanced, group, observed, policy: policyFor?.(policy) ?? policy }
}

/** Returns whether the group has already committed this vector. */
function isSettled(move: GroupMove): boolean {
  const committed = move.observed?.committed ?? null
  return committed !== null && committed.isAdopted !== true && sameVector(move, committed)
}

/**
 * Plans a retry for one group, which advances its held `paths` (by default, all) to their heads. Throws
 * `KONOR_PLAN_NOTHING_HELD` if the group has already committed that vector. Also throws `KONOR_PLAN_GROUP_UNKNOWN` or
 * `KONOR_PLAN_SET_UNKNOWN`.
 */
export function planRetry(
  group: string,
  observed: Observed,
  entriesOf: EntriesOf,
  paths: readonly string[] = [],
  { pinFor, policyFor }: Pick<Desired, 'pinFor' | 'policyFor'> = {},
): Compiled {
  const found = observedGroup(group, observed)
  const { sets, committed } = found
  const isAll = paths.length === 0 || sets.every(path => paths.includes(path))
  const advanced = advancePins({
    group,
    declared: sets,
    layering: found.layering,
    // A full retry resets the list and order to the declaration, including ConfigSets that a rollback added or
    // removed.
    relayered: isAll,
    current: committed ?? EMPTY_VECTOR,
    touched: new Set(isAll ? sets : paths),
    headOf: path => observed.heads[path],
    baseVersionOf: path => observed.heads[path],
    pinFor,
  })
  if (committed !== null && committed.isAdopted !== true && sameVector(advanced, committed)) {
    const message = `Group ${group} has no held path to retry: it already runs the latest version of each path`
    throw new KonorError('KONOR_PLAN_NOTHING_HELD', message, {
      details: { group, revision: committed.revision },
    })
  }
  const policy = policyRef(group, found.policy, new Map(Object.entries(observed.policies)))
  return runAtOnce(
    finishPlan({
      kind: 'retry',
      heads: [],
      moves: [{ ...advanced, group, observed: found, policy: policyFor?.(policy) ?? policy }],
      unchanged: [],
      entriesOf,
      seals: observed.seals,
    }),
  )
}

/** Returns a group's resolved policy, or throws `KONOR_PLAN_POLICY_UNKNOWN`. */
function policyRef(
  group: string,
  name: string,
  policies: ReadonlyMap<string, ResolvedPolicy>,
): ResolvedPolicy {
  const found = policies.get(name)
  if (found !== undefined) return found
  const hint = didYouMean(name, [...policies.keys()].sort())
  const message = `Group ${group} refers to policy ${name}, which does not exist${hint}. The recommended built-in policy is ${RECOMMENDED_POLICY}`
  throw new KonorError('KONOR_PLAN_POLICY_UNKNOWN', message, { details: { group, policy: name } })
}

interface PinAdvance extends Pick<Desired, 'pinFor' | 'firstPinFor'> {
  readonly group: string
  /** The declared ConfigSets after this job. */
  readonly declared: readonly string[]
  readonly layering: Layering | undefined
  /** Whether this job creates the group or changes its layers. */
  readonly relayered: boolean
  /** The group's committed vector. */
  readonly current: PinVector
  readonly touched: ReadonlySet<string>
  headOf(path: string): Head | undefined
  /** Returns the path's head, or the running version if the head was rolled back and the job does not name the path. */
  baseVersionOf(path: string): Head | undefined
}

interface AdvancedPins extends PinVector {
  readonly touched: readonly string[]
  readonly held: readonly HeldPin[]
}

/**
 * Computes a group's vector after a job. The invariant is that a job changes only the paths that it names.
 *
 * - A touched path is pinned at its head, or at the part of it that `pinFor` allows. Other pins stay, even behind
 *   their heads (`held`), so that an unrelated edit does not reintroduce a rolled-back value.
 * - A job that changes the ConfigSet list applies exactly that list and order. A new ConfigSet is pinned at its head,
 *   or
 *   at the running version if the head was rolled back.
 * - Any other job keeps the running list and order, even if a rollback made them differ from the declaration.
 */
function advancePins(advance: PinAdvance): AdvancedPins {
  const { declared, relayered, current, touched } = advance
  const { pinFor = (_, __, ___, head) => head, firstPinFor = (_, __, head) => head } = advance
  const sets = relayered ? declared : runningOrder(advance)
  const pins: Record<string, Pin> = {}
  for (const path of sets) {
    const running = current.pins[path]
    if (running === undefined) pins[path] = firstPinFor(advance.group, path, newPin(advance, path))
    else if (!touched.has(path)) pins[path] = running
    else pins[path] = pinFor(advance.group, path, running, newPin(advance, path))
  }
  const involved = [...new Set([...declared, ...current.sets])].sort(compareText)
  const isFree = (path: string): boolean =>
    touched.has(path) || (relayered && Object.hasOwn(pins, path) !== Object.hasOwn(current.pins, path))
  const layering = relayered ? advance.layering : runningLayering(advance)
  return { sets, layering, pins, touched: involved.filter(isFree), held: heldOf(advance, involved, pins) }
}

/** Returns the running order, with each newly touched ConfigSet inserted at its declared position. */
function runningOrder({ declared, current, touched }: PinAdvance): string[] {
  const order = current.sets.filter(path => declared.includes(path) || !touched.has(path))
  for (const path of declared) {
    if (!touched.has(path) || order.includes(path)) continue
    const nearest = declared.slice(0, declared.indexOf(path)).findLast(earlier => order.includes(earlier))
    order.splice(nearest === undefined ? 0 : order.indexOf(nearest) + 1, 0, path)
  }
  return order
}

/**
 * Returns the running rules, except that a touched path applies to the nodes that it is declared for. After a
 * rollback, an edit of an override must not reach all nodes.
 */
function runningLayering({ layering, current, touched }: PinAdvance): Layering | undefined {
  const [declared, running] = [layering?.overrides ?? [], current.layering?.overrides ?? []]
  const of = (all: readonly Override[], path: string): Digest =>
    digestOf(all.filter(({ set }) => set === path))
  const moves = ({ set }: Override): boolean => touched.has(set) && of(declared, set) !== of(running, set)
  const overrides = [...running.filter(one => !moves(one)), ...declared.filter(moves)]
  const labelsOf = (running.length > 0 ? current.layering : layering)?.labelsOf
  return layeringField({ merge: current.layering?.merge, overrides, labelsOf }).layering
}

function newPin({ group, current, baseVersionOf }: PinAdvance, path: string): Pin {
  const head = baseVersionOf(path)
  // A deleted path may stay in a group, without entries, but cannot be added to one.
  const isNew = !Object.hasOwn(current.pins, path)
  if (head === undefined || (isNew && 'tombstone' in head)) {
    const message = `Group ${group} refers to ${path}, which does not exist: declare it in the same apply, or correct the path`
    throw new KonorError('KONOR_PLAN_SET_UNKNOWN', message, { details: { group, path } })
  }
  return { version: head.version, digest: 'tombstone' in head ? NO_ENTRIES_DIGEST : head.digest }
}

function heldOf(
  { declared, headOf }: PinAdvance,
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

function sameVector(left: PinVector, right: PinVector): boolean {
  if (!isSameLayering(left, right)) return false
  return left.sets.every(path => {
    const a = left.pins[path]
    const b = right.pins[path]
    return a?.version === b?.version && a?.digest === b?.digest && a?.plus?.join() === b?.plus?.join()
  })
}

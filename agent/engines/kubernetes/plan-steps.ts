import type { PlanNote } from '../../../actors/domain/engine-plan.ts'
import type { Planning } from './cluster-engine.ts'
import type { LiveObjects } from './cluster.ts'
import { dependentsText, destroyStep, type Owner, type Step, diffSteps } from './compare.ts'
import { blockingConflicts, type ContestedObject } from './field-managers.ts'
import { addressOf, failure, idOf, type KubeObject, listText, ttlOf } from './objects.ts'
import { type Conflict, conflictsText } from './api-errors.ts'
import {
  bytesOf,
  claimsOf,
  deletesClaims,
  type Expansion,
  expansionOf,
  requestOf,
  templatesOf,
} from './volume-claims.ts'
import { POLL_MS_MAX } from './apply-progress.ts'

export const REQUESTED = 'requested with --replace'
/** Deleting one of these also deletes objects that the plan would not create again. */
const CONTAINER_KINDS = ['Namespace', 'CustomResourceDefinition']

/** The desired objects of an operation and the state to compare them with. */
export interface Comparison {
  readonly owner: Owner
  readonly wanted: readonly KubeObject[]
  readonly live: LiveObjects
  /** The objects as the previous operation applied them. */
  readonly previous: readonly KubeObject[]
  /** The inputs are the same as in the last apply, so every difference is drift. */
  readonly isRepair: boolean
  /** The apply creates every missing object, including a Job that already ran, as `helm upgrade` does. */
  readonly rerunsJobs?: boolean
  /** Addresses of objects to delete and create again. */
  readonly replace: readonly string[]
}

export interface PlannedSteps {
  readonly steps: readonly Step[]
  readonly notes: readonly PlanNote[]
  readonly contested?: readonly ContestedObject[]
  readonly expansions?: readonly Expansion[]
}

/** Plans the steps that create or update the desired objects. */
export async function planSteps(planning: Planning, comparison: Comparison): Promise<PlannedSteps> {
  const { owner, wanted, live, replace } = comparison
  refuseReplacements(comparison)
  const found = await diffSteps(planning.cluster, owner, wanted, live)
  const parts: PlannedSteps[] = []
  for (const object of wanted) {
    const [id, step] = [idOf(object), found.steps.find(one => one.object === object)]
    const [before, conflicts] = [live.get(id), found.conflicts.get(id)]
    const isRequested = replace.includes(addressOf(object, owner.home))
    if (isRequested && before !== undefined) {
      const why = REQUESTED + dependentsText(before)
      const replacement: Step = { action: 'replace', object, uid: before.metadata.uid, why }
      parts.push(await planClaims(planning, comparison, replacement, false))
    } else if (step?.action === 'add' && ttlOf(object) !== undefined)
      parts.push(planExpiringJob(planning, comparison, step, isRequested))
    else if (step !== undefined && step.action !== 'change')
      parts.push(await planClaims(planning, comparison, step, true))
    else if (conflicts !== undefined)
      parts.push(await planConflicts(planning, comparison, object, step, conflicts))
    else if (step !== undefined) parts.push({ steps: [step], notes: [] })
    else if (comparison.rerunsJobs === true && ttlOf(object) !== undefined) {
      const warning = 'runs again if its ttlSecondsAfterFinished expires before the upgrade'
      parts.push({ steps: [], notes: [planNote('warning', addressOf(object, owner.home), warning)] })
    }
  }
  return mergePlans(...parts)
}

/** The steps that delete these live objects, with a note for each volume claim that stays. */
export async function planDeletions(
  { cluster }: Planning,
  { home }: Owner,
  live: readonly KubeObject[],
  why: string,
): Promise<PlannedSteps> {
  const notes: PlanNote[] = []
  for (const object of live.filter(one => !deletesClaims(one) && !isInNamespaceOf(one, live)))
    for (const { claim } of (await claimsOf(cluster, object)) ?? [])
      notes.push(
        planNote('forget', addressOf(claim, home), 'is kept: a StatefulSet retains its volume claims'),
      )
  return { steps: live.map(one => destroyStep(one, why)), notes }
}

/** Whether the namespace of the object is one of `others`. */
export function isInNamespaceOf({ metadata }: KubeObject, others: readonly KubeObject[]): boolean {
  return others.some(one => one.kind === 'Namespace' && one.metadata.name === metadata.namespace)
}

export function mergePlans(...parts: readonly PlannedSteps[]): Required<PlannedSteps> {
  return {
    steps: parts.flatMap(({ steps }) => steps),
    notes: parts.flatMap(({ notes }) => notes),
    contested: parts.flatMap(({ contested = [] }) => contested),
    expansions: parts.flatMap(({ expansions = [] }) => expansions),
  }
}

/** `predicate` continues a sentence whose subject is the address. */
export function planNote(kind: PlanNote['kind'], address: string, predicate: string): PlanNote {
  return { kind, address, text: `${address} ${predicate}` }
}

function refuseReplacements({ owner, wanted, replace }: Comparison): void {
  const addresses = wanted.map(one => addressOf(one, owner.home))
  for (const address of replace) {
    const kind = wanted[addresses.indexOf(address)]?.kind
    if (kind === undefined) {
      const detail = `Its objects are: ${listText(addresses)}`
      throw failure({ summary: `--replace ${address}: the deployment has no such object`, detail })
    }
    if (CONTAINER_KINDS.includes(kind))
      throw failure({ summary: `--replace ${address}: replacing a ${kind} would delete other objects` })
  }
}

/** Kubernetes deletes a finished Job after its `ttlSecondsAfterFinished`. That is not drift. */
function planExpiringJob(
  { state }: Planning,
  { owner, previous, rerunsJobs }: Comparison,
  step: Step,
  isRequested: boolean,
): PlannedSteps {
  const { object } = step
  const hasFinished =
    previous.some(one => JSON.stringify(one) === JSON.stringify(object)) &&
    !(state.unfinishedJobs ?? []).includes(idOf(object))
  if (hasFinished && !isRequested && rerunsJobs !== true) return { steps: [], notes: [] }
  const mayBeMissed = (ttlOf(object) ?? 0) * 1_000 < 2 * POLL_MS_MAX
  const warning = 'has a very short ttlSecondsAfterFinished: a failure of this Job may go unnoticed'
  return {
    steps: [hasFinished ? { ...step, why: 'this finished Job runs again' } : step],
    notes: mayBeMissed ? [planNote('warning', addressOf(object, owner.home), warning)] : [],
  }
}

async function planConflicts(
  { cluster, engineContext }: Planning,
  { owner, previous, isRepair }: Comparison,
  object: KubeObject,
  step: Step | undefined,
  conflicts: readonly Conflict[],
): Promise<PlannedSteps> {
  const fieldsOf = (some: readonly Conflict[]): readonly string[] => some.flatMap(({ fields }) => fields)
  // With no step, the values differ only in notation, such as 0.5 and 500m.
  if (step === undefined)
    return { steps: [], notes: [], contested: [{ object, forced: fieldsOf(conflicts) }] }
  const contested = { object, previous: previous.find(one => idOf(one) === idOf(object)), forced: [] }
  const blocking = await blockingConflicts(cluster, owner, contested, conflicts)
  if (blocking.length === 0) return { steps: [step], notes: [], contested: [contested] }
  const isForced = isRepair || engineContext.flags.forceConflicts === true
  const why = conflictsText(blocking)
  const warning = isForced
    ? `has a change by another field manager that the apply overwrites: ${why}`
    : `has a conflict, so the apply fails unless you deploy with --force-conflicts: ${why}`
  return {
    steps: [{ ...step, why }],
    notes: [planNote('warning', addressOf(object, owner.home), warning)],
    contested: [{ ...contested, forced: isForced ? fieldsOf(blocking) : [] }],
  }
}

/** Plans a step that creates an object. For a StatefulSet, the existing claims must match the new templates. */
async function planClaims(
  planning: Planning,
  { owner, live }: Comparison,
  step: Step,
  mayKeepPods: boolean,
): Promise<PlannedSteps> {
  const { cluster } = planning
  const before = live.get(idOf(step.object))
  const keepsPods = mayKeepPods && before && (await changesOnlyClaims(planning, owner, step.object, before))
  const why = 'its volumeClaimTemplates cannot be changed in place; its pods and claims are kept'
  const steps = [keepsPods === true ? { ...step, why, keepsDependents: true } : step]
  if (keepsPods !== true && before !== undefined && deletesClaims(before)) return { steps, notes: [] }
  const claims = await claimsOf(cluster, step.object)
  if (claims === undefined) {
    const warning = 'reuses its volume claims unchanged: the runner is not allowed to list claims'
    return { steps, notes: before ? [planNote('warning', addressOf(before, owner.home), warning)] : [] }
  }
  const expansions: Expansion[] = []
  const notes: PlanNote[] = []
  for (const one of claims) {
    const expansion = await expansionOf(cluster, owner.home, one, before)
    if (expansion !== undefined) expansions.push(expansion)
    const warning = `keeps its size of ${requestOf(one.claim)}: a volume cannot shrink`
    if (bytesOf(requestOf(one.claim)) > bytesOf(requestOf(one.template)))
      notes.push(planNote('warning', addressOf(one.claim, owner.home), warning))
  }
  return { steps, notes, expansions }
}

/** Whether the claim templates, with unchanged names, are all that prevents an in-place update of the StatefulSet. */
async function changesOnlyClaims(
  { cluster }: Planning,
  { manager }: Owner,
  object: KubeObject,
  before: KubeObject,
): Promise<boolean> {
  const namesOf = (set: KubeObject): string => String(templatesOf(set).map(one => one.metadata?.name))
  if (namesOf(before) === '' || namesOf(before) !== namesOf(object)) return false
  if (before.metadata.deletionTimestamp !== undefined) return false
  const spec = { ...object.spec, volumeClaimTemplates: templatesOf(before) }
  return (await cluster.dryRun([{ ...object, spec }], manager, true)).code === 0
}

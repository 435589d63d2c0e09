// The documents with which an undo restores selectors and policies.

import type { GroupContext } from '../../../../../actors/group/context.ts'
import type { JobContext } from '../../../../../actors/job/context.ts'
import { kindOf, pathAfterKind } from '../../../../../actors/domain/address.ts'
import { isKonorError } from '../../../../../actors/domain/errors/konor-error.ts'
import type { Layered } from '../../../../../actors/domain/layering.ts'
import { builtInPolicies } from '../../../../../policies/built-in.ts'
import { ownerField } from '../../../governance/access.ts'
import type { StateView } from '../../../kernel/kernel-state.ts'
import type { GroupDocument, PolicyDocument } from '../../../manifest/manifest-document.ts'
import { addedReferences } from '../checks/added-references.ts'
import { authorizeCommand } from '../../commands/authorize.ts'
import type { DeclareBody } from '../../commands/declare-body.ts'
import { whyMoveRefused, whySelectorRefused } from '../../commands/selectors.ts'
import { declaredPolicies } from '../plan/compile-job.ts'
import { declaredGroups, isDeclared } from '../versions/documents-to-changes.ts'
import { type EarlierSpec, earlierSpecsOf, overwrittenBy } from '../versions/earlier-specs.ts'
import { declareInput } from '../../input-of.ts'
import type { JobRequest, Preparation, Prepared } from '../../preparation.ts'
import { plainJob } from '../plan/job-input.ts'
import { movesOf, specOfSelector } from '../../selection.ts'
import { declaredPolicy, groupNamed } from '../../state-queries.ts'
import { settingsOf } from '../../../../../actors/group/settings.ts'

type SpecDocument = GroupDocument | PolicyDocument

/** Why a part stays. `denied` is an input that the fold denies and audits. */
interface Obstacle {
  readonly reason: string
  readonly denied?: Prepared['input']
}

const ORIGIN = { file: 'request', line: 1 }
const SUBJECTS = { selectors: 'the selector of group', choices: 'the policy of group', policies: 'policy' }

export function specText({ of, name }: EarlierSpec): string {
  return `${SUBJECTS[of]} ${name}`
}

/**
 * A part that cannot be restored stays, because it must not keep the job's values running.
 *
 * @param relayered The groups whose layers the undo restores. `documents` includes them.
 */
export function restoredSpecs(
  preparation: Preparation,
  request: JobRequest,
  job: JobContext,
  relayered: readonly GroupDocument[],
) {
  const { view } = preparation
  const groups = new Map(relayered.map(one => [one.name, one]))
  const undo = { ...plainJob(request, 'apply', [], []), undoes: job.id, relayered: [...groups.keys()] }
  const policies: PolicyDocument[] = []
  const restored: EarlierSpec[] = []
  const obstacles: Obstacle[] = []
  for (const spec of earlierSpecsOf(preparation, job)) {
    const document = documentWith(view, job, spec, groups.get(spec.name))
    if (document === undefined || !overwrittenBy(view, document).some(({ of }) => of === spec.of)) continue
    const obstacle = obstacleTo(preparation, request, undo, document)
    if (obstacle !== undefined) {
      obstacles.push({ ...obstacle, reason: `${specText(spec)} is not restored: ${obstacle.reason}` })
      continue
    }
    restored.push(spec)
    if (document.kind === 'Group') groups.set(spec.name, document)
    else policies.push(document)
  }
  return { documents: [...groups.values(), ...policies], restored, obstacles }
}

/** Returns a group's current declaration, with these layers. */
export function groupDocument(group: GroupContext, { sets, layering }: Layered = group): GroupDocument {
  const { name, labels, policy, selector } = group
  return {
    kind: 'Group',
    origin: ORIGIN,
    name,
    labels,
    policy,
    sets,
    ...(layering && { layering }),
    ...ownerField(group),
    ...settingsOf(group),
    ...specOfSelector(selector),
  }
}

/** Returns undefined if the group or policy was deleted after the job. */
function documentWith(
  view: StateView,
  job: JobContext,
  spec: EarlierSpec,
  base: GroupDocument | undefined,
): SpecDocument | undefined {
  const { name } = spec
  if (spec.of === 'policies') {
    const policy = declaredPolicy(view, name)
    if (policy === undefined || (policy.createdSeq ?? 0) > job.createdSeq) return undefined
    return { kind: 'Policy', origin: ORIGIN, name, labels: {}, ...ownerField(policy), ...spec.definition }
  }
  const group = groupNamed(view, name)
  if (group === undefined || (group.createdSeq ?? 0) > job.createdSeq) return undefined
  const current = base ?? groupDocument(group)
  if (spec.of === 'choices') return { ...current, policy: spec.policy }
  const { nodes: _, nodesOf: __, ...rest } = current
  return { ...rest, ...specOfSelector(spec.selector ?? undefined) }
}

function obstacleTo(
  preparation: Preparation,
  request: JobRequest,
  job: DeclareBody['job'],
  document: SpecDocument,
): Obstacle | undefined {
  const { view } = preparation
  const references = addedReferences(view, [document])
  const missing = references.find(
    ({ to }) =>
      kindOf(to) !== 'configset' &&
      !isDeclared(view, to) &&
      !(kindOf(to) === 'policy' && builtInPolicies.has(pathAfterKind(to))),
  )
  if (missing !== undefined) return { reason: `${missing.to} no longer exists` }
  try {
    const body = {
      job,
      references,
      groups: declaredGroups([document]),
      policies: declaredPolicies(preparation, [document]),
    }
    const input = declareInput(request, body)
    const denial = authorizeCommand(preparation, input)
    if (denial !== undefined) return { reason: denial.message, denied: input }
    const moves = movesOf(view, body.groups)
    const refusal = whySelectorRefused(view, body, moves) ?? whyMoveRefused(view, moves, job)
    return refusal && { reason: refusal.message }
  } catch (thrown) {
    // The earlier `then` may form a cycle by now.
    if (isKonorError(thrown, 'KONOR_PLAN_POLICY_UNKNOWN')) return { reason: thrown.message }
    throw thrown
  }
}

import type { CohortSelection } from '../../actors/domain/cohort.ts'
import { timeOf } from './change-history.ts'
import { asViolations, type Evidence, type ReadRecord, type Violation } from './evidence.ts'
import { hasLabels, reachOf } from './policy-terms.ts'
import { hasWaves, optionMs, RolloutHistory, type Step, stepName } from './rollout-history.ts'
import { violatedRules, isAscending, type Rules } from './rules.ts'
import { desiredStateIn, type WireEntry } from './wire-history.ts'

/** Guarantee 20: agents get the policy's timeouts and bake, and a wave gets the nodes that it names. */
export function deliveredOptions(evidence: Evidence): Violation[] {
  const history = new RolloutHistory(evidence)
  return asViolations(20, [
    ...evidence.wire.flatMap(entry => wrongOptions(history, entry)).slice(0, 1),
    ...evidence.records.flatMap(read => wrongSelections(history, read)),
  ])
}

function wrongOptions(history: RolloutHistory, { t, isSent, body, atMs, to }: WireEntry): string[] {
  if (t !== 'desire' || !isSent) return []
  const { group, candidate, retry } = desiredStateIn(body)
  // A message may be sent just after a hand-over, so the options of any policy so far are valid.
  const steps = history.steps.filter(
    one => one.group.name === group && one.revision === candidate?.revision && one.from.atMs <= atMs,
  )
  const step = steps.at(-1)
  if (!candidate || step === undefined) return []
  const { prepareTimeoutMs, applyTimeoutMs, bake } = candidate
  const isRetry = history
    .ofType('audit')
    .some(
      ({ data }) =>
        data['action'] === 'rollout.retry' &&
        data['actor'] !== 'system' &&
        Object(data['detail']).job === step.start.job,
    )
  return violatedRules(`${to}, which was offered ${stepName(step)} ${timeOf(atMs)},`, {
    'lifts its quarantine for a retry': !isRetry || retry > 0 || history.ofType('group.deleted').length > 0,
    "has the policy's timeouts": steps.some(
      one =>
        prepareTimeoutMs === optionMs(one, 'prepareTimeout', 30_000) &&
        applyTimeoutMs === optionMs(one, 'applyTimeout', 60_000),
    ),
    "has the policy's bake and crash limit": steps.some(one =>
      bake === undefined
        ? !hasWaves(one.policy)
        : bake.bakeMs === optionMs(one, 'bake', bake.bakeMs) &&
          bake.maxRestarts === (one.policy.with.maxRestarts ?? 1),
    ),
  })
}

function wrongSelections(history: RolloutHistory, { inputs, record, atMs }: ReadRecord): string[] {
  return inputs.flatMap(({ route, body }) => {
    if (route !== 'effect') return []
    const [, group, revision, asked] = /^rollout\/(.+)\/(\d+)#cohort\.(\d+)$/.exec(String(body['key'])) ?? []
    const step = history.stepAt(group ?? '', record.seq - 1)
    if (step?.revision !== Number(revision) || step.wave === 0 || step.from.seq > Number(asked)) return []
    if (Object(body['event']).type !== 'CHOSEN')
      return `${stepName(step)} failed to select nodes ${timeOf(atMs)}`
    const selection = body['event'] as unknown as CohortSelection
    return violatedRules(
      `${stepName(step)}, which selected nodes ${timeOf(atMs)},`,
      selectionRules(history, step, selection, atMs),
    )
  })
}

function selectionRules(
  history: RolloutHistory,
  step: Step,
  { members, controls, wanted, awaited, awaitsAffected, dropped }: CohortSelection,
  atMs: number,
): Rules {
  if (members === null) return {}
  // The nodes of an override can go offline after the wave has selected others.
  if (awaitsAffected)
    return { 'waits for affected nodes only with overrides': step.group.overrides !== undefined }
  if (awaited !== undefined) return { 'has no nodes while it waits for lost ones': members.length === 0 }
  const always = {
    'lists its nodes in order': isAscending(members),
    'keeps the candidate from its control nodes': controls.every(node => !members.includes(node)),
    'has control nodes only as a canary': step.policy.uses === 'canary' || controls.length === 0,
  }
  // A large selection lists only its new members.
  if (dropped !== undefined) return always
  if (!history.isSteady(step.group.name, { fromMs: step.start.atMs, toMs: atMs })) return always
  const reach = reachOf(step)
  const excusable = history.excusableNodes(step)
  const readers = history.readersOf(step)
  const nodes = history.evidence.topology.nodes.filter(({ name }) => readers.includes(name))
  const isCovered = (node: (typeof nodes)[number]): boolean => {
    if (typeof reach !== 'object' || 'step' in reach || 'each' in reach) return true
    if (excusable.includes(node.name)) return true
    const where = 'where' in reach ? reach.where : { [reach.perLabel]: node.labels?.[reach.perLabel] ?? '' }
    const peers = reach.count === undefined ? [node] : nodes.filter(one => hasLabels(one, where))
    return !hasLabels(node, where) || peers.some(({ name }) => members.includes(name))
  }
  const { control } = step.policy.with
  const mayControl = (name: string): boolean =>
    typeof control !== 'object' ||
    (history.hasPlannedLabels(atMs) &&
      nodes.some(one => one.name === name && hasLabels(one, 'where' in control ? control.where : {})))
  return {
    ...always,
    'has as many nodes as it wants': members.length >= wanted,
    'has a control node with a process, if one is left':
      step.policy.uses !== 'canary' ||
      readers.filter(mayControl).every(node => members.includes(node) || excusable.includes(node)) ||
      controls.some(node => readers.includes(node)),
    'covers the labels that it names':
      step.earlier !== undefined || !history.hasPlannedLabels(atMs) || nodes.every(isCovered),
  }
}

import type { CohortSelection } from '../../actors/domain/cohort.ts'
import { timeOf } from './change-history.ts'
import { asViolations, type Evidence, type ReadRecord, type Violation } from './evidence.ts'
import { reachOf } from './policy-terms.ts'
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
  const isOlder = history.evidence.topology.nodes.some(one => one.name === to && one.isOlder)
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
    "has the policy's bake and crash limit":
      isOlder ||
      steps.some(one =>
        bake === undefined
          ? !hasWaves(one.policy)
          : bake.bakeMs === optionMs(one, 'bake', bake.bakeMs) &&
            bake.maxRestarts === (one.policy.with['maxRestarts'] ?? 1),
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
  { members, controls, wanted, awaited }: CohortSelection,
  atMs: number,
): Rules {
  if (members === null) return {}
  if (awaited !== undefined) return { 'has no nodes while it waits for lost ones': members.length === 0 }
  const always = {
    'lists its nodes in order': isAscending(members),
    'keeps the candidate from its control nodes': controls.every(node => !members.includes(node)),
    'has control nodes only as a canary': step.policy.uses === 'canary' || controls.length === 0,
  }
  if (!history.isSteady(step.group.name, { fromMs: step.start.atMs, toMs: atMs })) return always
  const reach = reachOf(step)
  const readers = history.readersOf(step)
  const nodes = history.evidence.topology.nodes.filter(({ name }) => readers.includes(name))
  const isCovered = ({ name, labels }: (typeof nodes)[number]): boolean => {
    if (typeof reach !== 'object') return true
    if ('where' in reach) return labels?.['region'] !== reach.where.region || members.includes(name)
    return nodes.some(one => members.includes(one.name) && one.labels?.['region'] === labels?.['region'])
  }
  return {
    ...always,
    'has as many nodes as it wants': members.length >= wanted,
    'has a control node with a process, if one is left':
      step.policy.uses !== 'canary' ||
      readers.every(node => members.includes(node)) ||
      controls.some(node => readers.includes(node)),
    'covers the labels that it names':
      step.earlier !== undefined ||
      history.evidence.topology.nodes.some(one => one.laterLabels) ||
      // A removed node rejoins without its labels.
      history.ofType('node.removed').some(one => one.atMs <= atMs) ||
      nodes.every(isCovered),
  }
}

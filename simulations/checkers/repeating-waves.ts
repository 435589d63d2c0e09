import { type EachWave, isEachWave, isRepeating, type StepWave } from '../../actors/domain/cohort.ts'
import type { NodePlan } from '../cluster/topology.ts'
import { PROMPT_MS, timeOf } from './change-history.ts'
import { asViolations, type Evidence, type Violation } from './evidence.ts'
import { hasLabels, nodesIn } from './policy-terms.ts'
import { RolloutHistory, stepName } from './rollout-history.ts'
import { type Rules, violatedRules } from './rules.ts'

/**
 * Guarantee 20: a repetition adds one label value in name order, or one step of the matching nodes. No later wave
 * starts and nothing commits while a matching node remains.
 */
export function repeatingWaves(evidence: Evidence): Violation[] {
  const history = new RolloutHistory(evidence)
  const problems = history.steps.flatMap(step => {
    const { group, policy, start, from, to, toMs } = step
    const wave = policy.with.waves?.slice(0, step.wave).find(isRepeating)
    const isSettled = toMs - from.atMs > PROMPT_MS && step.pauses.length === 0
    if (wave === undefined || !isSettled || !history.hasPlannedLabels(toMs)) return []
    if (
      !history.isSteady(group.name, { fromMs: start.atMs, toMs }) ||
      history.excusableNodes(step).length > 0
    )
      return []
    const members = history.membersAt(group.name, from.seq)
    const nodes = evidence.topology.nodes.filter(({ name }) => members.includes(name))
    const [before, after] = [history.offeredIn({ ...step, toMs: from.atMs }), history.offeredIn(step)]
    const pool = nodes.filter(node =>
      isEachWave(wave) ? node.labels?.[wave.each] : hasLabels(node, wave.where),
    )
    const added = nodes.filter(({ name }) => after.has(name) && !before.has(name))
    const left = pool.filter(({ name }) => !after.has(name))
    if (pool.every(({ name }) => before.has(name))) return []
    return violatedRules(`${stepName(step)}, which began ${timeOf(from.atMs)},`, {
      'adds matching nodes, and no others': added.length > 0 && added.every(node => pool.includes(node)),
      'commits only if no matching node remains': to?.type !== 'group.committed' || left.length === 0,
      ...sizeRules(wave, pool.length, added, left),
    })
  })
  return asViolations(20, problems)
}

function sizeRules(
  wave: EachWave | StepWave,
  total: number,
  added: readonly NodePlan[],
  left: readonly NodePlan[],
): Rules {
  if (isEachWave(wave)) {
    const valueOf = ({ labels }: NodePlan): string => labels?.[wave.each] ?? ''
    return {
      'adds one value of its label': new Set(added.map(valueOf)).size === 1,
      'leaves only later values': left.every(one => added.every(node => valueOf(node) < valueOf(one))),
    }
  }
  const size = nodesIn(wave.step, total)
  return { 'adds one step': added.length === size || (added.length < size && left.length === 0) }
}

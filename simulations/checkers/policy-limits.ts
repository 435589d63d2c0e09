import { PROMPT_MS, timeOf } from './change-history.ts'
import { asViolations, type Evidence, type Violation } from './evidence.ts'
import {
  calendarOpensAt,
  failsAt,
  hasLabels,
  isLastWave,
  isRestWave,
  needsPromotion,
  nodesIn,
  reachOf,
  toleratedIn,
} from './policy-terms.ts'
import {
  hasWaves,
  isAdvance,
  isPausedAt,
  optionMs,
  RolloutHistory,
  type Step,
  stepName,
} from './rollout-history.ts'
import { CLOCK_TOLERANCE } from './soak-history.ts'

/**
 * Guarantee 20: a change goes no further than its policy allows. A wave reaches no more nodes than it names. Nothing
 * advances past the failure budget, a failed check, a pause, a closed calendar or a missing promotion.
 */
export function policyLimits(evidence: Evidence): Violation[] {
  const history = new RolloutHistory(evidence)
  const checks = [tooManyNodes, ignoredFailureBudget, ignoredChecks, ignoredGates, ignoredPause]
  const problems = history.steps.flatMap(step =>
    checks.flatMap(check => check(history, step) ?? []).map(problem => `${stepName(step)} ${problem}`),
  )
  return asViolations(20, problems)
}

function tooManyNodes(history: RolloutHistory, step: Step): string | undefined {
  const { group, start, toMs } = step
  // Before a group's first commit, no node has values to keep.
  if (history.commitBefore(group.name, start.seq) === undefined) return undefined
  if (!history.hasStableNodes(group.name, { fromMs: start.atMs, toMs })) return undefined
  const ran = history.reactionsIn(step).filter(({ phase }) => phase !== 'prepare')
  const { size } = new Set(ran.map(({ node }) => node))
  // Another node replaces one whose process is down, or that is excused.
  const unsteady = history.unsteadyNodes(group.name, { fromMs: start.atMs, toMs })
  const replaced = new Set([...unsteady, ...history.excusableNodes(step)]).size
  const allowed = allowedNodeCount(history, step) + replaced
  return size > allowed ? `ran on ${size} nodes ${timeOf(toMs)}, but may reach only ${allowed}` : undefined
}

/** Returns the highest number of nodes with processes that may run the candidate during a step. */
function allowedNodeCount(history: RolloutHistory, step: Step | undefined): number {
  if (step === undefined) return 0
  const before = allowedNodeCount(history, step.earlier)
  if (!hasWaves(step.policy)) return step.policy.uses === 'eventual' ? Infinity : before
  const reach = reachOf(step)
  // With overrides, a wave gains a node whose values change.
  const witness = step.group.overrides === undefined ? 0 : 1
  if (typeof reach === 'number') return Math.max(before, reach) + witness
  if (typeof reach === 'string') {
    const shares = history.readerPoolsOf(step).reduce((sum, pool) => sum + nodesIn(reach, pool.length), 0)
    return Math.max(before, shares) + witness
  }
  if ('step' in reach) return before + Number(reach.step)
  // A count by label also covers nodes without a process, and a relabelled node may have had either label.
  const nodes = history.evidence.topology.nodes.flatMap(({ labels = {}, laterLabels }) => [
    labels,
    ...(laterLabels ? [laterLabels] : []),
  ])
  const pools =
    'perLabel' in reach
      ? [...Map.groupBy(nodes, labels => labels[reach.perLabel] ?? '').values()]
      : [nodes.filter(labels => 'where' in reach && hasLabels({ labels }, reach.where))]
  const count = ('count' in reach && reach.count) || '100%'
  return pools.reduce((sum, { length }) => sum + nodesIn(count, length), before + witness)
}

/** More failed nodes than the policy tolerates must end the rollout at once, unless it is paused. */
function ignoredFailureBudget(history: RolloutHistory, step: Step): string | undefined {
  const { group, start, from, to, toMs } = step
  if (!history.hasStableNodes(group.name, { fromMs: start.atMs, toMs })) return undefined
  const failures = new Map<string, number>()
  for (const reaction of history.reactionsIn(step)) {
    const atMs = failsAt(step, reaction)
    if (atMs !== undefined && !failures.has(reaction.node)) failures.set(reaction.node, atMs)
  }
  const tolerated = toleratedIn(history, step)
  const exceededMs = [...failures.values()].toSorted((a, b) => a - b)[Math.max(0, tolerated)]
  if (exceededMs === undefined) return undefined
  const exceeds = `had ${failures.size} failed nodes and tolerates ${tolerated}`
  const isSteady = history.isSteady(group.name, { fromMs: start.atMs, toMs })
  if (isSteady && isAdvance(to) && exceededMs <= toMs && !history.isRequested(to))
    return `${exceeds}, but advanced ${timeOf(toMs)}`
  const dueMs = Math.max(exceededMs, from.atMs) + PROMPT_MS
  const isLate = toMs > dueMs && !step.pauses.some(({ atMs }) => atMs <= dueMs)
  return isLate && (isSteady || step.policy.uses !== 'eventual')
    ? `${exceeds}, but still ran ${timeOf(dueMs)}`
    : undefined
}

/** A high error rate and a missing measurement both prevent an advance, unless a user promotes the rollout. */
function ignoredChecks(history: RolloutHistory, step: Step): string | undefined {
  const { to, policy } = step
  if (isRestWave(step) || step.isSkipped) return undefined
  const reactions = history.reactionsIn(step).filter(({ phase }) => phase !== 'prepare')
  if (
    policy.with.checks === undefined ||
    !isAdvance(to) ||
    reactions.length === 0 ||
    isPromoted(history, step)
  )
    return undefined
  const bakedMs = step.from.atMs + optionMs(step, 'bake', 0) * CLOCK_TOLERANCE
  const check = `policy-run/${step.group.name}/${step.revision}#check.`
  const isChecked = history.evidence.records.some(
    ({ atMs, inputs }) =>
      atMs >= bakedMs && atMs <= to.atMs && inputs.some(({ body }) => String(body['key']).startsWith(check)),
  )
  if (!isChecked && !history.hasFaults(0, to.atMs))
    return `advanced ${timeOf(to.atMs)} without a check at the end of its bake`
  // A boundary drill sets its own limits.
  if (history.evidence.boundaryRuns.length > 0) return undefined
  const behaviour = ['errors', 'mute'].find(one => reactions.every(reaction => reaction.behaviour === one))
  return behaviour && `advanced ${timeOf(to.atMs)}, although its processes had the behaviour ${behaviour}`
}

function ignoredGates(history: RolloutHistory, step: Step): string | undefined {
  const { group, from, to, toMs } = step
  if (!isAdvance(to) || isPromoted(history, step) || history.membersAt(group.name, from.seq).length === 0)
    return undefined
  if (step.isSkipped) return undefined
  if (needsPromotion(step)) return `advanced ${timeOf(toMs)} without a promotion`
  // A fault may have moved central's clock.
  if (history.hasFaults(0, toMs)) return undefined
  if (calendarOpensAt(step, toMs - PROMPT_MS) > toMs + PROMPT_MS)
    return `advanced ${timeOf(toMs)}, while its calendar was closed`
  const previous = history.commitBefore(group.name, from.seq)
  // A revision that committed while the group had no node does not count.
  const before = history.steps.find(one => one.group === group && one.revision === previous?.revision)
  const beganMs = before && history.offeredIn({ ...before, toMs }).size > 0 ? before.toMs : -Infinity
  const isTooSoon = toMs - beganMs < optionMs(step, 'every', 0) * CLOCK_TOLERANCE
  return isTooSoon ? `advanced ${timeOf(toMs)}, too soon after the previous rollout` : undefined
}

/** A promoted last wave commits only when its nodes have applied the candidate. */
function isPromoted(history: RolloutHistory, step: Step): boolean {
  const { group, from, to } = step
  const first = isLastWave(step) ? from.seq + 1 : (to?.seq ?? Infinity)
  return history
    .ofType('audit')
    .some(
      one =>
        one.seq >= first &&
        one.seq <= (to?.seq ?? 0) &&
        history.isRequested({ ...one, group: group.name }, 'promote'),
    )
}

function ignoredPause(history: RolloutHistory, step: Step): string | undefined {
  const { to, toMs, pauses } = step
  if (isAdvance(to) && pauses.at(-1)?.type === 'rollout.paused')
    return `advanced ${timeOf(toMs)} while it was paused`
  const reactions = history.reactionsIn(step).filter(({ phase }) => phase === 'prepare')
  const late = reactions.find(
    ({ node, atMs }) =>
      isPausedAt(step, atMs) &&
      isPausedAt(step, atMs - PROMPT_MS) &&
      !history.offeredIn({ ...step, toMs: atMs - PROMPT_MS }).has(node) &&
      !history.hasFaults(step.start.atMs, atMs),
  )
  return late && `reached ${late.node} ${timeOf(late.atMs)} while it was paused`
}

// Judges the effective options of a group's policy. Central cannot interpret those of a custom statechart.

import { durationMs } from '../../../../actors/domain/duration.ts'
import { failureBudgetOf, type ResolvedPolicy } from '../../../../actors/domain/group-plan.ts'
import { unmatchedWaves } from '../../../../policies/forecast-waves.ts'
import { listsOf } from '../../../../policies/kit/expected-waves.ts'
import type { ProcessReport } from '../../../../actors/domain/report.ts'
import type { GroupCode } from '../../../core/contract/protection-codes.ts'
import { maxNodesOf } from '../../../core/leader/prepare/checks/job-limits.ts'
import { declaredPolicy, groupNamed } from '../../../core/leader/state-queries.ts'
import { countedNodesOf } from '../../../core/leader/waves/wave-outlook.ts'
import { hasEmptyStart, stagesBaking, stagesOf } from './forecast-rollout.ts'
import { type GroupFacts, type GroupRule, nodesText, type Verdict } from './group-facts.ts'
import { SYMPTOM_LASTS_MS } from '../../../monitoring/checks/requests/symptom.ts'

const BAKE_MS_MIN = 1_000
/** Only central's timer bakes the nodes of an earlier canary, and an agent reports a crash up to a second late. */
const LATER_BAKE_MS_MIN = 2_000
/** Failed requests need this long for a rollback. */
const SHORT_BAKE_MS = 30_000

export const POLICY_RULES = {
  'no-waves': facts => {
    const { policy, online, isUpstream, isCustom } = facts
    if (isCustom) return undefined
    const [first] = stagesOf(facts).flatMap(listsOf)
    if (first === undefined)
      return failure(facts, `${policy.name} sends a change to all nodes at once, and waits for no crash`)
    const [wave] = first.waves
    const hasAll = wave === '100%' || (typeof wave === 'number' && wave >= online.length)
    if (!hasAll || online.length < 2 || isUpstream) return undefined
    const text = `the first wave of ${policy.name} has all nodes, so a bad change reaches all users`
    return { level: 'warn', text, fix: `policy: ${facts.preset}` }
  },

  'short-bake': facts => {
    if (stagesOf(facts).length === 0 || hasEmptyStart(facts)) return undefined
    const baking = stagesBaking(
      facts,
      nodesWith(facts, () => true),
    )
    const [longest] = baking.toSorted((one, other) => bakeMsOf(other) - bakeMsOf(one))
    if (longest === undefined)
      return failure(
        facts,
        `the waves of ${facts.policy.name} bake no node with a process, so a crash stops nothing`,
      )
    if (bakeMsOf(longest) >= SHORT_BAKE_MS) {
      const [judge] = requestJudgesOf(facts).toSorted((one, other) => bakeMsOf(other) - bakeMsOf(one))
      if (judge === undefined || bakeMsOf(judge) >= SYMPTOM_LASTS_MS) return undefined
      const text = `a bake of ${judge.options.bake} can end before slow answers or stopped work show, which takes three minutes`
      return { ...warning(facts, judge, text, 'bake: 5m'), level: 'note' }
    }
    const text = `a bake of ${longest.options.bake} can end before a process crashes or its requests fail`
    const [first] = stagesOf(facts)
    const catchesCrash = baking.some(
      one => bakeMsOf(one) >= (one === first ? BAKE_MS_MIN : LATER_BAKE_MS_MIN),
    )
    return catchesCrash ? warning(facts, longest, text, 'bake: 5m') : failure(facts, text)
  },

  'requests-ignored': facts => {
    const [judges, { name }] = [requestJudgesOf(facts), facts.policy]
    const result = 'so it commits a change that fails every request'
    const last = facts.chain.at(-1) ?? facts.policy
    const option = 'waves' in last.options && optionLine(facts, last, 'watchRequests: true')
    const other = option ? `. To keep the other options of ${last.name}, remove its watchRequests: false` : ''
    if (judges.length === 0) return failure(facts, `${name} watches no requests, ${result}${other}`)
    if (facts.isCustom || hasEmptyStart(facts)) return undefined
    const counting = nodesWith(
      facts,
      ({ requests }) => requests !== 'uncounted' && requests !== 'unsupported',
    )
    return stagesBaking(facts, counting).some(stage => judges.includes(stage))
      ? undefined
      : failure(facts, `${name} watches no wave with a node that counts requests, ${result}`)
  },

  // No budget lets a value that crashes every process commit, because a wave also needs finished bakes.
  'large-budget': facts => {
    const [stage] = stagesOf(facts).toSorted((one, other) => budgetShareOf(one) - budgetShareOf(other))
    if (stage === undefined || budgetShareOf(stage) <= 50) return undefined
    const text = `the failure budget of ${stage.name} lets a change crash ${budgetShareOf(stage)}% of the nodes without a rollback`
    return warning(facts, stage, text, 'failureBudget: 5%')
  },

  'max-nodes': facts => {
    const { view, group, policy } = facts
    const [max, nodes = 0] = [maxNodesOf(policy), groupNamed(view, group.name)?.nodes]
    if (max === undefined) return undefined
    const limit = `${policy.name} allows a change to reach ${nodesText(max)}`
    if (nodes > max)
      return failure(facts, `${limit}, and the group has ${nodes}, so central refuses every change`)
    const wide = group.sets.filter(path => nodes + facts.otherNodesOf(path) > max)
    if (wide.length === 0) return undefined
    const text = `${limit}, and the groups that share ${wide[0]} have more, so central refuses its changes`
    return { ...failure(facts, text), level: wide.length === group.sets.length ? 'fail' : 'warn' }
  },

  'empty-wave': facts => {
    const { view, group, policy, online } = facts
    if (hasEmptyStart(facts))
      return failure(
        facts,
        `the first wave of ${policy.name} matches the labels of no node, so changes time out`,
      )
    const waves = online.length === 0 ? [] : unmatchedWaves(policy, () => countedNodesOf(view, group.name))
    return waves.map(wave => ({
      level: 'warn',
      text: `the wave "${wave}" of ${policy.name} matches the labels of no node`,
      fix: `policy: ${facts.preset}`,
    }))
  },

  'refusals-ignored': facts =>
    unlessRollback(facts, 'onRefusals', 'a change that answers every user with status 401 or 404'),

  'routes-ignored': facts => unlessRollback(facts, 'onBrokenRoute', 'a change that breaks one route'),

  'zero-budget': facts => {
    const { policy, online, isCustom, preset } = facts
    const budget = failureBudgetOf(policy)
    // Half of a service's nodes is a limit of its own, so a budget changes little for two nodes.
    if (isCustom || typeof budget !== 'string' || online.length < 3) return undefined
    if (Number.parseInt(budget, 10) * online.length >= 100) return undefined
    return {
      level: 'note',
      text: `a failure budget of ${budget} is no node in this group, so one node that fails during a rollout stops it`,
      fix:
        optionLine(facts, facts.chain.at(-1) ?? policy, 'failureBudget: 1') ??
        `failureBudget: 1 # in spec.with of a Policy that uses ${preset}`,
    }
  },
} satisfies Partial<Record<GroupCode, GroupRule>>

/** Returns the policies that judge the requests of their waves. */
export function requestJudgesOf({ chain }: Pick<GroupFacts, 'chain'>): readonly ResolvedPolicy[] {
  return chain.filter(({ options }) => options.watchRequests === true)
}

/** Returns the online nodes that run such a process. An agent that names no processes may run any. */
function nodesWith({ online }: GroupFacts, matches: (report: ProcessReport) => boolean): readonly string[] {
  return online
    .filter(
      ({ known, processes }) => known?.some(one => one.state !== 'gone' && matches(one)) ?? processes > 0,
    )
    .map(({ node }) => node)
}

function bakeMsOf({ options }: ResolvedPolicy): number {
  return durationMs(options.bake ?? '0s')
}

function budgetShareOf({ options: { failureBudget } }: ResolvedPolicy): number {
  return typeof failureBudget === 'string' ? Number.parseInt(failureBudget, 10) : 0
}

function unlessRollback(
  facts: GroupFacts,
  option: 'onRefusals' | 'onBrokenRoute',
  change: string,
): Verdict | undefined {
  const judges = requestJudgesOf(facts)
  const [judge] = judges
  if (judge === undefined || judges.some(({ options }) => options[option] === 'rollback')) return undefined
  return warning(facts, judge, `${judge.name} commits ${change}, and only warns`, `${option}: rollback`)
}

function failure({ preset }: GroupFacts, text: string): Verdict {
  return { level: 'fail', text, fix: `policy: ${preset}` }
}

function warning(facts: GroupFacts, policy: ResolvedPolicy, text: string, option: string): Verdict {
  return { level: 'warn', text, fix: optionLine(facts, policy, option) ?? `policy: ${facts.preset}` }
}

/** Returns undefined for a built-in policy, whose options are fixed. */
function optionLine({ view }: GroupFacts, { name }: ResolvedPolicy, option: string): string | undefined {
  return declaredPolicy(view, name) && `${option} # in spec.with of Policy ${name}`
}

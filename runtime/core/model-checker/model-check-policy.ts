import { appliedOf, budgetOf, type Counts, countHavingRevision } from '../../../actors/domain/counts.ts'
import type { ResolvedPolicy } from '../../../actors/domain/group-plan.ts'
import { bakeRulesOf } from '../../../policies/kit/bake-options.ts'
import { machineNamed } from '../../../policies/kit/policy-statechart.ts'
import { haveAllResponded, requiredNodeCount, unavailableOf } from '../../../policies/vocabulary/guards.ts'
import { policyMachines } from '../leader/statecharts.ts'
import type { PolicyWarning, GuaranteeVerdict, Verification } from '../contract/verdict-views.ts'
import { testGroupsFor, openingOf } from './test-groups.ts'
import { Coverage, type CoverageGaps } from './coverage.ts'
import { findPostponedDeadline, findStuckPause, findNonTermination } from './liveness.ts'
import { Exploration, describeThrown, type SearchNode, type CounterexampleTrace, traceOf } from './explore.ts'
import { type CommitCounts, type ModelState, policyOf, rolloutOf, RolloutHarness } from './rollout-harness.ts'

export interface ModelCheckOptions {
  /** Number of nodes, from 3 to 5. A policy that uses more labels gets one node for each. */
  readonly nodes?: number
  readonly statesMax?: number
}

/** The guarantees that every policy must meet. */
export const POLICY_GUARANTEES = {
  'commits-on-proof': 'commits only when a quorum has the candidate, or all offered nodes have applied it',
  'always-ends': 'always ends, or waits for a user or a deadline',
  'leaves-nobody-behind': 'ends only after it commits, rolls back or proceeds to the next policy',
  'abort-works': 'can be aborted in every state',
  'deadlines-hold': 'lets no node postpone a deadline forever',
  'bakes-hold':
    'starts no wave and does not commit before the current wave completes its bake, unless a user promotes',
  'losses-hold':
    'starts no wave and does not commit while a wave has lost more nodes than `failureBudget` allows',
  'can-succeed': 'can activate the candidate and then commit it or proceed to the next policy',
  'uses-every-state': 'has no unreachable state',
} as const
export type GuaranteeName = keyof typeof POLICY_GUARANTEES

const NODES = 4
const NODES_MIN = 3
const MODEL_STATES_MAX = 70_000
const NO_GAPS: CoverageGaps = { orphans: [], unenteredStates: [], neverTrueGuards: [], warnings: [] }

/**
 * Model-checks a policy: explores every interleaving of node events, deadlines, responses and user actions, in each
 * group from `testGroupsFor`. The verdict is `proved` only if the search completes and reaches every state of the
 * statechart.
 */
export function* modelCheckPolicy(
  policy: ResolvedPolicy,
  { nodes = NODES, statesMax = MODEL_STATES_MAX }: ModelCheckOptions = {},
): Generator<void, Verification, void> {
  const { chart } = policyMachines().machineOf(policy.chart)
  const coverage = new Coverage(chart)
  const harness = new RolloutHarness(policy, coverage.machine)
  const checker = new GuaranteeChecker(harness, policy)
  const { all, keepsLabels } = testGroupsFor([chart.config, { ...policy.options, then: null }], nodes)
  const exploration = new Exploration(harness, {
    statesMax,
    keepsLabels,
    wavesMax: Math.max(0, ...Object.values(policy.options).map(one => (Array.isArray(one) ? one.length : 0))),
    onStep: step => checker.step(step),
    onState: moment => checker.checkState(moment),
    onFault: (after, ...end) => checker.fault(after, ...end),
  })
  for (const group of all) yield* exploration.model(group, openingOf(group, nodes))
  // Skip coverage for built-in statecharts. Options disable parts of them, and the author cannot change that.
  const gaps = machineNamed(policy.chart) === undefined ? NO_GAPS : coverage.gaps()
  return checker.verdict(exploration, gaps)
}

/** Checks the guarantees during the search, and retains the first counterexample for each. */
class GuaranteeChecker {
  readonly #harness: RolloutHarness
  readonly #hasNext: boolean
  readonly #hasBake: boolean
  readonly #broken = new Map<GuaranteeName, CounterexampleTrace>()
  #early: PolicyWarning | undefined
  #timedBake: PolicyWarning | undefined
  #hasFaulted = false
  /** Outcomes that at least one run with nodes has reached. */
  readonly #seen = { activated: false, committed: false, handedOver: false }

  constructor(harness: RolloutHarness, policy: ResolvedPolicy) {
    this.#harness = harness
    this.#hasNext = policy.then !== undefined
    this.#hasBake = bakeRulesOf(policy.options) !== undefined
  }

  fault(after: SearchNode | undefined, ...end: readonly string[]): void {
    this.#hasFaulted = true
    this.#refute('always-ends', after, ...end)
  }

  step(step: SearchNode): void {
    const { model } = step
    if (model.nodes.length === 0) return
    this.#checkBake(step)
    if (model.ignoredLosses.length > 0)
      this.#refute(
        'losses-hold',
        step,
        `it advances, but its wave has lost ${model.ignoredLosses.join(' and ')}`,
      )
    const rollout = rolloutOf(model)
    this.#seen.activated ||= rollout.activate
    this.#seen.handedOver ||= model.ending === 'handed-over'
    if (model.committedOn === null) return
    // A policy that omits a wave can still commit in a one-node group, so require more nodes.
    this.#seen.committed ||=
      step.isFaultFree &&
      model.nodes.length >= NODES_MIN &&
      model.nodes.every(({ role }) => role !== 'broken')
    const counts = model.committedOn.deciding
    const missing = missingProof(step, model.committedOn)
    if (missing !== undefined) return this.#refute('commits-on-proof', step, commitsWith(counts), missing)
    if (2 * (countHavingRevision(counts) - counts.rejected) >= counts.nodes - counts.offline) return
    const message =
      'the policy can commit when fewer than half of the nodes have the candidate, and the rest then get it all at once'
    this.#early ??= { message, ...traceOf(step, commitsWith(counts)) }
  }

  checkState(now: SearchNode): void {
    const { model } = now
    if (model.run.status === 'done') {
      const left = describeUndecided(model, this.#hasNext)
      return left === undefined
        ? undefined
        : this.#refute('leaves-nobody-behind', now, `the policy ends, and ${left}`)
    }
    try {
      const aborted = this.#harness.send(model, { type: 'ABORT' })
      if (aborted.ending !== 'undone' || aborted.run.status !== 'done')
        this.#refute('abort-works', now, 'a user aborts it, but it continues')
    } catch (thrown) {
      this.#refute('abort-works', now, 'a user aborts it', describeThrown(thrown))
    }
  }

  verdict({ states, isBounded, closedCount }: Exploration, gaps: CoverageGaps): Verification {
    // States after a failed step or beyond the bound are unknown, and must not count as dead ends.
    const isWhole = !isBounded && !this.#hasFaulted
    if (!this.#hasFaulted) this.#checkLiveness(states.slice(0, closedCount))
    if (isWhole) this.#checkSuccess(gaps)
    if (gaps.orphans.length > 0)
      this.#refute('uses-every-state', undefined, `no transition leads to ${statesNamed(gaps.orphans)}`)
    const bounded = isBounded
      ? `no violation in the first ${states.length} states, but the search is incomplete`
      : uncheckedReason(gaps)
    const otherwise = bounded === undefined && isWhole ? 'proved' : 'bounded'
    const promises = (Object.keys(POLICY_GUARANTEES) as GuaranteeName[]).map((name): GuaranteeVerdict => {
      const trace = this.#broken.get(name)
      const guarantee = { name, means: POLICY_GUARANTEES[name] }
      return trace
        ? { ...guarantee, verdict: 'refuted', counterExample: trace.story, scenes: trace.scenes }
        : { ...guarantee, verdict: otherwise }
    })
    if (this.#broken.size > 0) return { verdict: 'refuted', promises, moments: states.length }
    const warnings = [
      ...[this.#early, this.#timedBake].filter(warning => warning !== undefined),
      ...(isWhole ? gaps.warnings : []).map(message => ({ message })),
    ]
    return {
      verdict: otherwise,
      promises,
      moments: states.length,
      ...(bounded === undefined ? {} : { bounded }),
      ...(warnings.length === 0 ? {} : { warnings }),
    }
  }

  /** A policy without `offered-baked` does not guarantee a bake. It gets a warning if it advances on a deadline. */
  #checkBake(step: SearchNode): void {
    const { cutShort } = step.model
    if (cutShort === undefined) return
    const end = `it advances, but a process on ${cutShort.node} has not completed the bake`
    if (this.#hasBake) return this.#refute('bakes-hold', step, end)
    const message =
      'the policy advances on a deadline, so a crash loop can pass: also wait for the guard `offered-baked`'
    if (cutShort.isByDeadline) this.#timedBake ??= { message, ...traceOf(step, end) }
  }

  #checkLiveness(moments: readonly SearchNode[]): void {
    const [stuck, late] = [findNonTermination(moments), findPostponedDeadline(moments)]
    if (stuck !== undefined) this.#refute('always-ends', ...stuck)
    if (late !== undefined) this.#refute('deadlines-hold', ...late)
    const paused = findStuckPause(moments)
    if (paused !== undefined) this.#refute('can-succeed', ...paused)
  }

  #checkSuccess({ unenteredStates }: CoverageGaps): void {
    const { activated, committed, handedOver } = this.#seen
    if (handedOver || (activated && committed)) return
    const never = activated
      ? `no run with ${NODES_MIN} or more nodes that stay online ends in \`commit\``
      : 'no run reaches `activate`, so no node runs the candidate before the decision'
    const missed = unenteredStates.length > 0 ? [`no run reaches ${statesNamed(unenteredStates)}`] : []
    this.#refute('can-succeed', undefined, never, ...missed)
  }

  #refute(guarantee: GuaranteeName, at: SearchNode | undefined, ...end: readonly string[]): void {
    if (!this.#broken.has(guarantee)) this.#broken.set(guarantee, traceOf(at, ...end))
  }
}

/** Explains why a commit is premature, or returns undefined if it is justified. */
function missingProof(
  { model, from }: SearchNode,
  { deciding: counts, offered }: CommitCounts,
): string | undefined {
  const { options, offers } = policyOf(model)
  const needed = Math.max(1, requiredNodeCount(counts, options.quorum ?? 'majority', options.floor ?? 0))
  if (countHavingRevision(counts) - counts.rejected >= needed) return undefined
  const quorum = `the quorum is ${needed}, and`
  if (
    !haveAllResponded(offered) &&
    (policyOf(model).trouble !== 'tolerated' || policyOf(model).offered === null)
  ) {
    const why =
      offers === (from && policyOf(from.model).offers)
        ? `${appliedOf(offered)} of ${offered.nodes} offered nodes applied it`
        : 'the same step ran `offer`, whose nodes have not responded'
    return `${quorum} ${why}: wait for \`offered-applied\` or \`quorum-applied\` before \`commit\``
  }
  const failed = unavailableOf(policyOf(model), offered)
  const budget = budgetOf(offered, options.failureBudget ?? 0)
  if (failed <= budget) return undefined
  const advice =
    offered.rejected > budget
      ? 'roll back on `too-many-failed` first'
      : 'set `failureBudget` in `with`, and wait for `offered-applied`'
  return `${quorum} ${failed} of ${offered.nodes} offered nodes rejected it, went offline or lost a process, but \`failureBudget\` allows ${budget}: ${advice}`
}

function commitsWith(counts: Counts): string {
  const applied = appliedOf(counts)
  const nodes = counts.nodes === 1 ? 'node' : 'nodes'
  return `it commits, and ${applied} of ${counts.nodes} ${nodes} ${applied === 1 ? 'has' : 'have'} applied it`
}

/** Describes what a finished policy has left undecided, if anything. */
function describeUndecided({ ending, rollout, nodes }: ModelState, hasNext: boolean): string | undefined {
  if (ending === 'handed-over' && !hasNext) return 'it has no next policy: `proceed` needs the option `then`'
  if (rollout.value === 'committed') return 'it never marks the rollout as finished'
  if (ending !== null) return undefined
  const ran = nodes.filter(one => one.ran).map(({ node }) => node)
  if (ran.length === 0) return 'the candidate is neither committed nor rolled back'
  return `${ran.join(' and ')} still ${ran.length === 1 ? 'runs' : 'run'} a candidate that is neither committed nor rolled back`
}

function statesNamed(paths: readonly string[]): string {
  return `the ${paths.length === 1 ? 'state' : 'states'} ${paths.join(', ')}`
}

function uncheckedReason({ unenteredStates, neverTrueGuards: [untried] }: CoverageGaps): string | undefined {
  if (unenteredStates.length > 0)
    return `no run reaches ${statesNamed(unenteredStates)}, so the behavior there is unchecked`
  return (
    untried &&
    `${untried} leads to a commit but was never true, for example because it needs more nodes than the check uses`
  )
}

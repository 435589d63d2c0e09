import { appliedOf, type Counts, failedOf, held } from '../../../actors/vocabulary/counts.ts'
import type { ResolvedPolicy } from '../../../actors/vocabulary/group-plan.ts'
import { bakeRulesOf } from '../../../policies/kit/bake-options.ts'
import { machineNamed } from '../../../policies/kit/policy-chart.ts'
import { budgetOf, decidingOf, hasAnswered, neededOf } from '../../../policies/vocabulary/guards.ts'
import { policyMachines } from '../leader/charts.ts'
import type { PolicyWarning, PromiseVerdict, Verification } from '../contract/verdict-views.ts'
import { castsFor, openingOf } from './casts.ts'
import { Coverage, type Gaps } from './coverage.ts'
import { putOff, staysPaused, withoutEnd } from './endings.ts'
import { Exploration, faultOf, type Reached, type Story, storyOf } from './explore.ts'
import { type Play, policyOf, rolloutOf, Stage } from './play.ts'

export interface ProofOptions {
  /** Nodes that take part, 3 to 5. A policy that names more labels gets a node for each. */
  readonly nodes?: number
  readonly momentsMax?: number
}

/** What every policy has to keep. */
export const POLICY_PROMISES = {
  'commits-on-proof': 'commits only when a quorum has the candidate, or all offered nodes have applied it',
  'always-ends': 'always ends, or waits for a user or a deadline',
  'leaves-nobody-behind': 'ends only after it commits, rolls back or proceeds to the next policy',
  'abort-works': 'can be aborted in every state',
  'deadlines-hold': 'lets no node postpone a deadline forever',
  'bakes-hold':
    'starts no wave and does not commit before every process completes its bake, unless a user promotes',
  'can-succeed': 'can activate the candidate and then commit it or proceed to the next policy',
  'uses-every-state': 'has no unreachable state',
} as const
export type PromiseName = keyof typeof POLICY_PROMISES

const NODES = 4
const NODES_MIN = 3
export const MOMENTS_MAX = 50_000
const NO_GAPS: Gaps = { orphans: [], unplayed: [], untried: [], remarks: [] }

/**
 * Plays a policy through: every order in which a few nodes, deadlines, answers and people can follow one another, in
 * each of the groups of `castsFor`. It is proved only when all of that was played, and every state of it was reached.
 */
export function* provePolicy(
  policy: ResolvedPolicy,
  { nodes = NODES, momentsMax = MOMENTS_MAX }: ProofOptions = {},
): Generator<void, Verification, void> {
  const { chart } = policyMachines().machineOf(policy.chart)
  const coverage = new Coverage(chart)
  const stage = new Stage(policy, coverage.machine)
  const judge = new Judge(stage, policy)
  const { all, keepsLabels } = castsFor([chart.config, { ...policy.options, then: null }], nodes)
  const exploration = new Exploration(stage, {
    momentsMax,
    keepsLabels,
    wavesMax: Math.max(0, ...Object.values(policy.options).map(one => (Array.isArray(one) ? one.length : 0))),
    onStep: step => judge.step(step),
    onMoment: moment => judge.moment(moment),
    onFault: (after, ...end) => judge.fault(after, ...end),
  })
  for (const cast of all) yield* exploration.play(cast, openingOf(cast, nodes))
  // Options switch off parts of a built-in chart, which the author neither wrote nor can mend.
  const gaps = machineNamed(policy.chart) === undefined ? NO_GAPS : coverage.gaps()
  return judge.verdict(exploration, gaps)
}

/** Holds the promises against what is played, and keeps the first story that breaks each. */
class Judge {
  readonly #stage: Stage
  readonly #hasNext: boolean
  readonly #hasBake: boolean
  readonly #broken = new Map<PromiseName, Story>()
  #early: PolicyWarning | undefined
  #timedBake: PolicyWarning | undefined
  #hasFaulted = false
  /** What some story with nodes came to. */
  readonly #seen = { activated: false, committed: false, handedOver: false }

  constructor(stage: Stage, policy: ResolvedPolicy) {
    this.#stage = stage
    this.#hasNext = policy.then !== undefined
    this.#hasBake = bakeRulesOf(policy.options) !== undefined
  }

  fault(after: Reached | undefined, ...end: readonly string[]): void {
    this.#hasFaulted = true
    this.#refute('always-ends', after, ...end)
  }

  step(step: Reached): void {
    const { play } = step
    if (play.nodes.length === 0) return
    this.#judgeBake(step)
    const rollout = rolloutOf(play)
    this.#seen.activated ||= rollout.activate
    this.#seen.handedOver ||= play.ending === 'handed-over'
    if (play.committedOn === null) return
    // A policy that forgets a wave still commits where one node is all there is.
    this.#seen.committed ||= step.isCalm && play.nodes.length >= NODES_MIN
    const counts = decidingOf(rollout)
    if (!isLawful(play, play.committedOn)) return this.#refute('commits-on-proof', step, commitsWith(counts))
    if (2 * (held(counts) - counts.rejected) >= counts.nodes - counts.offline) return
    const message =
      'the policy can commit when fewer than half of the nodes have the candidate, and the rest then get it all at once'
    this.#early ??= { message, ...storyOf(step, commitsWith(counts)) }
  }

  moment(now: Reached): void {
    const { play } = now
    if (play.run.status === 'done') {
      const left = leftOpen(play, this.#hasNext)
      return left === undefined
        ? undefined
        : this.#refute('leaves-nobody-behind', now, `the policy ends, and ${left}`)
    }
    try {
      const aborted = this.#stage.tell(play, { type: 'ABORT' })
      if (aborted.ending !== 'undone' || aborted.run.status !== 'done')
        this.#refute('abort-works', now, 'a user aborts it, but it continues')
    } catch (thrown) {
      this.#refute('abort-works', now, 'a user aborts it', faultOf(thrown))
    }
  }

  verdict({ moments, isBounded }: Exploration, gaps: Gaps): Verification {
    // What follows a step that failed, or the bound, is not known: it must not count as a dead end.
    const isWhole = !isBounded && !this.#hasFaulted
    if (isWhole) this.#judgeWhole(moments, gaps)
    if (gaps.orphans.length > 0)
      this.#refute('uses-every-state', undefined, `no transition leads to ${statesNamed(gaps.orphans)}`)
    const bounded = isBounded
      ? `no violation in the first ${moments.length} states, but the search is incomplete`
      : notLookedAt(gaps)
    const otherwise = bounded === undefined && isWhole ? 'proved' : 'bounded'
    const promises = (Object.keys(POLICY_PROMISES) as PromiseName[]).map((name): PromiseVerdict => {
      const told = this.#broken.get(name)
      const promise = { name, means: POLICY_PROMISES[name] }
      return told
        ? { ...promise, verdict: 'refuted', counterExample: told.story, scenes: told.scenes }
        : { ...promise, verdict: otherwise }
    })
    if (this.#broken.size > 0) return { verdict: 'refuted', promises, moments: moments.length }
    const warnings = [
      ...[this.#early, this.#timedBake].filter(warning => warning !== undefined),
      ...(isWhole ? gaps.remarks : []).map(message => ({ message })),
    ]
    return {
      verdict: otherwise,
      promises,
      moments: moments.length,
      ...(bounded === undefined ? {} : { bounded }),
      ...(warnings.length === 0 ? {} : { warnings }),
    }
  }

  /** A policy without `offered-baked` promises no bake. It gets a warning when it advances on a deadline. */
  #judgeBake(step: Reached): void {
    const { cutShort } = step.play
    if (cutShort === undefined) return
    const end = `it advances, but a process on ${cutShort.node} has not completed the bake`
    if (this.#hasBake) return this.#refute('bakes-hold', step, end)
    const message =
      'the policy advances on a deadline, so a crash loop can pass: also wait for the guard `offered-baked`'
    if (cutShort.isByDeadline) this.#timedBake ??= { message, ...storyOf(step, end) }
  }

  #judgeWhole(moments: readonly Reached[], { unplayed }: Gaps): void {
    const [stuck, late] = [withoutEnd(moments), putOff(moments)]
    if (stuck !== undefined) this.#refute('always-ends', ...stuck)
    if (late !== undefined) this.#refute('deadlines-hold', ...late)
    const paused = staysPaused(moments)
    if (paused !== undefined) return this.#refute('can-succeed', ...paused)
    const { activated, committed, handedOver } = this.#seen
    if (handedOver || (activated && committed)) return
    const never = activated
      ? `no run with ${NODES_MIN} or more nodes that stay online ends in \`commit\``
      : 'no run reaches `activate`, so no node runs the candidate before the decision'
    const missed = unplayed.length > 0 ? [`no run reaches ${statesNamed(unplayed)}`] : []
    this.#refute('can-succeed', undefined, never, ...missed)
  }

  #refute(promise: PromiseName, at: Reached | undefined, ...end: readonly string[]): void {
    if (!this.#broken.has(promise)) this.#broken.set(promise, storyOf(at, ...end))
  }
}

/** @param offered how far those had come that were offered it. */
function isLawful(play: Play, offered: Counts): boolean {
  const counts = decidingOf(rolloutOf(play))
  const { options } = policyOf(play)
  const needed = neededOf(counts, options['quorum'] ?? 'majority', options['floor'] ?? 0)
  if (held(counts) - counts.rejected >= Math.max(1, needed)) return true
  return hasAnswered(offered) && failedOf(offered) <= budgetOf(offered, options['failureBudget'] ?? 0)
}

function commitsWith(counts: Counts): string {
  const applied = appliedOf(counts)
  const nodes = counts.nodes === 1 ? 'node' : 'nodes'
  return `it commits, and ${applied} of ${counts.nodes} ${nodes} ${applied === 1 ? 'has' : 'have'} applied it`
}

/** What a policy that is over has left undecided. */
function leftOpen({ ending, rollout, nodes }: Play, hasNext: boolean): string | undefined {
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

function notLookedAt({ unplayed, untried: [untried] }: Gaps): string | undefined {
  if (unplayed.length > 0)
    return `no run reaches ${statesNamed(unplayed)}, so the behavior there is unchecked`
  return (
    untried &&
    `${untried} leads to a commit but was never true, for example because it needs more nodes than the check uses`
  )
}

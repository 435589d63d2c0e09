import type { WavePlan } from '../../actors/domain/cohort.ts'
import type { PolicyOptionName } from '../../actors/domain/policy-options.ts'
import { durationMs } from '../../actors/domain/duration.ts'
import type { Behaviour, Reaction } from '../cluster/simulated-process.ts'
import { type GroupPlan, policyChain, type PolicyPlan } from '../cluster/topology.ts'
import { ChangeHistory, type JournalEvent, PROMPT_MS } from './change-history.ts'
import { declaredJobs } from './declared-jobs.ts'
import type { Evidence } from './evidence.ts'
import type { Period } from './process-runs.ts'
import { NOTICE_MS } from './soak-history.ts'
import { desiredStateIn } from './wire-history.ts'

/** The part of a rollout between two decisions of its policy: one wave, or a whole policy without waves. */
export interface Step {
  readonly group: GroupPlan
  readonly revision: number
  readonly policy: PolicyPlan
  /** Counts from 1 in each policy, and is 0 in a policy without waves. */
  readonly wave: number
  /** The rollout's `rollout.started` event. */
  readonly start: JournalEvent
  readonly from: JournalEvent
  /** The next wave, hand-over, commit or rollback. Undefined if the run ended first. */
  readonly to: JournalEvent | undefined
  readonly toMs: number
  /** The step's `rollout.paused` and `rollout.resumed` events. */
  readonly pauses: readonly JournalEvent[]
  readonly earlier: Step | undefined
  /** With waves that repeat, what central last resolved this wave to. `repeating-waves.ts` checks that. */
  readonly plan: WavePlan | undefined
  /** Under `skipEmptyWaves`: the wave added no node and ended at once, or it left no online node for later waves. */
  readonly isSkipped?: boolean
  readonly skipsRest?: boolean
}

const REQUEST_DEFAULTS = {
  watchRequests: true,
  onRefusals: 'rollback',
  onBrokenRoute: 'rollback',
  onSlow: 'rollback',
  onStoppedWork: 'rollback',
} as const
const GUARDED_DEFAULTS = { ...REQUEST_DEFAULTS, onTimeout: 'rollback', skipEmptyWaves: true } as const
/** The defaults that differ between policies, as the guide to policies states them. */
const POLICY_DEFAULTS: Partial<Record<PolicyPlan['uses'], PolicyPlan['with']>> = {
  canary: REQUEST_DEFAULTS,
  gradual: REQUEST_DEFAULTS,
  guarded: GUARDED_DEFAULTS,
  'guarded-strict': {
    ...GUARDED_DEFAULTS,
    waves: [1, { perLabel: 'zone', count: 1 }, '25%', '50%', '75%', '100%'],
    failureBudget: '5%',
  },
}
const DECISIONS = ['rollout.wave', 'rollout.handed-over', 'group.committed', 'rollout.undone']
const MEMBERSHIP = [
  'subscription.joined',
  'subscription.returned',
  'subscription.left',
  'subscription.absent',
]
const NODE_EVENTS = [...MEMBERSHIP, 'node.liveness', 'node.draining', 'node.removed']
/** A central that has just started delays its timers. */
const START_MS = 26_000
/** An agent that has just started waits this long for processes. */
const AGENT_START_MS = 6_000
/** A process counts as crash-looping for at most this long after its last crash. */
const RECOVERY_MS = 60_000
/** A process with one of these behaviours may not respond to later revisions either. */
const PERSISTENT_BEHAVIOURS: readonly Behaviour[] = ['hang', 'slow', 'slow-to-prepare']

/** Divides each rollout under its group's own policy into steps, and adds what processes did during each. */
export class RolloutHistory extends ChangeHistory {
  readonly steps: readonly Step[]
  readonly #atomic: ReadonlySet<string>

  constructor(evidence: Evidence) {
    super(evidence)
    const declared = declaredJobs(evidence.records)
    this.#atomic = new Set(
      declared.flatMap(({ id, onFailure }) => (onFailure === 'rollback-all' ? [id] : [])),
    )
    this.steps = this.ofType('rollout.started').flatMap(start => {
      const group = evidence.topology.groups.find(({ name }) => name === start.group)
      const isOwn = start.data['policy'] === `p-${start.group}` && !this.immediate.has(start.job)
      // The options of a custom policy promise nothing about its steps.
      return group !== undefined && isOwn && group.policy.uses !== 'custom' ? this.#stepsOf(start, group) : []
    })
  }

  /** Returns whether a user's request was accepted in a record. With `action`, it must be that control of the group. */
  isRequested({ seq, group }: JournalEvent, action?: string): boolean {
    return this.ofType('audit').some(
      ({ seq: own, data }) =>
        own === seq &&
        data['outcome'] === 'accepted' &&
        (action === undefined ||
          (data['action'] === `rollout.${action}` && data['resource'] === `group/${group}`)),
    )
  }

  /** Returns the step that a group was in after a record. */
  stepAt(group: string, seq: number): Step | undefined {
    return this.steps.find(
      one => one.group.name === group && one.from.seq <= seq && seq < (one.to?.seq ?? Infinity),
    )
  }

  /** Returns the reactions to a step's revision until the step ended. */
  reactionsIn({ group, revision, toMs }: Step): Reaction[] {
    return this.evidence.reactions.filter(
      one => one.group === group.name && one.revision === revision && one.atMs <= toMs,
    )
  }

  /** Returns the nodes that central had sent the candidate to by the end of a step. */
  offeredIn({ group, revision, toMs }: Step): Set<string> {
    const offers = this.evidence.wire.filter(({ t, isSent, atMs, body }) => {
      if (t !== 'desire' || !isSent || atMs >= toMs) return false
      return (
        desiredStateIn(body).group === group.name && desiredStateIn(body).candidate?.revision === revision
      )
    })
    return new Set(offers.map(({ to }) => to))
  }

  /** Returns the members of a group after a record. */
  membersAt(group: string, seq: number): string[] {
    const all = this.ofType(...MEMBERSHIP, 'group.deleted').filter(
      one => one.group === group && one.seq <= seq,
    )
    const events = all.slice(all.findLastIndex(({ type }) => type === 'group.deleted') + 1)
    const last = new Map(events.map(({ type, data }) => [String(data['node']), type]))
    return [...last].filter(([, type]) => /joined|returned/.test(type)).map(([node]) => node)
  }

  /** Returns whether a node had gone offline or left in some record up to this one. */
  hasDeparted(node: string, seq: number): boolean {
    return this.ofType('node.liveness', 'subscription.left').some(
      one => one.seq <= seq && one.data['node'] === node && one.data['liveness'] !== 'alive',
    )
  }

  isOfflineAt(node: string, seq: number): boolean {
    const last = this.ofType('node.liveness').findLast(one => one.seq <= seq && one.data['node'] === node)
    return ['offline', 'left'].includes(String(last?.data['liveness']))
  }

  /** In a group that lists no processes, a node whose last process stops cleanly counts as one that left. */
  mayHaveVacated({ group, start }: Step, node: string, atMs: number): boolean {
    const exits = this.evidence.programs.filter(({ machine, end }) => machine === node && end === 'exit')
    return group.processes === undefined && exits.some(({ toMs = 0 }) => toMs >= start.atMs && toMs <= atMs)
  }

  /** Returns the members on which a process had read the group when a step began. */
  readersOf({ group, from }: Step): string[] {
    const own = this.evidence.reactions.filter(one => one.group === group.name && one.atMs <= from.atMs)
    return this.membersAt(group.name, from.seq).filter(node => own.some(one => one.node === node))
  }

  /**
   * Returns the readers in the pools that a percentage applies to separately. An agent reports its processes only with
   * a revision, so central knows of none on a node that has had no revision since its group was declared again.
   */
  readerPoolsOf(step: Step): string[][] {
    const { group, from } = step
    const deleted = this.ofType('group.deleted').findLast(
      one => one.group === group.name && one.seq < from.seq,
    )
    const recent = this.evidence.reactions.filter(
      one => one.group === group.name && one.atMs > (deleted?.atMs ?? -1) && one.atMs < from.atMs,
    )
    const readers = this.readersOf(step)
    const isKnown = (node: string): boolean => deleted === undefined || recent.some(one => one.node === node)
    return [readers.filter(isKnown), readers.filter(node => !isKnown(node))].filter(pool => pool.length > 0)
  }

  /** Returns whether no fault and no freeze can have delayed a decision of central. */
  isUndisturbed({ fromMs, toMs }: Period): boolean {
    const last = this.ofType('cluster.frozen', 'cluster.thawed').findLast(({ atMs }) => atMs <= toMs)
    const wasFrozen = last !== undefined && (last.type === 'cluster.frozen' || last.atMs >= fromMs)
    return fromMs > START_MS && !wasFrozen && !this.hasFaults(fromMs, toMs)
  }

  /** Returns whether a job has `rollback-all`, and had not ended before a record. */
  isAtomicAt(job: string, seq: number): boolean {
    return this.#atomic.has(job) && this.jobs.some(({ id, endSeq }) => id === job && endSeq >= seq)
  }

  /** Returns whether, in addition, the group kept its nodes from just before the period, and each was connected. */
  hasStableNodes(group: string, { fromMs, toMs }: Period): boolean {
    const sinceMs = fromMs - NOTICE_MS
    const events = this.ofType(...NODE_EVENTS).filter(
      one => one.atMs <= toMs && [group, ''].includes(one.group),
    )
    const nodes = new Set(events.filter(one => one.group === group).map(({ data }) => String(data['node'])))
    const members = this.membersAt(group, events.at(-1)?.seq ?? 0)
    return (
      this.isUndisturbed({ fromMs, toMs }) &&
      members.length > 0 &&
      !events.some(({ atMs, data }) => atMs >= sinceMs && nodes.has(String(data['node']))) &&
      members.every(node => this.isConnected(node, group, sinceMs - AGENT_START_MS, toMs))
    )
  }

  /** Returns whether, in addition, each process of the group stayed up and responsive. */
  isSteady(group: string, period: Period): boolean {
    return this.hasStableNodes(group, period) && this.unsteadyNodes(group, period).size === 0
  }

  /** Returns the nodes on which a process of the group was down, restarted or unresponsive in a period. */
  unsteadyNodes(group: string, { fromMs, toMs }: Period): Set<string> {
    const own = this.evidence.reactions.filter(one => one.group === group && one.atMs <= toMs)
    const unsteady = own.filter(({ node, process, atMs, behaviour }) => {
      const lifetime = this.evidence.programs.findLast(
        one => one.name === `${node}/${process}` && one.fromMs <= toMs,
      )
      if (
        lifetime === undefined ||
        lifetime.fromMs > fromMs - NOTICE_MS ||
        (lifetime.toMs ?? Infinity) <= toMs ||
        lifetime.suspensions.some(one => one.fromMs <= toMs && (one.toMs ?? Infinity) >= fromMs)
      )
        return true
      return PERSISTENT_BEHAVIOURS.includes(behaviour) && atMs >= lifetime.fromMs
    })
    return new Set(unsteady.map(({ node }) => node))
  }

  /** Returns whether every node still had its planned labels. A removed node rejoins without them. */
  hasPlannedLabels(atMs: number): boolean {
    const isRelabelled = this.evidence.answers.some(({ operation }) => operation.kind === 'relabel')
    return !isRelabelled && !this.ofType('node.removed').some(one => one.atMs <= atMs)
  }

  /** Returns the nodes whose process was unhealthy or had just crashed when a rollout began. */
  excusableNodes({ group, start }: Step): string[] {
    const earlier = this.evidence.reactions.filter(
      one => one.group === group.name && one.phase !== 'prepare' && one.atMs <= start.atMs,
    )
    const unhealthy = [...new Map(earlier.map(one => [one.node, one])).values()].filter(
      one => one.behaviour === 'unhealthy',
    )
    // After a crash at startup, the recovery begins only when the process next reads a value.
    const recoversFromMs = ({ node, phase, atMs }: (typeof earlier)[number]): number =>
      phase === 'start' ? (earlier.find(one => one.node === node && one.atMs > atMs)?.atMs ?? atMs) : atMs
    const crashed = earlier.filter(
      one => one.behaviour.startsWith('crash') && recoversFromMs(one) > start.atMs - RECOVERY_MS,
    )
    return [...unhealthy, ...crashed].map(({ node }) => node)
  }

  #withSkips(step: Step): Step {
    if (step.policy.with.skipEmptyWaves !== true) return step
    const seq = step.to?.seq ?? Infinity
    const [before, after] = [this.offeredIn({ ...step, toMs: step.from.atMs }), this.offeredIn(step)]
    const isDrained = (node: string): boolean =>
      this.ofType('node.draining', 'node.undrained', 'node.removed').findLast(
        one => one.seq <= seq && one.data['node'] === node,
      )?.type === 'node.draining'
    const skipsRest = this.membersAt(step.group.name, seq).every(
      node => after.has(node) || this.isOfflineAt(node, seq) || isDrained(node),
    )
    return {
      ...step,
      isSkipped: after.size === before.size && step.toMs - step.from.atMs < PROMPT_MS,
      skipsRest,
    }
  }

  #planOf({ group, revision, seq, data }: JournalEvent, to: JournalEvent | undefined): WavePlan | undefined {
    if (data['to'] === undefined) return undefined
    return this.evidence.records
      .filter(({ record }) => record.seq > seq && record.seq <= (to?.seq ?? Infinity))
      .flatMap(({ inputs }) => inputs)
      .filter(({ body }) => String(body['key']).startsWith(`rollout/${group}/${revision}#cohort.`))
      .flatMap(({ body }) => (body['event'] as { readonly plan?: WavePlan }).plan ?? [])
      .at(-1)
  }

  #stepsOf(start: JournalEvent, group: GroupPlan): Step[] {
    const { revision } = start
    // Before a group's first commit, no node has values to keep. A group that is declared again is new.
    const commitSeq = this.commitBefore(group.name, start.seq)?.seq
    const isNew =
      commitSeq === undefined ||
      this.ofType('group.deleted').some(
        one => one.group === group.name && commitSeq <= one.seq && one.seq < start.seq,
      )
    const chain = policyChain(group.policy).map(one => ({
      ...one,
      with: {
        ...POLICY_DEFAULTS[one.uses],
        ...one.with,
        ...(isNew && isGradual(one) && { waves: ['100%'] }),
      },
    }))
    const steps: Step[] = []
    let open = { from: start, policy: chain.shift() ?? group.policy, wave: 0, pauses: [] as JournalEvent[] }
    const close = (to: JournalEvent | undefined): void => {
      // The time before a policy's first wave is no step.
      if (open.wave === 0 && hasWaves(open.policy)) return
      const toMs = to?.atMs ?? this.evidence.endMs
      steps.push(
        this.#withSkips({
          ...open,
          group,
          revision,
          start,
          to,
          toMs,
          earlier: steps.at(-1),
          plan: this.#planOf(open.from, to),
        }),
      )
    }
    for (const event of this.events.slice(this.events.indexOf(start) + 1)) {
      if (event.group !== group.name) continue
      if (event.type === 'rollout.paused' || event.type === 'rollout.resumed') open.pauses.push(event)
      if (event.type !== 'group.deleted' && !(DECISIONS.includes(event.type) && event.revision === revision))
        continue
      close(event)
      if (!isAdvance(event) || event.type === 'group.committed') return steps
      const policy = event.type === 'rollout.wave' ? open.policy : (chain.shift() ?? open.policy)
      open = { from: event, policy, wave: Number(event.data['wave'] ?? 0), pauses: [] }
    }
    close(undefined)
    return steps
  }
}

/** Whether a policy runs the statechart of `gradual`. */
export function isGradual({ uses }: PolicyPlan): boolean {
  return uses !== 'canary' && uses in POLICY_DEFAULTS
}

export function hasWaves(policy: PolicyPlan): boolean {
  return isGradual(policy) || policy.uses === 'canary'
}

/** Returns whether an event lets the candidate go further. */
export function isAdvance(event: JournalEvent | undefined): event is JournalEvent {
  return event !== undefined && event.type !== 'rollout.undone' && event.type !== 'group.deleted'
}

/** Returns a duration option of a step's policy, or `otherwise` if the policy does not set it. */
export function optionMs({ policy }: Step, name: PolicyOptionName, otherwise = Infinity): number {
  const value = policy.with[name]
  return typeof value === 'string' ? durationMs(value) : otherwise
}

export function isPausedAt({ pauses }: Step, atMs: number): boolean {
  return pauses.findLast(one => one.atMs <= atMs)?.type === 'rollout.paused'
}

export function isPausedAfter({ pauses }: Step, seq: number): boolean {
  return pauses.findLast(one => one.seq <= seq)?.type === 'rollout.paused'
}

/** Returns the periods in which a step was not paused, each with the event that ended it. */
export function activePeriods({
  from,
  to,
  toMs,
  pauses,
}: Step): (Period & { readonly end?: JournalEvent | undefined })[] {
  return [from, ...pauses].flatMap(({ type, atMs }, index) => {
    const end = pauses[index] ?? to
    return type === 'rollout.paused' ? [] : [{ fromMs: atMs, toMs: end?.atMs ?? toMs, end }]
  })
}

/** Names a step for a violation message. */
export function stepName({ group, revision, policy, wave }: Step): string {
  return `${group.name}@${revision} (${policy.uses}${wave === 0 ? '' : `, wave ${wave}`})`
}

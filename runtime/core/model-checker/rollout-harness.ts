import type { RolloutContext } from '../../../actors/rollout/context.ts'
import { waitsForNodes } from '../../../actors/rollout/judge-losses.ts'
import { hasWavePassed } from '../../../actors/rollout/judged-status.ts'
import { policyCounts } from '../../../actors/rollout/wave-evidence.ts'
import { isTracked } from '../../../actors/rollout/track-places.ts'
import type { Address } from '../../../actors/domain/address.ts'
import { policyRunAddress, rolloutAddress } from '../../../actors/domain/addresses.ts'
import type { CborValue } from '../../../actors/domain/canonical/cbor-value.ts'
import { digestOf } from '../../../actors/domain/canonical/digest.ts'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { budgetOf, type Counts, type CountedNode, type Outstanding } from '../../../actors/domain/counts.ts'
import { FOLD_VERSION } from '../../../actors/domain/fold-version.ts'
import type { ResolvedPolicy } from '../../../actors/domain/group-plan.ts'
import type { ActorEvent, Instruction, Stamp } from '../../../actors/domain/instruction.ts'
import { bakeRulesOf } from '../../../policies/kit/bake-options.ts'
import type { NodeCondition } from '../../../actors/domain/node-condition.ts'
import { decidingCounts } from '../../../policies/vocabulary/guards.ts'
import type { ProgressPhase } from '../../../actors/domain/report.ts'
import type { PolicyContext } from '../../../policies/vocabulary/context.ts'
import { candidateFor } from '../leader/candidate-for.ts'
import { chooseCohort } from '../leader/waves/choose-cohort.ts'
import { policyMachines } from '../leader/statecharts.ts'
import type { StatechartMachine } from '../kernel/machine.ts'
import type { Snapshot, ActorStep } from '../kernel/step.ts'
import { Interner } from './interner.ts'
import { memoize, memoizeSteps } from './memoize.ts'
import { type ModelDeadline, orderDeadlines } from './order-deadlines.ts'
import type { TestNode } from './test-groups.ts'

/** A node in the model, with its progress on the candidate. */
export interface ModelNode extends TestNode {
  readonly counted: CountedNode
  /** Whether the node may ever have run the candidate. */
  readonly ran: boolean
  /** The node went offline between a wave's offer and its response. */
  readonly isLost?: boolean
  /** A user resumed the rollout without this node. */
  readonly isDismissed?: boolean
}

/** A request from the policy that awaits a response. */
export type PendingRequest = 'check' | 'calendar'

/** The outcome for the candidate. */
export type CandidateOutcome = 'committed' | 'undone' | 'handed-over'

/** The counts at a commit, as a wave judges them. */
export interface CommitCounts {
  readonly deciding: Counts
  readonly offered: Counts
}

/** An immutable state of a modeled rollout. */
export interface ModelState {
  readonly rollout: Snapshot
  readonly run: Snapshot
  readonly nodes: readonly ModelNode[]
  /** The policy's pending deadlines, by name. */
  readonly deadlines: Readonly<Record<string, ModelDeadline>>
  /** Time since the start. Only scenarios use it. */
  readonly nowMs: number
  readonly pendingRequests: readonly PendingRequest[]
  readonly ending: CandidateOutcome | null
  /** Set if the policy committed in the last step. */
  readonly committedOn: CommitCounts | null
  /** Whether a user has promoted the current wave, which deliberately ends its bake. */
  readonly isPromoted: boolean
  /** A node that was still baking when the last step started a wave, committed or proceeded to the next policy. */
  readonly cutShort: { readonly node: string; readonly isByDeadline: boolean } | undefined
  /** The nodes that were lost when the last step advanced the rollout, if they exceed the failure budget. */
  readonly ignoredLosses: readonly string[]
  /** Deadlines that the last step started or restarted. */
  readonly begun: readonly string[]
}

const GROUP = 'group'
const REVISION = 2

const DIGEST = digestOf('candidate')
const AT: Stamp = { seq: 1, timeMs: 0, wallMs: 0, fold: FOLD_VERSION }
const ROLLOUT = rolloutAddress(GROUP, REVISION)
const RUN = policyRunAddress(GROUP, REVISION)
/** Maximum number of messages per step. A normal step needs a few, so reaching it indicates an infinite loop. */
const MESSAGES_MAX = 1_000
/** Intents that extend the candidate to more nodes. */
const ADVANCES: ReadonlySet<string> = new Set(['OFFER', 'STAGE', 'COMMIT', 'PROCEED'])
const RUNNING_BEFORE: CountedNode = { offline: false, active: 1, digest: null, progress: null }
const HEALTHY: NodeCondition = { services: ['app'] }
const YOUNG: NodeCondition = { ...HEALTHY, unbaked: ['app'], isYoung: true }
const UNSTABLE: NodeCondition = { ...HEALTHY, unbaked: ['app'], isUnstable: true }
const MISSING: NodeCondition = { ...HEALTHY, faults: [{ cause: 'missing', process: 'app', since: REVISION }] }
const BROKEN: NodeCondition = { ...HEALTHY, faults: [{ cause: 'unhealthy', process: 'app', since: 1 }] }

/**
 * Runs a rollout with a few nodes and one policy, without a journal or network. It uses central's real statecharts and
 * offer rules, not an abstraction of them. The caller chooses each next event.
 */
export class RolloutHarness {
  readonly #policy: ResolvedPolicy
  readonly #hasBake: boolean
  readonly #interner = new Interner()
  readonly #replaceNode = memoize((nodes: readonly ModelNode[], changed: ModelNode) =>
    this.#interner.intern(replaceNode(nodes, changed)),
  )
  readonly #actors: Actors

  /** @param run replaces the policy's statechart, for instrumentation. */
  constructor(policy: ResolvedPolicy, run?: StatechartMachine) {
    // Policies that follow through `then` are checked separately.
    const { then: _, ...withoutNext } = policy
    this.#policy = withoutNext
    const machines = policyMachines()
    const rollout = machines.machineOf(machines.newestOf('rollout', FOLD_VERSION))
    this.#hasBake = bakeRulesOf(policy.options) !== undefined
    this.#actors = {
      // Many states share a snapshot of the rollout. Few share one of the policy.
      rollout: memoizeSteps(rollout, this.#interner, AT),
      run: run ?? machines.machineOf(policy.chart),
      choose: memoize((snapshot, nodes) => this.#interner.intern(chosenEvent(snapshot, nodes))),
    }
  }

  begin(nodes: readonly TestNode[]): ModelState {
    const policy = this.#policy as unknown as CborValue
    const fixed = { group: GROUP, revision: REVISION, digest: DIGEST, kind: 'apply', job: 'job' }
    const counted = { nodes: nodes.length, offline: 0 }
    const known = nodes.filter(({ programs }) => programs !== 'none').length
    const started = this.#actors.rollout.start(
      { ...fixed, policy, ...counted, programs: { nodes: known, offline: 0, known } },
      AT,
      ROLLOUT,
    )
    const initialNodes = nodes.map(one => ({
      ...one,
      counted: {
        ...RUNNING_BEFORE,
        programs: one.programs ?? 'running',
        ...(one.programs !== 'none' && { condition: one.role === 'broken' ? BROKEN : HEALTHY }),
      },
      ran: false,
    }))
    const draft = new Draft(this.#actors, started.snapshot, initialNodes)
    draft.execute(started.instructions)
    return draft.finish()
  }

  /** A node stages, applies or rejects the candidate. */
  report(play: ModelState, node: string, phase: ProgressPhase): ModelState {
    return this.#change(play, node, counted => ({
      ...counted,
      progress: {
        revision: REVISION,
        phase,
        ...(phase === 'rejected' && { reason: 'app: no reason given' }),
      },
      active: phase === 'applied' ? REVISION : counted.active,
      owes: undefined,
      ...(counted.condition && phase === 'applied' && { condition: HEALTHY }),
    }))
  }

  /** A node becomes unhealthy before it receives the candidate. It recovers when it applies it. */
  setBroken(play: ModelState, node: string): ModelState {
    return this.#change(play, node, counted => ({ ...counted, condition: BROKEN }))
  }

  /** A node applies the candidate with a process that lacks only uptime. Its next `applied` report ends that bake. */
  applyYoung(play: ModelState, node: string): ModelState {
    return this.#change(play, node, counted => ({
      ...counted,
      progress: { revision: REVISION, phase: 'applied' },
      active: REVISION,
      owes: 'uptime',
      condition: YOUNG,
    }))
  }

  /**
   * Sets what a node's processes still owe: an acknowledgement (they hang), uptime (they restarted), or nothing (they
   * completed the bake).
   */
  setOutstanding(play: ModelState, node: string, owes: Outstanding | undefined): ModelState {
    return this.#change(play, node, counted => ({
      ...counted,
      ...(owes !== undefined && {
        progress: { revision: REVISION, phase: owes === 'uptime' ? 'applied' : 'activated' },
        active: REVISION,
      }),
      owes,
    }))
  }

  liveness(play: ModelState, node: string, offline: boolean): ModelState {
    const one = play.nodes.find(({ node: name }) => name === node)
    const isLost =
      offline && one?.ran === false && isTracked(rolloutOf(play)) && offerTo(play, one) !== 'nothing'
    return this.#change(play, node, counted => ({ ...counted, offline }), { isLost })
  }

  /** A node's process exits or returns. */
  program(play: ModelState, node: string, programs: 'running' | 'missing'): ModelState {
    return this.#change(play, node, counted => ({ ...counted, programs }))
  }

  /** Sends the policy an event: an expired deadline, a response or a user's decision. */
  send(play: ModelState, event: ActorEvent): ModelState {
    const draft = this.#draftOf(play)
    if (event.type === 'CHECKED' || event.type === 'CALENDAR')
      draft.pendingRequests.delete(event.type === 'CHECKED' ? 'check' : 'calendar')
    // A promoted wave only differs from a normal one if a node can restart.
    draft.isPromoted ||=
      event.type === 'PROMOTE' && play.nodes.some(one => one.isUnstable === true || one.role === 'young')
    if (isRefill(play, event.type)) {
      draft.nodes = this.#interner.intern(
        play.nodes.map(one => (one.counted.offline ? { ...one, isDismissed: true } : one)),
      )
      // As in central, the policy resumes before the selection arrives.
      draft.send(RUN, event)
      draft.send(ROLLOUT, { type: 'REFILL' })
    } else draft.send(RUN, event)
    return draft.finish()
  }

  fire(play: ModelState, deadline: string): ModelState {
    const draft = this.#draftOf(play)
    const due = draft.deadlines.get(deadline)
    draft.endDeadline(deadline)
    draft.firedDeadline = deadline
    if (due !== undefined) {
      draft.nowMs = Math.max(draft.nowMs, due.dueMs)
      draft.send(RUN, due.event)
    }
    return draft.finish()
  }

  /** Advances time and fires due deadlines in order. Yields each intermediate state and then the final one. */
  *wait(play: ModelState, ms: number): Generator<ModelState, void> {
    const untilMs = play.nowMs + ms
    let now = play
    for (;;) {
      const due = Object.entries(now.deadlines).sort(([, a], [, b]) => a.dueMs - b.dueMs)[0]
      if (due === undefined || due[1].dueMs > untilMs) break
      now = this.fire(now, due[0])
      yield now
    }
    yield { ...now, nowMs: untilMs }
  }

  /** Returns whether the policy handles a control event in its current state. */
  handles(play: ModelState, control: string): boolean {
    try {
      const { handled, instructions } = this.#actors.run.step(play.run, { type: control }, AT)
      return isRefill(play, control) || (handled && instructions.every(one => one.do !== 'refuse'))
    } catch {
      // The policy handles the event but throws. Running the step reports the error.
      return true
    }
  }

  #draftOf(play: ModelState): Draft {
    return new Draft(this.#actors, play.rollout, play.nodes, play)
  }

  #change(
    play: ModelState,
    name: string,
    change: (counted: CountedNode) => CountedNode,
    fields?: Pick<ModelNode, 'isLost'>,
  ): ModelState {
    const one = play.nodes.find(({ node }) => node === name)
    if (one === undefined) return play
    const counted = withCondition(change(one.counted), this.#hasBake)
    const changed = { ...one, ...fields, counted, ran: one.ran || counted.active === REVISION }
    const { nodes, event } = this.#replaceNode(play.nodes, this.#interner.intern(changed))
    const draft = this.#draftOf(play)
    draft.nodes = nodes
    draft.send(ROLLOUT, event)
    return draft.finish()
  }
}

/** Returns the nodes after one has changed, and the event that reports the change to the rollout. */
function replaceNode(
  nodes: readonly ModelNode[],
  changed: ModelNode,
): Pick<ModelState, 'nodes'> & { readonly event: ActorEvent } {
  const { node, counted: after } = changed
  const before = nodes.find(one => one.node === node)?.counted
  const event = { type: 'SUB_CHANGED', node, before, after, departure: { isGraceful: false } }
  return {
    nodes: nodes.map(one => (one.node === node ? changed : one)),
    event: event as unknown as ActorEvent,
  }
}

/** Waves count by process name, so the condition shows what the process owes. Only a bake detects restarts. */
function withCondition(counted: CountedNode, hasBake: boolean): CountedNode {
  const { condition, programs, owes } = counted
  if (condition === undefined || condition === BROKEN || condition === YOUNG) return counted
  if (programs === 'missing') return { ...counted, condition: MISSING }
  return { ...counted, condition: hasBake && owes === 'uptime' ? UNSTABLE : HEALTHY }
}

function isRefill(play: ModelState, control: string): boolean {
  return control === 'RESUME' && waitsForNodes(rolloutOf(play))
}

/** Returns what a node may currently do with the candidate. */
export function offerTo(play: ModelState, { node, counted }: ModelNode): 'nothing' | 'stage' | 'run' {
  const rollout = rolloutOf(play)
  if (rollout.committed) return 'run'
  if (!rollout.stage) return 'nothing'
  const candidate = {
    revision: REVISION,
    digest: DIGEST,
    sizeBytes: 0,
    prepareTimeoutMs: 0,
    applyTimeoutMs: 0,
    activate: rollout.activate && !rollout.paused,
  }
  const wanted = { candidate, cohort: rollout.cohort, isHeld: rollout.paused }
  const offered = candidateFor(wanted, { node, active: counted.active, progress: counted.progress }, null)
  return offered === null ? 'nothing' : offered.activate ? 'run' : 'stage'
}

/** Returns the name or duration of a deadline, such as `bake` or `10m`. */
export function delayOf(deadline: string): string {
  return deadline.split('.')[2] ?? deadline
}

export function rolloutOf({ rollout }: ModelState): RolloutContext {
  return rollout.context as RolloutContext
}

export function policyOf({ run }: ModelState): PolicyContext {
  return run.context as PolicyContext
}

/** The pure functions that a step runs. */
interface Actors {
  readonly rollout: StatechartMachine
  readonly run: StatechartMachine
  readonly choose: (rollout: Snapshot, nodes: readonly ModelNode[]) => ActorEvent
}

/** Node selection is deterministic, so the response is immediate. */
function chosenEvent({ context }: Snapshot, nodes: readonly ModelNode[]): ActorEvent {
  const chosen = chooseCohort(context as RolloutContext, {
    nodes: nodes.map(({ node, counted }) => ({ node, told: counted })),
    labelsOf: name => nodes.find(({ node }) => node === name)?.labels ?? {},
  })
  return { type: 'CHOSEN', ...chosen } as unknown as ActorEvent
}

/** A mutable draft of the next state. It delivers all messages that one step causes. */
class Draft {
  readonly #actors: Actors
  #rollout: Snapshot
  #run: Snapshot | undefined
  nodes: readonly ModelNode[]
  readonly #deadlinesBefore: ModelState['deadlines']
  /** A copy, which is made when the step first changes a deadline. */
  #deadlines: Map<string, ModelDeadline> | undefined
  nowMs: number
  readonly pendingRequests: Set<PendingRequest>
  #committedOn: CommitCounts | null = null
  readonly #begun: string[] = []
  readonly #ended = new Set<string>()
  firedDeadline: string | undefined
  isPromoted: boolean
  /** A promotion lasts for the whole step, so it also covers the empty waves that the step skips. */
  #hasOffered = false
  #cutShort: string | undefined
  #ignoredLosses: readonly string[] = []
  #ending: CandidateOutcome | null

  constructor(actors: Actors, rollout: Snapshot, nodes: readonly ModelNode[], before?: ModelState) {
    this.#actors = actors
    this.#rollout = rollout
    this.nodes = nodes
    this.#run = before?.run
    this.#deadlinesBefore = before?.deadlines ?? {}
    this.nowMs = before?.nowMs ?? 0
    this.pendingRequests = new Set(before?.pendingRequests)
    this.#ending = before?.ending ?? null
    this.isPromoted = before?.isPromoted ?? false
  }

  get deadlines(): Map<string, ModelDeadline> {
    return (this.#deadlines ??= new Map(Object.entries(this.#deadlinesBefore)))
  }

  finish(): ModelState {
    if (this.#run === undefined) throw new TypeError('a rollout started without its policy')
    if (this.pendingRequests.has('check') && this.#hasAbandonedRequests(this.#run))
      this.pendingRequests.delete('check')
    return {
      rollout: this.#rollout,
      run: this.#run,
      nodes: this.nodes,
      deadlines:
        this.#deadlines === undefined
          ? this.#deadlinesBefore
          : orderDeadlines(this.#deadlines, {
              begun: this.#begun,
              ended: this.#ended,
              firedDeadline: this.firedDeadline,
            }),
      nowMs: this.nowMs,
      pendingRequests: [...this.pendingRequests],
      ending: this.#ending,
      committedOn: this.#committedOn,
      isPromoted:
        this.isPromoted && (!this.#hasOffered || (this.#run.context as PolicyContext).reach === 'empty'),
      cutShort:
        this.#cutShort === undefined
          ? undefined
          : { node: this.#cutShort, isByDeadline: this.firedDeadline !== undefined },
      ignoredLosses: this.#ignoredLosses,
      begun: this.#begun,
    }
  }

  /** The policy ignores a verdict on requests in this state, and central discards it once the policy asks again. */
  #hasAbandonedRequests(run: Snapshot): boolean {
    if ((run.context as PolicyContext).requestsSeq === undefined) return false
    const { on, states } = this.#actors.run.chart.config
    return (
      typeof run.value === 'string' && (on?.['CHECKED'] ?? states?.[run.value]?.on?.['CHECKED']) === undefined
    )
  }

  endDeadline(id: string): void {
    this.deadlines.delete(id)
    this.#ended.add(id)
  }

  send(to: Address, event: ActorEvent): void {
    const queue = [{ to, event }]
    for (const message of queue) {
      if (queue.length > MESSAGES_MAX) throw runaway()
      for (const next of this.#deliver(message.to, message.event)) if (next.do === 'tell') queue.push(next)
    }
  }

  execute(instructions: readonly Instruction[]): void {
    for (const instruction of this.#withoutSideEffects(instructions))
      if (instruction.do === 'tell') this.send(instruction.to, instruction.event)
  }

  #deliver(to: Address, event: ActorEvent): readonly Instruction[] {
    if (to === ROLLOUT) {
      if (event.type !== 'SUB_CHANGED' && event.type !== 'CHOSEN') this.#recordEvent(event)
      const step = this.#actors.rollout.step(this.#rollout, event, AT)
      this.#rollout = step.snapshot
      return this.#withoutSideEffects(step.instructions)
    }
    if (to !== RUN || this.#run === undefined) return []
    return this.#settle(this.#actors.run.step(this.#run, event, AT))
  }

  #settle(step: ActorStep): readonly Instruction[] {
    this.#run = step.snapshot
    for (const change of step.timers) {
      this.endDeadline(change.id)
      if (change.timer === 'cancel') continue
      const delayMs = delayOf(change.id) === 'calendar' ? undefined : change.delayMs
      this.deadlines.set(change.id, {
        event: change.event,
        dueMs: this.nowMs + change.delayMs,
        delayMs,
        behind: [],
        laterMs: {},
        carried: 0,
      })
      this.#begun.push(change.id)
    }
    if (step.snapshot.status === 'done') this.#deadlines = new Map()
    return this.#withoutSideEffects(step.instructions)
  }

  /** Handles the instructions that leave the two actors: spawning the policy, and effects. */
  #withoutSideEffects(instructions: readonly Instruction[]): readonly Instruction[] {
    if (instructions.every(one => one.do !== 'spawn' && one.do !== 'effect')) return instructions
    return instructions.flatMap((instruction): readonly Instruction[] => {
      if (instruction.do === 'spawn' && instruction.address === RUN)
        return this.#settle(this.#actors.run.start(instruction.input, AT, RUN))
      if (instruction.do !== 'effect') return [instruction]
      if (instruction.kind === 'cohort')
        return [{ do: 'tell', to: ROLLOUT, event: this.#actors.choose(this.#rollout, this.nodes) }]
      this.pendingRequests.add(instruction.kind as PendingRequest)
      return []
    })
  }

  #recordEvent({ type }: ActorEvent): void {
    // The nodes that no wave names need no bake.
    const isRest = (this.#rollout.context as RolloutContext).cohort?.plan?.kind === 'rest'
    if (ADVANCES.has(type) && !this.isPromoted && !isRest)
      this.#cutShort ??= unbakedNode(this.#rollout.context as RolloutContext, this.nodes)
    if (ADVANCES.has(type)) this.#recordIgnoredLosses()
    this.#hasOffered ||= type === 'OFFER'
    if (type === 'COMMIT') {
      this.#ending ??= 'committed'
      const { group, members = group } = policyCounts(this.#rollout.context as RolloutContext)
      // An offer from this same step has no counts yet, and it may cover all nodes.
      this.#committedOn = { deciding: decidingCounts(group), offered: members.counts }
    }
    if (type === 'PROCEED') this.#ending = 'handed-over'
    if (type === 'ROLL_BACK' || type === 'UNDO') this.#ending = 'undone'
  }

  #recordIgnoredLosses(): void {
    const { cohort, counts, policy } = this.#rollout.context as RolloutContext
    const lost = this.nodes
      .filter(one => one.isLost === true && one.isDismissed !== true)
      .map(({ node }) => node)
    if (lost.length > budgetOf(cohort?.counts ?? counts, policy?.options.failureBudget ?? 0))
      this.#ignoredLosses = lost
  }
}

/** Returns a node whose bake the wave must wait for. A third of its nodes may be young or use the budget. */
function unbakedNode(rollout: RolloutContext, nodes: readonly ModelNode[]): string | undefined {
  const baking = nodes.filter(({ counted }) => counted.owes === 'uptime' && !counted.offline)
  const unstable = baking.filter(({ counted }) => counted.condition?.isYoung !== true)
  const offered = policyCounts(rollout).members?.counts ?? rollout.counts
  const owing = unstable[budgetOf(offered, rollout.policy?.options.failureBudget ?? 0)]
  const added = nodes.filter(({ node, ran }) => ran && !hasWavePassed(rollout, node))
  const young = added.filter(one => baking.includes(one))
  return (owing ?? (3 * young.length > added.length ? young[0] : undefined))?.node
}

function runaway(): KonorError {
  const message =
    'the statechart loops forever by requesting an action on every `FACTS` event: add a state that waits'
  return new KonorError('KONOR_POLICY_REFUTED', message)
}

import type { RolloutContext } from '../../../actors/rollout/context.ts'
import type { Address } from '../../../actors/vocabulary/address.ts'
import { policyRunAddress, rolloutAddress } from '../../../actors/vocabulary/addresses.ts'
import type { CborValue } from '../../../actors/vocabulary/canonical/cbor-value.ts'
import { digestOf } from '../../../actors/vocabulary/canonical/digest.ts'
import { KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import type { Counts, CountedNode, Owed } from '../../../actors/vocabulary/counts.ts'
import { FOLD_VERSION } from '../../../actors/vocabulary/fold-version.ts'
import type { ResolvedPolicy } from '../../../actors/vocabulary/group-plan.ts'
import type { ActorEvent, Instruction, Stamp } from '../../../actors/vocabulary/instruction.ts'
import type { ProgressPhase } from '../../../actors/vocabulary/report.ts'
import type { PolicyContext } from '../../../policies/vocabulary/context.ts'
import type { Scene, SceneStanding } from '../contract/verdict-views.ts'
import { activePaths } from '../drawing/chart-graph.ts'
import { candidateFor } from '../leader/candidate-for.ts'
import { chooseFor } from '../leader/pure-steps.ts'
import { policyMachines } from '../leader/charts.ts'
import type { ChartMachine } from '../kernel/machine.ts'
import type { Snapshot, ActorStep } from '../kernel/step.ts'
import type { CastNode } from './casts.ts'
import { type PlayDeadline, ordered } from './deadline-order.ts'

/** A node of the play: how far it is with the candidate. */
export interface PlayNode extends CastNode {
  readonly told: CountedNode
  /** It may have run the candidate, whatever became of it. */
  readonly ran: boolean
}

/** What a policy asked for and has not heard yet. */
export type Question = 'check' | 'calendar'

/** What became of the candidate. */
export type Ending = 'committed' | 'undone' | 'handed-over'

/** One moment of a rollout: nothing in it ever changes. */
export interface Play {
  readonly rollout: Snapshot
  readonly run: Snapshot
  readonly nodes: readonly PlayNode[]
  /** Deadlines of the policy by their names. */
  readonly deadlines: Readonly<Record<string, PlayDeadline>>
  /** Time since it began. It matters only in plays that let time pass. */
  readonly nowMs: number
  readonly asked: readonly Question[]
  readonly ending: Ending | null
  /** How far those had come that were offered it, when the policy committed in the last step. */
  readonly committedOn: Counts | null
  /** A person has promoted the present wave, which ends its bake on purpose. */
  readonly isPromoted: boolean
  /** A node that was still baking when the last step began a wave, committed or handed over. */
  readonly cutShort: { readonly node: string; readonly isByDeadline: boolean } | undefined
  /** Deadlines that began, or began anew, in the last step. */
  readonly begun: readonly string[]
}

const GROUP = 'group'
const REVISION = 2
const DIGEST = digestOf('candidate')
const AT: Stamp = { seq: 1, timeMs: 0, wallMs: 0, fold: FOLD_VERSION }
const ROLLOUT = rolloutAddress(GROUP, REVISION)
const RUN = policyRunAddress(GROUP, REVISION)
/** Messages that one step may cause: a policy and its rollout need a few, and a runaway never ends. */
const MESSAGES_MAX = 1_000
/** Intents that take the candidate to more nodes. */
const ADVANCES: ReadonlySet<string> = new Set(['OFFER', 'STAGE', 'COMMIT', 'PROCEED'])
const SCENE_NODES_MAX = 12
const RUNNING_BEFORE: CountedNode = { offline: false, active: 1, digest: null, progress: null }

/**
 * A rollout with a few nodes and one policy, played without journal and network: the very charts that decide in a
 * central, and the very rules by which nodes are offered a candidate. It is no model of them. What can happen next is
 * up to its user.
 */
export class Stage {
  readonly #policy: ResolvedPolicy
  readonly #rollout: ChartMachine
  readonly #run: ChartMachine

  /** @param run stands in for the machine of the policy, to watch it. */
  constructor(policy: ResolvedPolicy, run?: ChartMachine) {
    // The policies that follow are verified for themselves.
    const { then: _, ...alone } = policy
    this.#policy = alone
    const machines = policyMachines()
    this.#rollout = machines.machineOf(machines.newestOf('rollout', FOLD_VERSION))
    this.#run = run ?? machines.machineOf(policy.chart)
  }

  begin(nodes: readonly CastNode[]): Play {
    const policy = this.#policy as unknown as CborValue
    const fixed = { group: GROUP, revision: REVISION, digest: DIGEST, kind: 'apply', job: 'job' }
    const counted = { nodes: nodes.length, offline: 0 }
    const known = nodes.filter(({ programs }) => programs !== 'none').length
    const born = this.#rollout.start(
      { ...fixed, policy, ...counted, programs: { nodes: known, offline: 0, known } },
      AT,
      ROLLOUT,
    )
    const standing = nodes.map(one => ({
      ...one,
      told: { ...RUNNING_BEFORE, programs: one.programs ?? 'running' },
      ran: false,
    }))
    const draft = new Draft(this.#rollout, this.#run, born.snapshot, standing)
    draft.carryOut(born.instructions)
    return draft.finish()
  }

  /** A node stages, applies or refuses the candidate. */
  report(play: Play, node: string, phase: ProgressPhase): Play {
    return this.#change(play, node, told => ({
      ...told,
      progress: { revision: REVISION, phase },
      active: phase === 'applied' ? REVISION : told.active,
      owes: undefined,
    }))
  }

  /** What the processes of a node owe: they hang, they restarted, or (undefined) they have been up for the bake. */
  owes(play: Play, node: string, owes: Owed | undefined): Play {
    return this.#change(play, node, told => ({
      ...told,
      ...(owes !== undefined && {
        progress: { revision: REVISION, phase: owes === 'uptime' ? 'applied' : 'activated' },
        active: REVISION,
      }),
      owes,
    }))
  }

  liveness(play: Play, node: string, offline: boolean): Play {
    return this.#change(play, node, told => ({ ...told, offline }))
  }

  /** The program of a node ends, or is back. */
  program(play: Play, node: string, programs: 'running' | 'missing'): Play {
    return this.#change(play, node, told => ({ ...told, programs }))
  }

  /** A deadline is over, an answer is there, a person has decided: the policy hears of it. */
  tell(play: Play, event: ActorEvent): Play {
    const draft = this.#draftOf(play)
    if (event.type === 'CHECKED' || event.type === 'CALENDAR')
      draft.asked.delete(event.type === 'CHECKED' ? 'check' : 'calendar')
    // Only a node that can restart makes a promoted wave differ from another.
    draft.isPromoted ||= event.type === 'PROMOTE' && play.nodes.some(({ isUnstable }) => isUnstable === true)
    draft.tell(RUN, event)
    return draft.finish()
  }

  fire(play: Play, deadline: string): Play {
    const draft = this.#draftOf(play)
    const due = draft.deadlines.get(deadline)
    draft.endDeadline(deadline)
    draft.came = deadline
    if (due !== undefined) {
      draft.nowMs = Math.max(draft.nowMs, due.dueMs)
      draft.tell(RUN, due.event)
    }
    return draft.finish()
  }

  /** Lets time pass: what is due by then happens, one after the other. Each is a moment; the last one is the end. */
  *wait(play: Play, ms: number): Generator<Play, void> {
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

  /** Whether the policy takes a control in its present state. */
  takes(play: Play, control: string): boolean {
    try {
      return this.#run.step(play.run, { type: control }, AT).handled
    } catch {
      // It takes the control and fails at it: the step that is played then says how.
      return true
    }
  }

  #draftOf(play: Play): Draft {
    return new Draft(this.#rollout, this.#run, play.rollout, play.nodes, play)
  }

  #change(play: Play, name: string, change: (told: CountedNode) => CountedNode): Play {
    const draft = this.#draftOf(play)
    const before = play.nodes.find(({ node }) => node === name)?.told
    if (before === undefined) return play
    const after = change(before)
    const ran = after.active === REVISION
    draft.nodes = play.nodes.map(one =>
      one.node === name ? { ...one, told: after, ran: one.ran || ran } : one,
    )
    draft.tell(ROLLOUT, { type: 'SUB_CHANGED', node: name, before, after } as unknown as ActorEvent)
    return draft.finish()
  }
}

/** What a node may do with the candidate now: nothing, stage it, or run it. */
export function offerTo(play: Play, { node, told }: PlayNode): 'nothing' | 'stage' | 'run' {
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
  const wish = { candidate, cohort: rollout.cohort, isHeld: rollout.paused }
  const offered = candidateFor(wish, { node, active: told.active, progress: told.progress }, null)
  return offered === null ? 'nothing' : offered.activate ? 'run' : 'stage'
}

/** How things stand, for a drawing. */
export function sceneOf(play: Play): Scene {
  const nodes = play.nodes
    .slice(0, SCENE_NODES_MAX)
    .map(one => ({ node: one.node, is: standingOf(play, one) }))
  return { states: activePaths(play.run.value), nodes }
}

function standingOf(play: Play, node: PlayNode): SceneStanding {
  const phase = node.told.progress?.phase
  if (node.told.offline) return 'offline'
  if (phase === 'staged' || phase === 'applied' || phase === 'rejected') return phase
  return offerTo(play, node) === 'nothing' ? 'waiting' : 'offered'
}

/** The name or length of a deadline: `bake`, `10m`. */
export function delayOf(deadline: string): string {
  return deadline.split('.')[2] ?? deadline
}

export function rolloutOf({ rollout }: Play): RolloutContext {
  return rollout.context as RolloutContext
}

export function policyOf({ run }: Play): PolicyContext {
  return run.context as PolicyContext
}

/** One step from one moment to the next: every message that it causes is delivered. */
class Draft {
  readonly #rolloutMachine: ChartMachine
  readonly #runMachine: ChartMachine
  #rollout: Snapshot
  #run: Snapshot | undefined
  nodes: readonly PlayNode[]
  readonly deadlines: Map<string, PlayDeadline>
  nowMs: number
  readonly asked: Set<Question>
  #committedOn: Counts | null = null
  readonly #begun: string[] = []
  readonly #ended = new Set<string>()
  came: string | undefined
  isPromoted: boolean
  #cutShort: string | undefined
  #ending: Ending | null

  constructor(
    rolloutMachine: ChartMachine,
    runMachine: ChartMachine,
    rollout: Snapshot,
    nodes: readonly PlayNode[],
    before?: Play,
  ) {
    this.#rolloutMachine = rolloutMachine
    this.#runMachine = runMachine
    this.#rollout = rollout
    this.nodes = nodes
    this.#run = before?.run
    this.deadlines = new Map(Object.entries(before?.deadlines ?? {}))
    this.nowMs = before?.nowMs ?? 0
    this.asked = new Set(before?.asked)
    this.#ending = before?.ending ?? null
    this.isPromoted = before?.isPromoted ?? false
  }

  finish(): Play {
    if (this.#run === undefined) throw new TypeError('a rollout started without its policy')
    return {
      rollout: this.#rollout,
      run: this.#run,
      nodes: this.nodes,
      deadlines: ordered(this.deadlines, { begun: this.#begun, ended: this.#ended, came: this.came }),
      nowMs: this.nowMs,
      asked: [...this.asked],
      ending: this.#ending,
      committedOn: this.#committedOn,
      isPromoted: this.isPromoted,
      cutShort:
        this.#cutShort === undefined
          ? undefined
          : { node: this.#cutShort, isByDeadline: this.came !== undefined },
      begun: this.#begun,
    }
  }

  endDeadline(id: string): void {
    this.deadlines.delete(id)
    this.#ended.add(id)
  }

  tell(to: Address, event: ActorEvent): void {
    const queue = [{ to, event }]
    for (const message of queue) {
      if (queue.length > MESSAGES_MAX) throw runaway()
      for (const next of this.#deliver(message.to, message.event)) if (next.do === 'tell') queue.push(next)
    }
  }

  carryOut(instructions: readonly Instruction[]): void {
    for (const instruction of this.#withoutSideEffects(instructions))
      if (instruction.do === 'tell') this.tell(instruction.to, instruction.event)
  }

  #deliver(to: Address, event: ActorEvent): readonly Instruction[] {
    if (to === ROLLOUT) {
      if (event.type !== 'SUB_CHANGED' && event.type !== 'CHOSEN') this.#note(event)
      const step = this.#rolloutMachine.step(this.#rollout, event, AT)
      this.#rollout = step.snapshot
      return this.#withoutSideEffects(step.instructions)
    }
    if (to !== RUN || this.#run === undefined) return []
    return this.#settle(this.#runMachine.step(this.#run, event, AT))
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
    if (step.snapshot.status === 'done') this.deadlines.clear()
    return this.#withoutSideEffects(step.instructions)
  }

  /** What leaves the two actors: the birth of the policy, and what they ask for. */
  #withoutSideEffects(instructions: readonly Instruction[]): readonly Instruction[] {
    return instructions.flatMap(instruction => {
      if (instruction.do === 'spawn' && instruction.address === RUN)
        return this.#settle(this.#runMachine.start(instruction.input, AT, RUN))
      if (instruction.do !== 'effect') return [instruction]
      if (instruction.kind === 'cohort') return this.#choose()
      this.asked.add(instruction.kind as Question)
      return []
    })
  }

  /** The choice of nodes is no matter of luck: its answer comes at once. */
  #choose(): readonly Instruction[] {
    const labelsOf = (name: string) => this.nodes.find(({ node }) => node === name)?.labels ?? {}
    const chosen = chooseFor(this.#rollout.context as RolloutContext, this.nodes, labelsOf)
    const event = { type: 'CHOSEN', ...chosen } as unknown as ActorEvent
    return [{ do: 'tell', to: ROLLOUT, event }]
  }

  #note({ type }: ActorEvent): void {
    if (ADVANCES.has(type) && !this.isPromoted)
      this.#cutShort ??= this.nodes.find(({ told }) => told.owes === 'uptime' && !told.offline)?.node
    if (type === 'OFFER') this.isPromoted = false
    if (type === 'COMMIT') {
      this.#ending ??= 'committed'
      const { counts, cohort } = this.#rollout.context as RolloutContext
      // An offer of this very step has no counters yet: it may have gone to all.
      this.#committedOn = cohort === undefined || cohort.members === null ? counts : (cohort.counts ?? counts)
    }
    if (type === 'PROCEED') this.#ending = 'handed-over'
    if (type === 'ROLL_BACK') this.#ending = 'undone'
  }
}

function runaway(): KonorError {
  const message =
    'the statechart loops forever by requesting an action on every `FACTS` event: add a state that waits'
  return new KonorError('KONOR_POLICY_REFUTED', message)
}

import { isKonorError } from '../../../actors/domain/errors/konor-error.ts'
import type { Outstanding } from '../../../actors/domain/counts.ts'
import type { ActorEvent } from '../../../actors/domain/instruction.ts'
import { waitsForNodes } from '../../../actors/rollout/judge-losses.ts'
import type { ChecksVerdict } from '../../../policies/vocabulary/context.ts'
import type { StateSketch } from '../contract/verdict-views.ts'
import type { TestNode } from './test-groups.ts'
import {
  delayOf,
  offerTo,
  type ModelState,
  type ModelNode,
  rolloutOf,
  type RolloutHarness,
} from './rollout-harness.ts'
import { sketchState } from './state-sketch.ts'
import { createStateKeys, type KeyOptions } from './state-key.ts'

/** A state in the search graph, with a link to the trace that reaches it. */
export interface SearchNode {
  readonly model: ModelState
  readonly from: SearchNode | undefined
  readonly words: string
  /** Number of lines in the trace. */
  readonly length: number
  /** Whether the trace is free of node and process faults. */
  readonly isFaultFree: boolean
  readonly next: Edge[]
}

export interface Edge {
  readonly move: ModelMove
  readonly to: SearchNode
  /** Deadlines that this step started. */
  readonly begun: readonly string[]
}

export interface ExploreOptions extends KeyOptions {
  readonly statesMax: number
  /** Called for every step, even one into a known state, because the step itself may commit. */
  onStep(step: SearchNode): void
  /** Called once per distinct state. */
  onState(state: SearchNode): void
  /** Called when a step of the statechart throws or does not terminate. */
  onFault(after: SearchNode | undefined, ...end: readonly string[]): void
}

/**
 * Explores all reachable states of a policy. Each state gets its simplest trace: fewest faults first, then shortest.
 */
export class Exploration {
  readonly states: SearchNode[] = []
  /** Whether the search stopped at `statesMax` with states left to explore. */
  isBounded = false
  /** The number of states in fully explored test groups. No step leads from them to a later state. */
  closedCount = 0
  readonly #harness: RolloutHarness
  readonly #options: ExploreOptions
  readonly #keyOf: (state: ModelState) => string
  readonly #known = new Map<string, SearchNode>()

  constructor(stage: RolloutHarness, options: ExploreOptions) {
    this.#harness = stage
    this.#options = options
    this.#keyOf = createStateKeys(options)
  }

  /** Explores one test group. Yields periodically, so that it does not block central's event loop. */
  *model(group: readonly TestNode[], opening: string): Generator<void, void, void> {
    if (this.isBounded) return
    const first = this.#step(undefined, { words: opening }, () => this.#harness.begin(group))
    // Queues indexed by trace length: steps with the current number of faults, and steps with one more.
    let due: (() => void)[][] = []
    let later: (() => void)[][] = []
    const expand = (now: SearchNode): void => {
      for (const move of now.model.ending === 'undone' ? [] : movesOf(this.#harness, now.model))
        ((move.isFault === true ? later : due)[now.length] ??= []).push(() => {
          const step = this.#step(now, move, () => move.make(now.model))
          if (step !== undefined)
            now.next.push({ move, to: this.#addState(step, expand), begun: step.model.begun })
        })
    }
    if (first !== undefined) this.#addState(first, expand)
    for (let steps = 0; due.length > 0; [due, later] = [later, []])
      for (let length = 0; length < due.length; length++)
        for (const take of due[length] ?? []) {
          this.isBounded = this.states.length > this.#options.statesMax
          if (this.isBounded) return
          take()
          if (++steps % 128 === 0) yield
        }
    this.closedCount = this.states.length
  }

  #step(
    from: SearchNode | undefined,
    { words, isFault }: Pick<ModelMove, 'words' | 'isFault'>,
    make: () => ModelState,
  ): SearchNode | undefined {
    try {
      const isFaultFree = from?.isFaultFree !== false && isFault !== true
      const step = {
        model: make(),
        from,
        words,
        isFaultFree,
        length: (from?.length ?? 0) + 1,
        next: [],
      }
      this.#options.onStep(step)
      return step
    } catch (thrown) {
      this.#options.onFault(from, words, describeThrown(thrown))
      return undefined
    }
  }

  #addState(step: SearchNode, onNew: (state: SearchNode) => void): SearchNode {
    const key = this.#keyOf(step.model)
    const known = this.#known.get(key)
    if (known !== undefined) return known
    this.#known.set(key, step)
    this.states.push(step)
    this.#options.onState(step)
    onNew(step)
    return step
  }
}

export interface CounterexampleTrace {
  /** The lines of the trace. */
  readonly story: readonly string[]
  readonly scenes: readonly StateSketch[]
}

/** Returns the trace to a state, followed by the lines that describe the violation. */
export function traceOf(last: SearchNode | undefined, ...end: readonly string[]): CounterexampleTrace {
  const steps: SearchNode[] = []
  for (let at = last; at !== undefined; at = at.from) steps.unshift(at)
  return {
    story: [...steps.map(({ words }) => words), ...end],
    scenes: steps.map(({ model }) => sketchState(model)),
  }
}

/** Returns the last trace line for a step that threw. A real central would discard that input. */
export function describeThrown(thrown: unknown): string {
  if (isKonorError(thrown, 'KONOR_POLICY_REFUTED')) return thrown.message
  const message = thrown instanceof Error ? thrown.message : String(thrown)
  if (/infinite loop/i.test(message))
    return 'the statechart loops forever through `always` transitions: add a state that waits'
  return `the statechart fails on this step: ${message}`
}

/** A possible next step and its cause. */
export interface ModelMove {
  /** The trace line, such as `n1 applies it`. */
  readonly words: string
  readonly by: 'node' | 'time' | 'answer' | 'person'
  /** Whether a node or process fails or recovers. Traces avoid such steps where possible. */
  readonly isFault?: boolean
  /** Set for a user's move. */
  readonly control?: string
  /** Set for a response to `check`. */
  readonly verdict?: ChecksVerdict
  make(play: ModelState): ModelState
}

export const VERDICTS: readonly ChecksVerdict[] = ['passed', 'failed', 'inconclusive', 'unknown']
const CONTROLS = { PAUSE: 'pauses', RESUME: 'resumes', PROMOTE: 'promotes' } as const
const WAIT_MS = 60_000
/** Users pause and refill a wave with lost nodes only in groups up to this size. More would triple the search. */
const REFILL_NODES_MAX = 2

/** Returns all enabled moves in a state. Abort is checked separately, because it must work in every state. */
function movesOf(stage: RolloutHarness, play: ModelState): readonly ModelMove[] {
  if (play.run.status === 'done') return []
  const due = Object.entries(play.deadlines).filter(([, { behind }]) => behind.length === 0)
  return [
    ...play.nodes.flatMap(node => nodeMoves(stage, play, node)),
    ...due.map(([deadline]) => ({
      words: `${delayOf(deadline)} later`,
      by: 'time' as const,
      make: (now: ModelState) => stage.fire(now, deadline),
    })),
    ...play.pendingRequests.flatMap(question => responseMoves(stage, question)),
    ...userMoves(stage, play),
  ]
}

function nodeMoves(stage: RolloutHarness, play: ModelState, one: ModelNode): readonly ModelMove[] {
  const { node, counted } = one
  const phase = counted.progress?.phase
  const move = (words: string, make: ModelMove['make']): ModelMove => ({
    words: `${node} ${words}`,
    by: 'node',
    make,
  })
  const fault = (words: string, make: ModelMove['make']): ModelMove => ({
    ...move(words, make),
    isFault: true,
  })
  if (counted.offline) return [fault('comes online', now => stage.liveness(now, node, false))]
  const offer = offerTo(play, one)
  if (one.role !== undefined) {
    const apply = (now: ModelState): ModelState => stage.report(now, node, 'applied')
    if (counted.owes === 'uptime') return [move('completes the bake', apply)]
    if (offer === 'nothing' || phase === 'applied') return []
    if (offer === 'stage')
      return phase === 'staged' ? [] : [move('stages it', now => stage.report(now, node, 'staged'))]
    if (one.role === 'young')
      return [fault('applies it with a new process', now => stage.applyYoung(now, node))]
    return [one.role === 'broken' ? fault('recovers and applies it', apply) : move('applies it', apply)]
  }
  const faults =
    one.isUnstable === true
      ? processMoves(stage, one, offer === 'run')
      : [fault('goes offline', now => stage.liveness(now, node, true))]
  if (counted.programs === 'missing')
    faults.push(fault('has its process again', now => stage.program(now, node, 'running')))
  else if (one.mayRestart === true)
    faults.push(fault('loses its process', now => stage.program(now, node, 'missing')))
  if (offer === 'nothing' || phase === 'applied' || phase === 'rejected') return faults
  const runs = counted.programs === 'running' ? 'applies it' : 'receives it'
  const refuses = move('rejects it', now => stage.report(now, node, 'rejected'))
  if (offer === 'run') return [move(runs, now => stage.report(now, node, 'applied')), refuses, ...faults]
  if (phase === 'staged') return faults
  return [move('stages it', now => stage.report(now, node, 'staged')), refuses, ...faults]
}

/**
 * A supervisor restarts the process any number of times, at any pace. The agent fails the node at its crash limit.
 * These moves also cover an unhealthy process, which owes its acknowledgement or uptime until it recovers or fails.
 */
function processMoves(stage: RolloutHarness, { node, counted }: ModelNode, mayRun: boolean): ModelMove[] {
  const outstandingMove = (words: string, owes: Outstanding | undefined): ModelMove => ({
    words: `${node} ${words}`,
    by: 'node',
    isFault: owes !== undefined,
    make: now => stage.setOutstanding(now, node, owes),
  })
  const phase = counted.progress?.phase
  if (counted.owes === 'uptime') {
    const fails = (now: ModelState): ModelState => stage.report(now, node, 'rejected')
    const crashes = {
      words: `${node} exceeds maxRestarts`,
      by: 'node',
      isFault: true,
      make: fails,
    } as const
    return [outstandingMove('completes the bake', undefined), crashes]
  }
  if (phase === 'applied') return [outstandingMove('restarts its process', 'uptime')]
  const mayHang = mayRun && (phase === undefined || phase === 'staged')
  return mayHang ? [outstandingMove('has a process that hangs', 'acknowledgement')] : []
}

function responseMoves(stage: RolloutHarness, question: 'check' | 'calendar'): readonly ModelMove[] {
  const respond = (words: string, event: ActorEvent): ModelMove => ({
    words,
    by: 'answer',
    make: now => stage.send(now, event),
  })
  if (question === 'check')
    return VERDICTS.map(verdict => ({
      ...respond(`the checks are ${verdict}`, { type: 'CHECKED', verdict, findings: [] }),
      verdict,
    }))
  return [
    respond('the calendar is open', { type: 'CALENDAR', open: true, waitMs: 0, reason: null }),
    respond('the calendar is closed', { type: 'CALENDAR', open: false, waitMs: WAIT_MS, reason: 'closed' }),
  ]
}

function userMoves(stage: RolloutHarness, play: ModelState): readonly ModelMove[] {
  const isWaiting = play.nodes.length > REFILL_NODES_MAX && waitsForNodes(rolloutOf(play))
  return Object.entries(CONTROLS)
    .filter(([control]) => !isWaiting || control === 'PROMOTE')
    .filter(([control]) => stage.handles(play, control))
    .map(([control, does]) => ({
      words: `a user ${does} it`,
      by: 'person',
      control,
      make: now => stage.send(now, { type: control }),
    }))
}

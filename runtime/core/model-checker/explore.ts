import { isDeepStrictEqual } from 'node:util'
import { isKonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import type { Owed } from '../../../actors/vocabulary/counts.ts'
import type { ActorEvent } from '../../../actors/vocabulary/instruction.ts'
import type { ChecksVerdict } from '../../../policies/vocabulary/context.ts'
import type { Scene } from '../contract/verdict-views.ts'
import type { CastNode } from './casts.ts'
import {
  delayOf,
  offerTo,
  type Play,
  type PlayNode,
  policyOf,
  rolloutOf,
  sceneOf,
  type Stage,
} from './play.ts'

/** A moment, and the story that leads to it. */
export interface Reached {
  readonly play: Play
  readonly from: Reached | undefined
  readonly words: string
  /** Lines of its story. */
  readonly length: number
  /** No node and no program has come or gone in its story. */
  readonly isCalm: boolean
  readonly next: Edge[]
}

export interface Edge {
  readonly move: PlayMove
  readonly to: Reached
  /** Deadlines that began with it. */
  readonly begun: readonly string[]
}

export interface ExploreOptions extends KeyOptions {
  readonly momentsMax: number
  /** Told of each step, also of one that leads to a moment that is known: it may have committed on its way there. */
  onStep(step: Reached): void
  /** Told once of each moment. */
  onMoment(moment: Reached): void
  /** A step of the machine never ended, or threw. */
  onFault(after: Reached | undefined, ...end: readonly string[]): void
}

/**
 * Every moment that a policy can come to, each by its plainest story: the one in which the fewest nodes come and go,
 * and of those the shortest.
 */
export class Exploration {
  readonly moments: Reached[] = []
  /** It stopped at `momentsMax`: there are more. */
  isBounded = false
  readonly #stage: Stage
  readonly #options: ExploreOptions
  readonly #known = new Map<string, Reached>()

  constructor(stage: Stage, options: ExploreOptions) {
    this.#stage = stage
    this.#options = options
  }

  /** Plays one group through. Yields now and then, so that a central that verifies goes on with everything else. */
  *play(cast: readonly CastNode[], opening: string): Generator<void, void, void> {
    if (this.isBounded) return
    const first = this.#step(undefined, { words: opening }, () => this.#stage.begin(cast))
    // By the length of their stories: steps that are due with so many troubles, and those that wait for one more.
    let due: (() => void)[][] = []
    let later: (() => void)[][] = []
    const expand = (now: Reached): void => {
      for (const move of now.play.ending === 'undone' ? [] : movesOf(this.#stage, now.play))
        ((move.isTrouble === true ? later : due)[now.length] ??= []).push(() => {
          const step = this.#step(now, move, () => move.make(now.play))
          if (step !== undefined)
            now.next.push({ move, to: this.#note(step, expand), begun: step.play.begun })
        })
    }
    if (first !== undefined) this.#note(first, expand)
    for (let steps = 0; due.length > 0; [due, later] = [later, []])
      for (let length = 0; length < due.length; length++)
        for (const take of due[length] ?? []) {
          this.isBounded = this.moments.length > this.#options.momentsMax
          if (this.isBounded) return
          take()
          if (++steps % 128 === 0) yield
        }
  }

  #step(
    from: Reached | undefined,
    { words, isTrouble }: Pick<PlayMove, 'words' | 'isTrouble'>,
    make: () => Play,
  ): Reached | undefined {
    try {
      const isCalm = from?.isCalm !== false && isTrouble !== true
      const step = { play: make(), from, words, isCalm, length: (from?.length ?? 0) + 1, next: [] }
      this.#options.onStep(step)
      return step
    } catch (thrown) {
      this.#options.onFault(from, words, faultOf(thrown))
      return undefined
    }
  }

  #note(step: Reached, onNew: (moment: Reached) => void): Reached {
    const key = keyOf(step.play, this.#options)
    const known = this.#known.get(key)
    if (known !== undefined) return known
    this.#known.set(key, step)
    this.moments.push(step)
    this.#options.onMoment(step)
    onNew(step)
    return step
  }
}

export interface Story {
  readonly story: readonly string[]
  readonly scenes: readonly Scene[]
}

/** What leads to a moment, and the lines that say what is wrong there. */
export function storyOf(last: Reached | undefined, ...end: readonly string[]): Story {
  const steps: Reached[] = []
  for (let at = last; at !== undefined; at = at.from) steps.unshift(at)
  return {
    story: [...steps.map(({ words }) => words), ...end],
    scenes: steps.map(({ play }) => sceneOf(play)),
  }
}

/** The last line of a story in which a step of the machine threw: in a central that input would be discarded. */
export function faultOf(thrown: unknown): string {
  if (isKonorError(thrown, 'KONOR_POLICY_REFUTED')) return thrown.message
  const message = thrown instanceof Error ? thrown.message : String(thrown)
  if (/infinite loop/i.test(message))
    return 'the statechart loops forever through `always` transitions: add a state that waits'
  return `the statechart fails on this step: ${message}`
}

/** Something that may happen next, and what causes it. */
export interface PlayMove {
  /** As a story tells it: `n1 applies it`. */
  readonly words: string
  readonly by: 'node' | 'time' | 'answer' | 'person'
  /** A node or its program goes or comes back: stories do without that wherever they can. */
  readonly isTrouble?: boolean
  /** Of a person. */
  readonly control?: string
  /** Of an answer to `check`. */
  readonly verdict?: ChecksVerdict
  make(play: Play): Play
}

export const VERDICTS: readonly ChecksVerdict[] = ['passed', 'failed', 'inconclusive', 'unknown']
const CONTROLS = { PAUSE: 'pauses', RESUME: 'resumes', PROMOTE: 'promotes' } as const
const WAIT_MS = 60_000

/** All that may happen in a moment. Aborting is tried apart: it must work everywhere. */
function movesOf(stage: Stage, play: Play): readonly PlayMove[] {
  if (play.run.status === 'done') return []
  const due = Object.entries(play.deadlines).filter(([, { behind }]) => behind.length === 0)
  return [
    ...play.nodes.flatMap(node => nodeMoves(stage, play, node)),
    ...due.map(([deadline]) => ({
      words: `${delayOf(deadline)} later`,
      by: 'time' as const,
      make: (now: Play) => stage.fire(now, deadline),
    })),
    ...play.asked.flatMap(question => answers(stage, question)),
    ...personMoves(stage, play),
  ]
}

function nodeMoves(stage: Stage, play: Play, one: PlayNode): readonly PlayMove[] {
  const { node, told } = one
  const phase = told.progress?.phase
  const move = (words: string, make: PlayMove['make']): PlayMove => ({
    words: `${node} ${words}`,
    by: 'node',
    make,
  })
  const trouble = (words: string, make: PlayMove['make']): PlayMove => ({
    ...move(words, make),
    isTrouble: true,
  })
  if (told.offline) return [trouble('comes online', now => stage.liveness(now, node, false))]
  const offer = offerTo(play, one)
  const troubles =
    one.isUnstable === true
      ? processMoves(stage, one, offer === 'run')
      : [trouble('goes offline', now => stage.liveness(now, node, true))]
  if (told.programs === 'missing')
    troubles.push(trouble('has its process again', now => stage.program(now, node, 'running')))
  else if (one.isFragile === true)
    troubles.push(trouble('loses its process', now => stage.program(now, node, 'missing')))
  if (offer === 'nothing' || phase === 'applied' || phase === 'rejected') return troubles
  const runs = told.programs === 'running' ? 'applies it' : 'receives it'
  const refuses = move('rejects it', now => stage.report(now, node, 'rejected'))
  if (offer === 'run') return [move(runs, now => stage.report(now, node, 'applied')), refuses, ...troubles]
  if (phase === 'staged') return troubles
  return [move('stages it', now => stage.report(now, node, 'staged')), refuses, ...troubles]
}

/** A supervisor restarts the process any number of times, at any pace. The agent fails the node at its crash limit. */
function processMoves(stage: Stage, { node, told }: PlayNode, mayRun: boolean): PlayMove[] {
  const owing = (words: string, owes: Owed | undefined): PlayMove => ({
    words: `${node} ${words}`,
    by: 'node',
    isTrouble: owes !== undefined,
    make: now => stage.owes(now, node, owes),
  })
  const phase = told.progress?.phase
  if (told.owes === 'uptime') {
    const fails = (now: Play): Play => stage.report(now, node, 'rejected')
    const crashes = {
      words: `${node} exceeds maxRestarts`,
      by: 'node',
      isTrouble: true,
      make: fails,
    } as const
    return [owing('completes the bake', undefined), crashes]
  }
  if (phase === 'applied') return [owing('restarts its process', 'uptime')]
  const mayHang = mayRun && (phase === undefined || phase === 'staged')
  return mayHang ? [owing('has a process that hangs', 'acknowledgement')] : []
}

function answers(stage: Stage, question: 'check' | 'calendar'): readonly PlayMove[] {
  const tell = (words: string, event: ActorEvent): PlayMove => ({
    words,
    by: 'answer',
    make: now => stage.tell(now, event),
  })
  if (question === 'check')
    return VERDICTS.map(verdict => ({
      ...tell(`the checks are ${verdict}`, { type: 'CHECKED', verdict, findings: [] }),
      verdict,
    }))
  return [
    tell('the calendar is open', { type: 'CALENDAR', open: true, waitMs: 0, reason: null }),
    tell('the calendar is closed', { type: 'CALENDAR', open: false, waitMs: WAIT_MS, reason: 'closed' }),
  ]
}

function personMoves(stage: Stage, play: Play): readonly PlayMove[] {
  return Object.entries(CONTROLS)
    .filter(([control]) => stage.takes(play, control))
    .map(([control, does]) => ({
      words: `a user ${does} it`,
      by: 'person',
      control,
      make: now => stage.tell(now, { type: control }),
    }))
}

export interface KeyOptions {
  /** The longest list among the options: no guard or offer tells more waves than that apart. */
  readonly wavesMax: number
  /** As in `Casts`. */
  readonly keepsLabels: boolean
}

/**
 * What tells two moments apart. Nodes that are equally far are the same to a policy, whatever they are called, and once
 * they are chosen also whatever their labels are.
 */
export function keyOf(play: Play, { wavesMax, keepsLabels }: KeyOptions): string {
  const { cohort, counts, stage, activate, paused, committed } = rolloutOf(play)
  const { wave = 0, offered, verdict, calendar, heard, pauseReason, counts: known } = policyOf(play)
  const isForAll = cohort?.members === null
  const nodes = play.nodes
    .map(({ node, labels, told, ran, isFragile, isUnstable }) => {
      const isChosen = isForAll || cohort?.members?.includes(node) === true
      const kind = isForAll || (isChosen && !keepsLabels) ? '' : JSON.stringify(labels)
      return [
        told.progress?.phase,
        told.offline,
        told.programs,
        told.owes,
        isFragile,
        isUnstable,
        isChosen,
        ran,
        kind,
      ].join()
    })
    .sort()
  return JSON.stringify([
    play.run.value,
    play.rollout.value,
    nodes,
    [stage, activate, paused, committed, play.ending, play.isPromoted, isForAll || cohort?.to],
    [Math.min(wave, wavesMax), wave === 1, offered, verdict, calendar?.open, heard, pauseReason],
    // A machine that takes `FACTS` without `observe` decides on old counters.
    isDeepStrictEqual(known, counts) || known,
    Object.entries(play.deadlines)
      .map(([id, { behind, laterMs, carried }]) => [id, behind, laterMs, carried])
      .sort(([a], [b]) => (String(a) < String(b) ? -1 : 1)),
    play.asked,
  ])
}

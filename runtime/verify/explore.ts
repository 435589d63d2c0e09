import { isKonorError } from '../../actors/vocabulary/errors/konor-error.ts'
import type { CastNode } from './casts.ts'
import { keyOf, type KeyOptions, type Move, movesOf } from './moves.ts'
import type { Play, Stage } from './play.ts'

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
  readonly move: Move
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
  onFault(story: readonly string[]): void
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
    { words, isTrouble }: Pick<Move, 'words' | 'isTrouble'>,
    make: () => Play,
  ): Reached | undefined {
    try {
      const isCalm = from?.isCalm !== false && isTrouble !== true
      const step = { play: make(), from, words, isCalm, length: (from?.length ?? 0) + 1, next: [] }
      this.#options.onStep(step)
      return step
    } catch (thrown) {
      this.#options.onFault([...storyOf(from), words, faultOf(thrown)])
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

export function storyOf(end: Reached | undefined): readonly string[] {
  const words: string[] = []
  for (let at = end; at !== undefined; at = at.from) words.unshift(at.words)
  return words
}

/** The last line of a story in which a step of the machine threw: in a central that input would be discarded. */
export function faultOf(thrown: unknown): string {
  if (isKonorError(thrown, 'KONOR_POLICY_REFUTED')) return thrown.message
  const message = thrown instanceof Error ? thrown.message : String(thrown)
  if (/infinite loop/i.test(message))
    return 'the machine goes round by `always` without an end: let it wait in a state'
  return `the machine cannot take that step: ${message}`
}

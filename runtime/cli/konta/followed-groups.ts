import { isKonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import { renderAppEnv, renderEntries } from '../../../agent/run/render-entries.ts'
import { connectClient, type SocketClient } from '../../../agent/sdk/connect.ts'
import type { GroupProblem, GroupReading, GroupValues } from '../../konta/look.ts'

/** How long the agent waits for a change when it has not said so: it was there before konta was. */
const USUAL_DEADLINE_MS = 60_000
/** How long before that a change is turned down that something passing still holds up. */
const MARGIN_MS = 5_000
/** Then the next pass tries it again. */
const PAUSE_MS = 5_000

/** A change that some group waits to hear of. */
interface Awaited {
  /** Whether a pass has read values since. */
  isRead: boolean
  /** What held it up in the last pass, and may pass. */
  delay?: string
  /** Whether its time is over. */
  isLate: boolean
  end(problem: string | undefined): void
}

interface Followed {
  readonly client: SocketClient
  readonly awaited: Awaited[]
  /** Whether somebody asked for its values since a whole pass ended. */
  isNeeded: boolean
}

export interface FollowOptions {
  /** The agent's socket; left out: the usual place. */
  readonly socket?: string
  /** There is something new to read. */
  onChanged(): void
  /** Default: on the clock of this machine, and the process does not stay for it. */
  startTimer?(delayMs: number, fire: () => void): void
}

/**
 * Groups whose values applications run with. To its agent this is a process like any other: a change has been applied
 * when the applications run with it and are healthy, and is turned down when they are not.
 */
export class FollowedGroups implements GroupValues {
  readonly #options: FollowOptions
  readonly #groups = new Map<string, Promise<Followed>>()
  readonly #known = new Map<string, Followed>()
  /** Whether the next pass is rung for already. */
  #isPausing = false
  readonly #startTimer: NonNullable<FollowOptions['startTimer']>

  constructor(options: FollowOptions) {
    this.#options = options
    this.#startTimer = options.startTimer ?? ((delayMs, fire) => void setTimeout(fire, delayMs).unref())
  }

  async read(group: string): Promise<GroupReading | undefined> {
    const following = this.#groups.get(group) ?? this.#follow(group)
    this.#groups.set(group, following)
    let followed: Followed
    try {
      followed = await following
    } catch (thrown) {
      // Asked again with the next pass: the node may join the group meanwhile.
      this.#groups.delete(group)
      if (isKonorError(thrown)) return undefined
      throw thrown
    }
    followed.isNeeded = true
    for (const one of followed.awaited) one.isRead = true
    const { revision, values } = followed.client.snapshot
    if (revision === 0) return undefined
    const files = () => ({
      'konor.env': renderAppEnv(values),
      'konor.json': renderEntries(values, 'json'),
    })
    return { values, files }
  }

  settled(problemOf: (group: string) => GroupProblem | undefined, isAll: boolean): void {
    let isDelayed = false
    for (const [group, followed] of this.#known) {
      const { awaited, client, isNeeded } = followed
      const problem = problemOf(group)
      followed.isNeeded = false
      for (const one of awaited.splice(0, awaited.length)) {
        if (problem?.mayPass === true) one.delay = problem.reason
        if (problem?.mayPass === true || !one.isRead) {
          awaited.push(one)
          isDelayed ||= one.delay !== undefined && !one.isLate
          continue
        }
        one.end(problem?.reason)
      }
      // It may have been turned down, as by an application that runs by now.
      if (isNeeded && problem === undefined) client.appliedAfterAll()
      // The agent would wait for its word on each change, and no application here runs with them.
      if (isNeeded || !isAll) continue
      this.#known.delete(group)
      this.#groups.delete(group)
      void client.close()
    }
    if (!isDelayed || this.#isPausing) return
    this.#isPausing = true
    this.#startTimer(PAUSE_MS, () => {
      this.#isPausing = false
      this.#options.onChanged()
    })
  }

  async close(): Promise<void> {
    await Promise.all([...this.#known.values()].map(({ client }) => client.close()))
  }

  async #follow(group: string): Promise<Followed> {
    const awaited: Awaited[] = []
    const takeEffect = (deadlineMs = USUAL_DEADLINE_MS): Promise<void> =>
      new Promise((resolve, reject) => {
        const one: Awaited = {
          isRead: false,
          isLate: false,
          end: problem => (problem === undefined ? resolve() : reject(new Error(problem))),
        }
        awaited.push(one)
        const late = (): void => {
          one.isLate = true
          if (one.delay !== undefined) one.end(one.delay)
        }
        this.#startTimer(Math.max(deadlineMs - MARGIN_MS, deadlineMs / 2), late)
        // The pass that made this connection reads it in a moment.
        setTimeout(() => one.isRead || this.#options.onChanged())
      })
    const { socket } = this.#options
    // Whether values are right shows when applications run with them: a candidate would wait for the pass under way.
    const common = { group, process: 'konta', prepare: false }
    const options = { ...common, ...(socket === undefined ? {} : { socket }) }
    const client = await connectClient(options, { onStart: () => takeEffect(), warn: () => undefined })
    client.onChange(() => takeEffect(client.deadlineMs))
    const followed = { client, awaited, isNeeded: true }
    this.#known.set(group, followed)
    return followed
  }
}

import { isKonorError } from '../../../actors/domain/errors/konor-error.ts'
import { renderAppEnv, renderEntries } from '../../../agent/run/render-entries.ts'
import { connectClient, type SocketClient } from '../../../agent/sdk/connect.ts'
import type { GroupProblem, GroupReading, GroupValues } from '../../konta/fetch-repositories.ts'

/** The acknowledgement deadline to assume if the agent sent none, because the change predates konta's connection. */
const DEFAULT_DEADLINE_MS = 60_000
/** A change that is still blocked by a transient problem is rejected this long before the deadline. */
const MARGIN_MS = 5_000
/** Delay before the next sync retries a blocked change. */
const PAUSE_MS = 5_000

/** A change whose acknowledgement a group is waiting for. */
interface PendingChange {
  /** Whether a sync has read the values since the change. */
  isRead: boolean
  /** The transient problem that blocked the change in the last sync. */
  delay?: string
  /** Whether its deadline has passed. */
  isLate: boolean
  end(problem: string | undefined): void
}

interface FollowedGroup {
  readonly client: SocketClient
  readonly awaited: PendingChange[]
  /** Whether its values were read since the last full sync finished. */
  isNeeded: boolean
}

export interface FollowOptions {
  /** The agent's socket. Defaults to the standard path. */
  readonly socket?: string
  /** Called when there are new values to read. */
  onChanged(): void
  /** Defaults to a system timer that does not keep the process alive. */
  startTimer?(delayMs: number, fire: () => void): void
}

/**
 * Follows the groups whose values the applications use. The agent treats konta as an ordinary process. konta
 * acknowledges a change when the applications run with it and are healthy, and rejects it otherwise.
 */
export class FollowedGroups implements GroupValues {
  readonly #options: FollowOptions
  readonly #groups = new Map<string, Promise<FollowedGroup>>()
  readonly #known = new Map<string, FollowedGroup>()
  /** Whether the next sync is already scheduled. */
  #isPausing = false
  readonly #startTimer: NonNullable<FollowOptions['startTimer']>

  constructor(options: FollowOptions) {
    this.#options = options
    this.#startTimer = options.startTimer ?? ((delayMs, fire) => void setTimeout(fire, delayMs).unref())
  }

  async read(group: string): Promise<GroupReading | undefined> {
    const following = this.#groups.get(group) ?? this.#follow(group)
    this.#groups.set(group, following)
    let followed: FollowedGroup
    try {
      followed = await following
    } catch (thrown) {
      // Retry in the next sync, because the node may have joined the group by then.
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
      // The change may have been rejected earlier, for example for an application that now runs.
      if (isNeeded && problem === undefined) client.withdrawRejection()
      // Unsubscribe if no application uses the group. Otherwise the agent would wait for an acknowledgement of each
      // change.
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

  async #follow(group: string): Promise<FollowedGroup> {
    const awaited: PendingChange[] = []
    const takeEffect = (deadlineMs = DEFAULT_DEADLINE_MS): Promise<void> =>
      new Promise((resolve, reject) => {
        const one: PendingChange = {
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
        // The sync that opened this connection is about to read the change.
        setTimeout(() => one.isRead || this.#options.onChanged())
      })
    const { socket } = this.#options
    // Skip validation of candidates. Only running applications can validate values, and a candidate would wait for the
    // current sync.
    const common = { group, process: 'konta', prepare: false }
    const options = { ...common, ...(socket === undefined ? {} : { socket }) }
    const client = await connectClient(options, { onStart: () => takeEffect(), warn: () => undefined })
    client.onChange(() => takeEffect(client.deadlineMs))
    const followed = { client, awaited, isNeeded: true }
    this.#known.set(group, followed)
    return followed
  }
}

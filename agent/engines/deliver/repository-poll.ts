import { join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { digestOf } from '../../../actors/domain/canonical/digest.ts'
import { GitMirror } from '../../../runtime/lib/git/git-mirror.ts'
import { type DeliveryLocation, remoteOf } from './saved-delivery.ts'

/** Within these bounds, the pause between two polls is a tenth of the time since the newest wait began. */
const PAUSE_MS_MIN = 1_000
const PAUSE_MS_MAX = 30_000

/** The head of each branch. The poll's clone has the commit of the source's branch. */
export type Heads = ReadonlyMap<string, string>

/** Keyed by the folder of the clone. */
const polls = new Map<string, RepositoryPoll>()

/**
 * Polls a source's repository for all deliveries of a runner that wait for a merge. Each poll opens one connection,
 * and a second one if the source's branch has moved.
 */
export class RepositoryPoll {
  readonly copyFolder: string
  readonly #delivery: DeliveryLocation['delivery']
  /** The calls of `next` that the next poll answers. */
  readonly #asking: ((heads: Promise<Heads>) => void)[] = []
  #waitCount = 0
  #newestWaitMs = 0
  #reading = new AbortController()

  private constructor(copyFolder: string, delivery: DeliveryLocation['delivery']) {
    this.copyFolder = copyFolder
    this.#delivery = delivery
  }

  /** Returns the poll of a delivery's source, and starts it if necessary. The caller must `leave` it. */
  static join(sharedFolder: string, { delivery }: DeliveryLocation): RepositoryPoll {
    const name = `${digestOf([delivery.url, delivery.branch]).slice(0, 26)}.git`
    const copyFolder = join(sharedFolder, 'repositories', name)
    const running = polls.get(copyFolder)
    const poll = running ?? new RepositoryPoll(copyFolder, delivery)
    poll.#waitCount++
    poll.#newestWaitMs = performance.now()
    if (running === undefined) void poll.#run()
    return poll
  }

  leave(): void {
    if (--this.#waitCount === 0) this.#reading.abort()
  }

  /**
   * Returns the result of a poll that starts after this call. An earlier one could lack a branch that was just pushed.
   */
  next(stop: AbortSignal): Promise<Heads> {
    stop.throwIfAborted()
    return new Promise((resolve, reject) => {
      const onStop = (): void => reject(stop.reason as Error)
      stop.addEventListener('abort', onStop, { once: true })
      this.#asking.push(
        heads => void heads.then(resolve, reject).finally(() => stop.removeEventListener('abort', onStop)),
      )
    })
  }

  async #run(): Promise<void> {
    polls.set(this.copyFolder, this)
    for (let polledMs = -Infinity; this.#waitCount > 0;) {
      await setTimeout(PAUSE_MS_MIN)
      const nowMs = performance.now()
      const isDue = nowMs - polledMs >= Math.min((nowMs - this.#newestWaitMs) / 10, PAUSE_MS_MAX)
      if (!isDue || this.#waitCount === 0 || this.#asking.length === 0) continue
      const heads = this.#read()
      for (const answer of this.#asking.splice(0)) answer(heads)
      await Promise.allSettled([heads])
      polledMs = performance.now()
    }
    polls.delete(this.copyFolder)
  }

  async #read(): Promise<Heads> {
    this.#reading = new AbortController()
    const copy = new GitMirror(this.copyFolder, remoteOf(this.#delivery, this.#reading.signal))
    await copy.prepare()
    const heads = await copy.heads()
    const head = heads.get(this.#delivery.branch)
    if (head !== undefined) await copy.mirror(head)
    else if (heads.size > 0) throw copy.noBranch()
    return heads
  }
}

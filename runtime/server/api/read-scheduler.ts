import type { FastifyInstance } from 'fastify'
import type { Page, PageRequest } from '../../core/contract/views.ts'
import type { Pause } from '../../core/contract/reads.ts'
import type { Clock } from '../../lib/ports/clock.ts'
import { hasPriority } from './request-priority.ts'

/** All long reads together run for this long before other work gets a turn. */
const SLICE_MS = 5
/** While a write is pending, reads rest this many times as long as they ran. */
const REST_PER_WORK = 4
const REST_MS_MAX = 100
/** After a slice this long, reads rest briefly, because a new request needs several turns to reach its handler. */
const OVERRUN_MS = 2 * SLICE_MS
const OVERRUN_REST_MS = 3
/** A write that takes longer is probably waiting for its job. */
export const PRIORITY_MS_MAX = 2_000
/** A mitigation stops all long reads for at most this long. Its delivery has usually begun by then. */
export const STOP_MS_MAX = 250

/**
 * Runs long reads in slices, one slice per turn of the event loop, and gives writes priority. A write needs many turns,
 * so it would otherwise wait for every watcher in each of them.
 */
export class ReadScheduler {
  readonly #clock: Clock
  /** In order of arrival. Each open request has at most one entry. */
  readonly #waiting: (() => void)[] = []
  /** The start of the current slice. Undefined while no read runs or waits. */
  #startedMs: number | undefined
  #writes = 0
  #newestWriteMs = -Infinity
  /** The last stop of reads, and the earliest start of the next. */
  #stop = { untilMs: -Infinity, nextMs: -Infinity }

  constructor(clock: Clock) {
    this.#clock = clock
  }

  readonly pause: Pause = async () => {
    const startedMs = this.#startedMs ?? this.#startSlice()
    if (this.#clock.monotonicMs() - startedMs >= SLICE_MS || this.#isStopped())
      await new Promise<void>(resolve => void this.#waiting.push(resolve))
  }

  /** Returns the function that ends the write. */
  startWrite({ isMitigation = false } = {}): () => void {
    this.#writes++
    this.#newestWriteMs = this.#clock.monotonicMs()
    const endStop = isMitigation ? this.#startStop() : undefined
    return () => {
      this.#writes--
      endStop?.()
    }
  }

  /**
   * Stops reads, because one of their steps can take longer than a whole mitigation. Reads then run for at least as
   * long as they were stopped, so a series of mitigations cannot starve them.
   */
  #startStop(): (() => void) | undefined {
    const fromMs = this.#clock.monotonicMs()
    if (fromMs < this.#stop.nextMs) return undefined
    const stopUntil = (untilMs: number): void => {
      this.#stop = { untilMs, nextMs: untilMs + (untilMs - fromMs) }
    }
    stopUntil(fromMs + STOP_MS_MAX)
    return () => {
      const nowMs = this.#clock.monotonicMs()
      if (nowMs < fromMs + STOP_MS_MAX) stopUntil(nowMs)
    }
  }

  #isStopped(): boolean {
    return this.#clock.monotonicMs() < this.#stop.untilMs
  }

  /** Returns the slice's start. */
  #startSlice(): number {
    const startedMs = this.#clock.monotonicMs()
    this.#startedMs = startedMs
    this.#clock.startTimer(0, () => {
      const restMs = this.#restMs(startedMs)
      if (restMs === 0) this.#next()
      else this.#clock.startTimer(restMs, () => this.#next())
    })
    return startedMs
  }

  /** Short reads never rest, and long ones only for a limited time, so constant writes starve neither. */
  #restMs(startedMs: number): number {
    const nowMs = this.#clock.monotonicMs()
    const isWriting = this.#writes > 0 && nowMs - this.#newestWriteMs < PRIORITY_MS_MAX
    const tookMs = nowMs - startedMs
    if (isWriting && tookMs >= SLICE_MS) return Math.min(REST_PER_WORK * tookMs, REST_MS_MAX)
    return tookMs >= OVERRUN_MS ? OVERRUN_REST_MS : 0
  }

  #next(): void {
    if (this.#isStopped()) return void this.#clock.startTimer(SLICE_MS, () => this.#next())
    this.#startedMs = undefined
    const resume = this.#waiting.shift()
    if (resume === undefined) return
    this.#startSlice()
    resume()
  }
}

/** Reports each authenticated write to the scheduler, until its response ends or its client disconnects. */
export function prioritizeWrites(app: FastifyInstance, scheduler: ReadScheduler): void {
  app.addHook('preHandler', async (request, { raw }) => {
    const { method, principal } = request
    if (method === 'GET' || method === 'HEAD' || principal === undefined || raw.destroyed) return
    raw.once('close', scheduler.startWrite({ isMitigation: hasPriority(request) }))
  })
}

/**
 * Reads one page as several smaller ones, with a pause before each. As with a client's own pages, every item that
 * exists throughout appears exactly once.
 */
export async function readInSteps<Item>(
  { limit, cursor }: PageRequest,
  { stepItems, pause }: { readonly stepItems: number; readonly pause: Pause | undefined },
  read: (step: PageRequest) => Page<Item>,
): Promise<Page<Item>> {
  const items: Item[] = []
  let from = cursor
  for (let left = limit; ; left -= stepItems) {
    await pause?.()
    const page = read({ limit: Math.min(left, stepItems), ...(from !== undefined && { cursor: from }) })
    items.push(...page.items)
    if (page.next === null || left <= stepItems) return { items, next: page.next }
    from = page.next
  }
}

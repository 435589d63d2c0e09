import type { ClusterInfo } from '@nats-io/jetstream'
import type { CancelTimer, Clock } from '../../lib/ports/clock.ts'

const LOOK_EVERY_MS = 1_000
/**
 * Servers that have lost their leader begin an election within 9 s (nats-server, `maxElectionTimeoutDefault`). The rest
 * is for the election itself, and for the new leader to take up the stream.
 */
const LEADERLESS_MS_MAX = 12_000
/** A leader that was just elected has not heard of the other servers yet: one look without a quorum proves nothing. */
const LOOKS_WITHOUT_QUORUM = 2

/** How the servers of a log stand. */
export interface LogStatus {
  /** Undefined while none of them leads, as when they choose another one. */
  readonly hasQuorum: boolean | undefined
  readonly detail: string
  /** Left out where no server that leads has told it. */
  readonly servers?: { readonly there: number; readonly away: number }
}

/** The log service, as far as the watch asks it. It never throws. */
interface LogStatusSource {
  status(): Promise<LogStatus>
}

/** Looks from time to time whether enough servers hold the log for it to take anything. */
export class LogWatch {
  readonly #service: LogStatusSource
  readonly #clock: Clock
  readonly #onChange: () => void
  #cancel: CancelTimer = () => {}
  #isStopped = false
  /** The looks in a row that found no quorum: when the first one began, and how many a leader answered. */
  #trouble: { readonly sinceMs: number; answered: number } | undefined
  #isLost = false
  status: LogStatus = { hasQuorum: true, detail: 'stream opened' }

  /** @param onChange Called when `isLost` has changed. */
  constructor(service: LogStatusSource, clock: Clock, onChange: () => void = () => {}) {
    this.#onChange = onChange
    this.#service = service
    this.#clock = clock
    void this.#look()
  }

  /** Nothing will be taken until somebody brings servers back: to wait is of no use. */
  get isLost(): boolean {
    return this.#isLost
  }

  stop(): void {
    this.#isStopped = true
    this.#cancel()
  }

  async #look(): Promise<void> {
    const beganMs = this.#clock.monotonicMs()
    this.status = await this.#service.status()
    if (this.#isStopped) return
    const wasLost = this.#isLost
    this.#isLost = this.#judge(beganMs)
    if (this.#isLost !== wasLost) this.#onChange()
    this.#cancel = this.#clock.startTimer(LOOK_EVERY_MS, () => void this.#look())
  }

  /** A look tells how things stood when it began: one that waits for a dead server ends seconds after an election. */
  #judge(beganMs: number): boolean {
    const { hasQuorum } = this.status
    if (hasQuorum === true) {
      this.#trouble = undefined
      return false
    }
    const trouble = (this.#trouble ??= { sinceMs: beganMs, answered: 0 })
    if (hasQuorum === false) trouble.answered++
    return trouble.answered >= LOOKS_WITHOUT_QUORUM || beganMs - trouble.sinceMs >= LEADERLESS_MS_MAX
  }
}

/** The server that leads a log hears of the others each second. It calls them offline only after minutes. */
const SILENT_NS = 4_000_000_000

/** How many of the servers of a log are there, by what the one that answered has heard of the others. */
export function logStatusOf(count: number, cluster: ClusterInfo | undefined): LogStatus {
  if (cluster !== undefined && count > 1 && cluster.leader === undefined)
    return { hasQuorum: undefined, detail: `none of the stream's ${count} servers is its leader` }
  const away = (cluster?.replicas ?? [])
    .filter(({ offline, active }) => offline === true || active > SILENT_NS)
    .map(({ name }) => name)
  const there = count - away.length
  const missing = away.length === 0 ? '' : `; unavailable: ${away.join(', ')}`
  return {
    hasQuorum: there > count / 2,
    detail: `${there} of ${count} replicas are online${missing}`,
    servers: { there, away: away.length },
  }
}

import type { ClusterInfo } from '@nats-io/jetstream'
import type { CancelTimer, Clock } from '../../lib/ports/clock.ts'

const POLL_INTERVAL_MS = 1_000
/**
 * Servers start an election within 9 s of losing their leader (nats-server, `maxElectionTimeoutDefault`). The rest
 * allows for the election and for the new leader to take over the stream.
 */
const LEADERLESS_MS_MAX = 12_000
/**
 * A newly elected leader has had no contact with the other servers yet, so one poll without a quorum is inconclusive.
 */
const POLLS_WITHOUT_QUORUM = 2

export interface LogStatus {
  /** Undefined while there is no leader, for example during an election. */
  readonly hasQuorum: boolean | undefined
  readonly detail: string
  /** Omitted unless a stream leader reported it. */
  readonly servers?: { readonly there: number; readonly away: number }
}

/** The part of the log service that the watch uses. `status` never throws. */
interface LogStatusSource {
  status(): Promise<LogStatus>
}

/** Polls whether the log has a quorum of servers to accept writes. */
export class LogWatch {
  readonly #service: LogStatusSource
  readonly #clock: Clock
  readonly #onChange: () => void
  #cancel: CancelTimer = () => {}
  #isStopped = false
  /** Consecutive polls without a quorum: when the first started, and how many a leader responded to. */
  #outage: { readonly sinceMs: number; answered: number } | undefined
  #isLost = false
  status: LogStatus = { hasQuorum: true, detail: 'stream opened' }

  /** @param onChange Called when `isLost` has changed. */
  constructor(service: LogStatusSource, clock: Clock, onChange: () => void = () => {}) {
    this.#onChange = onChange
    this.#service = service
    this.#clock = clock
    void this.#poll()
  }

  /** Whether the log will accept no writes until servers are restored, so that waiting is pointless. */
  get isLost(): boolean {
    return this.#isLost
  }

  stop(): void {
    this.#isStopped = true
    this.#cancel()
  }

  async #poll(): Promise<void> {
    const beganMs = this.#clock.monotonicMs()
    this.status = await this.#service.status()
    if (this.#isStopped) return
    const wasLost = this.#isLost
    this.#isLost = this.#evaluateQuorum(beganMs)
    if (this.#isLost !== wasLost) this.#onChange()
    this.#cancel = this.#clock.startTimer(POLL_INTERVAL_MS, () => void this.#poll())
  }

  /** Uses the poll's start time, because a poll that waits for a dead server ends seconds after an election. */
  #evaluateQuorum(beganMs: number): boolean {
    const { hasQuorum } = this.status
    if (hasQuorum === true) {
      this.#outage = undefined
      return false
    }
    const outage = (this.#outage ??= { sinceMs: beganMs, answered: 0 })
    if (hasQuorum === false) outage.answered++
    return outage.answered >= POLLS_WITHOUT_QUORUM || beganMs - outage.sinceMs >= LEADERLESS_MS_MAX
  }
}

/** The stream leader has contact with the other servers every second, but marks them offline only after minutes. */
const SILENT_NS = 4_000_000_000

/** Derives the log's status from the responding server's view of the other replicas. */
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

import type { ClusterInfo, PeerInfo } from '@nats-io/jetstream'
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
  /** The servers that lack a current replica of a stream. Omitted like `servers`. */
  readonly unavailable?: readonly string[]
  /** Set if NATS reports that a stream or its content is gone. `detail` names the stream. */
  readonly isMissing?: true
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

/** Represents a replica that NATS has assigned to no server, for example after a peer removal. */
const UNASSIGNED = '(unassigned)'

interface ReplicatedStream {
  readonly config: { readonly num_replicas: number }
  readonly cluster?: ClusterInfo | undefined
}

/** Derives the log's status from the stream leaders' views. A server counts only if all its replicas are current. */
export function logStatusOf(streams: readonly ReplicatedStream[]): LogStatus {
  const count = Math.max(...streams.map(({ config }) => config.num_replicas))
  const away = new Set<string>()
  let [fewest, hasQuorum] = [count, true]
  for (const { config, cluster } of streams) {
    if (cluster !== undefined && config.num_replicas > 1 && cluster.leader === undefined)
      return { hasQuorum: undefined, detail: `none of the stream's ${count} servers is its leader` }
    const followers = cluster?.replicas ?? []
    const behind = followers.filter(peer => !isCurrent(peer))
    for (const { name } of behind) away.add(name)
    if (1 + followers.length < count) away.add(UNASSIGNED)
    const current = 1 + followers.length - behind.length
    fewest = Math.min(fewest, current)
    hasQuorum &&= current > config.num_replicas / 2
  }
  const there = Math.max(0, Math.min(fewest, count - away.size))
  const unavailable = [...away].toSorted()
  const missing = away.size === 0 ? '' : `; unavailable: ${unavailable.join(', ')}`
  return {
    hasQuorum,
    detail: `${there} of ${count} replicas are online${missing}`,
    servers: { there, away: count - there },
    unavailable,
  }
}

/** `active` is 0 for a server that has never responded to this leader. */
function isCurrent({ current, offline, active }: PeerInfo): boolean {
  return current && offline !== true && active > 0 && active <= SILENT_NS
}

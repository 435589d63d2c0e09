import type { CborValue } from '../../../../actors/domain/canonical/cbor-value.ts'
import type { LogService } from '../../../journal/stream/log-service.ts'
import type { CancelTimer, Clock } from '../../../lib/ports/clock.ts'
import type { Caller } from '../../../core/contract/caller.ts'
import type { CentralView } from '../../../core/contract/fleet-views.ts'
import type { UnsentReason } from '../../api/api-context.ts'
import { unsentText } from '../../api/forwarder.ts'
import type { HealthCheck } from '../reads/health-view.ts'
import { SignedMessages } from './signed-messages.ts'

/** Interval between a central's status broadcasts. */
const BROADCAST_INTERVAL_MS = 1_000
/** A central that is silent for this long is no longer listed. */
export const FORGOTTEN_AFTER_MS = 3_000
/** A central marks its responses as stale after this long without keeping up with a leader. */
const STALE_AFTER_MS = 4_000
/** Maximum addresses remembered for tokens and pages, including those of unreachable centrals. */
const ADDRESSES_MAX = 8
/**
 * How long other centrals defer to a named successor. Shorter than the silence timeout, so a failed successor costs no
 * more than a crash.
 */
const SUCCESSOR_MS = 5_000

/** The status that a central broadcasts. */
export interface CentralStatus {
  readonly name: string
  readonly role: 'leading' | 'following'
  readonly epoch: number
  /** Sequence number of the last folded record. */
  readonly seq: number
  /** REST URL for other centrals. */
  readonly url: string
  /** Link address for agents. Several centrals may share one name. */
  readonly link: string
  /** Direct link address for other centrals, independent of the advertised one. */
  readonly ownLink: string
  /** When it took its role, by its own wall clock. */
  readonly sinceMs: number
  /** Why it cannot become the leader now. */
  readonly unable?: string
  /** During a handover, the central that should lead the next epoch. */
  readonly successor?: string
  /** The centrals that it cannot reach, although they broadcast their status. */
  readonly unreached?: readonly string[]
  /** An admin's request for a handover, which it cannot forward. */
  readonly handOver?: HandOverRequest
  /** Whether it is stopping gracefully. */
  readonly isLeaving: boolean
}

/** Valid only for the leader of `epoch`, so that a replayed message has no effect. */
export interface HandOverRequest {
  readonly epoch: number
  readonly caller: Pick<Caller, 'principal' | 'scopes' | 'idempotencyKey' | 'requestDigest' | 'ip'>
  readonly to: string
}

export interface CentralsRegistryOptions {
  readonly service: Pick<LogService, 'broadcast' | 'listen'>
  /** The cluster secret. Unsigned messages are ignored, because API keys are forwarded to the centrals listed here. */
  readonly secret: Uint8Array
  readonly clock: Clock
  /** Returns this central's status, or undefined while it has no role. */
  own(): CentralStatus | undefined
  /** Called before each periodic broadcast, with the delay of its timer. */
  onTick?(lagMs: number): void
  /** Called for each received status, including this central's own. */
  onStatus?(status: CentralStatus): void
}

interface ReceivedStatus {
  readonly status: CentralStatus
  readonly atMs: number
}

/**
 * Tracks the centrals of one log from their status broadcasts. They influence who claims leadership, but only the
 * log decides who leads. They also provide the target for forwarded writes and the output of `konor centrals`.
 */
export class CentralsRegistry {
  readonly #options: CentralsRegistryOptions
  readonly #messages: SignedMessages
  readonly #received = new Map<string, ReceivedStatus>()
  readonly #links = new Set<string>()
  readonly #urls = new Set<string>()
  readonly #stopListening: () => void
  #cancel: CancelTimer = () => {}
  #successorStatus: ReceivedStatus | undefined
  /** When the newest leader status arrived whose records this central has folded. A leader receives its own. */
  #currentAtMs: number
  /** The oldest leader status whose records it has not folded yet. */
  #unfoldedLeaderStatus: ReceivedStatus | undefined
  #lastLeader: string | undefined

  constructor(options: CentralsRegistryOptions) {
    this.#options = options
    this.#currentAtMs = options.clock.monotonicMs()
    this.#messages = new SignedMessages('central/1', options.secret)
    this.#stopListening = options.service.listen(message => this.#receive(message))
    this.#broadcastPeriodically()
  }

  /** Returns the recently seen centrals, sorted by name. */
  list(): readonly CentralStatus[] {
    const { clock, own } = this.#options
    const sinceMs = clock.monotonicMs() - FORGOTTEN_AFTER_MS
    for (const [name, { atMs }] of this.#received) if (atMs < sinceMs) this.#received.delete(name)
    const self = own()
    const others = [...this.#received.values()].map(({ status }) => status)
    const all = self === undefined ? others : [self, ...others.filter(({ name }) => name !== self.name)]
    return all.toSorted((a, b) => (a.name < b.name ? -1 : 1))
  }

  /** Returns the central that claims leadership with the highest epoch. */
  leader(): CentralStatus | undefined {
    return this.list()
      .filter(({ role }) => role === 'leading')
      .toSorted((a, b) => b.epoch - a.epoch)[0]
  }

  has(name: string): boolean {
    return this.#received.has(name)
  }

  /** The central that most recently reported that it leads. */
  get lastLeader(): string | undefined {
    return this.#lastLeader
  }

  /** Returns the successor that the leader of `epoch` recently named. */
  successorAfter(epoch: number): string | undefined {
    const naming = this.#successorStatus
    if (naming?.status.epoch !== epoch) return undefined
    return this.#options.clock.monotonicMs() - naming.atMs < SUCCESSOR_MS
      ? naming.status.successor
      : undefined
  }

  /**
   * Returns the address to relay agents to. Never returns this central, which is still listed as the leader just after
   * it steps down.
   */
  leaderLinkFor({ name, link }: Pick<CentralStatus, 'name' | 'link'>): string | undefined {
    const leader = this.leader()
    return leader === undefined || leader.name === name ? undefined : linkOf(leader, link)
  }

  /** Returns for how long this central may have lacked changes, or undefined if it is current. */
  get staleMs(): number | undefined {
    const sinceMs = this.#options.clock.monotonicMs() - this.#currentAtMs
    return sinceMs > STALE_AFTER_MS ? sinceMs : undefined
  }

  /** Returns the comma-separated link addresses for agents, with this central first. */
  linkAddresses(own: string): string {
    return [own, ...[...this.#links].filter(link => link !== own)].slice(0, ADDRESSES_MAX).join(',')
  }

  /** Returns the REST URLs of all centrals seen so far. */
  urls(): readonly string[] {
    return [...this.#urls].toSorted()
  }

  /** Broadcasts this central's status now, so that a new leader is discovered at once. */
  broadcast(): void {
    const status = this.#options.own()
    if (status === undefined) return
    // Best effort. The next broadcast follows shortly.
    this.#options.service.broadcast(this.#messages.encode(status as unknown as CborValue)).catch(() => {})
  }

  stop(): void {
    this.#cancel()
    this.#stopListening()
  }

  #broadcastPeriodically(): void {
    this.broadcast()
    const { clock, onTick } = this.#options
    const dueMs = clock.monotonicMs() + BROADCAST_INTERVAL_MS
    this.#cancel = clock.startTimer(BROADCAST_INTERVAL_MS, () => {
      onTick?.(clock.monotonicMs() - dueMs)
      this.#broadcastPeriodically()
    })
  }

  #receive(message: Uint8Array): void {
    const status = this.#messages.decode(message) as CentralStatus | undefined
    if (status === undefined) return
    const received = { status, atMs: this.#options.clock.monotonicMs() }
    this.#options.onStatus?.(status)
    this.#received.set(status.name, received)
    if (status.successor !== undefined) this.#successorStatus = received
    if (status.role === 'leading') this.#compareWith(received)
    if (this.#links.size < ADDRESSES_MAX) this.#links.add(status.link)
    if (this.#urls.size < ADDRESSES_MAX) this.#urls.add(status.url)
  }

  #compareWith(received: ReceivedStatus): void {
    const own = this.#options.own()
    // A replaced leader still receives its own status, which proves nothing.
    if (own === undefined || received.status.epoch < Math.max(own.epoch, this.leader()?.epoch ?? 0)) return
    this.#lastLeader = received.status.name
    const folded = [received, this.#unfoldedLeaderStatus].find(
      one => one !== undefined && one.status.seq <= own.seq,
    )
    if (folded !== undefined) this.#currentAtMs = folded.atMs
    if (folded !== undefined || this.#unfoldedLeaderStatus === undefined)
      this.#unfoldedLeaderStatus = received
  }
}

/** Returns the address at which a central that advertises `ownLink` reaches another central's link port. */
export function linkOf(other: CentralStatus, ownLink: string): string {
  // A shared name may resolve back to this central and cause a loop.
  return other.link === ownLink ? other.ownLink : other.link
}

/**
 * Returns the API views of the centrals. Lag is relative to the leader's last status, or to the highest sequence
 * number if there is no leader.
 */
export function centralViews(
  statuses: readonly CentralStatus[],
  leader: CentralStatus | undefined,
): readonly CentralView[] {
  const newestSeq = leader?.seq ?? Math.max(0, ...statuses.map(({ seq }) => seq))
  return statuses.map(({ name, role, epoch, seq, url, sinceMs, unable, unreached }) => ({
    name,
    role: epoch < (leader?.epoch ?? 0) ? 'following' : role,
    epoch,
    url,
    behind: Math.max(0, newestSeq - seq),
    since: new Date(sinceMs).toISOString(),
    ...(unable === undefined ? {} : { unable }),
    ...(unreached === undefined ? {} : { unreached }),
  }))
}

/** Checks the registry for a current leader, because a follower's folded epoch does not show whether one exists. */
export function leaderCheck(
  registry: Pick<CentralsRegistry, 'leader' | 'list'>,
  unreached?: UnsentReason,
): HealthCheck {
  const leader = registry.leader()
  if (unreached !== undefined) return { name: 'leader', ok: false, detail: unsentText(unreached) }
  if (leader !== undefined)
    return { name: 'leader', ok: true, detail: `${leader.name} is the leader, epoch ${leader.epoch}` }
  const statuses = registry.list()
  const canNoneLead = statuses.length > 0 && statuses.every(({ unable }) => unable !== undefined)
  const outlook = canNoneLead
    ? statuses.map(({ name, unable }) => `${name} cannot lead: ${unable}`).join('; ')
    : 'failover is expected within seconds'
  return { name: 'leader', ok: false, detail: `no leader; ${outlook}` }
}

import type { LogService } from '../../../journal/stream/log-service.ts'
import type { CancelTimer, Clock } from '../../../lib/ports/clock.ts'
import type { CentralView } from '../../../core/contract/fleet-views.ts'
import type { HealthCheck } from '../reads/health-view.ts'
import { SealedWords } from './sealed-words.ts'

/** How often a central says where it stands. */
const TELL_EVERY_MS = 1_000
/** After so long without a word a central is not listed any more. */
export const FORGOTTEN_AFTER_MS = 3_000
/** Addresses that are remembered, for tokens and for pages: those of centrals that are away, too. */
const ADDRESSES_MAX = 8
/** How long the others wait for a named successor. Less than a silence: one that fails costs what a crash does. */
const SUCCESSOR_MS = 5_000

/** What a central tells the others of itself. */
export interface CentralStatus {
  readonly name: string
  readonly role: 'leading' | 'following'
  readonly epoch: number
  /** The record that it has folded last. */
  readonly seq: number
  /** Where REST is, for the other centrals. */
  readonly url: string
  /** Where agents reach it. Several may share one name. */
  readonly link: string
  /** Where other centrals reach its link port whatever agents are told; an older central does not say it. */
  readonly ownLink?: string
  /** By its own wall clock: when it took its role. */
  readonly sinceMs: number
  /** Why it would not take the lead now. */
  readonly unable?: string
  /** While it hands over: the central that is to lead after its epoch. */
  readonly successor?: string
}

export interface BoardOptions {
  readonly service: Pick<LogService, 'tell' | 'listen'>
  /**
   * The cluster's secret. Messages without it are ignored, since API keys are passed on to the centrals listed here.
   */
  readonly secret: Uint8Array
  readonly clock: Clock
  /** Where this central stands now; undefined while it has no role. */
  own(): CentralStatus | undefined
}

interface Heard {
  readonly status: CentralStatus
  readonly atMs: number
}

/**
 * The centrals of one log, as each of them says every second. It decides nothing: the log names the leader. It says
 * where writes are passed on to, and what `konor centrals` shows.
 */
export class CentralsBoard {
  readonly #options: BoardOptions
  readonly #words: SealedWords
  readonly #heard = new Map<string, Heard>()
  readonly #links = new Set<string>()
  readonly #urls = new Set<string>()
  readonly #stopListening: () => void
  #cancel: CancelTimer = () => {}
  #naming: Heard | undefined

  constructor(options: BoardOptions) {
    this.#options = options
    this.#words = new SealedWords('central/1', options.secret)
    this.#stopListening = options.service.listen(word => this.#hear(word))
    this.#tellAgain()
  }

  /** Those that were heard of lately, by name. */
  list(): readonly CentralStatus[] {
    const { clock, own } = this.#options
    const sinceMs = clock.monotonicMs() - FORGOTTEN_AFTER_MS
    for (const [name, { atMs }] of this.#heard) if (atMs < sinceMs) this.#heard.delete(name)
    const self = own()
    const others = [...this.#heard.values()].map(({ status }) => status)
    const all = self === undefined ? others : [self, ...others.filter(({ name }) => name !== self.name)]
    return all.toSorted((a, b) => (a.name < b.name ? -1 : 1))
  }

  /** The central that says it leads; of two, the one with the later epoch. */
  leader(): CentralStatus | undefined {
    return this.list()
      .filter(({ role }) => role === 'leading')
      .toSorted((a, b) => b.epoch - a.epoch)[0]
  }

  /** The central that the leader of `epoch` has just named to lead after it. */
  successorAfter(epoch: number): string | undefined {
    const naming = this.#naming
    if (naming?.status.epoch !== epoch) return undefined
    return this.#options.clock.monotonicMs() - naming.atMs < SUCCESSOR_MS
      ? naming.status.successor
      : undefined
  }

  /**
   * Where a central passes its agents on to. Not to itself: right after it has led, it is what was heard
   * last of a leader.
   */
  leaderLinkFor({ name, link }: Pick<CentralStatus, 'name' | 'link'>): string | undefined {
    const leader = this.leader()
    if (leader === undefined || leader.name === name) return undefined
    // A name that this central shares with it may lead back here, and so in a circle.
    // One of an earlier version does not say where it is itself.
    return leader.link === link ? (leader.ownLink ?? leader.link) : leader.link
  }

  /** Where agents find a central: one after the other, this one first. */
  linkAddresses(own: string): string {
    return [own, ...[...this.#links].filter(link => link !== own)].slice(0, ADDRESSES_MAX).join(',')
  }

  /** Where REST is of those that were heard of. */
  urls(): readonly string[] {
    return [...this.#urls].toSorted()
  }

  /** Says now where this central stands: a new leader is found at once. */
  tell(): void {
    const status = this.#options.own()
    if (status === undefined) return
    // A word may be lost; the next one follows.
    this.#options.service.tell(this.#words.encode({ ...status })).catch(() => {})
  }

  stop(): void {
    this.#cancel()
    this.#stopListening()
  }

  #tellAgain(): void {
    this.tell()
    this.#cancel = this.#options.clock.startTimer(TELL_EVERY_MS, () => this.#tellAgain())
  }

  #hear(word: Uint8Array): void {
    const status = this.#words.decode(word) as CentralStatus | undefined
    if (status === undefined) return
    const heard = { status, atMs: this.#options.clock.monotonicMs() }
    this.#heard.set(status.name, heard)
    if (status.successor !== undefined) this.#naming = heard
    if (this.#links.size < ADDRESSES_MAX) this.#links.add(status.link)
    if (this.#urls.size < ADDRESSES_MAX) this.#urls.add(status.url)
  }
}

/**
 * What people are shown of the centrals. A lag is held against what the leader said last; while nobody leads, against
 * the newest record that anybody has.
 */
export function centralViews(
  standings: readonly CentralStatus[],
  leader: CentralStatus | undefined,
): readonly CentralView[] {
  const newestSeq = leader?.seq ?? Math.max(0, ...standings.map(({ seq }) => seq))
  return standings.map(({ name, role, epoch, seq, url, sinceMs, unable }) => ({
    name,
    role,
    epoch,
    url,
    behind: Math.max(0, newestSeq - seq),
    since: new Date(sinceMs).toISOString(),
    ...(unable === undefined ? {} : { unable }),
  }))
}

/** The epoch that a follower has folded does not tell whether anybody leads now: the board of centrals does. */
export function leaderCheck(board: Pick<CentralsBoard, 'leader' | 'list'>): HealthCheck {
  const leader = board.leader()
  if (leader !== undefined)
    return { name: 'leader', ok: true, detail: `${leader.name} is the leader, epoch ${leader.epoch}` }
  const standings = board.list()
  const isHopeless = standings.length > 0 && standings.every(({ unable }) => unable !== undefined)
  const outlook = isHopeless
    ? standings.map(({ name, unable }) => `${name} cannot lead: ${unable}`).join('; ')
    : 'failover is expected within seconds'
  return { name: 'leader', ok: false, detail: `no leader; ${outlook}` }
}

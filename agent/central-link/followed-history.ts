import { compareOrder } from '../../actors/vocabulary/command-order.ts'
import type { HistoryMark } from '../../actors/vocabulary/history.ts'
import { LINK_RUNS_MAX } from '../../runtime/network/links/message-bounds.ts'
import type {
  AgentHello,
  Borrowed,
  GroupRun,
  MetCentral,
  Refused,
  RunsMessage,
  Welcome,
} from '../../runtime/network/links/protocol.ts'
import type { Clock } from '../../runtime/lib/ports/clock.ts'
import type { Logger } from '../../runtime/lib/ports/logger.ts'
import type { AgentStore } from '../store/agent-store.ts'
import { generationsOf, type GroupRecord } from '../store/group-record.ts'
import type { CentralLinkOptions } from './central-link-options.ts'

/** What a cut of power may take from the mark, where nothing else was written. */
const MARK_KEPT_EVERY_MS = 60_000

/**
 * Which history of its cluster this agent follows. It tells each central how far it has heard, and a central whose
 * journal lacks that turns it away. The mark is stored along with whatever central's word changes, so it is never older
 * than what the node serves; and by itself when the link ends, and once a minute.
 */
export class FollowedHistory {
  readonly #store: AgentStore
  readonly #clock: Clock
  readonly #logger: Logger
  #mark: HistoryMark | null
  #borrowed: readonly Borrowed[]
  #met: MetCentral | undefined
  #keptAtMs: number

  constructor({ store, clock, logger }: Pick<CentralLinkOptions, 'store' | 'clock' | 'logger'>) {
    this.#clock = clock
    this.#logger = logger
    this.#keptAtMs = clock.monotonicMs()
    this.#borrowed = store.state.borrowed
    this.#store = store
    this.#mark = store.state.history
  }

  get inHello(): Pick<AgentHello, 'history' | 'borrowed' | 'met'> {
    const borrowed = this.#borrowed.length === 0 ? {} : { borrowed: this.#borrowed }
    return { history: this.#mark, ...borrowed, ...(this.#met === undefined ? {} : { met: this.#met }) }
  }

  /**
   * Takes a welcome before anything else does. Resolves to the groups that the node keeps though central lacks them.
   */
  async welcomed(welcome: Welcome): Promise<readonly string[]> {
    const { state } = this.#store
    // The fence refuses such a central next, and nothing of it must stay.
    if (compareOrder(welcome, state) < 0) return state.orphaned
    const { history = null, keeps = [], groups } = welcome
    const orphaned = [...new Set([...state.orphaned, ...keeps])].filter(group => !groups.includes(group))
    if (orphaned.join() !== state.orphaned.join()) await this.#store.update(now => ({ ...now, orphaned }))
    this.#met = undefined
    this.#borrow([])
    this.#move(history)
    return orphaned
  }

  /** A desire may have been encoded earlier than the last pong: the mark only goes forward. */
  heard(mark: HistoryMark | undefined): void {
    if (mark !== undefined && this.#mark !== null && mark.seq > this.#mark.seq) this.#move(mark)
    if (this.#clock.monotonicMs() - this.#keptAtMs >= MARK_KEPT_EVERY_MS) void this.keep()
  }

  /** A peer has passed on a revision. The mark says nothing of that: it is of what a central told this node itself. */
  borrowed({ group, revision, digest }: Borrowed): void {
    const others = this.#borrowed.filter(one => one.group !== group)
    this.#borrow([...others, { group, revision, digest }].slice(-LINK_RUNS_MAX))
  }

  /** Writes a mark that no other write has taken along. */
  async keep(): Promise<void> {
    this.#keptAtMs = this.#clock.monotonicMs()
    if (this.#mark?.seq === this.#store.state.history?.seq) return
    await this.#store
      .update(state => state)
      .catch((err: unknown) => this.#logger.debug({ err }, 'cannot store the last known journal position'))
  }

  /** The central that welcomes the node next hears of this one. */
  refused({ code, claim }: Refused, address: string): void {
    if (claim !== undefined) this.#met = { address, claim, isLooking: code === 'KONOR_LINK_LOOKING' }
  }

  /** The answer to a survey. */
  runs(): readonly RunsMessage[] {
    const runs = this.#store.state.groups.filter(({ member }) => member).map(runOf)
    const count = Math.max(1, Math.ceil(runs.length / LINK_RUNS_MAX))
    return Array.from({ length: count }, (_, page) => ({
      t: 'runs',
      groups: runs.slice(page * LINK_RUNS_MAX, (page + 1) * LINK_RUNS_MAX),
      isLast: page === count - 1,
    }))
  }

  #borrow(borrowed: readonly Borrowed[]): void {
    this.#borrowed = borrowed
    this.#store.withNextWrite({ borrowed })
  }

  #move(history: HistoryMark | null): void {
    this.#mark = history
    this.#store.withNextWrite({ history })
  }
}

function runOf(record: GroupRecord): GroupRun {
  const { group, active, proof } = record
  const highest = Math.max(0, ...generationsOf(record).map(({ revision }) => revision))
  return { group, active: active?.digest ?? null, highest, ...(proof === null ? {} : { proof }) }
}

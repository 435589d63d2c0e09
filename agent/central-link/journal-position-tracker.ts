import { isDeepStrictEqual } from 'node:util'
import { type CommandOrder, compareOrder } from '../../actors/domain/command-order.ts'
import type { HistoryMark } from '../../actors/domain/history.ts'
import { LINK_RUNS_MAX } from '../../actors/domain/message-bounds.ts'
import type {
  AgentHello,
  PeerRevision,
  GroupRun,
  RejectingCentral,
  Refused,
  RunsMessage,
  Welcome,
} from '../../runtime/network/links/protocol.ts'
import type { Clock } from '../../runtime/lib/ports/clock.ts'
import type { Logger } from '../../runtime/lib/ports/logger.ts'
import type { AgentStore } from '../store/agent-store.ts'
import { generationsOf, type GroupRecord } from '../store/group-record.ts'
import type { CentralLinkOptions } from './central-link-options.ts'

/** Bounds how much progress of the mark a power failure can lose when nothing else is written. */
const MARK_STORE_INTERVAL_MS = 60_000

/**
 * Tracks the journal position (the mark) that this agent has seen. The agent sends it to each central, and a central
 * whose journal lacks it rejects the agent. The mark is stored with every change that central causes, so it is never
 * older than the served state. It is also stored when the link closes, and once a minute.
 */
export class JournalPositionTracker {
  readonly #store: AgentStore
  readonly #clock: Clock
  readonly #logger: Logger
  #mark: HistoryMark | null
  #peerRevisions: readonly PeerRevision[]
  #rejectingCentral: RejectingCentral | undefined
  #storedAtMs: number

  constructor({ store, clock, logger }: Pick<CentralLinkOptions, 'store' | 'clock' | 'logger'>) {
    this.#clock = clock
    this.#logger = logger
    this.#storedAtMs = clock.monotonicMs()
    this.#peerRevisions = store.state.borrowed
    this.#store = store
    this.#mark = store.state.history
  }

  get helloFields(): Pick<AgentHello, 'history' | 'borrowed' | 'met'> {
    const borrowed = this.#peerRevisions.length === 0 ? {} : { borrowed: this.#peerRevisions }
    return {
      history: this.#mark,
      ...borrowed,
      ...(this.#rejectingCentral === undefined ? {} : { met: this.#rejectingCentral }),
    }
  }

  /**
   * Must process a welcome before anything else does. Resolves to the groups that the node retains although central
   * lacks them.
   */
  async welcomed(welcome: Welcome, accepted: CommandOrder): Promise<readonly string[]> {
    const { state } = this.#store
    // Fencing rejects this central next, so store nothing from it.
    if (compareOrder(welcome, accepted) < 0) return state.orphaned
    const { history = null, keeps = [], groups, boundLabels = {} } = welcome
    const orphaned = [...new Set([...state.orphaned, ...keeps])].filter(group => !groups.includes(group))
    if (orphaned.join() !== state.orphaned.join()) await this.#store.update(now => ({ ...now, orphaned }))
    if (!isDeepStrictEqual(boundLabels, state.boundLabels ?? {}))
      await this.#store.update(now => ({ ...now, boundLabels }))
    this.#rejectingCentral = undefined
    this.#setPeerRevisions([])
    this.#setMark(history)
    return orphaned
  }

  /** A desired state message may be older than the last pong, so the mark only advances. */
  advance(mark: HistoryMark | undefined): void {
    if (mark !== undefined && this.#mark !== null && mark.seq > this.#mark.seq) this.#setMark(mark)
    if (this.#clock.monotonicMs() - this.#storedAtMs >= MARK_STORE_INTERVAL_MS) void this.persist()
  }

  /**
   * Records a revision received from a peer. The mark does not cover it, because it only tracks messages from central.
   */
  recordPeerRevision({ group, revision, digest }: PeerRevision): void {
    const others = this.#peerRevisions.filter(one => one.group !== group)
    this.#setPeerRevisions([...others, { group, revision, digest }].slice(-LINK_RUNS_MAX))
  }

  /** Stores the mark if no other write has included it. */
  async persist(): Promise<void> {
    this.#storedAtMs = this.#clock.monotonicMs()
    if (this.#mark?.seq === this.#store.state.history?.seq) return
    await this.#store
      .update(state => state)
      .catch((err: unknown) => this.#logger.debug({ err }, 'cannot store the last known journal position'))
  }

  /** Records a rejecting central, to report it to the next central that welcomes the node. */
  refused({ code, claim }: Refused, address: string): void {
    if (claim !== undefined)
      this.#rejectingCentral = { address, claim, isLooking: code === 'KONOR_LINK_LOOKING' }
  }

  /** Builds the response to a survey. */
  runs(): readonly RunsMessage[] {
    const runs = this.#store.state.groups.filter(({ member }) => member).map(runOf)
    const count = Math.max(1, Math.ceil(runs.length / LINK_RUNS_MAX))
    return Array.from({ length: count }, (_, page) => ({
      t: 'runs',
      groups: runs.slice(page * LINK_RUNS_MAX, (page + 1) * LINK_RUNS_MAX),
      isLast: page === count - 1,
    }))
  }

  #setPeerRevisions(borrowed: readonly PeerRevision[]): void {
    this.#peerRevisions = borrowed
    this.#store.withNextWrite({ borrowed })
  }

  #setMark(history: HistoryMark | null): void {
    this.#mark = history
    this.#store.withNextWrite({ history })
  }
}

function runOf(record: GroupRecord): GroupRun {
  const { group, active, proof } = record
  const highest = Math.max(0, ...generationsOf(record).map(({ revision }) => revision))
  return { group, active: active?.digest ?? null, highest, ...(proof === null ? {} : { proof }) }
}

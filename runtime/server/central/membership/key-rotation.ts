import type { Caller } from '../../../core/contract/caller.ts'
import type { Leader } from '../../../core/leader/leader.ts'
import { inputOf } from '../../../core/leader/input-of.ts'
import { isLive } from '../../../network/gossip/core/member-record.ts'
import type { PeerKeys } from '../../../network/gossip/wire/keyring.ts'
import { contextOf } from '../../../core/kernel/actor-record.ts'
import type { CancelTimer, Clock } from '../../../lib/ports/clock.ts'
import type { Logger } from '../../../lib/ports/logger.ts'
import { type ClusterGossip, countsAsLive } from './cluster-gossip.ts'
import { type KeyStage, keyStageOf, stageNumber } from './gossip-keys.ts'

/** Interval for checking whether the current phase is complete. */
const ROTATION_POLL_MS = 500
/** How long a phase waits for unresponsive members. They receive the newest keys with their next welcome. */
const ROTATION_PHASE_MAX_MS = 120_000
/** Debounces node removals, so that several share one rotation. */
const ROTATION_DEBOUNCE_MS = 5_000
/**
 * Time for packets encrypted before the phase to arrive, and for keys acknowledged on a link to reach the member's
 * disk.
 */
const ROTATION_SETTLE_MS = 2_000
/** Maximum missing members named in the record, the log and the status. */
export const ROTATION_NAMES_MAX = 32

export interface KeyRotationOptions {
  readonly leader: Leader
  readonly gossip: ClusterGossip
  /** Returns the key stage that each connected node has acknowledged. */
  readonly linked: () => ReadonlyMap<string, number>
  readonly clock: Clock
  readonly logger: Logger
  /** Overrides `ROTATION_PHASE_MAX_MS`. */
  readonly phaseMaxMs?: number
}

const SYSTEM: Caller = { principal: 'system', scopes: ['admin', 'system'] }

/**
 * Drives a key rotation through its phases. The phase is journaled. Member state is in memory and is rebuilt after a
 * restart, so central resumes the same phase after a crash.
 */
export class KeyRotation {
  readonly #options: KeyRotationOptions
  #stage = 0
  /** Monotonic time at which the current stage, or the owed rotation, was first observed. */
  #sinceMs = 0
  #busy = false
  #cancel: CancelTimer = () => {}
  #stopped = false

  constructor(options: KeyRotationOptions) {
    this.#options = options
    this.#schedulePoll()
  }

  /** Starts a rotation. Throws `KONOR_GOSSIP_ROTATING`. */
  async rotate(caller: Caller): Promise<void> {
    await this.#options.leader.submit(() => ({ input: inputOf(caller, 'rotate-keyring', {}) }))
  }

  /** Returns the sorted names of the nodes that the current phase waits for. Empty if no rotation is running. */
  waitingFor(): string[] {
    const stage = keyStageOf(this.#options.leader.view)
    return stage.phase === 'settled' ? [] : missingOf(this.#holders(stage))
  }

  stop(): void {
    this.#stopped = true
    this.#cancel()
  }

  #schedulePoll(): void {
    if (this.#stopped) return
    this.#cancel = this.#options.clock.startTimer(ROTATION_POLL_MS, () => {
      this.#poll()
      this.#schedulePoll()
    })
  }

  #poll(): void {
    const { leader, clock } = this.#options
    const stage = keyStageOf(leader.view)
    const number = stageNumber(stage) + (stage.phase === 'settled' && stage.owed ? OWED_STEP : 0)
    if (number !== this.#stage) {
      this.#stage = number
      this.#sinceMs = clock.monotonicMs()
    }
    if (this.#busy) return
    const waitedMs = clock.monotonicMs() - this.#sinceMs
    if (stage.phase !== 'settled') this.#advance(stage, waitedMs)
    else if (stage.owed && waitedMs >= ROTATION_DEBOUNCE_MS) this.#submit(this.rotate(SYSTEM))
  }

  #advance(stage: KeyStage, waitedMs: number): void {
    const { leader, logger, phaseMaxMs = ROTATION_PHASE_MAX_MS } = this.#options
    const missing = missingOf(this.#holders(stage))
    if (missing.length > 0 && waitedMs < phaseMaxMs) return
    const { generation, phase } = stage
    const named = missing.slice(0, ROTATION_NAMES_MAX)
    if (missing.length > 0)
      logger.warn(
        { generation, phase, missing: named, count: missing.length },
        'continuing the gossip key rotation without unresponsive members',
      )
    const input = inputOf(SYSTEM, 'advance-keyring', { generation, phase, missing: named })
    this.#submit(
      leader
        .submit(() => ({ input }))
        .then(() => logger.info({ generation, phase }, 'gossip key rotation advanced')),
    )
  }

  /** Submits one record at a time. The next poll retries a failure. */
  #submit(recorded: Promise<unknown>): void {
    this.#busy = true
    recorded
      .catch((thrown: unknown) =>
        this.#options.logger.warn({ err: thrown }, 'could not record the gossip key rotation'),
      )
      .finally(() => (this.#busy = false))
  }

  /**
   * Yields every node that is live according to gossip, a link or the journal. Just after a restart, only the journal
   * knows.
   */
  *#holders(stage: KeyStage): Generator<KeyHolder> {
    const { leader, gossip, linked, clock } = this.#options
    const waitedMs = clock.monotonicMs() - this.#sinceMs
    const links = linked()
    const peers = new Map(gossip.member.host.peerKeys(waitedMs).map(peer => [peer.id, peer]))
    const number = stageNumber(stage)
    const isSettled = waitedMs >= ROTATION_SETTLE_MS
    for (const record of leader.view.list('node')) {
      const node = contextOf(record).name
      const id = gossip.roster.memberOf(node)
      if (id === undefined) continue
      const member = gossip.member.host.member.get(id)
      const isAlive = member !== undefined && isLive(member)
      if (!isAlive && !links.has(node) && !countsAsLive(record)) continue
      const link = isSettled && (links.get(node) ?? 0) >= number
      yield { node, gossip: isAlive ? this.#usesExpectedKeys(stage, peers.get(id)) : undefined, link }
    }
  }

  /**
   * Whether the member's newest packet in this phase uses the expected keys. Undefined until a packet arrives that
   * must reflect the phase.
   */
  #usesExpectedKeys({ phase }: KeyStage, peer: PeerKeys | undefined): boolean | undefined {
    if (peer === undefined) return undefined
    if (phase === 'using' ? peer.samePrimary : peer.sameKeys) return true
    return peer.lastSeenAtMs >= this.#sinceMs + ROTATION_SETTLE_MS ? false : undefined
  }
}

/** Added to the stage number while a rotation is owed, so that `#poll` sees a new stage and restarts the debounce. */
const OWED_STEP = 0.5

/** Evidence that a live or connected node holds the keys of a phase. */
export interface KeyHolder {
  readonly node: string
  /** Evidence from its packets. Undefined if there is none yet. */
  readonly gossip: boolean | undefined
  /** Whether it acknowledged the keys on its link. */
  readonly link: boolean
}

/**
 * Returns the sorted names of the nodes that do not hold the keys yet. Packets take precedence, because they are
 * encrypted with the keys that the member really holds. Without a packet in this phase, the link acknowledgement
 * counts.
 */
export function missingOf(holders: Iterable<KeyHolder>): string[] {
  const missing: string[] = []
  for (const { node, gossip, link } of holders) if (!(gossip ?? link)) missing.push(node)
  return missing.toSorted()
}

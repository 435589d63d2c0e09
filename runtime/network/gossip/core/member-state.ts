import type { Awareness, HelperPings, Probe, RoundTrip } from './probe.ts'
import type { BroadcastQueue } from './broadcast-queue.ts'
import type { Candidates } from './candidates.ts'
import type { GossipConfig, GossipRandom } from './config.ts'
import type { EarlyAccusations, Suspicions } from './suspicion.ts'
import type { EventLog } from './event-log.ts'
import type { FlapDamper } from './flap-damper.ts'
import type { MemberTable } from './member-table.ts'
import type { MemberEvent, Output } from './step.ts'
import type { MemberAddress, MemberId, RecordSigner } from './messages.ts'
import type { ProbeOrder } from './probe-order.ts'
import type { SendBudget } from './send-budget.ts'
import { setNewest } from '../../../lib/collections/bounded-map.ts'

/** Monotonic deadlines of the member's periodic work. `Infinity` means never. */
export interface Schedule {
  probeAtMs: number
  gossipAtMs: number
  /** The deadline of the early round for unsent updates, and the earliest time for the next one. */
  forwardAtMs: number
  nextForwardMs: number
  digestAtMs: number
  healAtMs: number
  reapAtMs: number
  joinAtMs: number
  /** When the member may stop, because its graceful leave has had time to spread. */
  departAtMs: number
}

/** The complete state of one member. Only `step` changes it. */
export interface MemberState {
  readonly config: GossipConfig
  readonly random: GossipRandom
  readonly seal: RecordSigner | undefined
  readonly self: Self
  readonly table: MemberTable
  readonly order: ProbeOrder
  readonly queue: BroadcastQueue
  readonly budget: SendBudget
  readonly log: EventLog
  readonly awareness: Awareness
  readonly roundTrip: RoundTrip
  readonly suspicions: Suspicions
  readonly candidates: Candidates
  readonly helping: HelperPings
  readonly early: EarlyAccusations
  readonly damper: FlapDamper
  readonly notices: NoticeLimiter
  readonly schedule: Schedule
  seeds: readonly MemberAddress[]
  probe: Probe | undefined
  /** A suspect to probe next, to confirm or clear the suspicion. */
  probeNext: string | undefined
  nextSeq: number
  nowMs: number
  /** The wake time that the last step returned. */
  nextWakeMs: number
  /** The earliest overdue tick, while messages were processed instead. */
  owedTickMs: number
  /** No accusations until this time. This member was paused and may have missed responses. */
  mutedUntilMs: number
  loopLagMs: number
  digestedAtMs: number
  /** Consecutive acks with a different view hash. */
  viewMismatches: number
  /** Members discovered since the last view comparison. */
  newcomers: number
  /** Set while a full view is being imported. Those records are not gossiped, because others already have them. */
  isImportingView: boolean
  outputs: Output[]
  events: MemberEvent[]
}

/** Whether the member probes, gossips and compares views. */
export function isRunning(state: MemberState): boolean {
  return state.self.phase === 'running'
}

/** A member's identity at startup. */
export interface SelfDescription {
  readonly id: MemberId
  /** Increases with every start. The runtime persists it. */
  readonly epoch: number
  /** The advertised address. */
  readonly address: MemberAddress
  readonly metaHash?: string
  /** Statistics piggybacked on its pings and acks. */
  readonly heartbeat?: Uint8Array
}

/** A member's identity while it runs. */
export interface Self {
  readonly id: MemberId
  epoch: number
  incarnation: number
  address: MemberAddress
  metaHash: string | undefined
  heartbeat: Uint8Array | undefined
  phase: 'running' | 'leaving' | 'left'
}

/** Maximum remembered notices. The oldest is evicted. */
const NOTICES_MAX = 1_024

/** Rate-limits notices, so that a conflict or accusation is not repeated for every packet. */
export class NoticeLimiter {
  readonly #sentAtMs = new Map<string, number>()

  /** Returns true and records the time, unless `what` was already sent within `quietMs`. */
  mayRepeat(what: string, nowMs: number, quietMs: number): boolean {
    const sentAtMs = this.#sentAtMs.get(what)
    if (sentAtMs !== undefined && nowMs - sentAtMs < quietMs) return false
    setNewest(this.#sentAtMs, what, nowMs, NOTICES_MAX)
    return true
  }
}

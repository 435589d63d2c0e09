import type { Awareness, HelperPings, Probe, RoundTrip } from './probe.ts'
import type { BroadcastQueue } from './broadcast-queue.ts'
import type { Candidates } from './candidates.ts'
import type { GossipConfig, GossipRandom } from './config.ts'
import type { EarlyAccusations, Suspicions } from './suspicion.ts'
import type { EventLog } from './event-log.ts'
import type { FlapDamper } from './flap-damper.ts'
import type { MemberTable } from './member-table.ts'
import type { MemberEvent, Output } from './step.ts'
import type { MemberAddress, MemberId, RecordSeal } from './messages.ts'
import type { ProbeOrder } from './probe-order.ts'

/** When the member does next what no input asks of it, by its monotonic clock; `Infinity`: never. */
export interface Schedule {
  probeAtMs: number
  gossipAtMs: number
  /** A round ahead of time for what was never sent, and the earliest time of the one after it. */
  forwardAtMs: number
  nextForwardMs: number
  digestAtMs: number
  healAtMs: number
  reapAtMs: number
  joinAtMs: number
  /** When the member may go: its farewell has had the time to spread. */
  departAtMs: number
}

/** Everything that one member is. `step` alone changes it. */
export interface MemberState {
  readonly config: GossipConfig
  readonly random: GossipRandom
  readonly seal: RecordSeal | undefined
  readonly self: Self
  readonly table: MemberTable
  readonly order: ProbeOrder
  readonly queue: BroadcastQueue
  readonly log: EventLog
  readonly awareness: Awareness
  readonly roundTrip: RoundTrip
  readonly suspicions: Suspicions
  readonly candidates: Candidates
  readonly helping: HelperPings
  readonly early: EarlyAccusations
  readonly damper: FlapDamper
  readonly notices: Notices
  readonly schedule: Schedule
  seeds: readonly MemberAddress[]
  probe: Probe | undefined
  /** The next probe goes to this one: a suspect to confirm or to hear. */
  probeNext: string | undefined
  nextSeq: number
  nowMs: number
  /** What the last step answered. */
  nextWakeMs: number
  /** The earliest tick that was due and has not come yet, while messages came instead. */
  owedTickMs: number
  /** Until then nobody is accused: we stood still, and a member that seemed silent may have answered. */
  mutedUntilMs: number
  loopLagMs: number
  digestedAtMs: number
  /** Acks in a row that spoke of another view than ours. */
  viewMismatches: number
  /** Members that we met since we last compared views. */
  newcomers: number
  /** While views are taken over whole: what others hold already is not told to them again. */
  isTakingOver: boolean
  outputs: Output[]
  events: MemberEvent[]
}

/** Whether it takes part: probes, gossips, compares. */
export function isRunning(state: MemberState): boolean {
  return state.self.phase === 'running'
}

/** What a member knows about itself when it starts. */
export interface SelfDescription {
  readonly id: MemberId
  /** Rises with every start of the member: the host persists it. */
  readonly epoch: number
  /** Where others reach it. */
  readonly address: MemberAddress
  readonly metaHash?: string
  /** Statistics that ride on its pings and acks. */
  readonly heartbeat?: Uint8Array
}

/** The same while it runs. */
export interface Self {
  readonly id: MemberId
  readonly epoch: number
  incarnation: number
  address: MemberAddress
  metaHash: string | undefined
  heartbeat: Uint8Array | undefined
  phase: 'running' | 'leaving' | 'left'
}

/** Things said lately, at most. The oldest make room. */
const NOTICES_MAX = 1_024

/** Remembers what was said, so that a conflict or an accusation is not repeated with every packet. */
export class Notices {
  readonly #saidAtMs = new Map<string, number>()

  /** Whether `what` was not said within the last `quietMs`; if so, it counts as said now. */
  mayRepeat(what: string, nowMs: number, quietMs: number): boolean {
    const saidAtMs = this.#saidAtMs.get(what)
    if (saidAtMs !== undefined && nowMs - saidAtMs < quietMs) return false
    this.#saidAtMs.delete(what)
    this.#saidAtMs.set(what, nowMs)
    if (this.#saidAtMs.size > NOTICES_MAX) {
      for (const oldest of this.#saidAtMs.keys()) {
        this.#saidAtMs.delete(oldest)
        break
      }
    }
    return true
  }
}

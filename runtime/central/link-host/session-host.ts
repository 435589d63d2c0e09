import type { Leader } from '../../engine/leader.ts'
import type { Clock } from '../../ports/clock.ts'
import type { Faults } from '../../ports/fault-points.ts'
import type { Logger } from '../../ports/logger.ts'
import type { OnMeasured } from '../../checks/measured-store.ts'
import type { HistoryGate } from './survey.ts'
import type { HeartbeatSink } from '../membership/heartbeat-sink.ts'
import type { LinkMembership } from '../membership/link-membership.ts'
import type { Seals } from '../../sealing/seals.ts'
import type { ChunkGate } from './chunk-gate.ts'
import type { DesireFeed } from './desire-feed.ts'
import type { AppsListener } from './link-host-options.ts'
import type { ObservedTime } from './observed-time.ts'
import type { RedeemGate } from './redeem-gate.ts'

/** What the sessions of one link host share. */
export interface SessionHost<Session> {
  readonly leader: Leader
  readonly clusterId: string
  readonly gate: HistoryGate
  readonly logger: Logger
  readonly faults: Faults
  readonly clock: Clock
  readonly time: ObservedTime
  readonly feed: DesireFeed
  readonly redeems: RedeemGate
  readonly chunks: ChunkGate
  readonly membership: LinkMembership | undefined
  readonly sink: HeartbeatSink | undefined
  readonly onMeasured: OnMeasured | undefined
  readonly apps: AppsListener | undefined
  readonly seals: Seals | undefined
  readonly counters: { refused: number; reports: number }
  /** How often this agent is to say something. */
  heartbeatMsOfOne(): number
  /** Whether another agent speaks for `node` and still lives: it is asked, which takes a moment. */
  isTaken(node: string, session: Session, run: string | undefined): Promise<boolean>
  /**
   * The session speaks for `node` from now on and an older link of it ends. False: a newer link has done so already,
   * and this one was refused.
   */
  admit(session: Session, node: string): boolean
  /** The agent said that it leaves. */
  left(session: Session): void
}

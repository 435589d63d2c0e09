import { nodeAddress } from '../../../../actors/vocabulary/addresses.ts'
import { KonorError } from '../../../../actors/vocabulary/errors/konor-error.ts'
import type { HeartbeatSink } from '../../../monitoring/health/health-fleet.ts'
import type { OnMeasured } from '../../../monitoring/checks/measured-store.ts'
import type { Leader } from '../../../core/leader/leader.ts'
import { historyField } from '../../../core/leader/own-history.ts'
import { rekeyedOf } from '../../../core/leader/selection.ts'
import { contextAt } from '../../../core/kernel/actor-record.ts'
import type { Position } from '../../../core/kernel/kernel-state.ts'
import { encodeCentralMessage } from '../../../network/links/link-codec.ts'
import {
  type AgentHello,
  LINK_PROTOCOL,
  type MeasuredMessage,
  type Welcome,
} from '../../../network/links/protocol.ts'
import type { Clock } from '../../../lib/ports/clock.ts'
import type { Faults } from '../../../lib/ports/fault-points.ts'
import type { Logger } from '../../../lib/ports/logger.ts'
import type { Seals } from '../../../lib/sealing/seals.ts'
import type { LinkMembership } from '../membership/link-membership.ts'
import type { ChunkGate } from './chunk-gate.ts'
import type { DesireFeed, DesireReceiver } from './desire-feed.ts'
import { groupsOf } from './desire-of.ts'
import {
  type AppsListener,
  EPOCH_JUMP_MAX,
  type RunnersListener,
  TIMELINE_AHEAD_MS_MAX,
} from './link-host-options.ts'
import type { ObservedTime } from './observed-time.ts'
import type { RedeemGate } from './redeem-gate.ts'
import type { HistoryGate } from './survey.ts'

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
  readonly runners: RunnersListener | undefined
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

/**
 * Whether a `hello` may go on to the state. Throws `KONOR_LINK_OTHER_CLUSTER`, `KONOR_LINK_PROTOCOL`, and
 * `KONOR_LINK_MALFORMED` for an order of commands that no restore explains: one bad agent must not use up the numbers.
 */
export function checkHello(hello: AgentHello, clusterId: string, position: Position, wallMs: number): void {
  if (hello.cluster !== clusterId)
    throw new KonorError('KONOR_LINK_OTHER_CLUSTER', 'the agent belongs to another cluster')
  const [min, max] = hello.protocol
  if (min > LINK_PROTOCOL.max || max < LINK_PROTOCOL.min)
    throw new KonorError(
      'KONOR_LINK_PROTOCOL',
      `the agent supports protocol versions ${min} to ${max}, but this central supports ${LINK_PROTOCOL.min} to ${LINK_PROTOCOL.max}`,
    )
  const latestMs = Math.max(position.timeline, wallMs) + TIMELINE_AHEAD_MS_MAX
  const isFar = hello.timeline > latestMs || hello.epoch - position.epoch > EPOCH_JUMP_MAX
  if (isFar)
    throw new KonorError(
      'KONOR_LINK_MALFORMED',
      `the agent reports epoch ${hello.epoch} of timeline ${hello.timeline}, which is impossible if central's clock is correct`,
      { details: { timeline: hello.timeline, epoch: hello.epoch } },
    )
}

/** The answer to a `hello` that was admitted. `keeps` as in `Welcome`. */
export function welcomeOf(
  host: Pick<SessionHost<unknown>, 'leader' | 'membership' | 'heartbeatMsOfOne'>,
  node: string,
  keeps: readonly string[],
): Welcome {
  const { leader, membership } = host
  const { timeline, epoch } = leader.position
  const groups = groupsOf(leader.view, node)
  return {
    t: 'welcome',
    protocol: LINK_PROTOCOL.max,
    node,
    timeline,
    epoch,
    groups,
    heartbeatMs: host.heartbeatMsOfOne(),
    reportSeq: contextAt(leader.view, nodeAddress(node))?.reportSeq ?? 0,
    ...historyField(leader),
    ...(keeps.length === 0 ? {} : { keeps }),
    // All that the node needs to take part in gossip, and to read what its groups pass on to one another.
    ...(membership && {
      gossip: { ...membership.invitation(), ...membership.postFor(node) },
      bundleKeys: groups.map(group => ({
        group,
        key: membership.bundleKey(group, rekeyedOf(leader.view, group)),
      })),
    }),
  }
}

/**
 * Tells a linked agent that a selector has given its node another group, or one of its groups another key.
 * Where it cannot be told, its link is ended:
 * it comes again at once, and the welcome names the group. False then.
 */
export function tellGroups(
  { leader, membership }: Pick<SessionHost<unknown>, 'leader' | 'membership'>,
  { link, node, regroups }: DesireReceiver,
): boolean {
  const { timeline, epoch } = leader.position
  const groups = groupsOf(leader.view, node)
  const keys = membership && {
    bundleKeys: groups.map(group => ({
      group,
      key: membership.bundleKey(group, rekeyedOf(leader.view, group)),
    })),
  }
  if (regroups === true && link.send(encodeCentralMessage({ t: 'groups', timeline, epoch, groups, ...keys })))
    return true
  link.close()
  return false
}

/** A node speaks for its own groups alone. */
export function takeMeasured(
  { onMeasured, leader }: Pick<SessionHost<never>, 'onMeasured' | 'leader'>,
  node: string,
  { overMs, means }: MeasuredMessage,
): void {
  if (onMeasured === undefined) return
  const groups = new Set(groupsOf(leader.view, node))
  onMeasured(
    node,
    overMs,
    means.filter(({ group }) => groups.has(group)),
  )
}

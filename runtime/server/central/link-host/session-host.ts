import { versionSkew } from '../../../core/contract/version-skew.ts'
import { nodeAddress } from '../../../../actors/domain/addresses.ts'
import { KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import type { Leader } from '../../../core/leader/leader.ts'
import { historyField } from '../../../core/leader/own-history.ts'
import { peerKeyGenerationOf } from '../../../core/leader/selection.ts'
import { contextAt } from '../../../core/kernel/actor-record.ts'
import type { Position, StateView } from '../../../core/kernel/kernel-state.ts'
import { encodeCentralMessage } from '../../../network/links/link-codec.ts'
import {
  type AgentHello,
  LINK_PROTOCOL,
  type MeasuredMessage,
  type PingMessage,
  type PongMessage,
  type Welcome,
} from '../../../network/links/protocol.ts'
import type { Clock } from '../../../lib/ports/clock.ts'
import type { Faults } from '../../../lib/ports/fault-points.ts'
import type { Logger } from '../../../lib/ports/logger.ts'
import type { LinkMembership } from '../membership/link-membership.ts'
import type { ChunkLimiter } from './chunk-limiter.ts'
import type { DesiredStateFeed, DesiredStateReceiver } from './desired-state-feed.ts'
import { groupsOf } from './desired-state.ts'
import { EPOCH_JUMP_MAX, TIMELINE_AHEAD_MS_MAX, type LinkHostOptions } from './link-host-options.ts'
import type { ObservedTime } from './observed-time.ts'
import type { ReconnectBatcher } from './reconnect-batcher.ts'
import type { RedeemLimiter } from './redeem-limiter.ts'
import type { HistoryGuard } from './revision-survey.ts'
import { tokenLabelsOf } from '../../../core/leader/commands/machine-rights.ts'
import { peerScopeOf } from '../../../core/leader/peer-scope.ts'
import { groupNamed } from '../../../core/leader/state-queries.ts'

/** State shared by all sessions of a link host. */
export interface SessionHost<Session> {
  readonly leader: Leader
  readonly clusterId: string
  readonly guard: HistoryGuard
  readonly logger: Logger
  readonly faults: Faults
  readonly clock: Clock
  readonly time: ObservedTime
  readonly feed: DesiredStateFeed
  readonly redeems: RedeemLimiter
  readonly chunks: ChunkLimiter
  readonly facts: ReconnectBatcher
  readonly membership: LinkMembership | undefined
  /** The optional parts of central that receive a session's messages. */
  readonly hooks: Pick<LinkHostOptions, 'sink' | 'onMeasured' | 'onRequests' | 'apps' | 'runners' | 'seals'>
  readonly counters: { refused: number; reports: number }
  /** Returns the heartbeat interval for one agent. */
  nextHeartbeatMs(): number
  /** Allows the node to delay its next ping, and returns the delay. Returns 0 if it must not. */
  grantPingDelay(node: string): number
  /** Whether another live agent is connected as `node`. Probes that agent, which takes a moment. */
  isNameInUse(node: string, session: Session, run: string | undefined): Promise<boolean>
  /**
   * Makes this the session of `node` and closes any older link. Returns false if a newer link already won and this one
   * was rejected.
   */
  admit(session: Session, node: string): boolean
  /** The agent announced a graceful leave. */
  left(session: Session): void
}

/** Central supports the agents of the previous release. An earlier one could serve a sealed value as its ciphertext. */
const AGENT_VERSION_MIN = '0.9.0'

/**
 * Validates a `hello` before it reaches the state machine. Throws `KONOR_LINK_OTHER_CLUSTER` or `KONOR_LINK_PROTOCOL`.
 * Throws `KONOR_LINK_MALFORMED` for a timeline or epoch that no restore explains, so that one bad agent cannot exhaust
 * the number range.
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
  if (versionSkew(hello.version, AGENT_VERSION_MIN) === 'behind')
    throw new KonorError(
      'KONOR_LINK_PROTOCOL',
      `the agent has version ${hello.version}, but this central needs ${AGENT_VERSION_MIN} or later: upgrade the agent`,
    )
  const latestMs = Math.max(position.timeline, wallMs) + TIMELINE_AHEAD_MS_MAX
  const isTooFarAhead = hello.timeline > latestMs || hello.epoch - position.epoch > EPOCH_JUMP_MAX
  if (isTooFarAhead)
    throw new KonorError(
      'KONOR_LINK_MALFORMED',
      `the agent reports epoch ${hello.epoch} of timeline ${hello.timeline}, which is impossible if central's clock is correct`,
      { details: { timeline: hello.timeline, epoch: hello.epoch } },
    )
}

/** Builds the response to an accepted `hello`. See `Welcome` for `keeps`. */
export function welcomeOf(
  host: Pick<SessionHost<unknown>, 'leader' | 'membership' | 'nextHeartbeatMs'>,
  node: string,
  keeps: readonly string[],
): Welcome {
  const { leader, membership } = host
  const { timeline, epoch } = leader.position
  const groups = groupsOf(leader.view, node)
  const { reportSeq = 0, bound } = contextAt(leader.view, nodeAddress(node)) ?? {}
  return {
    t: 'welcome',
    protocol: LINK_PROTOCOL.max,
    node,
    timeline,
    epoch,
    groups,
    heartbeatMs: host.nextHeartbeatMs(),
    reportSeq,
    formerKeys: true,
    ...(bound && { boundLabels: bound.labels }),
    ...historyField(leader),
    ...(keeps.length === 0 ? {} : { keeps }),
    // The node needs these to join gossip and to decrypt the bundles that its groups share.
    ...(membership && {
      gossip: { ...membership.invitation(), ...membership.envelopesFor(node) },
      bundleKeys: bundleKeysOf(leader.view, membership, node, groups),
    }),
  }
}

/**
 * Notifies a connected agent that a selector added its node to a group, or that a group has a new key. If that fails,
 * closes the link and returns false. The agent then reconnects and learns its groups from the welcome.
 */
export function sendGroups(
  { leader, membership }: Pick<SessionHost<unknown>, 'leader' | 'membership'>,
  { link, node }: DesiredStateReceiver,
): boolean {
  const { timeline, epoch } = leader.position
  const groups = groupsOf(leader.view, node)
  const keys = membership && {
    bundleKeys: bundleKeysOf(leader.view, membership, node, groups),
  }
  if (link.send(encodeCentralMessage({ t: 'groups', timeline, epoch, groups, ...keys }))) return true
  link.close()
  return false
}

function bundleKeysOf(
  view: StateView,
  membership: LinkMembership,
  node: string,
  groups: readonly string[],
): NonNullable<Welcome['bundleKeys']> {
  const bound = tokenLabelsOf(view, node)
  return groups.map(group => ({
    group,
    key: membership.bundleKey(
      group,
      peerKeyGenerationOf(view, group),
      peerScopeOf(groupNamed(view, group), bound),
    ),
  }))
}

/** Passes the statistics of a ping on, and builds the response. */
export function acceptPing(
  host: Pick<SessionHost<never>, 'leader' | 'hooks' | 'grantPingDelay'>,
  node: string,
  { n, heartbeat }: PingMessage,
): PongMessage {
  host.hooks.sink?.received({ node, via: 'link', ...(heartbeat === undefined ? {} : { heartbeat }) })
  const restMs = host.grantPingDelay(node)
  return { t: 'pong', n, ...historyField(host.leader), ...(restMs > 0 && { restMs }) }
}

/** Accepts metrics only for the node's own groups. */
export function acceptMeasured(
  { hooks: { onMeasured }, leader }: Pick<SessionHost<never>, 'hooks' | 'leader'>,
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

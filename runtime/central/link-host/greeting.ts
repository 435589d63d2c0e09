import { contextAt } from '../../kernel/actor-record.ts'
import { nodeAddress } from '../../../actors/vocabulary/addresses.ts'
import { KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import type { Position } from '../../kernel/kernel-state.ts'
import { type AgentHello, LINK_PROTOCOL, type Welcome } from '../../links/protocol.ts'
import { historyField } from '../../engine/own-history.ts'
import { groupsOf } from './desire-of.ts'
import { EPOCH_JUMP_MAX, TIMELINE_AHEAD_MS_MAX } from './link-host-bounds.ts'
import type { SessionHost } from './session-host.ts'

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
      `the agent speaks protocol ${min} to ${max}, this central ${LINK_PROTOCOL.min} to ${LINK_PROTOCOL.max}`,
    )
  const latestMs = Math.max(position.timeline, wallMs) + TIMELINE_AHEAD_MS_MAX
  const isFar = hello.timeline > latestMs || hello.epoch - position.epoch > EPOCH_JUMP_MAX
  if (isFar)
    throw new KonorError(
      'KONOR_LINK_MALFORMED',
      `the agent claims to have heard epoch ${hello.epoch} of timeline ${hello.timeline}, which cannot be, if the clock of this central is right`,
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
      bundleKeys: groups.map(group => ({ group, key: membership.bundleKey(group) })),
    }),
  }
}

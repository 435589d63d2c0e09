import { KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import type { Control } from '../../../core/contract/control.ts'
import type { Leader } from '../../../core/leader/leader.ts'
import type { GossipMemberView, GossipView } from '../../../core/contract/fleet-views.ts'
import type { MemberRecord } from '../../../network/gossip/core/member-record.ts'
import type { ClusterGossip } from './cluster-gossip.ts'
import { type KeyRotation, ROTATION_NAMES_MAX } from './key-rotation.ts'
import { detectionBoundMs } from './detection-bound.ts'
import { keyStageOf } from './gossip-keys.ts'
import { compareText } from '../../../core/planner/compare-text.ts'

export interface GossipControlOptions {
  readonly leader: Leader
  readonly gossip: ClusterGossip | undefined
  readonly rotation: KeyRotation | undefined
}

/** Implements the gossip methods of `Control`. */
export function gossipControl({
  leader,
  gossip,
  rotation,
}: GossipControlOptions): Pick<Control, 'gossip' | 'rotateGossipKey'> {
  const parts = () => {
    if (gossip !== undefined && rotation !== undefined) return { gossip, rotation }
    throw new KonorError('KONOR_ENGINE_NOT_FOUND', 'gossip is not enabled on this central')
  }
  const view = () => gossipView({ leader, ...parts() })
  return {
    gossip: view,
    async rotateGossipKey(caller) {
      await parts().rotation.rotate(caller)
      return view()
    },
  }
}

/** Maximum members per response. Unhealthy members are listed first. */
const MEMBERS_SHOWN_MAX = 1_000

const ORDER = ['suspect', 'dead', 'left', 'alive'] as const

interface Sources {
  readonly leader: Leader
  readonly gossip: ClusterGossip
  readonly rotation: KeyRotation
}

/** Returns central's current view of gossip. Exposes only key IDs and generations, never keys. */
function gossipView({ leader, gossip, rotation }: Sources): GossipView {
  const { host, preset } = gossip.member
  const { generation, phase, sinceMs, owed } = keyStageOf(leader.view)
  const { primary, keyIds } = host.keyring.state
  const waiting = rotation.waitingFor()
  const records = gossip.records()
  const members = records.map(record => memberView(gossip, record)).toSorted(compareMembers)
  return {
    preset,
    address: host.address,
    member: host.member.self.id,
    localHealth: host.member.localHealth,
    detectionBoundMs: detectionBoundMs(leader.view, gossip.member),
    keys: {
      generation,
      phase,
      ...(sinceMs === 0 ? {} : { since: new Date(sinceMs).toISOString() }),
      primary,
      ids: keyIds,
      waitingFor: waiting.slice(0, ROTATION_NAMES_MAX),
      waitingForCount: waiting.length,
      owed,
    },
    counts: countMembers(gossip, records),
    members: members.slice(0, MEMBERS_SHOWN_MAX),
    membersMore: Math.max(0, members.length - MEMBERS_SHOWN_MAX),
  }
}

/** Counts this cluster's members by status. Members without a node count as `foreign`. */
export function countMembers(gossip: ClusterGossip, records: readonly MemberRecord[]): GossipView['counts'] {
  const counts = { alive: 0, suspect: 0, dead: 0, left: 0, foreign: 0 }
  for (const { id, status } of records) {
    if (gossip.roster.nodeOf(id) === undefined) counts.foreign++
    else if (status !== 'candidate') counts[status]++
  }
  return counts
}

function memberView(gossip: ClusterGossip, { id, status, address }: MemberRecord): GossipMemberView {
  const roundTripMs = gossip.roundTripMs(id)
  return {
    node: gossip.roster.nodeOf(id) ?? null,
    member: id,
    address,
    status: status === 'candidate' ? 'alive' : status,
    ...(roundTripMs === undefined ? {} : { roundTripMs }),
  }
}

function compareMembers(a: GossipMemberView, b: GossipMemberView): number {
  return ORDER.indexOf(a.status) - ORDER.indexOf(b.status) || compareText(a.node ?? '', b.node ?? '')
}

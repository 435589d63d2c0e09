import type { LivenessState } from '../../../../actors/node/statechart.ts'
import type { MemberOfNode } from './link-membership.ts'

/** Link evidence about a node. All times use one clock that pauses while this process is stalled. */
export interface LinkEvidence {
  /** When the current link was welcomed. Undefined if there is no link. */
  readonly welcomedAtMs: number | undefined
  /** Time of the last message on the current or most recently lost link. */
  readonly lastSeenAtMs: number
  /** Time since which the link has been lost or silent. */
  readonly missingSinceMs: number | undefined
  /** Set if the node left gracefully and has not been welcomed since. Holds its gossip epoch at that time. */
  readonly gracefulLeave: { readonly epoch: number | undefined } | undefined
}

/** Gossip evidence about a node. Absent for agents that UDP cannot reach. */
export interface GossipEvidence extends MemberOfNode {
  /** When gossip started to suspect the node, or learned that it left. */
  readonly suspectedAtMs: number
}

export interface LivenessEvidence {
  readonly link: LinkEvidence
  readonly gossip: GossipEvidence | undefined
}

export interface JudgeOptions {
  /** How long a node that gossip does not know may be missing before it is offline. */
  readonly offlineAfterMs: number
  /** How long a suspected node's link has to respond before the suspicion takes effect. */
  readonly answerMs: number
  /** Link silence after which a node becomes suspect. */
  readonly silenceMs: number
}

export interface LivenessVerdict {
  readonly to: LivenessState
  /** Gossip reports the node as dead, but its link is active. */
  readonly isDisputed: boolean
  /** The verdict will change over time, even without new evidence. */
  readonly isPending: boolean
}

/**
 * Derives a node's liveness from the current evidence. Gossip's status applies unless a later message on the link
 * refutes it. If gossip does not know the node, the link decides. This function is pure.
 */
export function judgeLiveness(
  evidence: LivenessEvidence,
  options: JudgeOptions,
  nowMs: number,
): LivenessVerdict {
  const { link, gossip } = evidence
  if (link.gracefulLeave !== undefined && !hasRestarted(gossip, link.gracefulLeave.epoch))
    return settled('left')
  if (gossip === undefined) return judgeLink(link, options, nowMs)
  if (gossip.status === 'alive') return settled('alive')
  if (isActiveSince(link, gossip.suspectedAtMs)) {
    return { to: 'alive', isDisputed: gossip.status === 'dead', isPending: true }
  }
  if (mayAnswer(link, gossip.suspectedAtMs, options, nowMs)) return pending('alive')
  if (gossip.status === 'suspect' || refutedRecently(link, gossip.suspectedAtMs, options, nowMs))
    return pending('suspect')
  const to = gossip.status === 'dead' ? 'offline' : 'left'
  // An open link may still refute gossip. No event signals that, so the verdict stays pending.
  return isUp(link) ? pending(to) : settled(to)
}

function judgeLink(
  { missingSinceMs }: LinkEvidence,
  { offlineAfterMs }: JudgeOptions,
  nowMs: number,
): LivenessVerdict {
  if (missingSinceMs === undefined) return settled('alive')
  return nowMs - missingSinceMs >= offlineAfterMs ? settled('offline') : pending('suspect')
}

/** A link that is now silent refutes nothing, even if it carried a message after the suspicion. */
function isActiveSince(link: LinkEvidence, suspectedAtMs: number): boolean {
  return isUp(link) && link.lastSeenAtMs > suspectedAtMs
}

function isUp({ welcomedAtMs, missingSinceMs }: LinkEvidence): boolean {
  return welcomedAtMs !== undefined && missingSinceMs === undefined
}

function mayAnswer(
  link: LinkEvidence,
  suspectedAtMs: number,
  { answerMs }: JudgeOptions,
  nowMs: number,
): boolean {
  return isUp(link) && nowMs - suspectedAtMs < answerMs
}

/**
 * Whether the node sent a message after the suspicion and lost its link less than `silenceMs` ago. It may reconnect.
 */
function refutedRecently(
  { welcomedAtMs, lastSeenAtMs }: LinkEvidence,
  suspectedAtMs: number,
  { silenceMs }: JudgeOptions,
  nowMs: number,
): boolean {
  return welcomedAtMs === undefined && lastSeenAtMs > suspectedAtMs && nowMs - lastSeenAtMs < silenceMs
}

/** Whether gossip knows a later epoch of the node than the one that left gracefully. */
function hasRestarted(gossip: GossipEvidence | undefined, leaveEpoch: number | undefined): boolean {
  if (gossip === undefined || gossip.status === 'left') return false
  return leaveEpoch === undefined || gossip.epoch > leaveEpoch
}

function settled(to: LivenessState): LivenessVerdict {
  return { to, isDisputed: false, isPending: false }
}

function pending(to: LivenessState): LivenessVerdict {
  return { to, isDisputed: false, isPending: true }
}

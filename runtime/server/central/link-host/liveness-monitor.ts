import type { LivenessState } from '../../../../actors/node/statechart.ts'
import { nodeAddress } from '../../../../actors/domain/addresses.ts'
import type { Leader } from '../../../core/leader/leader.ts'
import { contextOf, isDone, nodeStateOf } from '../../../core/kernel/actor-record.ts'
import type { Clock } from '../../../lib/ports/clock.ts'
import type { Logger } from '../../../lib/ports/logger.ts'
import {
  judgeLiveness,
  type LivenessVerdict,
  type LivenessEvidence,
  type GossipEvidence,
} from '../membership/judge-liveness.ts'
import type { MemberOfNode } from '../membership/link-membership.ts'
import { AbsenceWatch } from './absence-watch.ts'
import { type LivenessChange, livenessInput } from './inputs.ts'
import { LinkFaultWatch, type ProbedLink } from './link-fault-watch.ts'
import { LINK_ANSWER_MS, LIVENESS_MESSAGES_MAX, LIVENESS_RECORD_INTERVAL_MS } from './link-host-options.ts'
import type { ObservedTime } from './observed-time.ts'

/** A welcomed link that is monitored for silence. */
export interface MonitoredLink extends ProbedLink {
  readonly node: string
  /** Observed time of the last message. */
  readonly lastSeenAtMs: number
  /** Closes the link because it stayed silent. */
  giveUp(silentMs: number): void
}

export interface LivenessOptions {
  readonly leader: Leader
  readonly clock: Clock
  readonly time: ObservedTime
  readonly logger: Logger
  /** The welcomed links. */
  readonly links: () => Iterable<MonitoredLink>
  readonly linkOf: (node: string) => MonitoredLink | undefined
  /** Whether gossip is receiving messages from a dead node but has not yet reported it as alive. */
  readonly isReturning: (node: string) => boolean
  /** Interval between agent heartbeats. */
  readonly heartbeatMs: number
  /** Link silence after which a node becomes suspect. */
  readonly suspectAfterMs: number
  /** How long a node that gossip does not know stays suspect before it is offline. */
  readonly offlineAfterMs: number
  /** Startup grace period in which no node is marked as failed. */
  readonly livenessGraceMs: number
  /**
   * Marks a node as suspect until its first message, even in the grace period. Used when the journaled liveness is as
   * old as a backup.
   */
  readonly suspectsAtOnce?: boolean | undefined
}

/** Number of missed heartbeats after which central pings the link. */
const PROBE_AFTER_HEARTBEATS = 2
/** Event loop turns in which buffered messages can still be read before a link counts as silent. */
const GRACE_TURNS = 2
/** After a restart, all nodes are open and each one that returns is an event. Only the sweep then judges them. */
const JUDGED_AT_ONCE_MAX = 100
/** Internal messages that a change causes per group of the node: subscription, group, rollouts, policies. */
const MESSAGES_PER_GROUP = 6

/** Collects the evidence about one node for `judgeLiveness`. All times are observed time. */
class NodeEvidence {
  #welcomedAtMs: number | undefined
  #missingSinceMs: number | undefined
  /** Time of the last message on the most recently lost link. */
  #lastSeenAtMs = -Infinity
  #gracefulLeave: { readonly epoch: number | undefined } | undefined
  #gossip: GossipEvidence | undefined
  #silenceAllowedUntilMs = -Infinity
  /** The last durable record when the node's link closed. Undefined if it had no link to this leader. */
  unlinkedSeq: number | undefined

  /** Link silence counts only from this time on. */
  get restsUntilMs(): number {
    return this.#silenceAllowedUntilMs
  }

  /** Excuses link silence until `untilMs`. Returns false, and excuses nothing, unless gossip has the node as alive. */
  allowSilence(untilMs: number): boolean {
    if (this.#gossip?.status !== 'alive') return false
    this.#silenceAllowedUntilMs = untilMs
    return true
  }

  welcomed(nowMs: number): void {
    this.#silenceAllowedUntilMs = -Infinity
    this.#welcomedAtMs = nowMs
    this.#missingSinceMs = undefined
    this.#gracefulLeave = undefined
  }

  /** @param lastSeenAtMs Time of the last message on the closed link. */
  lost(nowMs: number, lastSeenAtMs: number): void {
    this.#welcomedAtMs = undefined
    this.#lastSeenAtMs = lastSeenAtMs
    this.missed(nowMs)
  }

  leftGracefully(nowMs: number): void {
    this.lost(nowMs, nowMs)
    this.#gracefulLeave = { epoch: this.#gossip?.epoch }
  }

  /** Marks the node as missing and returns the time since which it has been missing. */
  missed(nowMs: number): number {
    this.#missingSinceMs ??= nowMs
    return this.#missingSinceMs
  }

  /** Marks the link as active. Returns true if the node was missing. */
  markActive(): boolean {
    const wasMissing = this.#missingSinceMs !== undefined
    this.#missingSinceMs = undefined
    return wasMissing
  }

  /** Stores gossip's view of the node. Returns true if gossip has just started to suspect it. */
  gossipUpdated(member: MemberOfNode | undefined, nowMs: number): boolean {
    const before = this.#gossip
    const isSuspected = member !== undefined && member.status !== 'alive'
    const wasSuspected = before !== undefined && before.status !== 'alive' && before.epoch === member?.epoch
    const suspectedSinceMs = wasSuspected ? before.suspectedAtMs : nowMs
    this.#gossip = member === undefined ? undefined : { ...member, suspectedAtMs: suspectedSinceMs }
    if (member?.status !== 'alive') this.#silenceAllowedUntilMs = Math.min(this.#silenceAllowedUntilMs, nowMs)
    return isSuspected && !wasSuspected
  }

  /**
   * Returns all evidence, including the last message time of the open link.
   * @param isReturning Gossip receives messages from the node again, but reports that only after a stable period. The
   * node does not count as dead.
   */
  snapshot(
    link: { readonly lastSeenAtMs: number; readonly isHeld: boolean } | undefined,
    isReturning: boolean,
  ): LivenessEvidence {
    // Central paused this link, so its silence is not the node's fault.
    const lastSeenAtMs = link?.isHeld === true ? Infinity : (link?.lastSeenAtMs ?? this.#lastSeenAtMs)
    const gossip = this.#gossip
    return {
      link: {
        welcomedAtMs: this.#welcomedAtMs,
        lastSeenAtMs,
        missingSinceMs: this.#missingSinceMs,
        gracefulLeave: this.#gracefulLeave,
      },
      gossip: gossip?.status === 'dead' && isReturning ? { ...gossip, status: 'suspect' } : gossip,
    }
  }
}

/** Returns the maximum time from a crash to the `offline` record, for a node that gossip does not know. */
export function linkDetectionBoundMs(
  options: Pick<LivenessOptions, 'heartbeatMs' | 'suspectAfterMs' | 'offlineAfterMs'>,
) {
  return options.heartbeatMs + options.suspectAfterMs + options.offlineAfterMs
}

/**
 * Records node liveness, which `judgeLiveness` derives from gossip and links. Level-triggered: it writes only the
 * latest state of each node, at most one record per second, and skips nodes whose journaled state is current.
 */
export class LivenessMonitor {
  readonly #options: LivenessOptions
  readonly #evidence = new Map<string, NodeEvidence>()
  /** Nodes whose journaled liveness may differ from the evidence, or whose verdict changes with time. */
  readonly #open = new Set<string>()
  readonly #disputed = new Set<string>()
  readonly #absences: AbsenceWatch
  readonly #linkFaults: LinkFaultWatch
  readonly #graceEndsMs: number
  readonly #startedSeq: number
  #publishedAtMs = -Infinity
  #publishing = false
  #cancelSoon: (() => void) | undefined
  #cancelJudge: () => void = () => {}
  #stopped = false

  constructor(options: LivenessOptions) {
    this.#options = options
    this.#absences = new AbsenceWatch(options)
    this.#linkFaults = new LinkFaultWatch({ ...options, livenessOf: node => this.#journaled(node) })
    this.#startedSeq = options.leader.position.seq
    this.#graceEndsMs = options.time.nowMs() + options.livenessGraceMs
    for (const record of options.leader.view.list('node')) this.nodeChanged(contextOf(record).name)
    this.#absences.inherit()
  }

  /** Nodes that gossip reports as dead but whose links are active. */
  get disputed(): number {
    return this.#disputed.size
  }

  /** The node was welcomed on a link. */
  up(node: string): void {
    this.#evidenceOf(node).welcomed(this.#options.time.nowMs())
    this.#linkFaults.linkChanged(node)
    // `hello` marked the node alive, but an in-flight change may have been folded after it.
    this.#open.add(node)
  }

  /** The node's link closed. `lastSeenAtMs` is the observed time of its last message. */
  down(node: string, lastSeenAtMs: number): void {
    this.#evidenceOf(node).lost(this.#options.time.nowMs(), lastSeenAtMs)
    this.#evidenceOf(node).unlinkedSeq = this.#options.leader.position.seq
    this.#linkFaults.linkChanged(node)
    this.#open.add(node)
    this.#publishSoon()
  }

  /** The node announced a graceful leave. */
  left(node: string): void {
    this.#evidenceOf(node).leftGracefully(this.#options.time.nowMs())
    this.#evidenceOf(node).unlinkedSeq = this.#options.leader.position.seq
    this.#open.add(node)
    this.#publishSoon()
  }

  /** Excuses `restMs` of link silence for as long as gossip has the node as alive. Returns false if it does not now. */
  allowSilence(node: string, restMs: number): boolean {
    return this.#evidenceOf(node).allowSilence(this.#options.time.nowMs() + restMs)
  }

  /** Updates gossip's view of the node. Undefined means that gossip no longer knows it. */
  gossipUpdated(node: string, member: MemberOfNode | undefined): void {
    const { time, linkOf } = this.#options
    const isSuspected = this.#evidenceOf(node).gossipUpdated(member, time.nowMs())
    this.#open.add(node)
    if (isSuspected) linkOf(node)?.probe()
    this.#publishSoon()
  }

  /**
   * Call when a record changes a node's actor. Starts to monitor a node that is alive in the journal but has no link.
   */
  nodeChanged(node: string): void {
    const journaled = this.#journaled(node)
    this.#absences.onLiveness(node, journaled)
    if (journaled === undefined) {
      this.#forget(node)
      return
    }
    const isMissing = this.#options.linkOf(node) === undefined
    if (isMissing) this.#linkFaults.expect(node)
    if (journaled === 'suspect' || (journaled === 'alive' && isMissing)) this.#open.add(node)
  }

  /** Checks all links. Call from a timer that has reported its lag to `ObservedTime`. */
  sweep(): void {
    const { links, heartbeatMs, suspectAfterMs } = this.#options
    const nowMs = this.#options.time.nowMs()
    let suspicious = false
    for (const link of links()) {
      const silentMs = this.#silentMs(link, nowMs)
      if (silentMs >= heartbeatMs * PROBE_AFTER_HEARTBEATS) link.probe()
      if (silentMs >= suspectAfterMs) suspicious = true
      else if (this.#evidence.get(link.node)?.markActive() === true) this.#open.add(link.node)
    }
    this.#cancelJudge()
    if (suspicious) this.#judgeAfter(GRACE_TURNS)
    else this.#publish()
    if (this.#stopped) return
    this.#absences.check(this.#mayDeclareFailure())
    this.#linkFaults.check(this.#mayDeclareFailure())
  }

  stop(): void {
    this.#stopped = true
    this.#cancelSoon?.()
    this.#cancelJudge()
  }

  #evidenceOf(node: string): NodeEvidence {
    const known = this.#evidence.get(node)
    if (known !== undefined) return known
    const evidence = new NodeEvidence()
    if (this.#options.linkOf(node) === undefined) evidence.missed(this.#options.time.nowMs())
    this.#evidence.set(node, evidence)
    return evidence
  }

  #forget(node: string): void {
    this.#evidence.delete(node)
    this.#open.delete(node)
    this.#disputed.delete(node)
  }

  #judgeAfter(turns: number): void {
    this.#cancelJudge = this.#options.clock.startTimer(0, () =>
      turns > 1 ? this.#judgeAfter(turns - 1) : this.#judgeSilence(),
    )
  }

  #judgeSilence(): void {
    const { links, time, suspectAfterMs, offlineAfterMs } = this.#options
    const nowMs = time.nowMs()
    for (const link of time.isReliable ? [...links()] : []) {
      const silentMs = this.#silentMs(link, nowMs)
      if (silentMs < suspectAfterMs) continue
      const sinceMs = this.#evidenceOf(link.node).missed(nowMs)
      this.#open.add(link.node)
      if (nowMs - sinceMs >= offlineAfterMs) link.giveUp(silentMs)
    }
    this.#publish()
  }

  #silentMs({ node, lastSeenAtMs, isHeld }: MonitoredLink, nowMs: number): number {
    return isHeld ? 0 : nowMs - Math.max(lastSeenAtMs, this.#evidence.get(node)?.restsUntilMs ?? -Infinity)
  }

  #publishSoon(): void {
    if (this.#open.size > JUDGED_AT_ONCE_MAX) return
    const sinceMs = this.#options.clock.monotonicMs() - this.#publishedAtMs
    if (this.#stopped || this.#cancelSoon !== undefined || sinceMs < LIVENESS_RECORD_INTERVAL_MS) return
    this.#cancelSoon = this.#options.clock.startTimer(0, () => {
      this.#cancelSoon = undefined
      this.#publish()
    })
  }

  #publish(): void {
    const { clock, leader, logger } = this.#options
    const nowMs = clock.monotonicMs()
    if (this.#stopped || this.#publishing || nowMs - this.#publishedAtMs < LIVENESS_RECORD_INTERVAL_MS) return
    const changes = this.#changes()
    if (changes.length === 0) return
    this.#publishedAtMs = nowMs
    this.#publishing = true
    // Inputs submitted in one turn share one record. Nodes that recover while the input is queued are filtered out.
    const recorded = this.#inputsOf(changes).map(part =>
      leader.submitFact(livenessInput(part), () =>
        livenessInput(part.filter(one => this.#isVerdictCurrent(one)).map(one => this.#withUnlinkedSeq(one))),
      ),
    )
    void Promise.allSettled(recorded).then(results => {
      this.#publishing = false
      const failed = results.find(result => result.status === 'rejected')
      if (failed !== undefined)
        logger.warn(
          { err: failed.reason, changes: changes.length },
          'could not record node liveness; will retry',
        )
    })
  }

  #changes(): LivenessChange[] {
    const nowMs = this.#options.time.nowMs()
    const mayDeclareFailure = this.#mayDeclareFailure()
    const changes: LivenessChange[] = []
    for (const node of this.#open) {
      const journaled = this.#journaled(node)
      if (journaled === undefined) {
        this.#forget(node)
        continue
      }
      const verdict = this.#judge(node, nowMs)
      const isFailureVerdict =
        verdict.to === 'offline' || (verdict.to === 'suspect' && this.#options.suspectsAtOnce !== true)
      if (journaled !== verdict.to && !isWorse(journaled, verdict.to)) {
        if (!isFailureVerdict || mayDeclareFailure) changes.push({ node, to: verdict.to })
      } else if (!verdict.isPending) this.#open.delete(node)
    }
    return changes
  }

  /** A rollout does not count a node as lost if its link closed before the offer. */
  #withUnlinkedSeq(change: LivenessChange): LivenessChange {
    const { node, to } = change
    if (to === 'alive' || to === 'suspect' || this.#options.linkOf(node) !== undefined) return change
    const { unlinkedSeq } = this.#evidenceOf(node)
    return unlinkedSeq === undefined
      ? { ...change, unlinkedSeq: this.#startedSeq, isUnseen: true }
      : { ...change, unlinkedSeq }
  }

  #mayDeclareFailure(): boolean {
    const { time } = this.#options
    return time.isReliable && time.nowMs() >= this.#graceEndsMs
  }

  #isVerdictCurrent({ node, to }: LivenessChange): boolean {
    return this.#journaled(node) !== undefined && this.#judge(node, this.#options.time.nowMs()).to === to
  }

  #judge(node: string, nowMs: number): LivenessVerdict {
    const { linkOf, isReturning, suspectAfterMs: silenceMs, offlineAfterMs, logger } = this.#options
    const evidence = this.#evidenceOf(node).snapshot(linkOf(node), isReturning(node))
    const verdict = judgeLiveness(evidence, { offlineAfterMs, answerMs: LINK_ANSWER_MS, silenceMs }, nowMs)
    if (!verdict.isDisputed) this.#disputed.delete(node)
    else if (!this.#disputed.has(node)) {
      this.#disputed.add(node)
      logger.warn({ node }, 'gossip reports a node as dead, but its link is active; treating it as alive')
    }
    return verdict
  }

  /** Returns the journaled liveness, or undefined for a removed node. */
  #journaled(node: string): LivenessState | undefined {
    const record = this.#options.leader.view.get(nodeAddress(node))
    if (record === undefined || isDone(record)) return undefined
    const { lifecycle, liveness } = nodeStateOf(record)
    return lifecycle === 'left' ? undefined : (liveness as LivenessState)
  }

  /** Splits the changes so that each part stays within the message limit of one input. */
  #inputsOf(changes: readonly LivenessChange[]): LivenessChange[][] {
    const parts: LivenessChange[][] = []
    let room = 0
    for (const change of changes) {
      const record = this.#options.leader.view.get(nodeAddress(change.node))
      const groups = record === undefined ? 0 : Object.keys(contextOf(record).groups).length
      const messages = 1 + groups * MESSAGES_PER_GROUP
      const part = parts.at(-1)
      if (part === undefined || messages > room) {
        parts.push([change])
        room = LIVENESS_MESSAGES_MAX - messages
      } else {
        part.push(change)
        room -= messages
      }
    }
    return parts
  }
}

/**
 * True if the journal already has the node as offline or left, and the verdict is not a recovery. Suspicion must not
 * revive a node.
 */
function isWorse(journaled: LivenessState, to: LivenessState): boolean {
  return (journaled === 'offline' || journaled === 'left') && (to === 'suspect' || to === 'offline')
}

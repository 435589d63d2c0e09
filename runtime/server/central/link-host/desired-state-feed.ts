import { type Address, kindOf, pathAfterKind } from '../../../../actors/domain/address.ts'
import { CLUSTER, jobAddress, subscriptionAddress } from '../../../../actors/domain/addresses.ts'
import { type Digest, digestOfBytes } from '../../../../actors/domain/canonical/digest.ts'
import type { SentCandidate } from '../../../core/leader/candidate-for.ts'
import type { Leader } from '../../../core/leader/leader.ts'
import { joinedVia, peerKeyGenerationOf } from '../../../core/leader/selection.ts'
import { encodeCentralMessage } from '../../../network/links/link-codec.ts'
import type { Link } from '../../../network/links/link.ts'
import { LINK_INLINE_BUNDLE_BYTES_MAX } from '../../../../actors/domain/message-bounds.ts'
import type { DesiredStateMessage } from '../../../network/links/protocol.ts'
import type { Faults } from '../../../lib/ports/fault-points.ts'
import type { Logger } from '../../../lib/ports/logger.ts'
import { historyField } from '../../../core/leader/own-history.ts'
import type { CommittedProofs } from './committed-proofs.ts'
import { DeltaCache } from './delta-cache.ts'
import {
  desiredStateFrom,
  type GroupDesiredState,
  groupsOf,
  groupDesiredStateOf,
  type NodeGroupState,
  narrowToNode,
} from './desired-state.ts'
import { tokenLabelsOf } from '../../../core/leader/commands/machine-rights.ts'
import { type ActorRecord, contextAt, isSameActor } from '../../../core/kernel/actor-record.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { overrideLabelNames } from '../../../core/leader/peer-scope.ts'
import { groupNamed } from '../../../core/leader/state-queries.ts'

/** A link writes to its socket in a later microtask, so the first nodes of a wide change wait for only one step. */
const STEP_GROUPS = 16

/** An outgoing desired state, encoded once and shared by all nodes that get the same one. */
interface Offer {
  /** Identifies the offer. Excludes the epoch. */
  readonly key: string
  readonly share: NodeGroupState
  readonly message: DesiredStateMessage
  readonly bytes: Uint8Array
  /** The same message with deltas, by their bases and targets. */
  readonly withDeltas: Map<string, Uint8Array>
  /** The same message with the newest generation's bundle inlined, if that is small and cached. */
  readonly withBundle: { readonly digest: Digest; readonly bytes: Uint8Array } | undefined
}

/** A group's desired state, with the offers derived from it. */
interface Current {
  readonly groupState: GroupDesiredState
  readonly key: string
  readonly timeline: number
  readonly epoch: number
  readonly offers: Map<string, Offer>
}

/** The state of one group on one link. */
interface GroupOnLink {
  sent: Offer | undefined
  sentCandidate: SentCandidate | null
  /** Whether the agent has reported its status on this link and the report is journaled. */
  reported: boolean
  /** Identifies the group's peer keys as of the last time that they were sent to the agent. */
  keying: string
}

/** A link that receives desired states, with its per-group state. */
export interface DesiredStateReceiver {
  readonly link: Link
  readonly node: string
  readonly groups: Map<string, GroupOnLink>
}

export interface DesiredStateFeedOptions {
  readonly leader: Leader
  readonly proofs: CommittedProofs
  readonly faults: Faults
  readonly logger: Logger
  /**
   * Called before the desired state of a group that is new to the node or has a new key. Returns false if the link is
   * closed.
   */
  readonly sendGroups: (receiver: DesiredStateReceiver) => boolean
}

/**
 * Sends every connected agent its desired state. Level-triggered: after a fold, it examines the changed groups and
 * subscriptions and sends whatever differs from the link's last message. The part that all nodes of a group share is
 * computed and encoded once.
 */
export class DesiredStateFeed {
  readonly #leader: Leader
  readonly #proofs: CommittedProofs
  readonly #faults: Faults
  readonly #logger: Logger
  readonly #sendGroups: DesiredStateFeedOptions['sendGroups']
  readonly #deltas = new DeltaCache(digest => this.#leader.cachedBlob?.(digest))
  readonly #nodes = new Map<string, DesiredStateReceiver>()
  readonly #members = new Map<string, Set<DesiredStateReceiver>>()
  readonly #current = new Map<string, Current>()
  readonly #dirtyGroups = new Set<string>()
  readonly #dirtySubscriptions = new Set<Address>()
  readonly #unsent = new Map<DesiredStateReceiver, Set<string>>()
  /** The receivers that were sent their groups since the last record. */
  readonly #regrouped = new Set<DesiredStateReceiver>()
  #timeline: number
  #cluster: ActorRecord | undefined
  #flushing = false
  /** The number of desired states sent since startup. */
  sent = 0

  constructor({ leader, proofs, faults, logger, sendGroups }: DesiredStateFeedOptions) {
    this.#sendGroups = sendGroups
    this.#leader = leader
    this.#proofs = proofs
    this.#faults = faults
    this.#logger = logger
    this.#timeline = leader.position.timeline
    this.#cluster = leader.view.get(CLUSTER)
  }

  /** Sends a welcomed node all of its desired states, and every later change. */
  add(receiver: DesiredStateReceiver): void {
    this.#nodes.set(receiver.node, receiver)
    for (const group of groupsOf(this.#leader.view, receiver.node)) this.#refresh(receiver, group)
  }

  remove(receiver: DesiredStateReceiver): void {
    if (this.#nodes.get(receiver.node) === receiver) this.#nodes.delete(receiver.node)
    for (const group of receiver.groups.keys()) this.#leave(receiver, group)
    this.#unsent.delete(receiver)
  }

  /** Called once the agent's report for these groups is recorded. Sends what was waiting for that report. */
  reported(receiver: DesiredStateReceiver, groups: Iterable<string>): void {
    if (this.#nodes.get(receiver.node) !== receiver) return
    for (const group of groups) {
      const onLink = receiver.groups.get(group)
      if (onLink === undefined || onLink.reported) continue
      onLink.reported = true
      this.#refresh(receiver, group)
    }
  }

  /** Returns true if a desired state sent on this link names the blob. */
  names({ groups }: DesiredStateReceiver, digest: Digest): boolean {
    for (const { sent } of groups.values()) if (sent !== undefined && isNamed(sent, digest)) return true
    return false
  }

  /** Notes what a record changed. Sending is deferred to a microtask, so that records folded together are batched. */
  markChanged(changed: Iterable<Address>): void {
    const cluster = this.#leader.view.get(CLUSTER)
    const isSameCluster = isSameActor(cluster, this.#cluster)
    this.#cluster = cluster
    if (this.#nodes.size === 0) return
    for (const address of changed) this.#markActorChanged(address)
    const { timeline } = this.#leader.position
    if (timeline !== this.#timeline || !isSameCluster) this.#markAllChanged()
    this.#timeline = timeline
    this.#regrouped.clear()
    this.#flushLater()
  }

  /** Sends all noted changes now. */
  flush(): void {
    this.#flush(Infinity)
  }

  /** Retries failed sends. */
  retry(): void {
    const unsent = [...this.#unsent]
    this.#unsent.clear()
    for (const [receiver, groups] of unsent)
      for (const group of groups) if (receiver.groups.has(group)) this.#refresh(receiver, group)
  }

  #markActorChanged(address: Address): void {
    const rest = pathAfterKind(address)
    switch (kindOf(address)) {
      case 'group':
        this.#dirtyGroups.add(rest)
        break
      case 'rollout':
        this.#dirtyGroups.add(rest.slice(0, rest.lastIndexOf('/')))
        break
      case 'sub':
        this.#dirtySubscriptions.add(address)
        break
      case 'job':
        this.#markJobChanged(rest)
        break
      // A policy decides whether its groups count requests.
      case 'policy':
        this.#markAllChanged()
        break
      default:
    }
  }

  /** After a takeover, open jobs decide whether nodes keep their values. */
  #markJobChanged(id: string): void {
    const { view } = this.#leader
    if (contextAt(view, CLUSTER)?.takenOverSeq === undefined) return
    for (const [group, { groupState }] of this.#current)
      if (groupState.keepsValues) this.#dirtyGroups.add(group)
    for (const group of contextAt(view, jobAddress(id))?.groups ?? [])
      if (groupNamed(view, group)?.shown !== undefined) this.#dirtyGroups.add(group)
  }

  #markAllChanged(): void {
    for (const group of this.#members.keys()) this.#dirtyGroups.add(group)
  }

  #flushLater(): void {
    if (this.#flushing || this.#dirtyGroups.size + this.#dirtySubscriptions.size === 0) return
    this.#flushing = true
    queueMicrotask(() => {
      this.#flushing = false
      this.#flush(STEP_GROUPS)
      this.#flushLater()
    })
  }

  /** Subscriptions come last, because they need the current states of their groups. */
  #flush(groupsMax: number): void {
    let left = groupsMax
    for (const group of this.#dirtyGroups) {
      if (left-- === 0) return
      this.#dirtyGroups.delete(group)
      this.#flushGroup(group)
    }
    const subscriptions = [...this.#dirtySubscriptions]
    this.#dirtySubscriptions.clear()
    for (const address of subscriptions) this.#flushSubscription(address)
    this.#regrouped.clear()
  }

  #flushGroup(group: string): void {
    const before = this.#current.get(group)
    // Most group changes affect only counters, which agents do not need.
    if (before !== undefined && this.#renew(group).key === before.key) return
    const keying = peerKeyFingerprint(this.#leader.view, group)
    for (const receiver of this.#members.get(group) ?? []) {
      const onLink = receiver.groups.get(group)
      if (onLink !== undefined && onLink.keying !== keying) {
        onLink.keying = keying
        const stays = joinedVia(this.#leader.view, group, receiver.node) !== undefined
        if (stays && !this.#regroup(receiver)) continue
      }
      this.#refresh(receiver, group)
    }
  }

  #flushSubscription(address: Address): void {
    const rest = pathAfterKind(address)
    const slash = rest.indexOf('/')
    const receiver = this.#nodes.get(rest.slice(slash + 1))
    if (receiver === undefined) return
    const group = rest.slice(0, slash)
    if (!receiver.groups.has(group) && joinedVia(this.#leader.view, group, receiver.node) === 'labels') {
      if (!this.#regroup(receiver)) return
      // The node has not started anything in this group, so a held rollout need not wait for its report.
      this.#join(receiver, group).reported = true
    }
    this.#refresh(receiver, group)
  }

  /** Sends a receiver its groups and their keys, at most once per record. Returns false if its link is closed. */
  #regroup(receiver: DesiredStateReceiver): boolean {
    if (this.#regrouped.has(receiver) || this.#sendGroups(receiver)) this.#regrouped.add(receiver)
    else this.remove(receiver)
    return this.#regrouped.has(receiver)
  }

  #refresh(receiver: DesiredStateReceiver, group: string): void {
    // A hello or a report can come between two steps of a flush. It must not get the group's earlier state.
    if (this.#dirtyGroups.delete(group)) {
      this.#flushGroup(group)
      if (this.#nodes.get(receiver.node) !== receiver) return
    }
    const { view } = this.#leader
    const current = this.#current.get(group) ?? this.#renew(group)
    const record = view.get(subscriptionAddress(group, receiver.node))
    const onLink = receiver.groups.get(group)
    const share = narrowToNode(
      current.groupState,
      record,
      onLink?.sentCandidate ?? null,
      tokenLabelsOf(view, receiver.node),
    )
    if (onLink === undefined && share.removed) return
    const known = onLink ?? this.#join(receiver, group)
    // A held rollout withholds its candidate from nodes that have not started. Only a report shows whether this one
    // has, and what it runs after a takeover.
    const { isHeld, keepsValues } = current.groupState
    if ((isHeld || keepsValues !== undefined) && !known.reported && !share.removed) return
    const offer = this.#offerOf(current, share)
    if (known.sent?.key === offer.key) return
    if (!this.#send(receiver, group, this.#bytesAfter(known.sent, offer))) return
    known.sent = offer
    const { candidate } = share
    known.sentCandidate = candidate && { candidate, whileHeld: isHeld }
    if (share.removed) this.#leave(receiver, group)
  }

  /** Adds what saves a fetch. The first message inlines no bundle, because a reconnecting agent has its bundles. */
  #bytesAfter(sent: Offer | undefined, offer: Offer): Uint8Array {
    const { share, message, bytes, withBundle, withDeltas } = offer
    if (withBundle !== undefined)
      return sent === undefined || isNamed(sent, withBundle.digest) ? bytes : withBundle.bytes
    const deltas = this.#deltas.between(sent?.share, share)
    if (deltas.length === 0) return bytes
    const key = deltas.map(({ base, target }) => base + target).join()
    const encoded = withDeltas.get(key) ?? encodeCentralMessage({ ...message, deltas })
    withDeltas.set(key, encoded)
    return encoded
  }

  #send(receiver: DesiredStateReceiver, group: string, bytes: Uint8Array): boolean {
    try {
      this.#faults.hit('central.before-desire')
      if (receiver.link.send(bytes.slice())) {
        this.sent++
        return true
      }
    } catch (error) {
      this.#logger.error(
        { err: error, group, node: receiver.node },
        'could not send the desired state to a node; will retry',
      )
    }
    const groups = this.#unsent.get(receiver) ?? new Set()
    this.#unsent.set(receiver, groups.add(group))
    return false
  }

  #renew(group: string): Current {
    const { view, position } = this.#leader
    const groupState = groupDesiredStateOf(view, group)
    const { timeline, epoch } = position
    const key = `${timeline} ${watchKey(groupState)} ${groupStateKey(view, groupState)}`
    const before = this.#current.get(group)
    if (before?.key === key && before.epoch === epoch) return before
    const renewed: Current = { groupState, key, timeline, epoch, offers: new Map() }
    if (groupState.isGone || !this.#members.has(group)) this.#current.delete(group)
    else this.#current.set(group, renewed)
    return renewed
  }

  #offerOf({ groupState, offers, timeline, epoch }: Current, share: NodeGroupState): Offer {
    const isVariant = share.committed !== null && groupState.varying.has(share.committed.revision)
    const own = `${share.applyTimeoutMs}${share.excused ? ' excused' : ''}`
    const content = `${desiredStateKey({ ...groupState, ...share })} ${own}`
    const watched = watchKey(groupState)
    const key = `${timeline} ${share.removed} ${content}${watched}`
    const known = offers.get(key)
    if (known !== undefined) return known
    const desiredState = desiredStateFrom(groupState, share, { ...this.#leader.position, timeline, epoch })
    const traced = groupState.trace === null ? {} : { traceparent: traceparentOf(groupState.trace, key) }
    const proven = this.#proofField(groupState, share, { timeline, epoch, isVariant })
    const message = {
      t: 'desire',
      desire: desiredState,
      ...proven,
      ...traced,
      ...historyField(this.#leader),
    } as const
    const small = this.#smallBundle(share)
    const withBundle = small && {
      digest: small.digest,
      bytes: encodeCentralMessage({ ...message, bundle: small.bundle }),
    }
    const bytes = encodeCentralMessage(message)
    const offer: Offer = { key, share, message, bytes, withBundle, withDeltas: new Map() }
    offers.set(key, offer)
    return offer
  }

  #smallBundle({ candidate, committed }: NodeGroupState): { digest: Digest; bundle: Uint8Array } | undefined {
    const newest = candidate ?? committed
    if (newest === null || newest.sizeBytes > LINK_INLINE_BUNDLE_BYTES_MAX) return undefined
    const bundle = this.#leader.cachedBlob?.(newest.digest)
    return bundle && { digest: newest.digest, bundle }
  }

  /**
   * Signs only the group's current committed revision. An older one that a draining node retains is only for that
   * node.
   */
  #proofField(
    groupState: GroupDesiredState,
    share: NodeGroupState,
    order: { readonly timeline: number; readonly epoch: number; readonly isVariant: boolean },
  ) {
    const { group, committed } = groupState
    if (committed === null || share.committed?.revision !== committed.revision) return {}
    return { proof: this.#proofs.of(group, order, share.committed) }
  }

  #join(receiver: DesiredStateReceiver, group: string): GroupOnLink {
    const keying = peerKeyFingerprint(this.#leader.view, group)
    const onLink: GroupOnLink = { sent: undefined, sentCandidate: null, reported: false, keying }
    receiver.groups.set(group, onLink)
    const members = this.#members.get(group) ?? new Set()
    this.#members.set(group, members.add(receiver))
    return onLink
  }

  #leave(receiver: DesiredStateReceiver, group: string): void {
    receiver.groups.delete(group)
    const members = this.#members.get(group)
    members?.delete(receiver)
    if (members?.size !== 0) return
    this.#members.delete(group)
    this.#current.delete(group)
    this.#proofs.forget(group)
  }
}

function isNamed({ share }: Offer, digest: Digest): boolean {
  return share.committed?.digest === digest || share.candidate?.digest === digest
}

/** Returns the W3C trace context of a desired state: the job's trace, with a span that is the same on every replica. */
function traceparentOf(trace: string, key: string): string {
  return `00-${trace}-${digestOfBytes(Buffer.from(key)).slice(0, 16)}-01`
}

/** Changes whenever the peer key of any node of the group does. */
function peerKeyFingerprint(view: StateView, group: string): string {
  return `${peerKeyGenerationOf(view, group)} ${overrideLabelNames(groupNamed(view, group)).join()}`
}

/** A counter update keeps the lists of a cohort, so each is hashed once. */
const listDigests = new WeakMap<readonly string[], string>()

function cohortFingerprint({ cohort }: GroupDesiredState): string {
  const listed = cohort?.members ?? cohort?.withheld
  if (listed === undefined) return 'all'
  const digest = listDigests.get(listed) ?? digestOfBytes(Buffer.from(listed.join()))
  listDigests.set(listed, digest)
  return `${listed === cohort?.members ? 'only' : 'except'} ${digest}`
}

/** Covers the fields by which agents judge their processes. */
function watchKey({ watchRequests, afterCommit, oldFaults = [] }: GroupDesiredState): string {
  const watched = watchRequests === true ? ` watched ${JSON.stringify(afterCommit)}` : ''
  return oldFaults.length === 0 ? watched : `${watched} ${JSON.stringify(oldFaults)}`
}

function desiredStateKey({
  committed,
  candidate,
  retry,
  processes = [],
}: Pick<GroupDesiredState, 'committed' | 'candidate' | 'retry' | 'processes'>): string {
  const base = `${retry} ${committed?.revision}:${committed?.digest} ${processes.join()}`
  if (candidate === null) return base
  const { revision, digest, activate, prepareTimeoutMs, applyTimeoutMs, bake, leaseMs } = candidate
  const limits = `${prepareTimeoutMs} ${applyTimeoutMs} ${bake?.bakeMs} ${bake?.maxRestarts} ${leaseMs}`
  const inherited = candidate.inherited ? ` ${JSON.stringify(candidate.inherited)}` : ''
  return `${base} ${revision}:${digest} ${activate} ${limits}${inherited}`
}

/** Changes whenever the desired state or the peer key of any node of the group may. */
function groupStateKey(view: StateView, groupState: GroupDesiredState): string {
  const { group, isGone, isHeld, keepsValues } = groupState
  const peerKey = peerKeyFingerprint(view, group)
  const excused = groupState.excuses?.candidate?.excused?.map(({ node }) => node).join()
  return [
    isGone,
    isHeld,
    keepsValues !== undefined,
    peerKey,
    cohortFingerprint(groupState),
    excused,
    desiredStateKey(groupState),
    ...[...(groupState.inherited ?? [])].map(([node, { crashes }]) => `${node}=${crashes}`),
  ].join(' ')
}

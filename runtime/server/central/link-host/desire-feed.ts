import { type Address, kindOf, restOf } from '../../../../actors/vocabulary/address.ts'
import { subscriptionAddress } from '../../../../actors/vocabulary/addresses.ts'
import { type Digest, digestOfBytes } from '../../../../actors/vocabulary/canonical/digest.ts'
import type { SentCandidate } from '../../../core/leader/candidate-for.ts'
import type { Leader } from '../../../core/leader/leader.ts'
import { heldBy, rekeyedOf } from '../../../core/leader/selection.ts'
import { encodeCentralMessage } from '../../../network/links/link-codec.ts'
import type { Link } from '../../../network/links/link.ts'
import { LINK_INLINE_BUNDLE_BYTES_MAX } from '../../../network/links/message-bounds.ts'
import { maySeal } from '../../../lib/sealing/sealed-value.ts'
import type { Faults } from '../../../lib/ports/fault-points.ts'
import type { Logger } from '../../../lib/ports/logger.ts'
import { historyField } from '../../../core/leader/own-history.ts'
import type { Generation } from '../../../../actors/vocabulary/revision.ts'
import { type CommittedStatement, createCommittedSigner } from '../../../network/links/committed-proof.ts'
import { desireFrom, type GroupWish, groupsOf, groupWishOf, type Share, shareOf } from './desire-of.ts'

/** A desire as it goes out: one object and one encoding for all nodes that get the same. */
interface Offer {
  /** What tells two offers apart; the epoch does not. */
  readonly key: string
  readonly share: Share
  readonly bytes: Uint8Array
  /** The same with the bundle of its newest generation, where that is small and at hand. */
  readonly withBundle: { readonly digest: Digest; readonly bytes: Uint8Array } | undefined
}

/** A wish with the offers that were made of it. */
interface Current {
  readonly wish: GroupWish
  readonly key: string
  readonly timeline: number
  readonly epoch: number
  readonly offers: Map<string, Offer>
}

/** One group of one receiver. */
interface GroupOnLink {
  sent: Offer | undefined
  told: SentCandidate | null
  /** Whether the agent has said, on this link, where it stands, and the journal knows. */
  reported: boolean
  /** The number of the group's key for peers that the agent was told. */
  rekeyed: number
}

/** A link that desires go to, with the little that is remembered of it. */
export interface DesireReceiver {
  readonly link: Link
  readonly node: string
  readonly groups: Map<string, GroupOnLink>
  /** As in `hello`. */
  readonly regroups?: boolean
}

export interface DesireFeedOptions {
  readonly leader: Leader
  readonly proofs: CommittedProofs
  readonly faults: Faults
  readonly logger: Logger
  /** Comes before a desire of a group that is new to the node, or has another key; false when the link is over. */
  readonly tellGroups: (receiver: DesireReceiver) => boolean
}

/**
 * Keeps every linked agent told what central wants of it. Level-triggered: after records were folded it looks at the
 * groups and subscriptions that they changed, and sends what differs from what that link heard last. The part that is
 * the same for all nodes of a group is computed and encoded once.
 */
export class DesireFeed {
  readonly #leader: Leader
  readonly #proofs: CommittedProofs
  readonly #faults: Faults
  readonly #logger: Logger
  readonly #tellGroups: DesireFeedOptions['tellGroups']
  readonly #nodes = new Map<string, DesireReceiver>()
  readonly #members = new Map<string, Set<DesireReceiver>>()
  readonly #current = new Map<string, Current>()
  readonly #dirtyGroups = new Set<string>()
  readonly #dirtySubscriptions = new Set<Address>()
  readonly #unsent = new Map<DesireReceiver, Set<string>>()
  #timeline: number
  #flushing = false
  /** Desires sent since the start. */
  sent = 0

  constructor({ leader, proofs, faults, logger, tellGroups }: DesireFeedOptions) {
    this.#tellGroups = tellGroups
    this.#leader = leader
    this.#proofs = proofs
    this.#faults = faults
    this.#logger = logger
    this.#timeline = leader.position.timeline
  }

  /** Sends a welcomed node all its desires, and from then on every change of them. */
  add(receiver: DesireReceiver): void {
    this.#nodes.set(receiver.node, receiver)
    for (const group of groupsOf(this.#leader.view, receiver.node)) this.#refresh(receiver, group)
  }

  remove(receiver: DesireReceiver): void {
    if (this.#nodes.get(receiver.node) === receiver) this.#nodes.delete(receiver.node)
    for (const group of receiver.groups.keys()) this.#leave(receiver, group)
    this.#unsent.delete(receiver)
  }

  /** The agent's report of these groups is recorded: what was held back until it spoke may go out. */
  reported(receiver: DesireReceiver, groups: Iterable<string>): void {
    if (this.#nodes.get(receiver.node) !== receiver) return
    for (const group of groups) {
      const onLink = receiver.groups.get(group)
      if (onLink === undefined || onLink.reported) continue
      onLink.reported = true
      this.#refresh(receiver, group)
    }
  }

  /** Whether a desire that this link heard names the blob. */
  names({ groups }: DesireReceiver, digest: Digest): boolean {
    for (const { sent } of groups.values()) if (sent !== undefined && isNamed(sent, digest)) return true
    return false
  }

  /** Notes what a record changed; what follows is sent once the records of this moment are all in. */
  note(changed: Iterable<Address>): void {
    if (this.#nodes.size === 0) return
    for (const address of changed) this.#noteOne(address)
    const { timeline } = this.#leader.position
    if (timeline !== this.#timeline) this.#noteAll()
    this.#timeline = timeline
    if (this.#flushing || this.#dirtyGroups.size + this.#dirtySubscriptions.size === 0) return
    this.#flushing = true
    queueMicrotask(() => this.#flush())
  }

  /** Tries again what could not be sent. */
  retry(): void {
    const unsent = [...this.#unsent]
    this.#unsent.clear()
    for (const [receiver, groups] of unsent)
      for (const group of groups) if (receiver.groups.has(group)) this.#refresh(receiver, group)
  }

  #noteOne(address: Address): void {
    const rest = restOf(address)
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
      case 'cluster':
        this.#noteAll()
        break
      default:
    }
  }

  #noteAll(): void {
    for (const group of this.#members.keys()) this.#dirtyGroups.add(group)
  }

  #flush(): void {
    this.#flushing = false
    const groups = [...this.#dirtyGroups]
    const subscriptions = [...this.#dirtySubscriptions]
    this.#dirtyGroups.clear()
    this.#dirtySubscriptions.clear()
    const regrouped = new Set<DesireReceiver>()
    for (const group of groups) {
      const before = this.#current.get(group)
      // Most changes of a group are its counters, which no agent needs to hear of.
      if (before !== undefined && this.#renew(group).key === before.key) continue
      const rekeyed = rekeyedOf(this.#leader.view, group)
      for (const receiver of this.#members.get(group) ?? []) {
        const onLink = receiver.groups.get(group)
        if (onLink !== undefined && onLink.rekeyed < rekeyed) {
          onLink.rekeyed = rekeyed
          const stays = heldBy(this.#leader.view, group, receiver.node) !== undefined
          if (stays && !this.#regroup(receiver, regrouped)) continue
        }
        this.#refresh(receiver, group)
      }
    }
    for (const address of subscriptions) {
      const rest = restOf(address)
      const slash = rest.indexOf('/')
      const receiver = this.#nodes.get(rest.slice(slash + 1))
      if (receiver === undefined) continue
      const group = rest.slice(0, slash)
      if (!receiver.groups.has(group) && heldBy(this.#leader.view, group, receiver.node) === 'labels') {
        if (!this.#regroup(receiver, regrouped)) continue
        // The node has not begun with anything here, so a held rollout need not wait for its report.
        this.#join(receiver, group).reported = true
      }
      this.#refresh(receiver, group)
    }
  }

  /** Tells a receiver its groups and their keys, unless it is among `told`. False when its link is over. */
  #regroup(receiver: DesireReceiver, told: Set<DesireReceiver>): boolean {
    if (told.has(receiver) || this.#tellGroups(receiver)) told.add(receiver)
    else this.remove(receiver)
    return told.has(receiver)
  }

  #refresh(receiver: DesireReceiver, group: string): void {
    const { view } = this.#leader
    const current = this.#current.get(group) ?? this.#renew(group)
    const record = view.get(subscriptionAddress(group, receiver.node))
    const onLink = receiver.groups.get(group)
    const share = shareOf(current.wish, record, onLink?.told ?? null)
    if (onLink === undefined && share.removed) return
    const known = onLink ?? this.#join(receiver, group)
    // A held rollout keeps its candidate from nodes that have not begun. A report tells whether this one has.
    if (current.wish.isHeld && !known.reported && !share.removed) return
    const offer = this.#offerOf(current, share)
    if (known.sent?.key === offer.key) return
    if (!this.#send(receiver, group, bytesAfter(known.sent, offer))) return
    known.sent = offer
    const { candidate } = share
    known.told = candidate && { candidate, whileHeld: current.wish.isHeld }
    if (share.removed) this.#leave(receiver, group)
  }

  #send(receiver: DesireReceiver, group: string, bytes: Uint8Array): boolean {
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
    const wish = groupWishOf(view, group)
    const { timeline, epoch } = position
    const rekeyed = rekeyedOf(view, group)
    const key = `${timeline} ${wish.isGone} ${wish.isHeld} ${rekeyed} ${reachOf(wish)} ${keyOf(wish)}`
    const before = this.#current.get(group)
    if (before?.key === key && before.epoch === epoch) return before
    const renewed: Current = { wish, key, timeline, epoch, offers: new Map() }
    if (wish.isGone || !this.#members.has(group)) this.#current.delete(group)
    else this.#current.set(group, renewed)
    return renewed
  }

  #offerOf({ wish, offers, timeline, epoch }: Current, share: Share): Offer {
    const key = `${timeline} ${share.removed} ${keyOf({ ...share, retry: wish.retry })}`
    const known = offers.get(key)
    if (known !== undefined) return known
    const desire = desireFrom(wish, share, { ...this.#leader.position, timeline, epoch })
    const traced = wish.trace === null ? {} : { traceparent: traceparentOf(wish.trace, key) }
    const proven = this.#provenBy(wish, share, { timeline, epoch })
    const message = { t: 'desire', desire, ...proven, ...traced, ...historyField(this.#leader) } as const
    const small = this.#smallBundle(share)
    const withBundle = small && {
      digest: small.digest,
      bytes: encodeCentralMessage({ ...message, bundle: small.bundle }),
    }
    const offer: Offer = { key, share, bytes: encodeCentralMessage(message), withBundle }
    offers.set(key, offer)
    return offer
  }

  /** One with sealed values is left to the fetch, which knows whether the agent may have it. */
  #smallBundle({ candidate, committed }: Share): { digest: Digest; bundle: Uint8Array } | undefined {
    const newest = candidate ?? committed
    if (newest === null || newest.sizeBytes > LINK_INLINE_BUNDLE_BYTES_MAX) return undefined
    const bundle = this.#leader.blobAtHand?.(newest.digest)
    return bundle === undefined || maySeal(bundle) ? undefined : { digest: newest.digest, bundle }
  }

  /** Only what the group has committed now is signed: what a draining node may keep is for that node alone. */
  #provenBy(wish: GroupWish, share: Share, order: { readonly timeline: number; readonly epoch: number }) {
    const { group, committed } = wish
    if (committed === null || share.committed?.revision !== committed.revision) return {}
    return { proof: this.#proofs.of(group, order, committed) }
  }

  #join(receiver: DesireReceiver, group: string): GroupOnLink {
    const rekeyed = rekeyedOf(this.#leader.view, group)
    const onLink: GroupOnLink = { sent: undefined, told: null, reported: false, rekeyed }
    receiver.groups.set(group, onLink)
    const members = this.#members.get(group) ?? new Set()
    this.#members.set(group, members.add(receiver))
    return onLink
  }

  #leave(receiver: DesireReceiver, group: string): void {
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

/** A bundle goes along when it is new on a link. Not with the first desire: a returning agent has its bundles. */
function bytesAfter(sent: Offer | undefined, { bytes, withBundle }: Offer): Uint8Array {
  return withBundle === undefined || sent === undefined || isNamed(sent, withBundle.digest)
    ? bytes
    : withBundle.bytes
}

/** A cohort only grows: as long as it has as many members, they are the same. */
function reachOf({ cohort }: GroupWish): string {
  return String(cohort?.members?.length ?? 'all')
}

function keyOf({
  committed,
  candidate,
  retry,
  processes = [],
}: Pick<GroupWish, 'committed' | 'candidate' | 'retry' | 'processes'>): string {
  const base = `${retry} ${committed?.revision}:${committed?.digest} ${processes.join()}`
  if (candidate === null) return base
  const { revision, digest, activate, prepareTimeoutMs, applyTimeoutMs, bake } = candidate
  const limits = `${prepareTimeoutMs} ${applyTimeoutMs} ${bake?.bakeMs} ${bake?.maxRestarts}`
  return `${base} ${revision}:${digest} ${activate} ${limits}`
}

/** W3C trace context of a desire: the job's trace, and a span of its own that is the same on every replica. */
function traceparentOf(trace: string, key: string): string {
  return `00-${trace}-${digestOfBytes(Buffer.from(key)).slice(0, 16)}-01`
}

/** What a proof stands under besides the generation. */
interface Order {
  readonly timeline: number
  readonly epoch: number
}

/** Signatures over what groups committed, made once however many nodes hear of it. */
export interface CommittedProofs {
  of(group: string, order: Order, committed: Generation): Uint8Array
  /** No node needs the proof of this group for now. */
  forget(group: string): void
}

/** Holds the newest signature of each group that somebody listens for. */
export function createCommittedProofs(clusterId: string, secretKey: Uint8Array): CommittedProofs {
  const sign = createCommittedSigner(secretKey)
  const newest = new Map<string, { readonly statement: CommittedStatement; readonly proof: Uint8Array }>()
  return {
    of(group, { timeline, epoch }, { revision, digest, sizeBytes }) {
      const statement = { cluster: clusterId, group, timeline, epoch, revision, digest, sizeBytes }
      const known = newest.get(group)
      if (known !== undefined && isSame(known.statement, statement)) return known.proof
      const proof = sign(statement)
      newest.set(group, { statement, proof })
      return proof
    },

    forget(group) {
      newest.delete(group)
    },
  }
}

function isSame(one: CommittedStatement, other: CommittedStatement): boolean {
  return (
    one.revision === other.revision &&
    one.digest === other.digest &&
    one.timeline === other.timeline &&
    one.epoch === other.epoch
  )
}

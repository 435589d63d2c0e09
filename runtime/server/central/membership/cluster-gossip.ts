import { kindOf, pathAfterKind } from '../../../../actors/domain/address.ts'
import { KEYRING, nodeAddress } from '../../../../actors/domain/addresses.ts'
import type { FoldedRecord, Leader } from '../../../core/leader/leader.ts'
import type { MemberEvent } from '../../../network/gossip/core/step.ts'
import type { MemberRecord } from '../../../network/gossip/core/member-record.ts'
import type { MemberId } from '../../../network/gossip/core/messages.ts'
import type { GossipInvitation } from '../../../network/links/protocol.ts'
import type { Logger } from '../../../lib/ports/logger.ts'
import type { Random } from '../../../lib/ports/random.ts'
import type { HeartbeatSink } from '../../../monitoring/health/health-fleet.ts'
import { memberIdOf } from '../../../network/gossip/wire/member-identity.ts'
import { type ActorRecord, contextOf, isDone, nodeStateOf } from '../../../core/kernel/actor-record.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import type { CentralMember } from './central-member.ts'
import {
  deriveBundleKey,
  generationsOf,
  groupKeys,
  KeyEnvelopes,
  keyStageOf,
  stageNumber,
} from './gossip-keys.ts'
import type { LinkMembership, MemberOfNode } from './link-membership.ts'

/** Live members that an invitation lists in addition to central. Enough that one is likely to be reachable. */
const INVITATION_SEEDS_MAX = 4

export interface ClusterGossipOptions {
  readonly leader: Leader
  readonly member: CentralMember
  /** The contents of `cluster.key`. */
  readonly secret: Uint8Array
  readonly random: Random
  readonly logger: Logger
  readonly sink?: HeartbeatSink | undefined
}

/** Counters since startup. */
export interface GossipCounts {
  probesReached: number
  probesFailed: number
  refutations: number
}

type Listener = (node: string, memberState: MemberOfNode | undefined) => void

/** Adapts gossip to the cluster. Maps members to nodes, the journaled key stage to keys, and events to sightings. */
export class ClusterGossip implements LinkMembership {
  readonly member: CentralMember
  readonly roster: MemberRoster
  readonly counts: GossipCounts = { probesReached: 0, probesFailed: 0, refutations: 0 }
  readonly #options: ClusterGossipOptions
  readonly #memberStates = new Map<MemberId, MemberOfNode>()
  readonly #roundTrips = new Map<MemberId, number>()
  readonly #listeners = new Set<Listener>()
  readonly #keyListeners = new Set<() => void>()
  readonly #unsubscribe: readonly (() => void)[]
  #keyStage: number
  #envelopes: KeyEnvelopes

  constructor(options: ClusterGossipOptions) {
    const { leader, member } = options
    this.#options = options
    this.member = member
    this.roster = new MemberRoster(() => leader.view)
    this.#keyStage = stageNumber(keyStageOf(leader.view))
    this.#installKeys()
    // No node is connected yet. Earlier leaders' rotations waited for the nodes that are live in the journal.
    this.#envelopes = this.#envelopesFor(node => !countsAsLive(leader.view.get(nodeAddress(node))))
    for (const record of member.host.member.records()) this.#recordMember(record)
    this.#unsubscribe = [
      member.onEvent(event => this.#onMemberEvent(event)),
      leader.onFolded(folded => this.#folded(folded)),
    ]
  }

  get keyStage(): number {
    return this.#keyStage
  }

  invitation(): GossipInvitation {
    const { leader, secret, random } = this.#options
    const { host, preset } = this.member
    const keys = groupKeys(secret, generationsOf(keyStageOf(leader.view)))
    return {
      preset,
      keys,
      seeds: [host.address, ...host.member.sampleAddresses(INVITATION_SEEDS_MAX, random)],
    }
  }

  envelopesFor(node: string): Pick<GossipInvitation, 'post'> {
    const member = this.roster.memberOf(node)
    if (member === undefined) return {}
    this.#envelopes.drop(member)
    return { post: this.#envelopes.envelopesFor(member) }
  }

  packEnvelopes(isLinked: (node: string) => boolean): void {
    this.#envelopes = this.#envelopesFor(node => !isLinked(node))
  }

  bundleKey(group: string, rekeyed: number, scope?: string): Uint8Array {
    return deriveBundleKey(this.#options.secret, group, rekeyed, scope)
  }

  watch(listener: Listener): () => void {
    this.#listeners.add(listener)
    for (const [id, memberState] of this.#memberStates) {
      const node = this.roster.nodeOf(id)
      if (node !== undefined) listener(node, memberState)
    }
    return () => this.#listeners.delete(listener)
  }

  isReturning(node: string): boolean {
    const id = this.roster.memberOf(node)
    return id !== undefined && this.member.host.member.get(id)?.status === 'alive'
  }

  onKeysChanged(listener: () => void): () => void {
    this.#keyListeners.add(listener)
    return () => this.#keyListeners.delete(listener)
  }

  /** Returns the records of all members except this one and candidates. */
  records(): MemberRecord[] {
    const { member } = this.member.host
    return [...member.records()].filter(({ id, status }) => id !== member.self.id && status !== 'candidate')
  }

  roundTripMs(id: MemberId): number | undefined {
    return this.#roundTrips.get(id)
  }

  stop(): void {
    for (const unsubscribe of this.#unsubscribe) unsubscribe()
  }

  #envelopesFor(isOffline: (node: string) => boolean): KeyEnvelopes {
    const { leader, secret } = this.#options
    const stage = keyStageOf(leader.view)
    const issue = { epoch: this.member.host.member.self.epoch, stage: stageNumber(stage) }
    const offline = stage.generation === 1 ? [] : this.roster.membersOf(isOffline)
    return new KeyEnvelopes(secret, { issue, keys: groupKeys(secret, generationsOf(stage)) }, offline)
  }

  #installKeys(): void {
    const { leader, secret } = this.#options
    const { keyring } = this.member.host
    const ids = groupKeys(secret, generationsOf(keyStageOf(leader.view))).map(key => keyring.install(key))
    keyring.use(ids[0] ?? '')
    for (const id of keyring.state.keyIds) if (!ids.includes(id)) keyring.remove(id)
  }

  #folded({ changed }: FoldedRecord): void {
    const { position, view } = this.#options.leader
    // Envelopes carry the epoch too.
    if (this.member.followLeader(position))
      this.packEnvelopes(node => countsAsLive(view.get(nodeAddress(node))))
    for (const address of changed) {
      if (address === KEYRING) this.#advanceKeys()
      else if (kindOf(address) === 'node') this.#onNodeChanged(pathAfterKind(address))
    }
  }

  #advanceKeys(): void {
    const stage = stageNumber(keyStageOf(this.#options.leader.view))
    if (stage === this.#keyStage) return
    this.#keyStage = stage
    this.#installKeys()
    for (const listener of this.#keyListeners) listener()
  }

  /** Gossip may already know a new node. */
  #onNodeChanged(node: string): void {
    const former = this.roster.memberOf(node)
    if (!this.roster.update(node)) return
    if (former !== undefined) this.#envelopes.drop(former)
    const id = this.roster.memberOf(node)
    const memberState = id === undefined ? undefined : this.#memberStates.get(id)
    // An earlier `dead` or `left` status belongs to a removed node that had the same key.
    const isOver = memberState?.status === 'dead' || memberState?.status === 'left'
    this.#notify(node, isOver ? undefined : memberState)
  }

  #onMemberEvent(event: MemberEvent): void {
    switch (event.type) {
      case 'MEMBER_JOINED':
      case 'MEMBER_ALIVE':
        return this.#setMemberState(event.member.id, { status: 'alive', epoch: event.member.epoch })
      case 'MEMBER_UPDATED':
        return this.#setMemberState(event.member.id, {
          status: this.#memberStates.get(event.member.id)?.status ?? 'alive',
          epoch: event.member.epoch,
        })
      case 'MEMBER_SUSPECT':
        return this.#setMemberState(event.member.id, { status: 'suspect', epoch: event.member.epoch })
      case 'MEMBER_DEAD':
        return this.#setMemberState(event.member.id, { status: 'dead', epoch: event.member.epoch })
      case 'MEMBER_LEFT':
        return this.#setMemberState(event.member.id, { status: 'left', epoch: event.member.epoch })
      case 'MEMBER_REAPED':
        this.#roundTrips.delete(event.id)
        return this.#setMemberState(event.id, undefined)
      case 'HEARTBEAT_RECEIVED':
        return this.#onHeartbeat(event)
      case 'PROBE_ENDED':
        return this.#probed(event)
      case 'MEMBER_CONFLICT':
        return this.#options.logger.warn(
          { member: event.id, node: this.roster.nodeOf(event.id), reason: event.reason },
          'gossip: conflicting information about a member',
        )
      case 'SELF_REFUTED':
        this.counts.refutations++
        return
    }
  }

  #recordMember({ id, status, epoch }: MemberRecord): void {
    if (id !== this.member.host.member.self.id && status !== 'candidate')
      this.#memberStates.set(id, { status, epoch })
  }

  #setMemberState(id: MemberId, memberState: MemberOfNode | undefined): void {
    if (memberState === undefined) this.#memberStates.delete(id)
    else this.#memberStates.set(id, memberState)
    const node = this.roster.nodeOf(id)
    // A member without a node was removed or never joined. Its liveness is not recorded.
    if (node !== undefined) this.#notify(node, memberState)
  }

  #notify(node: string, memberState: MemberOfNode | undefined): void {
    for (const listener of this.#listeners) listener(node, memberState)
  }

  #onHeartbeat(event: Extract<MemberEvent, { type: 'HEARTBEAT_RECEIVED' }>): void {
    const { id, heartbeat, roundTripMs, loopLagMs } = event
    const node = this.roster.nodeOf(id)
    if (node === undefined) return
    this.#options.sink?.received({
      node,
      via: 'gossip',
      heartbeat,
      ...(roundTripMs === undefined ? {} : { roundTripMs }),
      ...(loopLagMs === undefined ? {} : { loopLagMs }),
    })
  }

  #probed({ id, reached, roundTripMs }: Extract<MemberEvent, { type: 'PROBE_ENDED' }>): void {
    this.counts[reached === undefined ? 'probesFailed' : 'probesReached']++
    if (roundTripMs !== undefined) this.#roundTrips.set(id, roundTripMs)
    const node = this.roster.nodeOf(id)
    if (node === undefined) return
    const measured = roundTripMs === undefined ? {} : { roundTripMs }
    this.#options.sink?.probed({ node, reached: reached !== undefined, ...measured })
  }
}

interface Entry {
  readonly key: string
  readonly member: MemberId
}

/** Whether the journal has this node as alive or suspect. */
export function countsAsLive(record: ActorRecord<'node'> | undefined): boolean {
  const liveness = record && nodeStateOf(record).liveness
  return liveness === 'alive' || liveness === 'suspect'
}

/** Maps gossip members to nodes by the public key in the journal. */
class MemberRoster {
  readonly #view: () => StateView
  readonly #byNode = new Map<string, Entry>()
  readonly #byMember = new Map<MemberId, string>()

  constructor(view: () => StateView) {
    this.#view = view
    for (const record of view().list('node')) this.update(contextOf(record).name)
  }

  /** Call when the node's actor changes. Returns true if the node's member changed or was removed. */
  update(node: string): boolean {
    const record = this.#view().get(nodeAddress(node))
    const key = record === undefined || isDone(record) ? undefined : contextOf(record).key
    const before = this.#byNode.get(node)
    if (before?.key === key) return false
    if (before !== undefined) {
      this.#byNode.delete(node)
      if (this.#byMember.get(before.member) === node) this.#byMember.delete(before.member)
    }
    if (key === undefined) return true
    const member = memberIdOf(Buffer.from(key, 'hex'))
    this.#byNode.set(node, { key, member })
    this.#byMember.set(member, node)
    return true
  }

  /** Returns the members of the nodes that match `isWanted`. */
  membersOf(isWanted: (node: string) => boolean): MemberId[] {
    return [...this.#byMember].filter(([, node]) => isWanted(node)).map(([member]) => member)
  }

  nodeOf(member: MemberId): string | undefined {
    return this.#byMember.get(member)
  }

  memberOf(node: string): MemberId | undefined {
    return this.#byNode.get(node)?.member
  }
}

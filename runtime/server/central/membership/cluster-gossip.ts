import { kindOf, restOf } from '../../../../actors/vocabulary/address.ts'
import { KEYRING, nodeAddress } from '../../../../actors/vocabulary/addresses.ts'
import type { Folded, Leader } from '../../../core/leader/leader.ts'
import type { MemberEvent } from '../../../network/gossip/core/step.ts'
import { isLive, type MemberRecord } from '../../../network/gossip/core/member-record.ts'
import type { MemberId } from '../../../network/gossip/core/messages.ts'
import type { GossipInvitation } from '../../../network/links/protocol.ts'
import type { Logger } from '../../../lib/ports/logger.ts'
import type { Random } from '../../../lib/ports/random.ts'
import type { HeartbeatSink } from '../../../monitoring/health/health-fleet.ts'
import { memberIdOf } from '../../../network/gossip/wire/member-identity.ts'
import { type ActorRecord, contextOf, isDone, valueOf } from '../../../core/kernel/actor-record.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import type { CentralMember } from './central-member.ts'
import {
  deriveBundleKey,
  generationsOf,
  groupKeys,
  KeyParcels,
  keyStageOf,
  stageNumber,
} from './gossip-keys.ts'
import type { LinkMembership, MemberOfNode } from './link-membership.ts'

/** Living members that an invitation names beside central: enough that one of them is still there. */
const INVITATION_SEEDS_MAX = 4

export interface ClusterGossipOptions {
  readonly leader: Leader
  readonly member: CentralMember
  /** Of `cluster.key`. */
  readonly secret: Uint8Array
  readonly random: Random
  readonly logger: Logger
  readonly sink?: HeartbeatSink | undefined
}

/** Counted since the start. */
export interface GossipCounts {
  probesReached: number
  probesFailed: number
  refutations: number
}

type Listener = (node: string, sighting: MemberOfNode | undefined) => void

/** Gossip in terms of the cluster: members become nodes, the journaled stage becomes keys, events become sightings. */
export class ClusterGossip implements LinkMembership {
  readonly member: CentralMember
  readonly roster: MemberRoster
  readonly counts: GossipCounts = { probesReached: 0, probesFailed: 0, refutations: 0 }
  readonly #options: ClusterGossipOptions
  readonly #sightings = new Map<MemberId, MemberOfNode>()
  readonly #roundTrips = new Map<MemberId, number>()
  readonly #listeners = new Set<Listener>()
  readonly #moved = new Set<() => void>()
  readonly #unsubscribe: readonly (() => void)[]
  #keyStage: number
  #parcels: KeyParcels

  constructor(options: ClusterGossipOptions) {
    const { leader, member } = options
    this.#options = options
    this.member = member
    this.roster = new MemberRoster(() => leader.view)
    this.#keyStage = stageNumber(keyStageOf(leader.view))
    this.#holdKeys()
    // No node is linked yet. The rotations of earlier leaders waited for those that the journal counts as living.
    this.#parcels = this.#parcelsFor(node => !countsAsLive(leader.view.get(nodeAddress(node))))
    for (const record of member.host.member.records()) this.#note(record)
    this.#unsubscribe = [
      member.onEvent(event => this.#take(event)),
      leader.onFolded(folded => this.#folded(folded)),
    ]
  }

  get keyStage(): number {
    return this.#keyStage
  }

  invitation(): GossipInvitation {
    const { leader, secret } = this.#options
    const keys = groupKeys(secret, generationsOf(keyStageOf(leader.view)))
    return { preset: this.member.preset, keys, seeds: [this.member.host.address, ...this.#someAlive()] }
  }

  postFor(node: string): Pick<GossipInvitation, 'post'> {
    const member = this.roster.memberOf(node)
    if (member === undefined) return {}
    this.#parcels.drop(member)
    return { post: this.#parcels.postFor(member) }
  }

  packParcels(isLinked: (node: string) => boolean): void {
    this.#parcels = this.#parcelsFor(node => !isLinked(node))
  }

  bundleKey(group: string, rekeyed: number): Uint8Array {
    return deriveBundleKey(this.#options.secret, group, rekeyed)
  }

  watch(listener: Listener): () => void {
    this.#listeners.add(listener)
    for (const [id, sighting] of this.#sightings) {
      const node = this.roster.nodeOf(id)
      if (node !== undefined) listener(node, sighting)
    }
    return () => this.#listeners.delete(listener)
  }

  isReturning(node: string): boolean {
    const id = this.roster.memberOf(node)
    return id !== undefined && this.member.host.member.get(id)?.status === 'alive'
  }

  onMoved(listener: () => void): () => void {
    this.#moved.add(listener)
    return () => this.#moved.delete(listener)
  }

  /** What gossip holds about every member but ourselves, candidates excepted. */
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

  #parcelsFor(isAway: (node: string) => boolean): KeyParcels {
    const { leader, secret } = this.#options
    const stage = keyStageOf(leader.view)
    const issue = { epoch: this.member.host.member.self.epoch, stage: stageNumber(stage) }
    const away = stage.generation === 1 ? [] : this.roster.membersOf(isAway)
    return new KeyParcels(secret, { issue, keys: groupKeys(secret, generationsOf(stage)) }, away)
  }

  #someAlive(): string[] {
    const alive: string[] = []
    const { host } = this.member
    let seen = 0
    // A fair choice of few among many, in one pass (reservoir sampling).
    for (const record of host.member.records()) {
      if (!isLive(record) || record.id === host.member.self.id || record.address === '') continue
      const place =
        seen++ < INVITATION_SEEDS_MAX ? alive.length : Math.floor(this.#options.random.fraction() * seen)
      if (place < INVITATION_SEEDS_MAX) alive[place] = record.address
    }
    return alive
  }

  #holdKeys(): void {
    const { leader, secret } = this.#options
    const { keyring } = this.member.host
    const ids = groupKeys(secret, generationsOf(keyStageOf(leader.view))).map(key => keyring.install(key))
    keyring.use(ids[0] ?? '')
    for (const id of keyring.state.keyIds) if (!ids.includes(id)) keyring.remove(id)
  }

  #folded({ changed }: Folded): void {
    for (const address of changed) {
      if (address === KEYRING) this.#moveOn()
      else if (kindOf(address) === 'node') this.#noteNode(restOf(address))
    }
  }

  #moveOn(): void {
    const stage = stageNumber(keyStageOf(this.#options.leader.view))
    if (stage === this.#keyStage) return
    this.#keyStage = stage
    this.#holdKeys()
    for (const listener of this.#moved) listener()
  }

  /** A node that is new may be known to gossip already. */
  #noteNode(node: string): void {
    const former = this.roster.memberOf(node)
    if (!this.roster.note(node)) return
    if (former !== undefined) this.#parcels.drop(former)
    const id = this.roster.memberOf(node)
    const sighting = id === undefined ? undefined : this.#sightings.get(id)
    // A death or farewell from before is of a node that was removed, and had the same key.
    const isOver = sighting?.status === 'dead' || sighting?.status === 'left'
    this.#tell(node, isOver ? undefined : sighting)
  }

  #take(event: MemberEvent): void {
    switch (event.type) {
      case 'MEMBER_JOINED':
      case 'MEMBER_ALIVE':
        return this.#sight(event.member.id, { status: 'alive', epoch: event.member.epoch })
      case 'MEMBER_UPDATED':
        return this.#sight(event.member.id, {
          status: this.#sightings.get(event.member.id)?.status ?? 'alive',
          epoch: event.member.epoch,
        })
      case 'MEMBER_SUSPECT':
        return this.#sight(event.member.id, { status: 'suspect', epoch: event.member.epoch })
      case 'MEMBER_DEAD':
        return this.#sight(event.member.id, { status: 'dead', epoch: event.member.epoch })
      case 'MEMBER_LEFT':
        return this.#sight(event.member.id, { status: 'left', epoch: event.member.epoch })
      case 'MEMBER_REAPED':
        this.#roundTrips.delete(event.id)
        return this.#sight(event.id, undefined)
      case 'HEARTBEAT_RECEIVED':
        return this.#heard(event)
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

  #note({ id, status, epoch }: MemberRecord): void {
    if (id !== this.member.host.member.self.id && status !== 'candidate')
      this.#sightings.set(id, { status, epoch })
  }

  #sight(id: MemberId, sighting: MemberOfNode | undefined): void {
    if (sighting === undefined) this.#sightings.delete(id)
    else this.#sightings.set(id, sighting)
    const node = this.roster.nodeOf(id)
    // A member without a node was removed, or never joined: its liveness is not recorded.
    if (node !== undefined) this.#tell(node, sighting)
  }

  #tell(node: string, sighting: MemberOfNode | undefined): void {
    for (const listener of this.#listeners) listener(node, sighting)
  }

  #heard(event: Extract<MemberEvent, { type: 'HEARTBEAT_RECEIVED' }>): void {
    const { id, heartbeat, roundTripMs, loopLagMs } = event
    const node = this.roster.nodeOf(id)
    if (node === undefined) return
    this.#options.sink?.heard({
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

/** Whether the journal counts the node of this record among the living. */
export function countsAsLive(record: ActorRecord | undefined): boolean {
  const liveness = record && (valueOf(record) as { readonly liveness: string }).liveness
  return liveness === 'alive' || liveness === 'suspect'
}

/** Which member of gossip speaks for which node: the member with the key that the journal knows of it. */
class MemberRoster {
  readonly #view: () => StateView
  readonly #byNode = new Map<string, Entry>()
  readonly #byMember = new Map<MemberId, string>()

  constructor(view: () => StateView) {
    this.#view = view
    for (const record of view().list('node')) this.note(contextOf(record).name)
  }

  /** The node's actor changed. True when another member speaks for it now, or none. */
  note(node: string): boolean {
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

  /** The members of the nodes that `isWanted` picks. */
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

import { hkdfSync } from 'node:crypto'
import type { KeyringPhase } from '../../../../actors/keyring/chart.ts'
import { KEYRING } from '../../../../actors/vocabulary/addresses.ts'
import { contextOf, valueOf } from '../../../core/kernel/actor-record.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import type { MemberId } from '../../../network/gossip/core/messages.ts'
import { type IssuedKeys, sealKeyParcel } from '../../../network/links/key-parcel.ts'
import { LINK_PARCELS_MAX } from '../../../network/links/message-bounds.ts'
import type { KeyParcel, ParcelPost } from '../../../network/links/protocol.ts'

/** Which keys everyone shall hold now, as the journal says. */
export interface KeyStage {
  readonly generation: number
  readonly phase: KeyringPhase
  /** Wall clock of its beginning; 0 before the first rotation. */
  readonly sinceMs: number
  readonly owed: boolean
}

const PHASES: readonly KeyringPhase[] = ['installing', 'using', 'removing', 'settled']

export function keyStageOf(view: StateView): KeyStage {
  const record = view.get(KEYRING)
  if (record === undefined) return { generation: 1, phase: 'settled', sinceMs: 0, owed: false }
  const { generation, sinceMs, owed } = contextOf(record)
  return { generation, phase: valueOf(record) as KeyringPhase, sinceMs, owed }
}

/** Generations of the keys to hold, the one to seal with first. */
export function generationsOf({ generation, phase }: KeyStage): readonly [number, ...number[]] {
  if (phase === 'installing') return [generation - 1, generation]
  return phase === 'using' ? [generation, generation - 1] : [generation]
}

/** A number that only grows from stage to stage: what an agent answers says which stage it holds. */
export function stageNumber({ generation, phase }: KeyStage): number {
  return generation * PHASES.length + PHASES.indexOf(phase)
}

const KEY_BYTES = 32

/** Gossip's group key of a generation (RFC 5869). Only numbers of generations are ever written down. */
function deriveGossipKey(secret: Uint8Array, generation: number): Uint8Array {
  return derive(secret, `konorkestra/gossip-key/v1/${generation}`)
}

/** The keys of several generations, in their order. */
export function groupKeys(
  secret: Uint8Array,
  [first, ...others]: readonly [number, ...number[]],
): [Uint8Array, ...Uint8Array[]] {
  return [deriveGossipKey(secret, first), ...others.map(one => deriveGossipKey(secret, one))]
}

/** The key that seals a group's bundles between agents; members of the group alone are told it. */
export function deriveBundleKey(secret: Uint8Array, group: string, rekeyed = 0): Uint8Array {
  return derive(secret, `konorkestra/bundle/v1/${group}${rekeyed === 0 ? '' : `/${rekeyed}`}`)
}

/** The key that seals gossip keys for one member; that member alone is told it. */
function deriveParcelKey(secret: Uint8Array, member: string): Uint8Array {
  return derive(secret, `konorkestra/parcel/v1/${member}`)
}

function derive(secret: Uint8Array, info: string): Uint8Array {
  return new Uint8Array(hkdfSync('sha256', secret, new Uint8Array(), info, KEY_BYTES))
}

/**
 * The newest gossip keys, sealed for each node that may have missed them. Members keep these parcels and hand them out,
 * so that such a node gets in again without central. A removed node gets no parcel of any later key.
 */
export class KeyParcels {
  readonly #secret: Uint8Array
  readonly #issued: IssuedKeys
  /** A parcel is sealed when it is first needed. */
  readonly #away: Map<MemberId, KeyParcel | undefined>

  /** `secret` is that of `cluster.key`; `away` are the members that are not known to hold the keys. */
  constructor(secret: Uint8Array, issued: IssuedKeys, away: readonly MemberId[]) {
    this.#secret = secret
    this.#issued = issued
    this.#away = new Map(away.map(member => [member, undefined]))
  }

  /** The member has the keys by its link, or is not to get them. */
  drop(member: MemberId): void {
    this.#away.delete(member)
  }

  /** What one member is told. Where more are away than it can keep parcels for, its id says which share is its own. */
  postFor(member: MemberId): ParcelPost {
    const away = [...this.#away.keys()]
    const first = away.length > LINK_PARCELS_MAX ? Number.parseInt(member.slice(0, 8), 16) % away.length : 0
    const share = [
      ...away.slice(first, first + LINK_PARCELS_MAX),
      ...away.slice(0, Math.min(first, LINK_PARCELS_MAX)),
    ]
    const parcels = share.slice(0, LINK_PARCELS_MAX).map(owner => this.#parcelOf(owner))
    return { key: deriveParcelKey(this.#secret, member), issue: this.#issued.issue, parcels }
  }

  #parcelOf(owner: MemberId): KeyParcel {
    const parcel = this.#away.get(owner) ?? sealKeyParcel(deriveParcelKey(this.#secret, owner), this.#issued)
    this.#away.set(owner, parcel)
    return parcel
  }
}

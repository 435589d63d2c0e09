import type { MemberId } from '../../gossip/core/messages.ts'
import { type IssuedKeys, sealKeyParcel } from '../../links/key-parcel.ts'
import { LINK_PARCELS_MAX } from '../../links/message-bounds.ts'
import type { KeyParcel, ParcelPost } from '../../links/protocol.ts'
import { deriveParcelKey } from './derive-keys.ts'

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

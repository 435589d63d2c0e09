import { hkdfSync } from 'node:crypto'
import type { KeyringPhase } from '../../../../actors/keyring/statechart.ts'
import { KEYRING } from '../../../../actors/domain/addresses.ts'
import { contextOf, stateValueOf } from '../../../core/kernel/actor-record.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import type { MemberId } from '../../../network/gossip/core/messages.ts'
import { type IssuedKeys, sealKeyEnvelope } from '../../../network/links/key-envelope.ts'
import { LINK_ENVELOPES_MAX } from '../../../../actors/domain/message-bounds.ts'
import type { KeyEnvelope, EnvelopeDelivery } from '../../../network/links/protocol.ts'
import { digestOf } from '../../../../actors/domain/canonical/digest.ts'

/** The journaled stage of key rotation, which determines the keys that all members should hold. */
export interface KeyStage {
  readonly generation: number
  readonly phase: KeyringPhase
  /** Wall clock time at which the stage started, or 0 before the first rotation. */
  readonly sinceMs: number
  readonly owed: boolean
}

const PHASES: readonly KeyringPhase[] = ['installing', 'using', 'removing', 'settled']

export function keyStageOf(view: StateView): KeyStage {
  const record = view.get(KEYRING)
  if (record === undefined) return { generation: 1, phase: 'settled', sinceMs: 0, owed: false }
  const { generation, sinceMs, owed } = contextOf(record)
  return { generation, phase: stateValueOf(record) as KeyringPhase, sinceMs, owed }
}

/** Returns the key generations to hold. The first is the primary key, used for encryption. */
export function generationsOf({ generation, phase }: KeyStage): readonly [number, ...number[]] {
  if (phase === 'installing') return [generation - 1, generation]
  return phase === 'using' ? [generation, generation - 1] : [generation]
}

/** Returns a number that increases with each stage. Agents use it to acknowledge a stage. */
export function stageNumber({ generation, phase }: KeyStage): number {
  return generation * PHASES.length + PHASES.indexOf(phase)
}

const KEY_BYTES = 32

/** Derives the gossip key of a generation with HKDF (RFC 5869). Only generation numbers are ever stored. */
function deriveGossipKey(secret: Uint8Array, generation: number): Uint8Array {
  return derive(secret, `konorkestra/gossip-key/v1/${generation}`)
}

/** Returns the keys of the given generations, in the same order. */
export function groupKeys(
  secret: Uint8Array,
  [first, ...others]: readonly [number, ...number[]],
): [Uint8Array, ...Uint8Array[]] {
  return [deriveGossipKey(secret, first), ...others.map(one => deriveGossipKey(secret, one))]
}

/** Derives the key that encrypts a group's bundles between agents. Only the group's members receive it. */
export function deriveBundleKey(secret: Uint8Array, group: string, rekeyed = 0, scope = ''): Uint8Array {
  if (scope !== '') return derive(secret, `konorkestra/variant/v1/${digestOf([group, rekeyed, scope])}`)
  return derive(secret, `konorkestra/bundle/v1/${group}${rekeyed === 0 ? '' : `/${rekeyed}`}`)
}

/** Derives the key that encrypts one member's key envelope. Only that member receives it. */
function deriveEnvelopeKey(secret: Uint8Array, member: string): Uint8Array {
  return derive(secret, `konorkestra/parcel/v1/${member}`)
}

function derive(secret: Uint8Array, info: string): Uint8Array {
  return new Uint8Array(hkdfSync('sha256', secret, new Uint8Array(), info, KEY_BYTES))
}

/**
 * The newest gossip keys, encrypted for each node that may have missed them. Members store and deliver these
 * envelopes, so that such a node can rejoin without central. A removed node gets no envelope for any later key.
 */
export class KeyEnvelopes {
  readonly #secret: Uint8Array
  readonly #issued: IssuedKeys
  /** Envelopes are encrypted lazily. */
  readonly #offline: Map<MemberId, KeyEnvelope | undefined>

  /** `secret` is the contents of `cluster.key`. `offline` lists the members that are not known to hold the keys. */
  constructor(secret: Uint8Array, issued: IssuedKeys, offline: readonly MemberId[]) {
    this.#secret = secret
    this.#issued = issued
    this.#offline = new Map(offline.map(member => [member, undefined]))
  }

  /** Discards the envelope of a member that received the keys over its link or must not receive them. */
  drop(member: MemberId): void {
    this.#offline.delete(member)
  }

  /** Returns the envelopes for one member to store. If there are too many, the member's ID selects its share. */
  envelopesFor(member: MemberId): EnvelopeDelivery {
    const offline = [...this.#offline.keys()]
    const first =
      offline.length > LINK_ENVELOPES_MAX ? Number.parseInt(member.slice(0, 8), 16) % offline.length : 0
    const share = [
      ...offline.slice(first, first + LINK_ENVELOPES_MAX),
      ...offline.slice(0, Math.min(first, LINK_ENVELOPES_MAX)),
    ]
    const envelopes = share.slice(0, LINK_ENVELOPES_MAX).map(owner => this.#envelopeOf(owner))
    return { key: deriveEnvelopeKey(this.#secret, member), issue: this.#issued.issue, parcels: envelopes }
  }

  #envelopeOf(owner: MemberId): KeyEnvelope {
    const envelope =
      this.#offline.get(owner) ?? sealKeyEnvelope(deriveEnvelopeKey(this.#secret, owner), this.#issued)
    this.#offline.set(owner, envelope)
    return envelope
  }
}

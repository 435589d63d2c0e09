// The peer protocol: limits, requests, responses and their encryption.

import { createHmac, hkdfSync, timingSafeEqual } from 'node:crypto'
import { decodeCanonical } from '../../actors/domain/canonical/decode-cbor.ts'
import { encodeCanonical } from '../../actors/domain/canonical/encode-canonical.ts'
import { KonorError } from '../../actors/domain/errors/konor-error.ts'
import type { CommittedProof } from '../store/group-record.ts'
import { seal, unseal } from '../store/sealed-files.ts'
import type { Random } from '../../runtime/lib/ports/random.ts'
import { signedGenerationShape } from '../../runtime/network/links/protocol.ts'
import * as wire from '../../actors/domain/wire.ts'

/** Delay before a node polls peers after it loses the link. A shorter outage may be a restart of central. */
export const PEER_POLL_DELAY_MS = 10_000
/** Interval between polling rounds while central is unreachable. */
export const PEER_POLL_INTERVAL_MS = 30_000
/** Random fraction added to both delays, so that nodes that lost central together do not poll together. */
export const PEER_POLL_JITTER = 0.5
/** Maximum number of members polled per group in one round. */
export const PEERS_POLLED_MAX = 3
/** Maximum number of members tried per bundle in one round. */
export const PEERS_TRIED_MAX = 8
/** Maximum concurrent inbound and outbound transfers. Each holds its bundle in memory. */
export const TRANSFERS_IN_MAX = 2
export const TRANSFERS_OUT_MAX = 2
/** Maximum number of bundles that wait for a peer. Further bundles wait only for central. */
export const WANTED_MAX = 64
/** Rate limit across all peers, so that local processes take priority. */
export const SERVED_BYTES_PER_SECOND = 8 * 1024 * 1024
/** Size of a bundle chunk in a response. */
export const PEER_CHUNK_BYTES = 64 * 1024
/** Size of the nonce that makes each request unique. */
const REQUEST_NONCE_BYTES = 32
/** Maximum number of error codes that are counted separately. The rest share one counter. */
export const REFUSAL_CODES_MAX = 32

/** The name of the gossip stream for these requests. */
export const PEER_REQUEST = 'konorkestra/last-good/1'

const NAME_LABEL = 'konorkestra/peer-name/v1'
const KEY_LABEL = 'konorkestra/peer-seal/v1'
const KEY_BYTES = 32
const REQUEST_LABEL = 'konor-peer-question'

/** Requests the peer's newest signed revision of a group, or its bundle. */
const peerRequestShape = wire.union('ask', [
  wire.struct({ ask: wire.oneOf('proof') }),
  // `opens` is always true. An agent of 0.9.0 reads it.
  wire.struct({ ask: wire.oneOf('bundle'), digest: wire.digest, opens: wire.flag }),
])
export type PeerRequest = wire.Of<typeof peerRequestShape>

const envelopeShape = wire.struct({
  nonce: wire.bytes(REQUEST_NONCE_BYTES, REQUEST_NONCE_BYTES),
  name: wire.bytes(KEY_BYTES, KEY_BYTES),
  sealed: wire.bytes(PEER_CHUNK_BYTES),
})

/** The key that only the members of a group have. */
export interface GroupKey {
  readonly group: string
  readonly key: Uint8Array
}

/** A request with the per-request key that encrypts its response. Any node with the group key can derive that key. */
export interface SealedRequest {
  readonly question: PeerRequest
  readonly group: string
  readonly sealKey: Uint8Array
}

/** Encrypts a request so that only group members can read it or identify its group. */
export function sealRequest(
  { group, key }: GroupKey,
  question: PeerRequest,
  random: Random,
): SealedRequest & { readonly payload: Uint8Array } {
  const nonce = random.bytes(REQUEST_NONCE_BYTES)
  const sealKey = sealKeyOf(key, nonce)
  const sealed = seal(sealKey, REQUEST_LABEL, encodeCanonical({ ...question }), random)
  const payload = encodeCanonical({ nonce, name: pseudonymOf(key, nonce), sealed })
  return { question, group, sealKey, payload }
}

/** Decrypts a request for one of `groups`. Returns undefined for another group or an invalid payload. */
export function openRequest(payload: Uint8Array, groups: Iterable<GroupKey>): SealedRequest | undefined {
  const envelope = decodeOrIgnore(payload, envelopeShape)
  if (envelope === undefined) return undefined
  const { nonce, name, sealed } = envelope
  for (const { group, key } of groups) {
    if (!timingSafeEqual(name, pseudonymOf(key, nonce))) continue
    const sealKey = sealKeyOf(key, nonce)
    const opened = unseal(sealKey, REQUEST_LABEL, sealed)
    const question = typeof opened === 'string' ? undefined : decodeOrIgnore(opened, peerRequestShape)
    return question === undefined ? undefined : { question, group, sealKey }
  }
  return undefined
}

/** Returns a per-request pseudonym for the group. Without the key, two groups are indistinguishable. */
function pseudonymOf(key: Uint8Array, nonce: Uint8Array): Buffer {
  return createHmac('sha256', key).update(NAME_LABEL).update(nonce).digest()
}

function sealKeyOf(key: Uint8Array, nonce: Uint8Array): Uint8Array {
  return Buffer.from(hkdfSync('sha256', key, nonce, KEY_LABEL, KEY_BYTES))
}

function decodeOrIgnore<Message>(bytes: Uint8Array, shape: wire.Shape<Message>): Message | undefined {
  try {
    return shape(decodeCanonical(bytes))
  } catch {
    // The bytes come from an untrusted peer.
    return undefined
  }
}

/** Encrypts chunk `index` of a response, bound to this request and this position. */
export function sealChunk(of: SealedRequest, index: number, bytes: Uint8Array, random: Random): Uint8Array {
  return seal(of.sealKey, associatedDataOf(of, index), bytes, random)
}

/** Throws `KONOR_AGENT_BAD_PEER` unless a group member encrypted the chunk for this request and position. */
export function openChunk(of: SealedRequest, index: number, sealed: Uint8Array): Uint8Array {
  const opened = unseal(of.sealKey, associatedDataOf(of, index), sealed)
  if (typeof opened === 'string') throw badPeer('its response is not encrypted with the group key')
  return opened
}

export function encodeProof(proof: CommittedProof): Uint8Array {
  return encodeCanonical({ ...proof })
}

/** Decodes a signed revision and checks its field bounds. It does not verify the signature. */
export function decodeProof(bytes: Uint8Array): CommittedProof {
  const proof = decodeOrIgnore(bytes, signedGenerationShape)
  if (proof === undefined) throw badPeer('its response is not a signed revision')
  return proof
}

export function badPeer(why: string): KonorError {
  return new KonorError('KONOR_AGENT_BAD_PEER', `cannot use a peer: ${why}`)
}

function associatedDataOf({ group, question }: SealedRequest, index: number): string {
  const digest = question.ask === 'bundle' ? question.digest : ''
  return `konor-peer-answer ${question.ask} ${digest} ${index} ${group}`
}

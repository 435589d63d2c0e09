// What peers say to one another: the bounds, the question, the answer, and their seal.

import { createHmac, hkdfSync, timingSafeEqual } from 'node:crypto'
import type { CborValue } from '../../actors/vocabulary/canonical/cbor-value.ts'
import { decodeCanonical } from '../../actors/vocabulary/canonical/decode-cbor.ts'
import { type Digest, isDigest } from '../../actors/vocabulary/canonical/digest.ts'
import { encodeCanonical } from '../../actors/vocabulary/canonical/encode-canonical.ts'
import type { Random } from '../../runtime/lib/ports/random.ts'
import { seal, unseal } from '../store/sealed-files.ts'
import { KonorError } from '../../actors/vocabulary/errors/konor-error.ts'
import { LINK_BLOB_BYTES_MAX, LINK_PROOF_BYTES_MAX } from '../../runtime/network/links/message-bounds.ts'
import type { CommittedProof } from '../store/group-record.ts'

/** A link that is lost for less is nothing that peers should hear of: centrals restart. */
export const ASK_AFTER_MS = 10_000
/** While central is away: between two rounds of questions. */
export const ASK_EVERY_MS = 30_000
/** Added to both at random, as a share: nodes that lost central together do not ask together. */
export const ASK_JITTER_FRACTION = 0.5
/** Members asked what they have, of one group in one round. */
export const PEERS_ASKED_MAX = 3
/** Members tried for one bundle in one round. */
export const PEERS_TRIED_MAX = 8
/** Bundles on their way here, and from here, at once; each holds the memory of its bundle. */
export const TRANSFERS_IN_MAX = 2
export const TRANSFERS_OUT_MAX = 2
/** Bundles that wait for a peer. Past it a bundle waits for central alone. */
export const WANTED_MAX = 64
/** What this node gives to all peers together: its own processes come first. */
export const SERVED_BYTES_PER_SECOND = 8 * 1024 * 1024
/** Bytes of a bundle in one piece of an answer. */
export const PIECE_BYTES = 64 * 1024
/** Random bytes that make one question its own. */
const QUESTION_NONCE_BYTES = 32
/** Codes of refusals that are counted apart; others are counted together. */
export const REFUSAL_CODES_MAX = 32

/** What gossip carries these questions under. */
export const PEER_REQUEST = 'konorkestra/last-good/1'

const NAME_LABEL = 'konorkestra/peer-name/v1'
const KEY_LABEL = 'konorkestra/peer-seal/v1'
const KEY_BYTES = 32
const QUESTION = 'konor-peer-question'

/** The newest proof that the peer holds of a group, or the bytes of what it proves. */
export type PeerQuestion =
  | { readonly ask: 'proof' }
  /** `opens`: the peer opens sealed values; an older one does not say so, and gets no bundle that holds some. */
  | { readonly ask: 'bundle'; readonly digest: Digest; readonly opens?: boolean }

/** The key that all members of a group have, and nobody else. */
export interface GroupKey {
  readonly group: string
  readonly key: Uint8Array
}

/** One question with what seals its answer: a key of its own, which each node with the group's key derives too. */
export interface SealedQuestion {
  readonly question: PeerQuestion
  readonly group: string
  readonly sealKey: Uint8Array
}

/** Seals a question so that only members of the group can tell which group it is about, and what is asked. */
export function sealQuestion(
  { group, key }: GroupKey,
  question: PeerQuestion,
  random: Random,
): SealedQuestion & { readonly payload: Uint8Array } {
  const nonce = random.bytes(QUESTION_NONCE_BYTES)
  const sealKey = sealKeyOf(key, nonce)
  const sealed = seal(sealKey, QUESTION, encodeCanonical({ ...question }), random)
  const payload = encodeCanonical({ nonce, name: nameOf(key, nonce), sealed })
  return { question, group, sealKey, payload }
}

/** Reads a question about one of these groups; undefined for one of another group, or anything else. */
export function openQuestion(payload: Uint8Array, groups: Iterable<GroupKey>): SealedQuestion | undefined {
  const { nonce, name, sealed } = readMap(payload)
  if (!(nonce instanceof Uint8Array) || nonce.length !== QUESTION_NONCE_BYTES) return undefined
  if (!(name instanceof Uint8Array) || !(sealed instanceof Uint8Array)) return undefined
  for (const { group, key } of groups) {
    const own = nameOf(key, nonce)
    if (name.length !== own.length || !timingSafeEqual(name, own)) continue
    const sealKey = sealKeyOf(key, nonce)
    const opened = unseal(sealKey, QUESTION, sealed)
    const question = typeof opened === 'string' ? undefined : questionOf(readMap(opened))
    return question === undefined ? undefined : { question, group, sealKey }
  }
  return undefined
}

/** A name of the group for this question alone: without the key nobody can tell two groups apart. */
function nameOf(key: Uint8Array, nonce: Uint8Array): Buffer {
  return createHmac('sha256', key).update(NAME_LABEL).update(nonce).digest()
}

function sealKeyOf(key: Uint8Array, nonce: Uint8Array): Uint8Array {
  return Buffer.from(hkdfSync('sha256', key, nonce, KEY_LABEL, KEY_BYTES))
}

function questionOf({ ask, digest, opens }: CborMap): PeerQuestion | undefined {
  if (ask === 'proof') return { ask }
  return ask === 'bundle' && typeof digest === 'string' && isDigest(digest)
    ? { ask, digest, opens: opens === true }
    : undefined
}

type CborMap = Readonly<Record<string, CborValue | undefined>>

/** The map, or one without fields where there is none: a stranger wrote it. */
function readMap(bytes: Uint8Array): CborMap {
  let value: CborValue
  try {
    value = decodeCanonical(bytes)
  } catch {
    // Whatever else it is, it is no question; the caller says so.
    return {}
  }
  const isMap = typeof value === 'object' && value !== null && !Array.isArray(value)
  return isMap && !(value instanceof Uint8Array) ? (value as CborMap) : {}
}

/** Piece `index` of an answer, sealed so that it answers this question and no other, in this place. */
export function sealPiece(of: SealedQuestion, index: number, bytes: Uint8Array, random: Random): Uint8Array {
  return seal(of.sealKey, aboutOf(of, index), bytes, random)
}

/** Throws `KONOR_AGENT_BAD_PEER` for anything but the piece in its place, sealed by a member of the group. */
export function openPiece(of: SealedQuestion, index: number, sealed: Uint8Array): Uint8Array {
  const opened = unseal(of.sealKey, aboutOf(of, index), sealed)
  if (typeof opened === 'string') throw badPeer('its response is not encrypted with the group key')
  return opened
}

export function encodeProof(proof: CommittedProof): Uint8Array {
  return encodeCanonical({ ...proof })
}

/** Reads a proof, each field within its bound; whether it is true is for the signature to say. */
export function decodeProof(bytes: Uint8Array): CommittedProof {
  const { timeline, epoch, revision, digest, sizeBytes, signature } = readMap(bytes)
  const isProof =
    isCount(timeline, 0) &&
    isCount(epoch, 0) &&
    isCount(revision, 1) &&
    isCount(sizeBytes, 0, LINK_BLOB_BYTES_MAX) &&
    typeof digest === 'string' &&
    isDigest(digest) &&
    signature instanceof Uint8Array &&
    signature.length <= LINK_PROOF_BYTES_MAX
  if (!isProof) throw badPeer('its response is not a signed revision')
  return { timeline, epoch, revision, digest, sizeBytes, signature }
}

export function badPeer(why: string): KonorError {
  return new KonorError('KONOR_AGENT_BAD_PEER', `cannot use a peer: ${why}`)
}

function aboutOf({ group, question }: SealedQuestion, index: number): string {
  const digest = question.ask === 'bundle' ? question.digest : ''
  return `konor-peer-answer ${question.ask} ${digest} ${index} ${group}`
}

function isCount(value: unknown, min: number, max = Number.MAX_SAFE_INTEGER): value is number {
  return typeof value === 'number' && Number.isSafeInteger(value) && value >= min && value <= max
}

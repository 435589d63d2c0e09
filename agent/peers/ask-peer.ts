import { digestOfBytes } from '../../actors/vocabulary/canonical/digest.ts'
import type { Generation } from '../../actors/vocabulary/revision.ts'
import type { Random } from '../../runtime/lib/ports/random.ts'
import type { CommittedProof } from '../store/group-record.ts'
import { streamFailed } from '../../runtime/network/gossip/wire/stream-seal.ts'
import { mayBelongTo, seenMembers } from '../membership/seen-members.ts'
import type { Membership } from '../membership/membership.ts'
import {
  badPeer,
  decodeProof,
  type GroupKey,
  openPiece,
  PEER_REQUEST,
  sealQuestion,
} from './peer-messages.ts'

export interface AskOptions {
  readonly network: PeerNetwork
  readonly random: Random
  /** The member that is asked. */
  readonly peer: string
  readonly groupKey: GroupKey
}

/** The newest proof that a peer has, unverified; undefined when it has none. Throws coded errors. */
export async function askForProof(options: AskOptions): Promise<CommittedProof | undefined> {
  const { network, random, peer, groupKey } = options
  const question = sealQuestion(groupKey, { ask: 'proof' }, random)
  let proof: CommittedProof | undefined
  for await (const piece of network.request(peer, PEER_REQUEST, question.payload)) {
    if (proof !== undefined) throw badPeer('it sent more than one signed revision')
    proof = decodeProof(openPiece(question, 0, piece))
  }
  return proof
}

/**
 * The bytes of a generation from a peer, their digest verified; undefined when it does not have them, or when `goesOn`
 * says that they are not needed any more. Throws coded errors; no more is read than the generation is long.
 */
export async function askForBundle(
  { network, random, peer, groupKey }: AskOptions,
  { digest, sizeBytes }: Generation,
  goesOn: () => boolean,
): Promise<Uint8Array | undefined> {
  const question = sealQuestion(groupKey, { ask: 'bundle', digest, opens: true }, random)
  const pieces: Uint8Array[] = []
  let receivedBytes = 0
  for await (const sealed of network.request(peer, PEER_REQUEST, question.payload)) {
    const piece = openPiece(question, pieces.length, sealed)
    receivedBytes += piece.length
    if (receivedBytes > sizeBytes) throw badPeer('it sent more bytes than the bundle has')
    pieces.push(piece)
    if (!goesOn()) return undefined
  }
  if (pieces.length === 0) return undefined
  const bytes = Buffer.concat(pieces)
  if (bytes.length !== sizeBytes || digestOfBytes(bytes) !== digest)
    throw badPeer('the bundle does not match its digest')
  return Uint8Array.from(bytes)
}

/** What peers need of gossip: the members that may be one, and a way to ask. */
export interface PeerNetwork {
  /** Addresses of living members that may belong to the group of this key, in any order. */
  peersOf(bundleKey: Uint8Array): readonly string[]
  /** Asks one member; its answer in pieces, none when it has none. Rejects with a coded error. */
  request(to: string, name: string, payload: Uint8Array): AsyncIterable<Uint8Array>
}

/** Peers are the living members of the node's gossip whose tags match, asked over its streams. */
export function createMembershipNetwork(membership: Pick<Membership, 'host'>): PeerNetwork {
  return {
    peersOf(bundleKey) {
      const mayBelong = mayBelongTo(bundleKey)
      return seenMembers(membership.host)
        .filter(({ status, groupTags }) => status === 'alive' && mayBelong(groupTags))
        .map(({ address }) => address)
    },

    request(to, name, payload) {
      const answer = membership.host?.request(to, name, payload)
      if (answer === undefined) throw streamFailed('gossip is not running on this node')
      return answer
    },
  }
}

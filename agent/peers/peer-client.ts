import { digestOfBytes } from '../../actors/domain/canonical/digest.ts'
import type { Generation } from '../../actors/domain/revision.ts'
import type { Random } from '../../runtime/lib/ports/random.ts'
import type { CommittedProof } from '../store/group-record.ts'
import { streamFailed } from '../../runtime/network/gossip/wire/stream-seal.ts'
import { mayBelongTo, seenMembers } from '../membership/seen-members.ts'
import type { Membership } from '../membership/membership.ts'
import { badPeer, decodeProof, type GroupKey, openChunk, PEER_REQUEST, sealRequest } from './peer-messages.ts'

export interface PeerRequestOptions {
  readonly network: PeerNetwork
  readonly random: Random
  /** The address of the member to query. */
  readonly peer: string
  readonly groupKey: GroupKey
}

/**
 * Requests a peer's newest signed revision and returns it unverified, or undefined if the peer has none. Throws coded
 * errors.
 */
export async function requestProof(options: PeerRequestOptions): Promise<CommittedProof | undefined> {
  const { network, random, peer, groupKey } = options
  const peerRequest = sealRequest(groupKey, { ask: 'proof' }, random)
  let proof: CommittedProof | undefined
  for await (const piece of network.request(peer, PEER_REQUEST, peerRequest.payload)) {
    if (proof !== undefined) throw badPeer('it sent more than one signed revision')
    proof = decodeProof(openChunk(peerRequest, 0, piece))
  }
  return proof
}

/**
 * Requests a bundle from a peer and verifies its digest. Returns undefined if the peer lacks it or `shouldContinue`
 * returns false. Stops reading at the generation's size. Throws coded errors.
 */
export async function requestBundle(
  { network, random, peer, groupKey }: PeerRequestOptions,
  { digest, sizeBytes }: Generation,
  shouldContinue: () => boolean,
): Promise<Uint8Array | undefined> {
  const peerRequest = sealRequest(groupKey, { ask: 'bundle', digest, opens: true }, random)
  const pieces: Uint8Array[] = []
  let receivedBytes = 0
  for await (const sealed of network.request(peer, PEER_REQUEST, peerRequest.payload)) {
    const piece = openChunk(peerRequest, pieces.length, sealed)
    receivedBytes += piece.length
    if (receivedBytes > sizeBytes) throw badPeer('it sent more bytes than the bundle has')
    pieces.push(piece)
    if (!shouldContinue()) return undefined
  }
  if (pieces.length === 0) return undefined
  const bytes = Buffer.concat(pieces)
  if (bytes.length !== sizeBytes || digestOfBytes(bytes) !== digest)
    throw badPeer('the bundle does not match its digest')
  return Uint8Array.from(bytes)
}

/** The gossip operations that peer exchange needs: discovery and requests. */
export interface PeerNetwork {
  /** Returns the addresses of live members that may belong to the group of this key, in any order. */
  peersOf(bundleKey: Uint8Array): readonly string[]
  /** Sends a request to one member and streams the response, which may be empty. Rejects with a coded error. */
  request(to: string, name: string, payload: Uint8Array): AsyncIterable<Uint8Array>
}

/** Uses the live gossip members with matching group tags as peers, and sends requests over gossip streams. */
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

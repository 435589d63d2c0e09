import type { Digest } from '../../actors/domain/canonical/digest.ts'
import { isKonorError } from '../../actors/domain/errors/konor-error.ts'
import type { Clock } from '../../runtime/lib/ports/clock.ts'
import type { Logger } from '../../runtime/lib/ports/logger.ts'
import type { Random } from '../../runtime/lib/ports/random.ts'
import type { CommittedProof } from '../store/group-record.ts'
import {
  encodeProof,
  type GroupKey,
  openRequest,
  PEER_CHUNK_BYTES,
  type SealedRequest,
  sealChunk,
  SERVED_BYTES_PER_SECOND,
  TRANSFERS_OUT_MAX,
} from './peer-messages.ts'

export interface ServePeersOptions {
  /** Returns this node's groups and their keys. */
  readonly groupKeys: () => Iterable<GroupKey>
  /** Returns the group's signed revision on disk. */
  readonly proofOf: (group: string) => CommittedProof | undefined
  readonly readBundle: (digest: Digest) => Promise<Uint8Array | undefined>
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
}

export interface PeerService {
  /**
   * Responds to one request. The response is empty if the requester is not in the group or this node lacks the data.
   */
  answer(payload: Uint8Array): AsyncIterable<Uint8Array>
  readonly stats: { readonly proofsServed: number; readonly bundlesServed: number }
}

/**
 * Serves a group's signed revision and its bundle to peers. Candidates are never served, because only committed
 * revisions are signed.
 */
export function createPeerService(options: ServePeersOptions): PeerService {
  const { random, clock, logger } = options
  const stats = { proofsServed: 0, bundlesServed: 0 }
  let transfers = 0
  let freeAtMs = -Infinity

  /** Waits until the rate limit allows these bytes. */
  async function throttle(sizeBytes: number): Promise<void> {
    const nowMs = clock.monotonicMs()
    const waitMs = freeAtMs - nowMs
    freeAtMs = Math.max(freeAtMs, nowMs) + (sizeBytes / SERVED_BYTES_PER_SECOND) * 1_000
    if (waitMs > 0) await new Promise<void>(resolve => clock.startTimer(waitMs, resolve))
  }

  async function* bundle(question: SealedRequest, digest: Digest): AsyncGenerator<Uint8Array> {
    if (transfers >= TRANSFERS_OUT_MAX || options.proofOf(question.group)?.digest !== digest) return
    transfers++
    try {
      const bytes = await read(digest)
      if (bytes === undefined) return
      for (let at = 0; at < bytes.length; at += PEER_CHUNK_BYTES) {
        const piece = bytes.subarray(at, at + PEER_CHUNK_BYTES)
        await throttle(piece.length)
        yield sealChunk(question, at / PEER_CHUNK_BYTES, piece, random)
      }
      stats.bundlesServed++
    } finally {
      transfers--
    }
  }

  async function read(digest: Digest): Promise<Uint8Array | undefined> {
    try {
      return await options.readBundle(digest)
    } catch (error) {
      // The peer can try other nodes. This node repairs the bundle when it next reads it for its own use.
      if (!isKonorError(error)) throw error
      logger.warn({ err: error, code: error.code, digest }, 'cannot send a bundle to a peer')
      return undefined
    }
  }

  return {
    stats,
    async *answer(payload) {
      const question = openRequest(payload, options.groupKeys())
      if (question === undefined) return
      const { question: asked } = question
      if (asked.ask === 'bundle') return yield* bundle(question, asked.digest)
      const proof = options.proofOf(question.group)
      if (proof === undefined) return
      stats.proofsServed++
      yield sealChunk(question, 0, encodeProof(proof), random)
    },
  }
}

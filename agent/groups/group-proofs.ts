// Central's signed word for what a group committed: how it is verified, and what it means when a peer brings it.

import type { Desire } from '../../actors/vocabulary/desire.ts'
import { KonorError } from '../../actors/vocabulary/errors/konor-error.ts'
import { verifyCommitted } from '../../runtime/network/links/committed-proof.ts'
import {
  type CommittedProof,
  compareGenerations,
  generationsOf,
  type HeldGeneration,
  sameGeneration,
} from '../store/group-record.ts'
import type { JoinedCluster } from '../store/node-state.ts'
import type { GroupState } from './group-state.ts'

/**
 * The proof that came with a desire; undefined when none did. Throws `KONOR_AGENT_BAD_PROOF`. Central says with every
 * desire what is committed: what is word for word the proof that is held already (`held`) is not verified again.
 */
export function readProof(
  cluster: JoinedCluster | null,
  { group, timeline, epoch, committed }: Desire,
  signature: Uint8Array | undefined,
  held: CommittedProof | null = null,
): CommittedProof | undefined {
  if (signature === undefined || committed === null) return undefined
  const { revision, digest, sizeBytes } = committed
  const proof = { timeline, epoch, revision, digest, sizeBytes, signature }
  if (cluster === null || held === null || !isSame(held, proof)) verifyProof(cluster, group, proof)
  return proof
}

function isSame(held: CommittedProof, proof: CommittedProof): boolean {
  return (
    held.timeline === proof.timeline &&
    held.epoch === proof.epoch &&
    held.revision === proof.revision &&
    held.digest === proof.digest &&
    held.sizeBytes === proof.sizeBytes &&
    Buffer.compare(held.signature, proof.signature) === 0
  )
}

/** Holds a proof to the key that this node has pinned. Throws `KONOR_AGENT_BAD_PROOF`. */
export function verifyProof(cluster: JoinedCluster | null, group: string, proof: CommittedProof): void {
  const { signature, ...said } = proof
  if (cluster !== null && verifyCommitted(cluster.key, { cluster: cluster.id, group, ...said }, signature))
    return
  throw new KonorError(
    'KONOR_AGENT_BAD_PROOF',
    `revision ${proof.revision} of ${group} is not signed by the central of this cluster`,
    { details: { group, revision: proof.revision } },
  )
}

/**
 * What a peer's proof makes this node want; undefined when it brings nothing: while central speaks for itself, once the
 * node does not belong to the group, and when it has held anything later, or another content of the same revision.
 *
 * A revision that is held already, as a candidate or with its bytes lost, is no step back, and central's signature is
 * the word that it waits for.
 */
export function desireOfPeer(state: GroupState, proof: CommittedProof): Desire | undefined {
  const { record, desire, linked } = state
  if (linked || !record.member || desire?.removed === true) return undefined
  const { timeline, epoch, revision, digest, sizeBytes } = proof
  const held = heldBy(state)
  if (held.some(one => compareGenerations(one, proof) > 0)) return undefined
  if (refusedAfter(state, proof)) return undefined
  if (desire !== null && sameGeneration(desire.committed, proof) && desire.timeline === timeline)
    return undefined
  const { applyTimeoutMs, processes } = desire ?? {}
  return {
    group: record.group,
    timeline,
    epoch,
    committed: { revision, digest, sizeBytes },
    candidate: null,
    ...(applyTimeoutMs === undefined ? {} : { applyTimeoutMs }),
    ...(processes === undefined ? {} : { processes }),
    // Nobody but central grants a retry: what was refused here stays refused.
    retry: record.retry,
    removed: false,
  }
}

/** Every generation that this node was ever told of and has not forgotten. */
function heldBy({ record, writing, desire }: GroupState): readonly HeldGeneration[] {
  const written = writing === null ? [] : generationsOf(writing.record)
  const wanted = desire === null ? [] : [desire.committed, desire.candidate]
  const { timeline = 0 } = desire ?? {}
  const heard = wanted.filter(one => one !== null).map(one => ({ ...one, timeline }))
  return [...generationsOf(record), ...written, ...heard]
}

function refusedAfter({ record }: GroupState, proof: CommittedProof): boolean {
  return record.refused.some(refusal => compareGenerations(refusal, proof) > 0)
}

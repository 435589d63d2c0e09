// Verifies signed revisions, and derives a desired state from one that a peer supplies.

import type { DesiredState } from '../../actors/domain/desired-state.ts'
import { KonorError } from '../../actors/domain/errors/konor-error.ts'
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
 * Returns the signed revision that came with a desired state, if any. Central sends one with every desired state, so
 * verification is skipped if it is identical to `held`. Throws `KONOR_AGENT_BAD_PROOF`.
 */
export function readProof(
  cluster: JoinedCluster | null,
  { group, timeline, epoch, committed }: DesiredState,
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

/** Verifies a signed revision against this node's pinned key. Throws `KONOR_AGENT_BAD_PROOF`. */
export function verifyProof(cluster: JoinedCluster | null, group: string, proof: CommittedProof): void {
  const { signature, ...signed } = proof
  // Only nodes with the same variant share a peer key, so a variant from a peer is this node's own.
  const isSigned = (isVariant: boolean): boolean =>
    cluster !== null &&
    verifyCommitted(cluster.key, { cluster: cluster.id, group, ...signed, isVariant }, signature)
  if (isSigned(false) || isSigned(true)) return
  throw new KonorError(
    'KONOR_AGENT_BAD_PROOF',
    `revision ${proof.revision} of ${group} is not signed by the central of this cluster`,
    { details: { group, revision: proof.revision } },
  )
}

/**
 * Derives a desired state from a peer's signed revision. Returns undefined while the link is up, if the node is not in
 * the group, or if it has held a later revision or different content for the same one.
 *
 * A revision that the node already holds, as a candidate or with its bytes lost, is not a regression. Central's
 * signature is the confirmation that the node was waiting for.
 */
export function desiredStateFromPeer(state: GroupState, proof: CommittedProof): DesiredState | undefined {
  const { record, desire, linked } = state
  if (linked || !record.member || desire?.removed === true) return undefined
  const { timeline, epoch, revision, digest, sizeBytes } = proof
  const held = knownGenerations(state)
  if (held.some(one => compareGenerations(one, proof) > 0)) return undefined
  if (hasNewerRefusal(state, proof)) return undefined
  if (desire !== null && sameGeneration(desire.committed, proof) && desire.timeline === timeline)
    return undefined
  const { applyTimeoutMs, processes, excused } = desire ?? {}
  return {
    group: record.group,
    timeline,
    epoch,
    committed: { revision, digest, sizeBytes },
    candidate: null,
    ...(applyTimeoutMs === undefined ? {} : { applyTimeoutMs }),
    ...(processes === undefined ? {} : { processes }),
    ...(excused && { excused }),
    // Only central grants a retry, so a rejected revision stays rejected.
    retry: record.retry,
    removed: false,
  }
}

/** Returns every generation that this node has received and still remembers. */
function knownGenerations({ record, writing, desire }: GroupState): readonly HeldGeneration[] {
  const written = writing === null ? [] : generationsOf(writing.record)
  const wanted = desire === null ? [] : [desire.committed, desire.candidate]
  const { timeline = 0 } = desire ?? {}
  const received = wanted.filter(one => one !== null).map(one => ({ ...one, timeline }))
  return [...generationsOf(record), ...written, ...received]
}

function hasNewerRefusal({ record }: GroupState, proof: CommittedProof): boolean {
  return record.refused.some(refusal => compareGenerations(refusal, proof) > 0)
}

import type { Generation } from '../../../../actors/domain/revision.ts'
import { type CommittedStatement, createCommittedSigner } from '../../../network/links/committed-proof.ts'

/** The fencing order that a proof covers in addition to the generation. */
interface Order {
  readonly timeline: number
  readonly epoch: number
  readonly isVariant?: boolean
}

/** Signatures of committed revisions, computed once for all nodes. */
export interface CommittedProofs {
  of(group: string, order: Order, committed: Generation): Uint8Array
  /** Drops a group's cached proof while no node needs it. */
  forget(group: string): void
}

/** Caches the newest signature of each group that has connected nodes. */
export function createCommittedProofs(clusterId: string, secretKey: Uint8Array): CommittedProofs {
  const sign = createCommittedSigner(secretKey)
  const newest = new Map<string, { readonly statement: CommittedStatement; readonly proof: Uint8Array }>()
  return {
    of(group, order, { revision, digest, sizeBytes }) {
      const statement = { cluster: clusterId, group, ...order, revision, digest, sizeBytes }
      const known = newest.get(group)
      if (known !== undefined && isSame(known.statement, statement)) return known.proof
      const proof = sign(statement)
      newest.set(group, { statement, proof })
      return proof
    },

    forget(group) {
      newest.delete(group)
    },
  }
}

function isSame(one: CommittedStatement, other: CommittedStatement): boolean {
  return (
    one.revision === other.revision &&
    one.digest === other.digest &&
    one.timeline === other.timeline &&
    one.epoch === other.epoch
  )
}

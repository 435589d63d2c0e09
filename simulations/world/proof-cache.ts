import type { MemberIdentity } from '../../runtime/network/gossip/wire/member-identity.ts'

/** Number of initial proofs per identity that get real verification, to check that the identity can sign. */
const VERIFIED_FIRST = 4

/**
 * Caches the proofs that were signed or verified in one world, so that members do not each verify the same signature.
 * Unknown proofs get real verification, so forged and corrupted ones still fail.
 */
export class ProofCache {
  /** Maps each proof to its identity and statement. */
  readonly #statements = new Map<string, string>()

  /** Wraps an identity so that it uses the cache. */
  remember({ id: own, prove, verify }: MemberIdentity): MemberIdentity {
    let proofs = 0
    return {
      id: own,
      prove: statement => {
        const proof = prove(statement)
        if (++proofs > VERIFIED_FIRST) this.#statements.set(toLatin1(proof), own + toLatin1(statement))
        return proof
      },
      verify: (proof, id, statement) => {
        const [name, signed] = [toLatin1(proof), id + toLatin1(statement)]
        if (this.#statements.get(name) === signed) return true
        const isGood = verify(proof, id, statement)
        if (isGood) this.#statements.set(name, signed)
        return isGood
      },
    }
  }
}

function toLatin1(bytes: Uint8Array): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString('latin1')
}

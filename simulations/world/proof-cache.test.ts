import test from 'ava'
import { createMemberIdentity } from '../../runtime/network/gossip/wire/member-identity.ts'
import { ProofCache } from './proof-cache.ts'

const bytesOf = (text: string): Uint8Array => Buffer.from(text)
const seedOf = (byte: number): Uint8Array => new Uint8Array(32).fill(byte)

test("a member's signatures verify repeatedly, and all others fail", t => {
  const proofs = new ProofCache()
  const [ann, bob] = [1, 2].map(byte => proofs.remember(createMemberIdentity(seedOf(byte))))
  if (ann === undefined || bob === undefined) return t.fail()
  for (let number = 0; number < 10; number++) {
    const statement = bytesOf(`number ${number}`)
    const proof = ann.prove(statement)
    for (const verifier of [ann, bob, createMemberIdentity(seedOf(3))])
      t.true(verifier.verify(proof, ann.id, statement))
    t.true(bob.verify(Uint8Array.from(proof), ann.id, statement), 'a copy of the bytes counts, too')
    t.false(bob.verify(proof, bob.id, statement), 'from another signer')
    t.false(bob.verify(proof, ann.id, bytesOf(`number ${number + 1}`)), 'for other content')
    const garbled = Uint8Array.from(proof)
    garbled[40 + number] = (garbled[40 + number] ?? 0) ^ 1
    t.false(bob.verify(garbled, ann.id, statement))
  }
})

test('detects a member that cannot sign', t => {
  const proofs = new ProofCache()
  const honest = createMemberIdentity(seedOf(1))
  const mute = proofs.remember({ ...honest, prove: () => new Uint8Array(96) })
  t.false(mute.verify(mute.prove(bytesOf('hello')), mute.id, bytesOf('hello')))
})

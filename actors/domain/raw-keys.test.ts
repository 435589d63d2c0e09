import { diffieHellman, sign, verify } from 'node:crypto'
import test from 'ava'
import { privateKeyOf, publicBytesOf, publicKeyOf } from './raw-keys.ts'

/** Secret and public key vectors: Ed25519 from RFC 8032, 7.1, test 1, and X25519 from RFC 7748, 6.1, Alice. */
const PUBLISHED = {
  Ed25519: [
    '9d61b19deffd5a60ba844af492ec2cc44449c5697b326919703bac031cae7f60',
    'd75a980182b10ab7d54bfed3c964073a0ee172f3daa62325af021a68f707511a',
  ],
  X25519: [
    '77076d0a7318a57d3c16c17251b26645df4c2f87ebc0992ab177fba51db92c2a',
    '8520f0098930a754748b7ddcb43ef75a0dbf3a0d26381af4eba4a98eaa9b4e6a',
  ],
} as const

const secret = Uint8Array.from({ length: 32 }, (_, index) => index * 7)

for (const curve of ['Ed25519', 'X25519'] as const)
  test(`the derived ${curve} public key matches the RFC test vector`, t => {
    const [secretHex, publicHex] = PUBLISHED[curve]
    const bytes = publicBytesOf(privateKeyOf(curve, Buffer.from(secretHex, 'hex')))
    t.is(Buffer.from(bytes).toString('hex'), publicHex)
  })

test('a signature verifies with the raw public key', t => {
  const key = privateKeyOf('Ed25519', secret)
  const signature = sign(null, Buffer.from('words'), key)
  const publicKey = publicKeyOf('Ed25519', publicBytesOf(key))
  t.true(verify(null, Buffer.from('words'), publicKey, signature))
  t.false(verify(null, Buffer.from('other words'), publicKey, signature))
})

test('two parties derive the same secret from each other’s raw public keys', t => {
  const [ours, theirs] = [secret, secret.toReversed()].map(bytes => privateKeyOf('X25519', bytes))
  if (ours === undefined || theirs === undefined) return t.fail()
  const publicKeys = [ours, theirs].map(key => publicKeyOf('X25519', publicBytesOf(key)))
  const [first, second] = [
    diffieHellman({ privateKey: ours, publicKey: publicKeys[1] ?? ours }),
    diffieHellman({ privateKey: theirs, publicKey: publicKeys[0] ?? theirs }),
  ]
  t.deepEqual(first, second)
})

test('rejects keys of the wrong length', t => {
  t.throws(() => privateKeyOf('Ed25519', secret.subarray(1)))
  t.throws(() => publicKeyOf('X25519', secret.subarray(1)))
})

import { createPrivateKey, createPublicKey, type KeyObject } from 'node:crypto'

/** Ed25519 (RFC 8032) is for signatures, and X25519 (RFC 7748) for key agreement. Both use 32-byte keys. */
export type Curve = 'Ed25519' | 'X25519'

const SECRET_BYTES = 32

/** The PKCS #8 prefix before the 32 secret bytes (RFC 8410). */
const PKCS8_HEAD: Readonly<Record<Curve, Uint8Array>> = {
  Ed25519: Buffer.from('302e020100300506032b657004220420', 'hex'),
  X25519: Buffer.from('302e020100300506032b656e04220420', 'hex'),
}

/**
 * Imports a private key from 32 secret bytes (the seed, for Ed25519). It uses PKCS #8 because a JWK also requires the
 * public key, which is not known yet.
 */
export function privateKeyOf(crv: Curve, secret: Uint8Array): KeyObject {
  if (secret.length !== SECRET_BYTES)
    throw new RangeError(`a secret of ${crv} has ${SECRET_BYTES} bytes, not ${secret.length}`)
  return createPrivateKey({ key: Buffer.concat([PKCS8_HEAD[crv], secret]), format: 'der', type: 'pkcs8' })
}

/** Imports a public key from 32 bytes. Node parses JWK (RFC 8037) fastest. */
export function publicKeyOf(crv: Curve, bytes: Uint8Array): KeyObject {
  return createPublicKey({ key: { kty: 'OKP', crv, x: base64Url(bytes) }, format: 'jwk' })
}

/** Returns the 32-byte public key for a private key. */
export function publicBytesOf(privateKey: KeyObject): Uint8Array {
  const { x = '' } = createPublicKey(privateKey).export({ format: 'jwk' })
  return Uint8Array.from(Buffer.from(x, 'base64url'))
}

function base64Url({ buffer, byteOffset, byteLength }: Uint8Array): string {
  return Buffer.from(buffer, byteOffset, byteLength).toString('base64url')
}

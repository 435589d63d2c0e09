import { createHmac } from 'node:crypto'
import { encodeToken } from '../../../../actors/domain/token.ts'

export interface TokenMintOptions {
  /** The 32-byte cluster secret. Never journaled. */
  readonly secret: Uint8Array
  readonly cluster: string
  /** Central's public key, which agents pin. */
  readonly publicKey: Uint8Array
  /** Returns the key that encrypts the bundles that a group's members share. */
  bundleKey(group: string): Uint8Array
  /** Returns the link address for agents, as `host:port`. */
  address(): string
}

/**
 * Creates join tokens and API keys. Each is derived from its ID and the cluster secret, so none is stored and a
 * retried request gets the same one.
 */
export interface TokenMint {
  secretOf(id: string): string
  textOf(id: string, group: string | undefined, ephemeral?: true): string
  apiKeyOf(serial: string): string
}

/** Derives an API key from the cluster secret and a serial. */
export function apiKeyOf(secret: Uint8Array, serial: string): string {
  return `konor_${derivedFrom(secret, 'api-key', serial)}`
}

export function createTokenMint(options: TokenMintOptions): TokenMint {
  const { secret, cluster, publicKey, address, bundleKey } = options
  const secretOf = (id: string): string => derivedFrom(secret, 'token', id)
  return {
    secretOf,
    apiKeyOf: serial => apiKeyOf(secret, serial),
    textOf: (id, group, ephemeral) =>
      encodeToken({
        address: address(),
        cluster,
        key: publicKey,
        ...(group !== undefined && { group, bundleKey: bundleKey(group) }),
        id,
        secret: secretOf(id),
        ...(ephemeral && { ephemeral }),
      }),
  }
}

function derivedFrom(secret: Uint8Array, purpose: string, id: string): string {
  return createHmac('sha256', secret).update(`konorkestra/${purpose}/v1/${id}`).digest('base64url')
}

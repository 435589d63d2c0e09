import { createHmac } from 'node:crypto'
import { encodeToken } from '../../../../actors/vocabulary/token.ts'

export interface TokenMintOptions {
  /** Secret of this cluster, 32 bytes; never in the journal. */
  readonly secret: Uint8Array
  readonly cluster: string
  /** Central's public key, which agents pin. */
  readonly publicKey: Uint8Array
  /** Key of the bundles that members of a group pass on to one another. */
  bundleKey(group: string): Uint8Array
  /** Where agents reach the link: `host:port`. */
  address(): string
}

/**
 * Makes the texts of subscription tokens and API keys. Each is derived from its id and the cluster's secret, so it is
 * stored nowhere, and a repeated request gets the very same one.
 */
export interface TokenMint {
  secretOf(id: string): string
  textOf(id: string, group: string | undefined, ephemeral?: true): string
  /** The API key of this serial. */
  apiKeyOf(serial: string): string
}

/** The API key of a serial in the cluster that has this secret. */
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

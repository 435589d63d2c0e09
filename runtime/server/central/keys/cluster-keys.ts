import { createHmac } from 'node:crypto'
import { join } from 'node:path'
import type { CborValue } from '../../../../actors/domain/canonical/cbor-value.ts'
import { decodeCanonical } from '../../../../actors/domain/canonical/decode-cbor.ts'
import { encodeCanonical } from '../../../../actors/domain/canonical/encode-canonical.ts'
import { KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import type { KeyPair } from '../../../network/links/link.ts'
import { createKeyPair } from '../../../network/links/secret-stream.ts'
import type { Random } from '../../../lib/ports/random.ts'
import { readIfExists, writeSecret } from './secret-file.ts'

const TEXT_PREFIX = 'konor-cluster-1.'

/** The secrets that a central must never lose or reveal: its link identity and the secret that tokens derive from. */
export interface ClusterKeys {
  readonly keyPair: KeyPair
  readonly tokenSecret: Uint8Array
}

/**
 * Reads `DIR/cluster.key` (0600), or creates it for a new cluster before its first use. The agents of an existing
 * cluster pin the key, so a missing file throws `KONOR_JOURNAL_KEY_MISSING`.
 */
export async function clusterKeys(
  dataDir: string,
  { random, isNew }: { readonly random: Random; readonly isNew: boolean },
): Promise<ClusterKeys> {
  const file = join(dataDir, 'cluster.key')
  const stored = readIfExists(file)
  if (stored !== undefined) return decodeKeys(file, stored)
  if (!isNew)
    throw new KonorError(
      'KONOR_JOURNAL_KEY_MISSING',
      `${file} is missing, and the agents of this cluster reject a central with a different key`,
    )
  const keys: ClusterKeys = { keyPair: createKeyPair(random.bytes(32)), tokenSecret: random.bytes(32) }
  await writeSecret(dataDir, 'cluster.key', encodeKeys(keys))
  return keys
}

/**
 * Reads the key that all centrals of a cluster share, from `newClusterKey` or from a data directory's `cluster.key`.
 */
export function givenClusterKeys(file: string): ClusterKeys {
  const given = readIfExists(file)
  if (given === undefined)
    throw new KonorError('KONOR_CLI_FILE_UNREADABLE', `cluster key file ${file} does not exist`, {
      help: `Copy it from another central of the cluster. For a new cluster, create it with \`konor cluster-key ${file}\`.`,
    })
  return decodeKeys(file, given)
}

/** Creates a key for a cluster of several centrals, as one line of text. */
export function newClusterKey(random: Random): string {
  const keys: ClusterKeys = { keyPair: createKeyPair(random.bytes(32)), tokenSecret: random.bytes(32) }
  return `${TEXT_PREFIX}${Buffer.from(encodeKeys(keys)).toString('base64url')}\n`
}

/**
 * Returns the default webhook signing secret and writes it to `DIR/webhook.secret` (0600) for receivers. Centrals with
 * a shared cluster key derive the same secret.
 */
export async function webhookSecret(dataDir: string, { tokenSecret }: ClusterKeys): Promise<string> {
  const key = createHmac('sha256', tokenSecret).update('konorkestra/webhook-secret/v1').digest('base64')
  const secret = `whsec_${key}`
  const stored = readIfExists(join(dataDir, 'webhook.secret'))
  if (
    Buffer.from(stored ?? [])
      .toString('utf8')
      .trim() !== secret
  )
    await writeSecret(dataDir, 'webhook.secret', Buffer.from(`${secret}\n`))
  return secret
}

function encodeKeys({ keyPair, tokenSecret }: ClusterKeys): Uint8Array {
  const { publicKey, secretKey } = keyPair
  return encodeCanonical({
    v: 1,
    publicKey: bytes(publicKey),
    secretKey: bytes(secretKey),
    tokenSecret: bytes(tokenSecret),
  })
}

/** Accepts both a central's own binary form and the shared text form. */
export function decodeKeys(file: string, stored: Uint8Array): ClusterKeys {
  const text = Buffer.from(stored).toString('latin1').trim()
  const isText = text.startsWith(TEXT_PREFIX)
  const encoded = isText ? Buffer.from(text.slice(TEXT_PREFIX.length), 'base64url') : stored
  try {
    const { publicKey, secretKey, tokenSecret } = decodeCanonical(encoded) as Readonly<
      Record<string, CborValue>
    >
    if (!(
      publicKey instanceof Uint8Array &&
      secretKey instanceof Uint8Array &&
      tokenSecret instanceof Uint8Array
    )) {
      throw new TypeError('a key is missing')
    }
    // The link library requires Buffers.
    return {
      keyPair: { publicKey: Buffer.from(publicKey), secretKey: Buffer.from(secretKey) },
      tokenSecret,
    }
  } catch (cause) {
    throw new KonorError(
      'KONOR_JOURNAL_CORRUPT',
      `${file} is corrupt: restore it from a backup, because agents need this key to recognize central`,
      { cause },
    )
  }
}

function bytes(key: Uint8Array): Uint8Array {
  return Uint8Array.from(key)
}

import { createHmac } from 'node:crypto'
import { join } from 'node:path'
import type { CborValue } from '../../../../actors/vocabulary/canonical/cbor-value.ts'
import { decodeCanonical } from '../../../../actors/vocabulary/canonical/decode-cbor.ts'
import { encodeCanonical } from '../../../../actors/vocabulary/canonical/encode-canonical.ts'
import { KonorError } from '../../../../actors/vocabulary/errors/konor-error.ts'
import type { KeyPair } from '../../../network/links/link.ts'
import { createKeyPair } from '../../../network/links/secret-stream.ts'
import type { Random } from '../../../lib/ports/random.ts'
import { readIfThere, writeSecret } from './secret-file.ts'

const TEXT_PREFIX = 'konor-cluster-1.'

/**
 * What a central must never lose and never show: its link identity and the secret that tokens are derived
 * from.
 */
export interface ClusterKeys {
  readonly keyPair: KeyPair
  readonly tokenSecret: Uint8Array
}

/**
 * Reads `DIR/cluster.key` (0600), or makes it for a cluster that is about to be born, before anything else uses it. One
 * that is there has agents that know the key it had: `KONOR_JOURNAL_KEY_MISSING` without it.
 */
export async function clusterKeys(
  dataDir: string,
  { random, isNew }: { readonly random: Random; readonly isNew: boolean },
): Promise<ClusterKeys> {
  const file = join(dataDir, 'cluster.key')
  const stored = readIfThere(file)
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

/** The same key at each central of a cluster: what `newClusterKey` made, or the `cluster.key` of a data directory. */
export function givenClusterKeys(file: string): ClusterKeys {
  const given = readIfThere(file)
  if (given === undefined)
    throw new KonorError('KONOR_CLI_FILE_UNREADABLE', `cluster key file ${file} does not exist`, {
      help: `Copy it from another central of the cluster. For a new cluster, create it with \`konor cluster-key ${file}\`.`,
    })
  return decodeKeys(file, given)
}

/** A key for a cluster of several centrals, as one line of text. */
export function newClusterKey(random: Random): string {
  const keys: ClusterKeys = { keyPair: createKeyPair(random.bytes(32)), tokenSecret: random.bytes(32) }
  return `${TEXT_PREFIX}${Buffer.from(encodeKeys(keys)).toString('base64url')}\n`
}

/**
 * What webhooks are signed with where the operator names no secret; receivers get it from `DIR/webhook.secret` (0600).
 * Centrals that share a cluster key come to the same one.
 */
export async function webhookSecret(dataDir: string, { tokenSecret }: ClusterKeys): Promise<string> {
  const key = createHmac('sha256', tokenSecret).update('konorkestra/webhook-secret/v1').digest('base64')
  const secret = `whsec_${key}`
  const stored = readIfThere(join(dataDir, 'webhook.secret'))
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

/** Of either form: a central's own, or the line of text that several share. */
function decodeKeys(file: string, stored: Uint8Array): ClusterKeys {
  const text = Buffer.from(stored).toString('latin1').trim()
  const isText = text.startsWith(TEXT_PREFIX)
  const encoded = isText ? Buffer.from(text.slice(TEXT_PREFIX.length), 'base64url') : stored
  try {
    const { publicKey, secretKey, tokenSecret } = decodeCanonical(encoded) as Readonly<
      Record<string, CborValue>
    >
    if (
      !(
        publicKey instanceof Uint8Array &&
        secretKey instanceof Uint8Array &&
        tokenSecret instanceof Uint8Array
      )
    ) {
      throw new TypeError('a key is missing')
    }
    // The link's library wants buffers.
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

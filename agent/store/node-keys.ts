import { join } from 'node:path'
import { KonorError } from '../../actors/domain/errors/konor-error.ts'
import { unreadableFile } from '../../actors/domain/errors/unreadable-file.ts'
import { privateKeyOf, publicBytesOf } from '../../actors/domain/raw-keys.ts'
import type { KeyPair } from '../../runtime/network/links/link.ts'
import type { Disk } from '../../runtime/lib/ports/disk.ts'
import type { Random } from '../../runtime/lib/ports/random.ts'
import { SEAL_KEY_BYTES } from './sealed-files.ts'

const SEED_BYTES = 32
/** Larger than a directory's size, so that a directory that Docker mounts for a missing file is reported as one. */
const KEY_FILE_BYTES_MAX = 64 * 1024
const OTHERS_MAY_READ = 0o077

/** Loads the agent's identity, generating it at the first start. It is durable before it is used. */
export async function loadIdentity(disk: Disk, directory: string, random: Random): Promise<KeyPair> {
  const path = join(directory, 'identity.key')
  return keyPairOfSeed(await loadOrCreate(disk, path, SEED_BYTES, random))
}

/** Loads the key for encryption at rest from the operator's file, or else uses the agent's own. */
export async function loadSealKey(
  disk: Disk,
  directory: string,
  random: Random,
  sealKeyFile: string | undefined,
): Promise<Uint8Array> {
  if (sealKeyFile === undefined)
    return loadOrCreate(disk, join(directory, 'seal.key'), SEAL_KEY_BYTES, random)
  const found = await loadKey(disk, sealKeyFile, SEAL_KEY_BYTES)
  if (found !== undefined) return found
  throw new KonorError('KONOR_AGENT_KEY_INVALID', `seal key file ${sealKeyFile} not found: put the key there`)
}

/**
 * Derives the Ed25519 key pair (RFC 8032) from a 32-byte seed. The 64-byte secret key is the seed plus the public key.
 */
export function keyPairOfSeed(seed: Uint8Array): KeyPair {
  const publicKey = publicBytesOf(privateKeyOf('Ed25519', seed))
  return { publicKey, secretKey: Uint8Array.from(Buffer.concat([seed, publicKey])) }
}

async function loadOrCreate(
  disk: Disk,
  path: string,
  sizeBytes: number,
  random: Random,
): Promise<Uint8Array> {
  const found = await loadKey(disk, path, sizeBytes)
  if (found !== undefined) return found
  const made = random.bytes(sizeBytes)
  await disk.writeFileAtomic(path, Buffer.from(`${Buffer.from(made).toString('hex')}\n`), 0o600)
  return made
}

/** Key files are hexadecimal, so that an operator can create one with common tools. */
async function loadKey(disk: Disk, path: string, sizeBytes: number): Promise<Uint8Array | undefined> {
  const bytes = await disk.readFile(path, KEY_FILE_BYTES_MAX).catch((cause: unknown) => {
    throw unreadableFile(`cannot read the key in ${path}`, cause)
  })
  if (bytes === undefined) return undefined
  const mode = (await disk.mode(path)) ?? 0
  if ((mode & OTHERS_MAY_READ) !== 0)
    throw new KonorError(
      'KONOR_AGENT_KEY_EXPOSED',
      `${path} is readable by other users: run chmod 600 ${path}`,
    )
  const text = Buffer.from(bytes).toString('latin1').trim()
  if (text.length !== sizeBytes * 2 || !/^[0-9a-f]*$/i.test(text))
    throw new KonorError(
      'KONOR_AGENT_KEY_INVALID',
      `${path} must contain ${sizeBytes * 2} hexadecimal digits`,
    )
  return Uint8Array.from(Buffer.from(text, 'hex'))
}

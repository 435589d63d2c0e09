import { existsSync } from 'node:fs'
import { open, rm, symlink } from 'node:fs/promises'
import { basename } from 'node:path'
import { KonorError } from '../../actors/domain/errors/konor-error.ts'
import { walk } from './folder-files.ts'
import { reasonOf, runCommand } from '../lib/ports/node/run-command.ts'

/** File names from which SOPS infers the format. */
const SOPS_NAMES = /\.(env|ya?ml|json|ini)$/
/** Documentation may contain an example of a SOPS file. */
const DOCUMENTATION_FILE = /\.(md|rst|adoc|html?)$/i
/** The MAC that SOPS writes after the values, in each format. */
const SOPS_MARKS = [
  ['dotenv', /^sops_mac=ENC\[AES256_GCM/m],
  ['json', /[{,]\s*"mac"\s*:\s*"ENC\[AES256_GCM/],
  ['yaml', /^\s*mac:\s*"?ENC\[AES256_GCM/m],
  ['ini', /^mac\s*=\s*"?ENC\[AES256_GCM/m],
] as const
/** SOPS stores a file of any other format as this single value. */
const SOPS_BINARY = /^\{\s*"data":\s*"ENC\[/
const GIT_CRYPT = '\0GITCRYPT\0'
const HEAD_BYTES = 64
/** Leaves room for the keys of many recipients after the MAC. */
const TAIL_BYTES = 256 * 1024

/**
 * Decrypts a folder or one file in place. `NAME.age` becomes `NAME`, and a SOPS file keeps its name. Decryption
 * happens only on the server, under a folder that only its owner can enter.
 */
export async function decryptSecrets(place: string, keyFile: string | undefined): Promise<void> {
  const files: (readonly [string, number])[] = []
  for await (const [path, stats] of walk(place)) if (stats.isFile()) files.push([path, stats.size])
  for (const [path, sizeBytes] of files) {
    const name = basename(path)
    const { head, tail } = await readHeadAndTail(path, sizeBytes)
    if (head.startsWith(GIT_CRYPT))
      throw failed(`${name} is encrypted with git-crypt, which konta does not support: use age or SOPS`)
    const format = formatOf(name, head, tail)
    if (format === undefined) continue
    if (keyFile === undefined) throw failed(`${name} is encrypted: set secrets.age_key_file to its key`)
    const result =
      format === 'age' ? await decryptAge(path, keyFile) : await decryptSops(path, format, keyFile)
    if (result.code !== 0) throw failed(`cannot decrypt ${name}: ${reasonOf(result)}`)
    if (format === 'age') await rm(path)
  }
}

/**
 * Makes each remaining encrypted file unreadable by replacing it with a symlink to itself. Otherwise Compose would use
 * SOPS ciphertext as passwords, or skip a missing file that is not `required`.
 */
export async function dropSecrets(folder: string): Promise<void> {
  for await (const [path, stats] of walk(folder)) {
    if (!stats.isFile()) continue
    const { head, tail } = await readHeadAndTail(path, stats.size)
    if (!head.startsWith(GIT_CRYPT) && formatOf(basename(path), head, tail) === undefined) continue
    await rm(path)
    const opened = path.replace(/\.age$/, '')
    if (!existsSync(opened)) await symlink(basename(opened), opened)
  }
}

async function decryptAge(path: string, keyFile: string) {
  const target = path.slice(0, -'.age'.length)
  // Remove the target first, because age would write through a symlink.
  await rm(target, { force: true })
  return runCommand('age', ['--decrypt', '--identity', keyFile, '--output', target, path])
}

/** Uses flags that every version supports. `sops decrypt` exists only since 3.9. */
function decryptSops(path: string, format: string, keyFile: string) {
  const args = ['--decrypt', '--in-place', '--input-type', format, '--output-type', format, path]
  return runCommand('sops', args, { env: { SOPS_AGE_KEY_FILE: keyFile } })
}

/** Detects the format from the content, because users also encrypt files such as `key.pem` and `.env.production`. */
function formatOf(name: string, head: string, tail: string): string | undefined {
  if (name.endsWith('.age')) return 'age'
  const [format] = SOPS_MARKS.find(([, mark]) => mark.test(tail)) ?? []
  if (format === undefined || SOPS_NAMES.test(name)) return format
  if (SOPS_BINARY.test(head)) return 'binary'
  return tail.includes('lastmodified') && !DOCUMENTATION_FILE.test(name) ? format : undefined
}

async function readHeadAndTail(path: string, sizeBytes: number) {
  const file = await open(path)
  try {
    const read = async (position: number, length: number) =>
      (await file.read(Buffer.alloc(length), 0, length, position)).buffer.toString('latin1')
    const tailBytes = Math.min(sizeBytes, TAIL_BYTES)
    return { head: await read(0, HEAD_BYTES), tail: await read(sizeBytes - tailBytes, tailBytes) }
  } finally {
    await file.close()
  }
}

function failed(message: string): KonorError {
  return new KonorError('KONOR_APPS_FAILED', message)
}

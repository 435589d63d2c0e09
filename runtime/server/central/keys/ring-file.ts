import { readFileSync, statSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import type { Clock } from '../../../lib/ports/clock.ts'
import type { Random } from '../../../lib/ports/random.ts'
import type { Reloads } from '../../../lib/ports/reloads.ts'
import {
  derivedRing,
  derivedSecret,
  type KeyRing,
  RING_SECRET_BYTES,
  type RingSecret,
  ringSecret,
} from '../../../lib/sealing/key-ring.ts'
import { readIfExists, writeFirstSecret, writeSecret } from './secret-file.ts'

/** The key ring's file name in a data directory. */
export const RING_FILE = 'values.keys'

const LINE = /^(\S+) ([\w-]{43})$/
const OTHERS_MAY_READ = 0o077

const HEAD = `# Keys for sealed values. The newest key encrypts, and all keys decrypt. Protect this file and its backups.
`

export interface RingFileOptions {
  readonly file: string
  readonly clock: Clock
  readonly random: Random
  readonly reloads?: Reloads | undefined
  /** Returns the keys for a new file, newest last. `fresh` is a new random key. */
  first(fresh: RingSecret): readonly RingSecret[] | Promise<readonly RingSecret[]>
}

/** Opens the key ring file (0600), and creates it at first start. Throws `KONOR_SEAL_RING_DAMAGED`. */
export async function openRingFile(options: RingFileOptions): Promise<KeyRing> {
  const ring = new RingFile(options)
  if (readIfExists(options.file) === undefined)
    await ring.write(await options.first(ring.generateSecret()), writeFirstSecret).catch((cause: unknown) => {
      throw explainCreateError(options.file, cause)
    })
  ring.read()
  options.reloads?.add('the keys for sealed values', () => ring.reread())
  return ring
}

/**
 * Opens the key ring of one of several centrals. Without a file, every central uses the one key derived from the
 * cluster key. A file that is added later starts with that key, so that existing values still decrypt. The file of a
 * new cluster starts with a random key.
 */
export async function openSharedRing(
  dataDir: string,
  given: string | undefined,
  tokenSecret: Uint8Array,
  ports: Pick<RingFileOptions, 'clock' | 'random' | 'reloads'> & { isBootstrapped(): Promise<boolean> },
): Promise<KeyRing> {
  const own = join(dataDir, RING_FILE)
  // A formerly standalone central continues to use its own key file.
  const file = given ?? (readIfExists(own) === undefined ? undefined : own)
  if (file === undefined) return derivedRing(tokenSecret)
  const first = async (fresh: RingSecret) =>
    ringIn(dataDir) ?? [(await ports.isBootstrapped()) ? derivedSecret(tokenSecret) : fresh]
  return openRingFile({ file, first, ...ports })
}

/** Returns the keys in a data directory, where a restore puts them. A missing `--value-keys` file starts with them. */
export function ringIn(dataDir: string): readonly RingSecret[] | undefined {
  const file = join(dataDir, RING_FILE)
  const bytes = readIfExists(file)
  return bytes && parseRing(file, new TextDecoder().decode(bytes))
}

class RingFile implements KeyRing {
  readonly file: string
  readonly #options: RingFileOptions
  #secrets: readonly RingSecret[] = []
  #stamp = ''

  constructor(options: RingFileOptions) {
    this.file = options.file
    this.#options = options
  }

  secrets(): readonly RingSecret[] {
    return this.#secrets
  }

  refresh(): boolean {
    try {
      return this.reread()
    } catch {
      // The file is being written or was removed. Continue with the loaded keys.
      return false
    }
  }

  /** Reloads the file and returns whether it changed. Throws for an invalid file and retains the loaded keys. */
  reread(): boolean {
    if (stampOf(this.file) === this.#stamp) return false
    this.read()
    return true
  }

  async add(): Promise<RingSecret> {
    this.refresh()
    const secret = this.generateSecret()
    await this.write([...this.#secrets, secret])
    this.read()
    return secret
  }

  async remove(id: string): Promise<void> {
    this.refresh()
    await this.write(this.#secrets.filter(one => one.id !== id))
    this.read()
  }

  generateSecret(): RingSecret {
    const { clock, random } = this.#options
    // The key must sort last, even if the central that created the previous key had a fast clock.
    const timeMs = Math.max(
      clock.wallMs(),
      ...this.#secrets.map(({ createdAt }) => Date.parse(createdAt) + 1),
    )
    return ringSecret(new Date(timeMs).toISOString(), random.bytes(RING_SECRET_BYTES))
  }

  read(): void {
    const { file } = this.#options
    if ((statSync(file).mode & OTHERS_MAY_READ) !== 0)
      throw new KonorError(
        'KONOR_SEAL_RING_DAMAGED',
        `${file} is accessible to other users: run chmod 600 ${file}`,
      )
    const stamp = stampOf(file)
    this.#secrets = parseRing(file, readFileSync(file, 'utf8'))
    this.#stamp = stamp
  }

  async write(secrets: readonly RingSecret[], put = writeSecret): Promise<void> {
    const { file } = this.#options
    const lines = secrets.map(
      ({ createdAt, secret }) => `${createdAt} ${Buffer.from(secret).toString('base64url')}\n`,
    )
    await put(dirname(file), basename(file), Buffer.from(HEAD + lines.join('')))
  }
}

/** A mistyped `--value-keys` usually points to a folder that central may not write to. */
function explainCreateError(file: string, cause: unknown): unknown {
  const { code = '' } = cause as NodeJS.ErrnoException
  if (!['EACCES', 'EPERM', 'EROFS'].includes(code)) return cause
  const message = `value key file ${file} does not exist, and central cannot create it (${code})`
  return new KonorError('KONOR_CLI_FILE_UNREADABLE', message, {
    cause,
    help: 'Check the path. To create the file, central needs write access to its directory.',
  })
}

/** Returns the keys in a ring file's text, newest last. Throws `KONOR_SEAL_RING_DAMAGED`. */
export function parseRing(file: string, text: string): readonly RingSecret[] {
  const secrets = text
    .split('\n')
    .map(line => line.trim())
    .flatMap((line, index) => (line === '' || line.startsWith('#') ? [] : [secretIn(file, line, index + 1)]))
  if (secrets.length === 0) throw new KonorError('KONOR_SEAL_RING_DAMAGED', `${file} contains no keys`)
  // An operator who restores lost keys appends them, possibly with duplicates.
  return [...new Map(secrets.map(one => [one.id, one])).values()].toSorted(
    (one, other) => Date.parse(one.createdAt) - Date.parse(other.createdAt),
  )
}

/** The error omits the line, because it contains a key. */
function secretIn(file: string, line: string, number: number): RingSecret {
  const [, createdAt, encoded] = LINE.exec(line) ?? []
  if (createdAt !== undefined && encoded !== undefined && !Number.isNaN(Date.parse(createdAt)))
    return ringSecret(createdAt, Buffer.from(encoded, 'base64url'))
  throw new KonorError('KONOR_SEAL_RING_DAMAGED', `${file}:${number} expected a timestamp and a key`)
}

function stampOf(file: string): string {
  const { ino, size, mtimeMs } = statSync(file)
  return `${ino} ${size} ${mtimeMs}`
}

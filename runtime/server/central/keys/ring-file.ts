import { readFileSync, statSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { KonorError } from '../../../../actors/vocabulary/errors/konor-error.ts'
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
import { readIfThere, writeFirstSecret, writeSecret } from './secret-file.ts'

/** Its name in a data directory. */
export const RING_FILE = 'values.keys'

const LINE = /^(\S+) ([\w-]{43})$/
const OTHERS_MAY_READ = 0o077

const HEAD = `# Keys for sealed values. The newest key encrypts, and all keys decrypt. Store a copy separately from backups.
`

export interface RingFileOptions {
  readonly file: string
  readonly clock: Clock
  readonly random: Random
  readonly reloads?: Reloads | undefined
  /** The keys of a new file, the newest last; `fresh` is one that nobody else has. */
  first(fresh: RingSecret): readonly RingSecret[] | Promise<readonly RingSecret[]>
}

/** The key ring in a file of its own (0600), made at the first start. Throws `KONOR_SEAL_RING_DAMAGED`. */
export async function openRingFile(options: RingFileOptions): Promise<KeyRing> {
  const ring = new RingFile(options)
  if (readIfThere(options.file) === undefined)
    await ring.write(await options.first(ring.fresh()), writeFirstSecret).catch((cause: unknown) => {
      throw notMade(options.file, cause)
    })
  ring.read()
  options.reloads?.add('the keys for sealed values', () => ring.reread())
  return ring
}

/**
 * The key ring of one of several centrals. Without a file it has the one key that follows from the cluster's, as all
 * others have. A file that is named later begins with that one, so that what was sealed before still opens; the file
 * of a new cluster begins with a key that nobody can make again.
 */
export async function openSharedRing(
  dataDir: string,
  given: string | undefined,
  tokenSecret: Uint8Array,
  ports: Pick<RingFileOptions, 'clock' | 'random' | 'reloads'> & { isBorn(): Promise<boolean> },
): Promise<KeyRing> {
  const own = join(dataDir, RING_FILE)
  // A central that had its journal to itself brings its keys along.
  const file = given ?? (readIfThere(own) === undefined ? undefined : own)
  if (file === undefined) return derivedRing(tokenSecret)
  const first = async (fresh: RingSecret) => [(await ports.isBorn()) ? derivedSecret(tokenSecret) : fresh]
  return openRingFile({ file, first, ...ports })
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
      // Somebody is writing it, or took it away: what was read goes on to serve.
      return false
    }
  }

  /** Answers whether the file has changed. Throws for a bad one, and keeps the keys that it had. */
  reread(): boolean {
    if (stampOf(this.file) === this.#stamp) return false
    this.read()
    return true
  }

  async add(): Promise<RingSecret> {
    this.refresh()
    const secret = this.fresh()
    await this.write([...this.#secrets, secret])
    this.read()
    return secret
  }

  async remove(id: string): Promise<void> {
    this.refresh()
    await this.write(this.#secrets.filter(one => one.id !== id))
    this.read()
  }

  fresh(): RingSecret {
    const { clock, random } = this.#options
    // It must be the newest, also where the clock of the central that made the last one was ahead.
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
    const secrets = readFileSync(file, 'utf8')
      .split('\n')
      .map(line => line.trim())
      .flatMap((line, index) =>
        line === '' || line.startsWith('#') ? [] : [secretIn(file, line, index + 1)],
      )
    if (secrets.length === 0) throw new KonorError('KONOR_SEAL_RING_DAMAGED', `${file} contains no keys`)
    // An operator who puts lost keys back appends them, and perhaps some that are there.
    this.#secrets = [...new Map(secrets.map(one => [one.id, one])).values()].toSorted(
      (one, other) => Date.parse(one.createdAt) - Date.parse(other.createdAt),
    )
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

/** A mistyped `--value-keys` mostly leads to a folder that central may not write to. */
function notMade(file: string, cause: unknown): unknown {
  const { code = '' } = cause as NodeJS.ErrnoException
  if (!['EACCES', 'EPERM', 'EROFS'].includes(code)) return cause
  const message = `value key file ${file} does not exist, and central cannot create it (${code})`
  return new KonorError('KONOR_CLI_FILE_UNREADABLE', message, {
    cause,
    help: 'Check the path. To create the file, central needs write access to its directory.',
  })
}

/** The line is not shown: it holds a key. */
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

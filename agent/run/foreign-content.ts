import { existsSync } from 'node:fs'
import { lstat, readFile, writeFile } from 'node:fs/promises'
import { basename, dirname, join, resolve } from 'node:path'
import { withTarget } from './file-target.ts'
import { saveEdits } from './folders/saved-edits.ts'
import { fingerprintOf, makeStateFolder, statePath } from './run-state.ts'
import { walkPath } from './walk-path.ts'
import { codeOf, failureOf, readNoFollow, type RenderedFile, syncFolder, writeCopy } from './write-files.ts'

/** A failed or interrupted write leaves earlier content, and several instances can share a file. */
const FINGERPRINTS_MAX = 8
const PRIVATE_MODE = 0o600

/**
 * Saves a copy of a file of `--file` or `--template` before content that `konor run` did not write is replaced. The
 * state directory has the fingerprints of its own content, and the copies.
 */
export class ForeignContent {
  readonly #warn: (message: string) => void
  /** By path. It also covers a state directory that is not writable. */
  readonly #own = new Map<string, readonly string[]>()

  constructor(warn: (message: string) => void) {
    this.#warn = warn
  }

  /** Call it before each write of the file. Throws `KONOR_RUN_FILE_FAILED` if a needed copy cannot be saved. */
  async saveBefore(file: RenderedFile): Promise<void> {
    const path = resolve(file.path)
    const next = fingerprintOf(Buffer.from(file.text))
    const stored = await readFingerprints(path)
    const own = [...new Set([next, ...(this.#own.get(path) ?? []), ...stored])].slice(0, FINGERPRINTS_MAX)
    try {
      const bytes = await readContent(file)
      if (bytes.length > 0 && !own.includes(fingerprintOf(bytes))) {
        const copy = await saveCopy(file, bytes, own.length === 1)
        this.#warn(`saved the local content of ${file.path} as ${copy}`)
      }
    } catch (thrown) {
      failureOf(file.path)(thrown)
    }
    this.#own.set(path, own)
    // A lost fingerprint costs only a needless copy.
    if (stored[0] !== next) await writeFingerprints(path, own).catch(() => undefined)
  }
}

async function readFingerprints(path: string): Promise<string[]> {
  try {
    return (await readFile(join(statePath('files', path), 'written'), 'utf8')).split('\n')
  } catch {
    return []
  }
}

async function writeFingerprints(path: string, fingerprints: readonly string[]): Promise<void> {
  await makeStateFolder(statePath('files', path))
  await writeFile(join(statePath('files', path), 'written'), fingerprints.join('\n'), { mode: PRIVATE_MODE })
}

/** A missing file, a pipe and a device have no content to lose. */
function readContent({ path, isGuarded = false }: RenderedFile): Promise<Buffer> {
  return withTarget(path, { isGuarded }, async target =>
    (await lstat(target)).isFile() ? readNoFollow(target) : Buffer.alloc(0),
  ).catch((cause: unknown) => (codeOf(cause) === 'ENOENT' ? Buffer.alloc(0) : Promise.reject(cause)))
}

/** Resolves with the path of the copy. Later edits never displace the original. */
async function saveCopy(file: RenderedFile, bytes: Buffer, isOriginal: boolean): Promise<string> {
  const name = basename(file.path)
  try {
    const folder = join(statePath('files', resolve(file.path)), isOriginal ? 'originals' : 'edits')
    const copies = await saveEdits(folder, new Map([[name, { kind: 'file', bytes, access: {} }]]))
    return copies.get(name) ?? folder
  } catch (thrown) {
    return saveBeside(file, bytes).catch(() => {
      throw new Error(`its content cannot be saved first: ${(thrown as Error).message}`, { cause: thrown })
    })
  }
}

/** In a container with a read-only root, the file's own volume may be the only writable one. */
function saveBeside({ path, isGuarded = false }: RenderedFile, bytes: Buffer): Promise<string> {
  return withTarget(path, { isGuarded }, async target => {
    const [folder, stem] = [dirname(target), `.${basename(target)}.konor-`]
    const name = existsSync(join(folder, `${stem}original`)) ? `${stem}edit` : `${stem}original`
    await writeCopy(join(folder, name), bytes, {}, PRIVATE_MODE)
    await syncFolder(folder)
    return join(dirname(walkPath(path).real), name)
  })
}

import { isUtf8 } from 'node:buffer'
import { existsSync } from 'node:fs'
import { chmod, cp, lstat, mkdir, readdir, readFile, rm, rmdir, stat, writeFile } from 'node:fs/promises'
import { basename, dirname, isAbsolute, join, relative } from 'node:path'
import { decodeCanonical } from '../../actors/domain/canonical/decode-cbor.ts'
import { digestOf, digestOfBytes } from '../../actors/domain/canonical/digest.ts'
import { encodeCanonical } from '../../actors/domain/canonical/encode-canonical.ts'
import { SCRIPT_PROGRAMS } from '../../actors/domain/engine-plan.ts'
import { OFFER_PARENT_DEPTH_MAX, type Task } from '../../runtime/network/links/runner-protocol.ts'
import { nodeDisk } from '../../runtime/lib/ports/node/node-disk.ts'
import { openPart, sealPart } from '../../runtime/lib/sealing/engine-state.ts'
import { defaultMode } from '../../runtime/lib/module-files/file-modes.ts'
import { readIfExists } from './engine-process.ts'
import { type Engine, EngineFailure } from './engine.ts'

/** Size limit of the kept files that are copied to central. When sealed, they fit `KEPT_LENGTH_MAX`. */
const KEPT_BYTES_MAX = 2 * 1024 * 1024
const KEPT_OVERHEAD_BYTES = 32
/** Downloads and caches. They stay on the runner, and central gets no copy. */
const CACHE_FOLDER = /^(\.terraform|\.git|\.?venv|node_modules|__pycache__)$/
const WINDOWS_SCRIPT = /^(\uFEFF#!|#![^\n]*\r\n)/

interface Layout {
  readonly lease: number
  /** The files from the offer. */
  readonly files: readonly string[]
}

type KeptFile = readonly [path: string, mode: number, bytes: Uint8Array]

/**
 * A deployment's working copy of its module. Like a Git checkout, a new layout replaces the offer's files and leaves
 * the files that earlier runs wrote.
 */
export class ModuleTree {
  readonly module: string
  /** A folder for engine files that are retained like those in the module folder. */
  readonly kept: string
  /** Identifies the code that `layOut` wrote. */
  version = ''
  /** The absolute paths of the offer's files that `layOut` wrote. */
  offered: readonly string[] = []
  readonly #top: string
  /** The manifest's folder. It is nested deeply enough that every `..` in a file path stays under `#top`. */
  readonly #root: string
  readonly #layoutFile: string
  readonly #task: Task
  readonly #engine: Engine

  constructor(workDir: string, task: Task, engine: Engine) {
    this.#top = join(workDir, 'files')
    this.#root = join(this.#top, '_/'.repeat(OFFER_PARENT_DEPTH_MAX))
    this.#layoutFile = join(workDir, 'layout.json')
    this.module = isAbsolute(task.module) ? this.#root : join(this.#root, task.module)
    this.kept = join(this.#top, 'konor-kept')
    this.#task = task
    this.#engine = engine
  }

  async layOut(): Promise<void> {
    const { lease, module, files, modes = {}, engine, offerDigest } = this.#task
    if (isAbsolute(module) && !existsSync(module))
      throw new EngineFailure([{ summary: `folder ${module} not found on this runner` }])
    const before = await this.#layout()
    if (before === undefined || this.#engine.retainsFile === undefined) await remove(this.#top)
    else await this.#removeUnkept(before)
    if (before?.lease !== lease) await this.#restoreKept()
    const local = isAbsolute(module) ? await fileStampsBelow(module) : []
    const names = [...local.map(([name]) => name), ...Object.keys(files)].map(name => join(this.#root, name))
    // Persist the list first, so that after a crash no offer file is mistaken for a kept file.
    const layout: Layout = { lease, files: names.map(file => relative(this.#top, file)) }
    await nodeDisk.writeFileAtomic(this.#layoutFile, Buffer.from(JSON.stringify(layout)), 0o600)
    for (const folder of [this.module, this.kept]) await mkdir(folder, { recursive: true })
    if (isAbsolute(module))
      await cp(module, this.module, { recursive: true, dereference: true, filter: isCopied })
    for (const [name, bytes] of Object.entries(files)) {
      const mode = Object.hasOwn(modes, name) ? Number.parseInt(modes[name] ?? '', 8) : defaultMode(bytes)
      await this.#write(join(this.#root, name), normalizeScript(bytes), mode)
    }
    const programs = engine === 'script' ? SCRIPT_PROGRAMS.map(name => join(this.module, name)) : []
    for (const file of programs.filter(one => existsSync(one))) await chmod(file, 0o755)
    this.offered = names
    this.version = digestOf([offerDigest ?? digestOfBytes(encodeCanonical(files)), module, local])
  }

  /** Seals the kept files for central, smallest first. Also returns the names of those that did not fit. */
  async sealKept(): Promise<{ readonly sealed: string; readonly leftOut: readonly string[] }> {
    const layout = await this.#layout()
    const paths = layout === undefined ? [] : await this.#written(layout, true)
    const sized = await Promise.all(
      paths.map(async path => ({ path, found: await lstat(join(this.#top, path)) })),
    )
    const copied: KeptFile[] = []
    const leftOut: string[] = []
    let budget = KEPT_BYTES_MAX
    for (const { path, found } of sized.toSorted((one, other) => one.found.size - other.found.size)) {
      budget -= found.size + Buffer.byteLength(path) + KEPT_OVERHEAD_BYTES
      if (budget < 0 || !found.isFile()) leftOut.push(relative(this.module, join(this.#top, path)))
      else copied.push([path, found.mode & 0o777, Uint8Array.from(await readFile(join(this.#top, path)))])
    }
    return {
      sealed: copied.length === 0 ? '' : sealPart(this.#task.stateKeys, 'kept', encodeCanonical(copied)),
      leftOut,
    }
  }

  async #layout(): Promise<Layout | undefined> {
    const bytes = await readIfExists(this.#layoutFile)
    return bytes && (JSON.parse(bytes.toString()) as Layout)
  }

  /** Returns the files that runs wrote, filtered by whether the engine keeps them. */
  async #written({ files }: Layout, isKept: boolean): Promise<readonly string[]> {
    const offered = new Set(files)
    const all = await filesBelow(this.#top)
    return all.filter(
      path => !offered.has(path) && (this.#engine.retainsFile?.(basename(path)) ?? false) === isKept,
    )
  }

  async #removeUnkept(layout: Layout): Promise<void> {
    for (const path of [...layout.files, ...(await this.#written(layout, false))]) {
      await remove(join(this.#top, path))
      let folder = dirname(path)
      while (folder !== '.' && (await isRemovedIfEmpty(join(this.#top, folder)))) folder = dirname(folder)
    }
  }

  async #restoreKept(): Promise<void> {
    const { kept, stateKeys } = this.#task
    if (kept === undefined) return
    const opened = openPart(stateKeys, 'kept', kept)
    if (opened === undefined)
      throw new EngineFailure([
        { summary: 'central no longer has the key that encrypted the retained files' },
      ])
    for (const [path, mode, bytes] of decodeCanonical(opened) as unknown as readonly KeptFile[])
      await this.#write(join(this.#top, join('/', path)), bytes, mode)
  }

  /** Sets modes explicitly, regardless of the agent's umask. The work directory's own mode excludes other users. */
  async #write(file: string, bytes: Uint8Array, mode: number): Promise<void> {
    const first = await mkdir(dirname(file), { recursive: true })
    for (let folder = dirname(file); first && folder.length >= first.length; folder = dirname(folder))
      await chmod(folder, 0o755)
    await remove(file)
    await writeFile(file, bytes)
    await chmod(file, mode)
  }
}

/** Removes the BOM and CRLF from a script saved on Windows, which would not start. Other files are unchanged. */
function normalizeScript(bytes: Uint8Array): Uint8Array {
  const all = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)
  if (!WINDOWS_SCRIPT.test(all.toString('utf8', 0, 512)) || !isUtf8(all) || all.includes(0)) return bytes
  return Buffer.from(
    all
      .toString()
      .replace(/^\uFEFF/, '')
      .replaceAll('\r\n', '\n'),
  )
}

async function filesBelow(top: string, folder = ''): Promise<readonly string[]> {
  const entries = existsSync(top) ? await readdir(join(top, folder), { withFileTypes: true }) : []
  const lists = entries.map(async entry => {
    const path = join(folder, entry.name)
    if (!entry.isDirectory()) return [path]
    return CACHE_FOLDER.test(entry.name) ? [] : filesBelow(top, path)
  })
  return (await Promise.all(lists)).flat().sort()
}

/** Returns the name, size and modification time of each file of a runner-local module. */
async function fileStampsBelow(
  top: string,
  folder = '',
): Promise<readonly (readonly [string, number, number])[]> {
  const names = (await readdir(join(top, folder))).filter(isCopied).sort()
  const lists = names.map(async name => {
    const found = await stat(join(top, folder, name))
    if (found.isDirectory()) return fileStampsBelow(top, join(folder, name))
    return [[join(folder, name), found.size, Math.floor(found.mtimeMs)] as const]
  })
  return (await Promise.all(lists)).flat()
}

function isCopied(path: string): boolean {
  return !/^\.(git|terraform)$/.test(basename(path))
}

function isRemovedIfEmpty(folder: string): Promise<boolean> {
  return rmdir(folder).then(
    () => true,
    () => false,
  )
}

function remove(path: string): Promise<void> {
  return rm(path, { recursive: true, force: true })
}

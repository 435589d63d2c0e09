// Changes a folder and its index as a unit. One record in the state directory describes the change, and its name is
// the phase:
//
//   planned.json   Hidden copies are being written. A full disk or a kill discards them.
//   ready.json     All copies are durable, and replace the files. After a kill, the next start finishes that.
//   index.json     The change is complete.
import { constants, existsSync } from 'node:fs'
import { mkdir, open, readFile, readlink, rename, rm, rmdir, symlink, unlink } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import { nodeClock } from '../../../runtime/lib/ports/node/node-clock.ts'
import type { FileAccess } from '../file-access.ts'
import { inBatches } from '../in-batches.ts'
import { isRunning } from '../process-tree.ts'
import { fingerprintOf, makeStateFolder, statePath } from '../run-state.ts'
import { thisWriter } from '../temporary-copies.ts'
import { codeOf, syncFolder, unlessMissing } from '../write-files.ts'
import { type FolderSpec, parentsOf } from './folder-spec.ts'
import {
  byFolder,
  inFolder,
  parentAccess,
  permitted,
  readTree,
  type Tree,
  writeContent,
  writePrivately,
} from './folder-tree.ts'
import { type FileRecord, type FolderChange, localEdits } from './plan-folder.ts'
import { saveEdits } from './saved-edits.ts'

/** A new folder inherits these mode bits. */
const FOLDER_BITS = 0o2755
const LOCK_POLL_MS = 50
const LOCK_TIMEOUT_MS = 60_000

export interface FolderIndex {
  readonly files: readonly FileRecord[]
  /** The folders that were created for entries. Each is removed with its last file. */
  readonly folders: readonly string[]
}

interface ChangeRecord extends FolderIndex {
  /** The files of one folder. Their copies are in `stage`, which is a parent if a file has the folder's place. */
  readonly writes: readonly {
    readonly folder: string
    readonly stage: string
    readonly names: readonly string[]
  }[]
  readonly removals: readonly string[]
  /** Parents come first. */
  readonly newFolders: readonly (readonly [name: string, access: FileAccess])[]
  readonly oldFolders: readonly string[]
}

type Phase = 'planned' | 'ready' | 'index'

export class FolderStore {
  readonly #root: string
  readonly #state: string
  readonly #warn: (message: string) => void

  constructor({ group, prefix, path }: FolderSpec, warn: (message: string) => void = () => {}) {
    this.#warn = warn
    this.#root = path
    this.#state = statePath('folders', [group, prefix, path])
  }

  /** The folder with the files that entries have replaced. */
  get originals(): string {
    return join(this.#state, 'originals')
  }

  async readIndex(): Promise<FolderIndex> {
    return (await this.#read('index')) ?? { files: [], folders: [] }
  }

  /** Ends an interrupted change, and runs `act`. Other instances of the program wait in the meantime. */
  async exclusively<Result>(act: () => Promise<Result>): Promise<Result> {
    await makeStateFolder(this.originals)
    const lock = join(this.#state, 'lock')
    await acquire(lock)
    try {
      const [planned, ready] = [await this.#read('planned'), await this.#read('ready')]
      if (planned !== undefined) await this.#discard(planned)
      if (ready !== undefined) await this.#resume(ready)
      return await act()
    } finally {
      await rm(lock, { force: true })
    }
  }

  /** `tree` must contain every path that the change touches. */
  async commit(change: FolderChange, tree: Tree, index: FolderIndex): Promise<void> {
    const { contents, originals, files } = change
    if (contents.size === 0 && textWithoutHashes(files) === textWithoutHashes(index.files))
      return this.#updateHashes(index, files)
    await this.#saveEdits([...contents.keys()], tree, [...index.files, ...files])
    await inBatches([...originals], ([name, bytes]) => writePrivately(join(this.originals, name), bytes))
    if (originals.size > 0) await syncFolder(this.originals)
    const record = recordOf(change, tree, index)
    try {
      await this.#write('planned', record)
      for (const [name, access] of record.newFolders)
        if (stageOf(tree, name) === name) await this.#makeFolder(name, access)
      for (const { stage, names } of record.writes)
        await inFolder(this.#root, stage, async held => {
          await inBatches(names, name => writeContent(this.#copyIn(held, name), contents.get(name)))
          await syncFolder(held)
        })
      await rename(this.#pathOf('planned'), this.#pathOf('ready'))
    } catch (thrown) {
      // The original error is the one to report, and the next change discards what is left.
      await this.#discard(record).catch(() => undefined)
      throw thrown
    }
    await this.#finish(record)
  }

  /** A missing hash costs only a needless copy, so a full disk must not fail a revision that changes no file. */
  async #updateHashes(index: FolderIndex, files: readonly FileRecord[]): Promise<void> {
    if (files.every((file, at) => file.hash === index.files[at]?.hash)) return
    await this.#write('index', { folders: index.folders, files }).catch((thrown: unknown) =>
      this.#warn((thrown as Error).message),
    )
  }

  /** The files may have been edited since the kill. */
  async #resume(record: ChangeRecord): Promise<void> {
    const names = [...record.removals, ...record.writes.flatMap(write => write.names)]
    const { files } = await this.readIndex()
    await this.#saveEdits(names, await readTree(this.#root, names), [...files, ...record.files])
    await this.#finish(record)
  }

  async #saveEdits(names: readonly string[], tree: Tree, files: readonly FileRecord[]): Promise<void> {
    const edits = localEdits(names, tree, files)
    if (edits.size === 0) return
    for (const [name, copy] of await saveEdits(join(this.#state, 'edits'), edits))
      this.#warn(`saved the local content of ${join(this.#root, name)} as ${copy}`)
  }

  async #finish(record: ChangeRecord): Promise<void> {
    try {
      await syncFolder(this.#state)
      await this.#install(record)
    } catch (thrown) {
      // One file that cannot be replaced must not block later changes. Files of both revisions now count as managed.
      const before = await this.readIndex()
      const files = [...before.files, ...record.files.filter(file => !file.isRemoved)]
      await this.#write('index', { files, folders: [...before.folders, ...record.folders] })
      await rename(this.#pathOf('ready'), this.#pathOf('planned'))
      await this.#discard(record)
      throw thrown
    }
    await rename(this.#pathOf('ready'), this.#pathOf('index'))
    await syncFolder(this.#state)
  }

  /** Every step can be repeated. */
  async #install({ removals, oldFolders, newFolders, writes }: ChangeRecord): Promise<void> {
    for (const [folder, names] of byFolder(removals))
      await inFolder(this.#root, folder, async held => {
        await inBatches(names, name => unlink(join(held, basename(name))).catch(ignoring('ENOENT', 'EISDIR')))
        await syncFolder(held)
      }).catch(ignoring('ENOENT', 'ENOTDIR'))
    await this.#removeEmpty(oldFolders)
    for (const [name, access] of newFolders) await this.#makeFolder(name, access)
    for (const { folder, stage, names } of writes)
      await inFolder(this.#root, stage, from =>
        inFolder(this.#root, folder, async to => {
          await inBatches(names, name =>
            unlessMissing(rename(this.#copyIn(from, name), join(to, basename(name)))),
          )
          await syncFolder(to)
        }),
      )
  }

  async #discard({ writes, newFolders }: ChangeRecord): Promise<void> {
    for (const { stage, names } of writes)
      await inFolder(this.#root, stage, held =>
        inBatches(names, name => rm(this.#copyIn(held, name), { force: true })),
      ).catch(ignoring('ENOENT', 'ENOTDIR'))
    await this.#removeEmpty(newFolders.map(([name]) => name))
    await rm(this.#pathOf('planned'), { force: true })
  }

  /** A folder that cannot be removed, usually because it has other files, does no harm. */
  async #removeEmpty(folders: readonly string[]): Promise<void> {
    for (const name of folders.toSorted().toReversed())
      await inFolder(this.#root, dirname(name), held => rmdir(join(held, basename(name)))).catch(
        () => undefined,
      )
  }

  #makeFolder(name: string, { mode = 0, uid = -1, gid = -1 }: FileAccess): Promise<void> {
    return inFolder(this.#root, dirname(name), async held => {
      const path = join(held, basename(name))
      await mkdir(path, 0o700).catch(ignoring('EEXIST'))
      const folder = await open(path, constants.O_RDONLY | constants.O_DIRECTORY | constants.O_NOFOLLOW)
      try {
        await folder.chown(uid, gid)
        await folder.chmod((mode & FOLDER_BITS) | 0o700)
      } finally {
        await folder.close()
      }
      await syncFolder(held)
    })
  }

  /** The name is hidden, so that a pattern such as `sites-enabled/*` skips it. */
  #copyIn(folder: string, name: string): string {
    return join(folder, `.${fingerprintOf([basename(this.#state), name])}.konor-new`)
  }

  #pathOf(phase: Phase): string {
    return join(this.#state, `${phase}.json`)
  }

  async #read(phase: Phase): Promise<ChangeRecord | undefined> {
    const path = this.#pathOf(phase)
    if (!existsSync(path)) return undefined
    const text = await readFile(path, 'utf8')
    try {
      return JSON.parse(text) as ChangeRecord
    } catch {
      throw new Error(`${path} is corrupt: delete it to adopt the folder again`)
    }
  }

  async #write(phase: Phase, record: FolderIndex): Promise<void> {
    await writePrivately(this.#pathOf(phase), Buffer.from(JSON.stringify(record)))
    await syncFolder(this.#state)
  }
}

function recordOf({ contents, files }: FolderChange, tree: Tree, index: FolderIndex): ChangeRecord {
  const written = [...contents.keys()].filter(name => contents.get(name) !== undefined)
  const missing = [...new Set(written.flatMap(parentsOf))].filter(name => tree.get(name)?.kind !== 'folder')
  const needed = new Set(
    [...written, ...files.flatMap(file => (file.isRemoved ? [] : file.name))].flatMap(parentsOf),
  )
  return {
    files,
    folders: [...new Set([...index.folders, ...missing])].filter(name => needed.has(name)),
    writes: [...byFolder(written)].map(([folder, names]) => ({
      folder,
      stage: stageOf(tree, folder),
      names,
    })),
    removals: [...contents.keys()].filter(name => contents.get(name) === undefined),
    newFolders: missing.map(name => [name, permitted(parentAccess(tree, name))]),
    oldFolders: index.folders.filter(name => !needed.has(name) && tree.get(name)?.kind === 'folder'),
  }
}

function textWithoutHashes(files: readonly FileRecord[]): string {
  return JSON.stringify(files.map(file => ({ ...file, hash: undefined })))
}

function stageOf(tree: Tree, folder: string): string {
  const file = [...parentsOf(folder), folder].find(name => (tree.get(name)?.kind ?? 'folder') !== 'folder')
  return file === undefined ? folder : dirname(file)
}

/** The lock is a link to its holder's PID and start time. A short link needs no free disk block. */
async function acquire(lock: string): Promise<void> {
  for (let waitedMs = 0; waitedMs < LOCK_TIMEOUT_MS; waitedMs += LOCK_POLL_MS) {
    if (await symlink(thisWriter(), lock).then(() => true, ignoring('EEXIST'))) return
    const [pid, began] = (await unlessMissing(readlink(lock)))?.split('-') ?? []
    if (pid !== undefined && !isRunning(Number(pid), began)) await rm(lock, { force: true })
    await new Promise<void>(resolve => nodeClock.startTimer(LOCK_POLL_MS, resolve))
  }
  throw new Error(`another konor run has held ${lock} for ${LOCK_TIMEOUT_MS / 1_000} s`)
}

function ignoring(...codes: readonly string[]): (cause: unknown) => undefined {
  return cause => {
    if (!codes.includes(codeOf(cause))) throw cause
    return undefined
  }
}

import { existsSync, statSync } from 'node:fs'
import { dirname } from 'node:path'
import { type FolderRevision, ManagedFolder } from './folders/managed-folder.ts'
import { ForeignContent } from './foreign-content.ts'
import { anyFileDiffers } from './rendered-files.ts'
import type { FileSpec } from './run-command-options.ts'
import { rememberFiles, type RenderedFile, writeFiles } from './write-files.ts'

type Restore = () => Promise<void>

export interface ReplacedFiles {
  /** Whether any content changed. */
  readonly hasChanged: boolean
  /** Restores the previous content, mode and owner, and removes files that were new. Throws if it cannot. */
  readonly restore: Restore
}

interface ManagedFilesOptions {
  readonly files: readonly FileSpec[]
  readonly hasCommand: boolean
  /** The mode of a new file outside the folders. */
  readonly newFileMode?: number
  readonly warn: (message: string) => void
}

/** Writes the files, templates and folders of one service. A failed write throws `KONOR_RUN_FILE_FAILED`. */
export class ManagedFiles {
  readonly #options: ManagedFilesOptions
  readonly #folders: readonly ManagedFolder[]
  readonly #foreign: ForeignContent

  constructor(options: ManagedFilesOptions) {
    this.#options = options
    this.#foreign = new ForeignContent(options.warn)
    this.#folders = options.files.flatMap(spec =>
      'prefix' in spec ? new ManagedFolder(spec, options.warn) : [],
    )
  }

  get hasFolder(): boolean {
    return this.#folders.length > 0
  }

  /** Whether the disk has these files, and none of a removed entry. */
  async areWritten(files: readonly RenderedFile[]): Promise<boolean> {
    for (const folder of this.#folders) if (!(await folder.manages(files))) return false
    return !(await anyFileDiffers(files))
  }

  /** Replaces all files or none. A write can fail halfway, so `runRestore` receives the restore after a failure. */
  async replace(
    next: FolderRevision,
    runRestore: (restore: Restore) => Promise<void>,
  ): Promise<ReplacedFiles> {
    const restores = [await rememberFiles(singleFiles(next.files))]
    const restore = async (): Promise<void> => {
      const failures: unknown[] = []
      for (const one of restores) await one().catch((thrown: unknown) => failures.push(thrown))
      if (failures.length > 0) throw failures[0]
    }
    try {
      return { hasChanged: await this.write(next, one => restores.push(one)), restore }
    } catch (thrown) {
      await runRestore(restore)
      throw thrown
    }
  }

  /** Resolves with whether any content changed. */
  async write(next: FolderRevision, onRestore?: (restore: Restore) => void): Promise<boolean> {
    const changes: boolean[] = []
    for (const folder of this.#folders) changes.push(await folder.write(next, onRestore))
    const files = singleFiles(next.files)
    const created = files.filter(({ path }) => !existsSync(path))
    for (const file of files) await this.#foreign.saveBefore(file)
    changes.push(await writeFiles(files, this.#options.newFileMode))
    for (const file of created) this.#warnIfUnreadable(file)
    return changes.includes(true)
  }

  /** A check that runs as root passes, while the daemon ignores its reloads and fails at its next start. */
  #warnIfUnreadable({ path, access = {} }: RenderedFile): void {
    const { hasCommand, warn } = this.#options
    if (process.geteuid?.() !== 0 || Object.keys(access).length > 0) return
    if (hasCommand && statSync(dirname(path)).uid === 0) return
    warn(
      `created ${path} for root only: if the program runs as another user, set --file-owner or --file-mode`,
    )
  }
}

/** Returns the files of `--file` and `--template`. */
export function singleFiles(files: readonly RenderedFile[]): RenderedFile[] {
  return files.filter(file => file.member === undefined)
}

import { basename, dirname, join } from 'node:path'
import type { Disk } from './disk.ts'

const TEMPORARY_SUFFIX = '.tmp'

/** Implements `Disk` using only the guarantees of a `FileSystem`. */
export function createDisk(files: FileSystem): Disk {
  /** Temporary files of in-flight writes. Any other file with the suffix was left by a crashed process. */
  const inFlight = new Set<string>()
  let temporaries = 0

  const disk: Disk = {
    async ensureDir(path, mode) {
      const first = await files.makeDir(path, mode)
      await files.changeMode(path, mode)
      // A process that crashed between a rename and its sync may have left an entry that is not yet durable.
      if (first === undefined) return files.syncDir(path)
      // Each new directory is durable only once its parent is synced.
      for (let made = path; made.length >= first.length; made = dirname(made))
        await files.syncDir(dirname(made))
    },

    async readFile(path, sizeBytesMax) {
      const file = await files.open(path, 'read')
      if (file === undefined) return undefined
      try {
        const size = await file.size()
        if (size > sizeBytesMax)
          throw new RangeError(`${basename(path)} has ${size} bytes, more than ${sizeBytesMax}`)
        return await file.read()
      } finally {
        await file.close()
      }
    },

    async writeFileAtomic(path, bytes, mode) {
      const temporary = `${path}.${temporaries++}${TEMPORARY_SUFFIX}`
      inFlight.add(temporary)
      try {
        const file = await files.create(temporary, mode)
        try {
          await file.write(bytes)
          await file.sync()
        } finally {
          await file.close()
        }
        await files.rename(temporary, path)
      } catch (error) {
        await files.remove(temporary)
        throw error
      } finally {
        inFlight.delete(temporary)
      }
      await files.syncDir(dirname(path))
    },

    async overwriteFile(path, bytes, mode) {
      if ((await files.writeThrough?.(path, bytes)) === true) return
      const file = await files.open(path, 'update')
      if (file === undefined) return disk.writeFileAtomic(path, bytes, mode)
      try {
        await file.write(bytes)
        await file.sync()
      } finally {
        await file.close()
      }
    },

    remove: path => files.remove(path),

    async list(path) {
      const names = (await files.list(path)) ?? []
      const left = names.map(name => join(path, name)).filter(file => file.endsWith(TEMPORARY_SUFFIX))
      // Leftovers of interrupted writes are safe to delete, because only one process uses a data directory.
      await Promise.all(left.filter(file => !inFlight.has(file)).map(file => files.remove(file)))
      return names.filter(name => !name.endsWith(TEMPORARY_SUFFIX)).toSorted()
    },

    mode: path => files.mode(path),
  }
  return disk
}

/** An open file. Writes are not durable until `sync`. */
export interface OpenFile {
  size(): Promise<number>
  /** Reads the whole file. */
  read(): Promise<Uint8Array>
  /** Writes at offset 0. Later bytes are unchanged. */
  write(bytes: Uint8Array): Promise<void>
  /** Makes the content durable. A new directory entry also needs `syncDir`. */
  sync(): Promise<void>
  close(): Promise<void>
}

/**
 * A file system with realistic guarantees: writes stay in a cache until synced, and a directory entry is durable only
 * after its directory is synced. `Disk` is built on it, so the simulator can inject data loss and corruption beneath
 * the production logic.
 */
export interface FileSystem {
  /** Creates the directory and its parents with `mode`. Returns the outermost directory that it created. */
  makeDir(path: string, mode: number): Promise<string | undefined>
  changeMode(path: string, mode: number): Promise<void>
  /** `open` returns `undefined` if the file does not exist. `create` truncates an existing file. */
  open(path: string, how: 'read' | 'update'): Promise<OpenFile | undefined>
  create(path: string, mode: number): Promise<OpenFile>
  /** Optional fast path that combines `open`, `write`, `sync` and `close`. Returns false if the file does not exist. */
  writeThrough?(path: string, bytes: Uint8Array): Promise<boolean>
  /** Atomically replaces `to`. */
  rename(from: string, to: string): Promise<void>
  /** Succeeds if the file does not exist. */
  remove(path: string): Promise<void>
  /** Returns the entries of a directory in any order, or `undefined` if it does not exist. */
  list(path: string): Promise<readonly string[] | undefined>
  /** Returns the permission bits, or `undefined` if the file does not exist. */
  mode(path: string): Promise<number | undefined>
  syncDir(path: string): Promise<void>
}

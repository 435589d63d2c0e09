import { type FileHandle, chmod, mkdir, open, readdir, rename, rm, stat } from 'node:fs/promises'
import { closeSync, constants, openSync, statfsSync, write } from 'node:fs'
import { promisify } from 'node:util'
import { createDisk, type FileSystem, type OpenFile } from '../disk-on-files.ts'

/** The operating system's file system. */
const nodeFileSystem: FileSystem = {
  makeDir: (path, mode) => mkdir(path, { recursive: true, mode }),
  changeMode: (path, mode) => chmod(path, mode),
  async open(path, how) {
    const handle = await orUndefined(open(path, how === 'read' ? 'r' : 'r+'))
    return handle && openFile(handle)
  },
  create: async (path, mode) => openFile(await open(path, 'w', mode)),
  // Elsewhere O_DSYNC promises less than a sync does: on macOS it leaves the data in the cache of the drive.
  ...(process.platform === 'linux' && { writeThrough }),
  rename,
  remove: path => rm(path, { force: true }),
  list: path => orUndefined(readdir(path)),
  async mode(path) {
    const found = await orUndefined(stat(path))
    return found === undefined ? undefined : found.mode & 0o777
  },
  async syncDir(path) {
    const directory = await open(path, 'r')
    try {
      await directory.sync()
    } finally {
      await directory.close()
    }
  },
}

const writeAt = promisify(write)

/**
 * One trip to the thread pool where open, write, sync and close are four, and a trip costs more than a fast disk does.
 * Opening and closing a file that is in use wait for no disk.
 */
async function writeThrough(path: string, bytes: Uint8Array): Promise<boolean> {
  const descriptor = await orUndefined((async () => openSync(path, constants.O_WRONLY | constants.O_DSYNC))())
  if (descriptor === undefined) return false
  try {
    for (let at = 0; at < bytes.length;)
      at += (await writeAt(descriptor, bytes, at, bytes.length - at, at)).bytesWritten
  } finally {
    closeSync(descriptor)
  }
  return true
}

function openFile(handle: FileHandle): OpenFile {
  return {
    size: async () => (await handle.stat()).size,
    read: () => handle.readFile(),
    async write(bytes) {
      for (let at = 0; at < bytes.length;)
        at += (await handle.write(bytes, at, bytes.length - at, at)).bytesWritten
    },
    // The data, and of the rest what reading it back needs: its size, when it grew.
    sync: () => handle.datasync(),
    close: () => handle.close(),
  }
}

async function orUndefined<T>(pending: Promise<T>): Promise<T | undefined> {
  try {
    return await pending
  } catch (error) {
    if (error instanceof Error && 'code' in error && error.code === 'ENOENT') return undefined
    throw error
  }
}

/** The operating system's file system. */
export const nodeDisk = createDisk(nodeFileSystem)

export interface DiskSpace {
  /** What a user other than root may still write. A quota may end sooner. */
  readonly freeBytes: number
  readonly sizeBytes: number
}

/** Of the file system that holds a directory; undefined where the system does not tell. */
export function diskSpace(directory: string): DiskSpace | undefined {
  try {
    const { bavail, blocks, bsize } = statfsSync(directory)
    // Some network and virtual file systems answer with zeros.
    return blocks === 0 ? undefined : { freeBytes: bavail * bsize, sizeBytes: blocks * bsize }
  } catch {
    return undefined
  }
}

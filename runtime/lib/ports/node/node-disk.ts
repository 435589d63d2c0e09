import { type FileHandle, chmod, mkdir, open, readdir, rename, rm, stat } from 'node:fs/promises'
import { closeSync, constants, openSync, statfsSync, write } from 'node:fs'
import { promisify } from 'node:util'
import { closeAfter } from '../../io/close-after.ts'
import { createDisk, type FileSystem, type OpenFile } from '../disk-on-files.ts'
import { unlessMissing } from '../../io/system-error.ts'

const nodeFileSystem: FileSystem = {
  makeDir: (path, mode) => mkdir(path, { recursive: true, mode }),
  changeMode: (path, mode) => chmod(path, mode),
  async open(path, how) {
    const handle = await unlessMissing(open(path, how === 'read' ? 'r' : 'r+'))
    return handle && openFile(handle)
  },
  create: async (path, mode) => openFile(await open(path, 'w', mode)),
  // On other platforms, O_DSYNC is weaker than a sync. On macOS, it leaves the data in the drive's cache.
  ...(process.platform === 'linux' && { writeThrough }),
  rename,
  remove: path => rm(path, { force: true }),
  list: path => unlessMissing(readdir(path)),
  async mode(path) {
    const found = await unlessMissing(stat(path))
    return found === undefined ? undefined : found.mode & 0o777
  },
  syncDir: async path => closeAfter(await open(path, 'r'), directory => directory.sync()),
}

const writeAt = promisify(write)

/**
 * Uses one thread pool round trip instead of four (open, write, sync, close), because a round trip costs more than a
 * fast disk. Opening and closing a file that is in use do not block on the disk.
 */
async function writeThrough(path: string, bytes: Uint8Array): Promise<boolean> {
  const descriptor = await unlessMissing(
    (async () => openSync(path, constants.O_WRONLY | constants.O_DSYNC))(),
  )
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
    // Syncs the data and only the metadata needed to read it, such as a larger size.
    sync: () => handle.datasync(),
    close: () => handle.close(),
  }
}

/** The `Disk` on the operating system's file system. */
export const nodeDisk = createDisk(nodeFileSystem)

export interface DiskSpace {
  /** Bytes available to a non-root user. A quota may be lower. */
  readonly freeBytes: number
  readonly sizeBytes: number
}

/** Returns the size and free space of the file system that holds a directory, or `undefined` if unavailable. */
export function diskSpace(directory: string): DiskSpace | undefined {
  try {
    const { bavail, blocks, bsize } = statfsSync(directory)
    // Some network and virtual file systems report zeros.
    return blocks === 0 ? undefined : { freeBytes: bavail * bsize, sizeBytes: blocks * bsize }
  } catch {
    return undefined
  }
}

import { statfsSync } from 'node:fs'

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

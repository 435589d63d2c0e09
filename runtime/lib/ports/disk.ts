/**
 * A minimal file system interface with explicit durability, so that a simulated disk can lose unsynced data. Paths are
 * absolute. Every failure except a missing file throws the operating system's error (`ENOSPC`, `EACCES`, `EIO`).
 */
export interface Disk {
  /**
   * Creates the directory and its parents if missing, and sets `mode` on the directory. On resolution, the directory
   * and all of its current entries are durable, including those from other processes.
   */
  ensureDir(path: string, mode: number): Promise<void>
  /** Reads a whole file, or returns `undefined` if it does not exist. Throws if it is larger than `sizeBytesMax`. */
  readFile(path: string, sizeBytesMax: number): Promise<Uint8Array | undefined>
  /**
   * Atomically replaces a file: write a temporary file, fsync, rename, fsync the directory. On resolution, the new
   * content survives a power failure. After an error or a crash, either the old or the new file is intact.
   */
  writeFileAtomic(path: string, bytes: Uint8Array, mode: number): Promise<void>
  /**
   * Overwrites the start of a file in place and syncs the data, which is much cheaper than replacing it. Later bytes
   * are unchanged. Not atomic: a crash may leave a torn write. Creates a missing file with `writeFileAtomic`.
   */
  overwriteFile(path: string, bytes: Uint8Array, mode: number): Promise<void>
  /** Removes a file if it exists. Not synced, so the file may reappear after a crash. */
  remove(path: string): Promise<void>
  /**
   * Returns the sorted entries of a directory, without temporary files from an interrupted `writeFileAtomic`. A
   * missing directory is empty.
   */
  list(path: string): Promise<readonly string[]>
  /** Returns a file's permission bits, or `undefined` if it does not exist. */
  mode(path: string): Promise<number | undefined>
}

import type * as Fs from 'node:fs'
import { createRequire } from 'node:module'
import type * as Path from 'node:path'
import type * as Url from 'node:url'
import type * as Vm from 'node:vm'
import type * as Zlib from 'node:zlib'

// An `import` of a Node built-in module loads all of its exports, including unused ones.
const require = createRequire(import.meta.url)
const { closeSync, constants, fstatSync, openSync, readFileSync, statSync, writeFileSync } =
  require('node:fs') as typeof Fs
const path = require('node:path') as typeof Path
const { fileURLToPath } = require('node:url') as typeof Url
const { Script } = require('node:vm') as typeof Vm
const { crc32 } = require('node:zlib') as typeof Zlib

/** A long-running program has finished starting by this time. */
const STARTED_AFTER_MS = 3_000
const CHECKSUM_BYTES = 4
const OTHERS_WRITE = 0o022
/** These runs compile too little code to produce a useful cache. */
const INFO_ARGUMENTS = new Set(['help', '-h', '--help', '-V', '--version'])

/** The value that a bundle evaluates to. `.ci/bundle-programs.mjs` writes bundles in ASCII. */
type Bundle = (require: NodeJS.Require, bundleUrl: string) => Promise<void>

/**
 * Runs a bundle with the V8 code cache of an earlier run, because compilation takes a third of the startup time.
 *
 * The cache is stored next to the bundle, so only a user who can change the program can change it.
 * `NODE_COMPILE_CACHE` overrides the folder if no other user can write there. There is one file per `use` and Node
 * version. A missing, corrupt or stale file is ignored, and rewritten if permitted.
 */
export function runBundle(url: URL, use: string): Promise<void> {
  const filename = fileURLToPath(url)
  const source = readFileSync(filename)
  const named = namedFolder()
  const cacheFile = path.join(
    named ?? path.dirname(filename),
    `${path.basename(filename)}.${use}-${process.version}-${process.arch}.cache`,
  )
  const cachedData = readCache(cacheFile, source, named !== undefined)
  const script = new Script(source.toString('latin1'), { filename, cachedData })
  const isCached = cachedData !== undefined && script.cachedDataRejected !== true
  if (!isCached && !process.argv.some(word => INFO_ARGUMENTS.has(word)))
    afterStart(() => writeCache(cacheFile, source, script))
  return (script.runInThisContext() as Bundle)(createRequire(url), url.href)
}

/** The variable is inherited, even through `sudo -E`. Code from another user's folder would run with our privileges. */
function namedFolder(): string | undefined {
  const folder = process.env['NODE_COMPILE_CACHE']
  try {
    return folder && isWritableOnlyByUs(statSync(folder)) ? folder : undefined
  } catch {
    // The folder is missing or inaccessible.
    return undefined
  }
}

/** Windows has no POSIX owners or modes. */
function isWritableOnlyByUs({ uid, mode }: Fs.Stats): boolean {
  return process.geteuid === undefined || (uid === process.geteuid() && (mode & OTHERS_WRITE) === 0)
}

/** Calls `callback` once: after the process has run for a while, or at an earlier successful exit. */
function afterStart(callback: () => void): void {
  const onExit = (code: number): void => {
    if (code === 0) callback()
  }
  process.once('exit', onExit)
  setTimeout(() => {
    process.off('exit', onExit)
    callback()
  }, STARTED_AFTER_MS).unref()
}

function readCache(file: string, source: Buffer, mustBeOurs: boolean): Buffer | undefined {
  try {
    const descriptor = openSync(file, 'r')
    try {
      // Check the file too, because another user may own a parent folder and replace its contents.
      if (mustBeOurs && !isWritableOnlyByUs(fstatSync(descriptor))) return undefined
      const stored = readFileSync(descriptor)
      const code = stored.subarray(CHECKSUM_BYTES)
      return stored.readUInt32BE() === checksumOf(source, code) ? code : undefined
    } finally {
      closeSync(descriptor)
    }
  } catch {
    // The cache is missing, empty or unreadable, so V8 compiles the source.
    return undefined
  }
}

/** The write is neither atomic nor synced. The checksum detects partial and concurrent writes. */
function writeCache(file: string, source: Buffer, script: Vm.Script): void {
  try {
    // Open the file first, so that a read-only installation does not build a cache that it cannot store.
    const { O_WRONLY, O_CREAT, O_TRUNC, O_NOFOLLOW } = constants
    const descriptor = openSync(file, O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW, 0o644)
    try {
      const code = script.createCachedData()
      const checksum = Buffer.alloc(CHECKSUM_BYTES)
      checksum.writeUInt32BE(checksumOf(source, code))
      writeFileSync(descriptor, Buffer.concat([checksum, code]))
    } finally {
      closeSync(descriptor)
    }
  } catch {
    // The disk is read-only or full. The next start only has to compile again.
  }
}

/** V8 checks its version and flags, but only the length of the source, and it crashes on a corrupt cache. */
function checksumOf(source: Buffer, code: Buffer): number {
  return crc32(code, crc32(source))
}

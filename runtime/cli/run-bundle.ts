import type * as Fs from 'node:fs'
import { createRequire } from 'node:module'
import type * as Path from 'node:path'
import type * as Url from 'node:url'
import type * as Vm from 'node:vm'
import type * as Zlib from 'node:zlib'

// An `import` of one of Node's modules loads all that the module offers, also the parts that nobody uses.
const require = createRequire(import.meta.url)
const { closeSync, constants, fstatSync, openSync, readFileSync, statSync, writeFileSync } =
  require('node:fs') as typeof Fs
const path = require('node:path') as Path.PlatformPath
const { fileURLToPath } = require('node:url') as typeof Url
const { Script } = require('node:vm') as typeof Vm
// Node 22 has it from 22.2 on.
const { crc32 } = require('node:zlib') as Partial<typeof Zlib>

/** A program that runs on has done its start by then. */
const STARTED_AFTER_MS = 3_000
const CHECKSUM_BYTES = 4
const OTHERS_WRITE = 0o022
/** These runs compile too little of what later ones need. */
const ONLY_TELLING = new Set(['help', '-h', '--help', '-V', '--version'])

/** What the text of a bundle evaluates to; `.ci/bundle-programs.mjs` writes it, in ASCII. */
type Bundle = (require: NodeJS.Require, bundleUrl: string) => Promise<void>

/**
 * Runs a bundle, with the code that V8 compiled for it in an earlier run: compiling is a third of a start. That code is
 * kept beside the bundle, so only a user who may change the program can change it; or where Node's own variable
 * `NODE_COMPILE_CACHE` says, if no other user can write there. There is one file for each `use` and version of Node. A
 * file that is missing, damaged or stale is not used, and is written anew where that is allowed.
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
  if (!isCached && !process.argv.some(word => ONLY_TELLING.has(word)))
    afterStart(() => writeCache(cacheFile, source, script))
  return (script.runInThisContext() as Bundle)(createRequire(url), url.href)
}

/** The variable is inherited, also through `sudo -E`: code from a folder of another user would run with our rights. */
function namedFolder(): string | undefined {
  const folder = process.env['NODE_COMPILE_CACHE']
  try {
    return folder && isOursAlone(statSync(folder)) ? folder : undefined
  } catch {
    // Absent, or not ours to look at.
    return undefined
  }
}

/** Windows has neither such owners nor such modes. */
function isOursAlone({ uid, mode }: Fs.Stats): boolean {
  return process.geteuid === undefined || (uid === process.geteuid() && (mode & OTHERS_WRITE) === 0)
}

/** Calls back once: when the process has run for a while, or ends well before that. */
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
      // The file itself too: a folder above it may belong to another user, who can swap what is below.
      if (mustBeOurs && !isOursAlone(fstatSync(descriptor))) return undefined
      const stored = readFileSync(descriptor)
      const code = stored.subarray(CHECKSUM_BYTES)
      return stored.readUInt32BE() === checksumOf(source, code) ? code : undefined
    } finally {
      closeSync(descriptor)
    }
  } catch {
    // Absent, empty or not ours to read: V8 compiles the source.
    return undefined
  }
}

/** Neither atomic nor synced: the checksum tells a file that is half written, or written by two processes at once. */
function writeCache(file: string, source: Buffer, script: Vm.Script): void {
  try {
    // Opened first, so that a read-only install does not pay for code that it cannot keep.
    const { O_WRONLY, O_CREAT, O_TRUNC, O_NOFOLLOW } = constants
    const descriptor = openSync(file, O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW, 0o644)
    try {
      const code = script.createCachedData()
      const checksum = Buffer.alloc(CHECKSUM_BYTES)
      checksum.writeUInt32BE(checksumOf(source, code) ?? 0)
      writeFileSync(descriptor, Buffer.concat([checksum, code]))
    } finally {
      closeSync(descriptor)
    }
  } catch {
    // Read-only or full: the next start compiles again, which is slower and nothing else.
  }
}

/** V8 checks its own version and flags, but of the source only the length, and it crashes on damaged code. */
function checksumOf(source: Buffer, code: Buffer): number | undefined {
  return crc32?.(code, crc32(source))
}

// In the single file this takes the place of sodium-native's loader. The system loads a library only from a file: so it is
// written to a private folder, loaded, and removed. The unit's cache folder comes first, since /tmp may be `noexec`.
const { mkdtempSync, rmSync, statSync, writeFileSync } = require('node:fs')
const { tmpdir } = require('node:os')
const { join, resolve } = require('node:path')
const { getRawAsset } = require('node:sea')
const { parseArgs } = require('node:util')

function loadIn(parent) {
  const folder = mkdtempSync(join(parent, 'konor-sodium-'))
  try {
    const [file, library] = [join(folder, 'sodium.node'), { exports: {} }]
    writeFileSync(file, new Uint8Array(getRawAsset('sodium')))
    process.dlopen(library, file)
    return library.exports
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
}

/** Another user who can write the folder could swap the library before it is loaded. */
function cacheFolder() {
  try {
    const { uid, mode } = statSync(process.env.NODE_COMPILE_CACHE)
    return uid === process.geteuid() && (mode & 0o022) === 0 ? process.env.NODE_COMPILE_CACHE : undefined
  } catch {
    // Not named, or not there.
    return undefined
  }
}

/** An image without /tmp has no other folder to write to. */
function dataFolder() {
  const { data } = parseArgs({ options: { data: { type: 'string' } }, strict: false }).values
  return typeof data === 'string' ? resolve(data) : process.env.KONOR_DATA
}

function load() {
  const failures = []
  for (const parent of [cacheFolder(), tmpdir(), dataFolder()].filter(Boolean))
    try {
      return loadIn(parent)
    } catch (error) {
      // No other folder helps if the system's libraries are too old.
      if (/version .* not found/.test(error.message)) throw error
      failures.push(error.message)
    }
  throw new Error(
    `libsodium needs a folder to be written to and run from; name one in TMPDIR (${failures.join('; ')})`,
  )
}

module.exports = load()

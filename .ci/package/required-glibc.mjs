// Checks that the binaries work on each host that the executables' entry point accepts.
import { lstatSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { HOST_GLIBC } from './choose-libraries.mjs'
import { run } from './tools.mjs'

/** Throws if a program or native module in these files and folders requires a newer glibc than `HOST_GLIBC`. */
export function assertHostGlibcSuffices(paths) {
  const versions = paths
    .flatMap(filesIn)
    // Node never loads the binaries for the Bare runtime.
    .filter(file => !file.endsWith('.bare'))
    .filter(file => readFileSync(file).toString('latin1', 0, 4) === '\u007FELF')
    .flatMap(file => run('objdump', ['--private-headers', file]).match(/(?<=\bGLIBC_)\d[\d.]*/g) ?? [])
  if (versions.length === 0) throw new Error(`no binary in ${paths.join(', ')} names a glibc version`)
  const newer = versions.find(version => version.localeCompare(HOST_GLIBC, 'en', { numeric: true }) > 0)
  if (newer !== undefined)
    throw new Error(`a binary in ${paths.join(', ')} needs glibc ${newer}: raise HOST_GLIBC`)
}

function filesIn(path) {
  const stats = lstatSync(path)
  if (stats.isDirectory()) return readdirSync(path).flatMap(name => filesIn(join(path, name)))
  return stats.isFile() ? [path] : []
}

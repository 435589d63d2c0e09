// Derives the glibc version that a package needs from its binaries.
import { lstatSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { run } from './tools.mjs'

/** Returns the newest glibc version that a program or native module in these files and folders requires. */
export function requiredGlibc(paths) {
  const versions = paths
    .flatMap(filesIn)
    // Node never loads the binaries for the Bare runtime.
    .filter(file => !file.endsWith('.bare'))
    .filter(file => readFileSync(file).toString('latin1', 0, 4) === '\u007FELF')
    .flatMap(file => run('objdump', ['--private-headers', file]).match(/(?<=\bGLIBC_)\d[\d.]*/g) ?? [])
  if (versions.length === 0) throw new Error(`no binary in ${paths.join(', ')} names a glibc version`)
  return versions.toSorted((a, b) => a.localeCompare(b, 'en', { numeric: true })).at(-1)
}

function filesIn(path) {
  const stats = lstatSync(path)
  if (stats.isDirectory()) return readdirSync(path).flatMap(name => filesIn(join(path, name)))
  return stats.isFile() ? [path] : []
}

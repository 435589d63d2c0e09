// AVA's configuration for the quick tier. Most files share a process with their neighbours. `npx ava FILE` does not
// share processes.
import { readFileSync, writeFileSync } from 'node:fs'
import { availableParallelism } from 'node:os'
import { join, posix } from 'node:path'
import { testFiles, tierOf } from './test-files.mjs'

/** Hooks, the environment and replaced modules would affect every test in a process. */
const NEEDS_OWN_PROCESS =
  /\btest\.(before|after)|process\.env\[[^\]]+\] = |process\.(chdir|umask|on)\(|node:module/

/** A folder with more files is split by its subfolders, so that all cores stay busy. */
const FILES_PER_PROCESS = 70

/** The settings that the quick and the slow tier share. */
export const SHORT_LIVED = {
  // Skip the extra CA certificates, which more than double Node's startup time. Tests use only loopback.
  environmentVariables: { NODE_EXTRA_CA_CERTS: '' },
  // Optimized code does not pay off in a short-lived process on busy cores.
  nodeArguments: [
    '--always-sparkplug',
    '--single-threaded-gc',
    '--initial-old-space-size=256',
    '--max-semi-space-size=64',
  ],
  require: ['cache-code', 'no-source-maps', 'isolate-settings', 'seed-properties', 'serial-tests'].map(
    name => `./.ci/${name}.mjs`,
  ),
  timeout: '3m',
  workerThreads: false,
}

// AVA reads the default export.
// oxlint-disable-next-line import/no-default-export
export default function everyday({ projectDir }) {
  const build = join(projectDir, 'build')
  const files = testFiles(build).filter(name => tierOf(build, name) === 'quick')
  const alone = files.filter(name => NEEDS_OWN_PROCESS.test(readFileSync(join(build, name), 'utf8')))
  const shared = files.filter(name => !alone.includes(name))
  const importers = byFolder(shared, '').map(group => writeImporter(build, group))
  return {
    ...SHORT_LIVED,
    concurrency: availableParallelism(),
    files: [...importers, ...alone].map(name => `build/${name}`),
    require: [...SHORT_LIVED.require, './.ci/isolate-home.mjs'],
  }
}

/** Gives the largest subfolders their own groups, until the rest of the folder fits into one. */
function byFolder(files, folder) {
  const depth = folder === '' ? 0 : folder.split('/').length
  const subfolders = new Set(
    files.map(name =>
      posix
        .dirname(name)
        .split('/')
        .slice(0, depth + 1)
        .join('/'),
    ),
  )
  subfolders.delete(folder)
  const [largest] = [...subfolders]
    .map(name => ({ folder: name, files: files.filter(file => file.startsWith(`${name}/`)) }))
    .sort((one, other) => other.files.length - one.files.length)
  if (largest === undefined || (folder !== '' && files.length <= FILES_PER_PROCESS))
    return files.length === 0 ? [] : [{ folder, files }]
  const rest = files.filter(name => !largest.files.includes(name))
  return [...byFolder(largest.files, largest.folder), ...byFolder(rest, folder)]
}

/** Writes the file that AVA runs for a group, and returns its path relative to `build`. */
function writeImporter(build, { folder, files }) {
  const name = `${folder}/quick-shared.test.mjs`
  const ci = posix.relative(`build/${folder}`, '.ci')
  const lines = [
    `import { declareTests } from '${ci}/shared-process.mjs'`,
    `await declareTests(${JSON.stringify(files)}, '${folder}')`,
  ]
  writeFileSync(join(build, name), `${lines.join('\n')}\n`)
  return name
}

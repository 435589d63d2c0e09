// AVA's configuration for the quick tier, or for the tier in `KONOR_TIER`. Most files share a process with their
// neighbours. `npx ava FILE` does not share processes. `KONOR_TIER_SHARD=2/4` selects every fourth process.
import { readFileSync, writeFileSync } from 'node:fs'
import { join, posix } from 'node:path'
import { shardFilter } from './run-record.mjs'
import { testFiles, tierOf } from './test-files.mjs'

/** Hooks, the environment and replaced modules would affect every test in a process. */
const NEEDS_OWN_PROCESS =
  /\btest\.(before|after)|process\.env\[[^\]]+\] = |process\.(chdir|umask|on)\(|node:module/

/** A slow file with these waits for other programs. In its own process, its tests wait at the same time. */
const WAITS =
  /spawnKonor|runKonor|konorWithServer|ChildProgram|child_process|[Cc]onformance|startCluster|testWith|pollUntil/

/** A folder with more files is split by its subfolders, so that all cores stay busy. */
const FILES_PER_PROCESS = { quick: 70, slow: 12 }

/** Files with these path parts start first, in this order, because they take longest. */
const FIRST = ['crash-matrix', 'end-to-end', 'shared']

/** V8 flags for short-lived processes on busy cores, where optimized code does not pay off. */
const SHORT_LIVED = [
  '--always-sparkplug',
  '--single-threaded-gc',
  '--initial-old-space-size=256',
  '--max-semi-space-size=64',
]

// AVA reads the default export.
// oxlint-disable-next-line import/no-default-export
export default function everyday({ projectDir }) {
  const tier = process.env.KONOR_TIER ?? 'quick'
  if (!Object.hasOwn(FILES_PER_PROCESS, tier)) throw new Error(`KONOR_TIER is ${tier}: use quick or slow`)
  const build = join(projectDir, 'build')
  const files = testFiles(build).filter(name => tierOf(build, name) === tier)
  const alone = files.filter(name => {
    const text = readFileSync(join(build, name), 'utf8')
    return NEEDS_OWN_PROCESS.test(text) || (tier === 'slow' && (WAITS.test(text) || !name.includes('.slow.')))
  })
  const shared = byFolder(
    files.filter(name => !alone.includes(name)),
    '',
    FILES_PER_PROCESS[tier],
  )
  const isInShard = shardFilter(process.env.KONOR_TIER_SHARD ?? '1/1')
  const importers = shared
    .filter((_group, index) => isInShard(index))
    .map(group => writeImporter(build, tier, group))
  return {
    concurrency: 4,
    files: [...importers, ...alone.filter((_name, index) => isInShard(index))].map(name => `build/${name}`),
    sortTestFiles: (one, other) => rankOf(one) - rankOf(other) || (one < other ? -1 : 1),
    // Skip the extra CA certificates, which more than double Node's startup time. Tests use only loopback.
    environmentVariables: { NODE_EXTRA_CA_CERTS: '' },
    nodeArguments: SHORT_LIVED,
    require: [
      './.ci/cache-code.mjs',
      './.ci/no-source-maps.mjs',
      './.ci/isolate-settings.mjs',
      ...(tier === 'quick' ? ['./.ci/isolate-home.mjs'] : []),
    ],
    timeout: '3m',
    workerThreads: false,
  }
}

/** Gives the largest subfolders their own groups, until the rest of the folder fits into one. */
function byFolder(files, folder, filesMax) {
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
  if (largest === undefined || (folder !== '' && files.length <= filesMax))
    return files.length === 0 ? [] : [{ folder, files }]
  const rest = files.filter(name => !largest.files.includes(name))
  return [...byFolder(largest.files, largest.folder, filesMax), ...byFolder(rest, folder, filesMax)]
}

/** Writes the file that AVA runs for a group, and returns its path relative to `build`. */
function writeImporter(build, tier, { folder, files }) {
  const name = `${folder}/${tier}-shared.test.mjs`
  const ci = posix.relative(`build/${folder}`, '.ci')
  const lines = [
    `import '${ci}/seed-properties.mjs'`,
    `import { declareTests } from '${ci}/shared-process.mjs'`,
    `await declareTests(${JSON.stringify(files)}, '${folder}')`,
  ]
  writeFileSync(join(build, name), `${lines.join('\n')}\n`)
  return name
}

function rankOf(file) {
  const index = FIRST.findIndex(name => file.includes(name))
  return index < 0 ? FIRST.length : index
}

// AVA's configuration for `npm test`. An AVA process takes longer to start than most test files take to run, so files
// share processes. Files that wait more share with fewer others, as estimated by the two pattern lists below. `npx ava
// FILE` does not share processes.
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join, relative } from 'node:path'
import { isLong, testFiles } from './test-files.mjs'

/**
 * These files start browsers, clusters or other tools. They run only with `KONOR_TIER=programs`, which `.ci/run` sets
 * for a second run. `npm test` keeps one file that runs the real programs.
 */
const PROGRAMS = {
  folders: [
    'agent/conformance',
    'agent/engines',
    'runtime/journal/jetstream',
    ...['browser', 'cluster', 'commands', 'crash', 'end-to-end', 'gossip'].map(name => `simulations/${name}`),
  ],
  pattern: /spawnKonor|runKonor|konorWithServer|startCluster\(t\)/,
  except: 'runtime/cli/end-to-end.test.js',
}

/** A file that matches one of these gets its own process. */
const ISOLATED_PATTERNS = [
  // Hooks, serial tests and timeouts would affect all tests in the process.
  /\btest\.(before|after|serial)/,
  /\bt\.timeout/,
  // A conformance suite uses the same titles for each adapter, and AVA rejects duplicate titles.
  /[Cc]onformance/,
  // The file starts programs or polls, which would delay the other files.
  /spawnKonor|runKonor|konorWithServer|ChildProgram|child_process|cluster\.test\.kit|testWith|pollUntil/,
  // The environment is shared by the whole process.
  /process\.env\[(?!'KONOR_TEST)/,
]

/** A file that matches one of these waits a little, and shares a process with few others. */
const WAITING_PATTERNS = [
  // Real time.
  /nodeClock|\bsetTimeout/,
  // Servers, the disk, and test kits that use either.
  /createTcp|(central|two-teams)\.test\.kit|serve-groups|temporaryDirectory|\/kit\//,
  // Node's modules, except the purely computational ones.
  /from 'node:(?!path|util|url|crypto|buffer|events)/,
  /\bprocess\.(?!env\['KONOR_TEST'\])/,
  /\bawait import\(/,
]

/** Number of files per process. Adjacent files are grouped because they load similar modules. */
const FILES_PER_PROCESS = { computing: 12, waiting: 4 }

/** Files with these path parts start first, in this order, because they take longest. */
const FIRST = ['crash-matrix', 'together', 'end-to-end']

/**
 * V8 flags for short-lived processes on busy cores, where optimized code does not pay off. They save about a quarter
 * of the CPU time. They were measured on Node 20, and later versions reject some of them.
 */
const SHORT_LIVED = process.versions.node.startsWith('20.')
  ? [
      '--interrupt-budget=500000',
      '--always-sparkplug',
      '--single-threaded-gc',
      '--initial-old-space-size=256',
    ]
  : []

// AVA reads the default export.
// oxlint-disable-next-line import/no-default-export
export default function everyday({ projectDir }) {
  const build = join(projectDir, 'build')
  const together = join(build, 'together')
  rmSync(together, { recursive: true, force: true })
  mkdirSync(together)

  const files = { alone: [], waiting: [], computing: [] }
  for (const file of everydayFiles(build)) files[kindOf(readFileSync(file, 'utf8'))].push(file)
  const groups = Object.entries(FILES_PER_PROCESS).flatMap(([kind, size]) => inGroups(files[kind], size))
  for (const [index, group] of groups.entries())
    writeImporter(join(together, `${index + 1}.test.js`), group, projectDir)

  return {
    concurrency: 4,
    files: ['build/together/*.test.js', ...files.alone.map(file => slashed(relative(projectDir, file)))],
    sortTestFiles: (one, other) => rankOf(one) - rankOf(other) || (one < other ? -1 : 1),
    // Skip the extra CA certificates, which more than double Node's startup time. Tests use only loopback.
    environmentVariables: { NODE_EXTRA_CA_CERTS: '' },
    nodeArguments: SHORT_LIVED,
    require: ['./.ci/no-source-maps.mjs'],
    timeout: '3m',
    workerThreads: false,
  }
}

/** Excludes the long tests, which run in their own AVA processes. */
function everydayFiles(build) {
  return testFiles(build)
    .filter(name => !isLong(build, name))
    .filter(name => startsPrograms(build, name) === (process.env.KONOR_TIER === 'programs'))
    .map(name => join(build, name))
}

function startsPrograms(build, name) {
  if (PROGRAMS.folders.some(folder => name.startsWith(`${folder}/`))) return true
  return name !== PROGRAMS.except && PROGRAMS.pattern.test(readFileSync(join(build, name), 'utf8'))
}

function kindOf(text) {
  if (ISOLATED_PATTERNS.some(sign => sign.test(text))) return 'alone'
  return WAITING_PATTERNS.some(sign => sign.test(text)) ? 'waiting' : 'computing'
}

/** Writes a test file that only imports the group's files. If any uses fast-check, it imports a fixed seed first. */
function writeImporter(path, group, projectDir) {
  const usesFastCheck = group.some(file => readFileSync(file, 'utf8').includes("'fast-check'"))
  const modules = usesFastCheck ? [join(projectDir, '.ci', 'seed-properties.mjs'), ...group] : group
  const lines = modules.map(file => `import ${JSON.stringify(slashed(relative(join(path, '..'), file)))}\n`)
  writeFileSync(path, lines.join(''))
}

function rankOf(file) {
  const index = FIRST.findIndex(name => file.includes(name))
  return index < 0 ? FIRST.length : index
}

function inGroups(files, size) {
  return Array.from({ length: Math.ceil(files.length / size) }, (_, index) =>
    files.slice(index * size, (index + 1) * size),
  )
}

function slashed(path) {
  return path.replaceAll('\\', '/')
}

// AVA's configuration for `npm test`. A process of AVA takes longer to start than most test files take to run, so files
// share processes: the more a file waits, the fewer it shares with. `npx ava FILE` and `npm run test:full` share none.
// How much a file waits is guessed from the words in it, as the two lists below say.
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join, relative } from 'node:path'

/** A file with one of these has a process of its own. */
const SIGNS_OF_ALONE = [
  // Hooks, turns and timeouts would count for all tests of the process.
  /\btest\.(before|after|serial)/,
  /\bt\.timeout/,
  // The suite of a port brings the same titles to each adapter, and AVA refuses a title twice.
  /[Cc]onformance/,
  // It starts programs or polls, and would keep the other files waiting.
  /spawnKonor|runKonor|konorWithServer|ChildProgram|child_process|cluster\.test\.kit|testWith|pollUntil/,
  // The environment is one for the whole process.
  /process\.env\[(?!'KONOR_TEST)/,
]

/** A file with one of these waits a little, and shares with few. */
const SIGNS_OF_WAITING = [
  // Real time.
  /nodeClock|\bsetTimeout/,
  // Servers, the disk, and the kit for tests with either.
  /createTcp|start-test-api|(central|two-teams)\.test\.kit|serve-groups|temporaryDirectory|\/kit\//,
  // Node's modules, but for those that only compute.
  /from 'node:(?!path|util|url|crypto|buffer|events)/,
  /\bprocess\.(?!env\['KONOR_TEST'\])/,
  /\bawait import\(/,
]

/** So many files share a process. They are neighbours in their folder, and so load much the same. */
const FILES_A_PROCESS = { computing: 12, waiting: 4 }

/** Files with these in their paths start first, in this order: they take longest, and the others fill the gaps. */
const FIRST = ['crash-matrix', 'together', 'end-to-end']

/**
 * A process of tests ends before optimised code has paid for itself, and all cores are busy with others. These save
 * about a quarter of its processor time. They were measured on Node 20, and later ones do not know all of them.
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
  const groups = Object.entries(FILES_A_PROCESS).flatMap(([kind, size]) => inGroups(files[kind], size))
  for (const [index, group] of groups.entries())
    writeImporter(join(together, `${index + 1}.test.js`), group, projectDir)

  return {
    concurrency: 4,
    files: ['build/together/*.test.js', ...files.alone.map(file => slashed(relative(projectDir, file)))],
    sortTestFiles: (one, other) => rankOf(one) - rankOf(other) || (one < other ? -1 : 1),
    // Node reads these certificates at every start, which takes longer than the start itself. Tests stay on loopback.
    environmentVariables: { NODE_EXTRA_CA_CERTS: '' },
    nodeArguments: SHORT_LIVED,
    require: ['./.ci/no-source-maps.mjs'],
    timeout: '3m',
    workerThreads: false,
  }
}

/** `X.long.test.ts` is for `npm run test:full`. */
function everydayFiles(build) {
  return readdirSync(build, { recursive: true })
    .filter(name => name.endsWith('.test.js') && !name.endsWith('.long.test.js'))
    .map(name => join(build, name))
    .sort()
}

function kindOf(text) {
  if (SIGNS_OF_ALONE.some(sign => sign.test(text))) return 'alone'
  return SIGNS_OF_WAITING.some(sign => sign.test(text)) ? 'waiting' : 'computing'
}

/** Writes a test file that only imports those of the group; before them a fixed seed, where they draw at random. */
function writeImporter(path, group, projectDir) {
  const isDrawing = group.some(file => readFileSync(file, 'utf8').includes("'fast-check'"))
  const modules = isDrawing ? [join(projectDir, '.ci', 'seed-properties.mjs'), ...group] : group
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

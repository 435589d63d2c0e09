import { spawnSync } from 'node:child_process'
import { existsSync, symlinkSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { pathToFileURL } from 'node:url'
import test from 'ava'
import { tempDir } from '../kit/temp-dir.test.kit.ts'

interface Check {
  readonly name: string
  readonly source?: string
  readonly isRepeatable?: boolean
}

const load = (name: string) => import(pathToFileURL(`.ci/${name}.mjs`).href)

test('CI has each slow and long file, except those that it cannot run', async t => {
  const { gate, rings } = (await load('check-list')).listChecks()
  const { testFiles, tierOf } = await load('test-files')
  const checks: Check[] = [gate, ...rings].flat()
  const sources = new Set(checks.flatMap(({ source }) => source ?? []))
  const omitted = (testFiles('build') as string[])
    .filter(file => tierOf('build', file) !== 'quick' && !sources.has(file.replace(/js$/, 'ts')))
    .map(file => file.replace('.long.test.js', ''))
  t.deepEqual(omitted, (await load('end-to-end-runs')).NOT_IN_CI)
  t.deepEqual(
    [...sources].filter(source => !existsSync(source)),
    [],
  )
  t.is(new Set(checks.map(({ name }) => name)).size, checks.length)
  const unrepeated = checks.filter(({ name }) =>
    /^quick|^lint|simulate-sweep|\/company\/|\/drills\//.test(name),
  )
  t.deepEqual(
    unrepeated.filter(({ isRepeatable }) => isRepeatable),
    [],
  )
})

test('changed tests come first, then the tests beside changed code, and the second ring is last', async t => {
  const { orderChecks } = await load('check-order')
  const rings = [
    ['a/1.test.ts', 'b/1.test.ts', 'c/1.test.ts', 'c/2.test.ts'],
    ['a/2.test.ts', 'b/2.test.ts'],
  ].map(ring => ring.map(source => ({ source })))
  const order = orderChecks(rings, { day: 0, paths: ['a/README.md', 'b/code.ts', 'c/2.test.ts'] }) as Check[]
  t.is(order.map(({ source }) => source?.slice(0, 3)).join(' '), 'c/2 b/1 a/1 c/1 b/2 a/2')
})

test('a machine that reaches a quarter of the ring runs all of it within five days', async t => {
  const { orderChecks } = await load('check-order')
  const ring = Array.from({ length: 400 }, (_none, index) => ({ source: `${index}.test.ts` }))
  for (let first = 20_000; first < 20_030; first++) {
    const days = [0, 1, 2, 3, 4].map(day =>
      orderChecks([ring], { day: first + day, paths: [] }).slice(0, 100),
    )
    t.is(new Set(days.flat()).size, ring.length)
  }
})

const OVERLAPPING_TESTS = `import test from 'ava'
let isBusy = false
for (const title of ['a', 'b', 'c'])
  (title === 'b' ? test.serial : test)(title, async t => {
    t.false(isBusy)
    isBusy = true
    await new Promise(setImmediate)
    isBusy = false
  })
`

test("a file's tests run one after another, and its parts have each test once", t => {
  const cwd = tempDir(t)
  symlinkSync(resolve('node_modules'), join(cwd, 'node_modules'))
  const ava = { require: [resolve('.ci/serial-tests.mjs')], workerThreads: false }
  writeFileSync(join(cwd, 'package.json'), JSON.stringify({ ava }))
  writeFileSync(join(cwd, 'a.test.mjs'), OVERLAPPING_TESTS)
  const passed = (part: string) => {
    const env = { ...process.env, KONOR_TEST_PART: part }
    const { stdout } = spawnSync(process.execPath, ['node_modules/.bin/ava'], { cwd, env, encoding: 'utf8' })
    return [...stdout.matchAll(/✔ (\w)/g)].map(([, title]) => title).join('')
  }
  t.deepEqual(['1/2', '2/2'].map(passed), ['ac', 'b'])
})

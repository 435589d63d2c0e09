import { spawnSync } from 'node:child_process'
import { existsSync, mkdtempSync, readdirSync, readFileSync, utimesSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import test from 'ava'
import { ChildProgram } from '../../simulations/kit/child-program.test.kit.ts'
import { tempDir } from '../../simulations/kit/temp-dir.test.kit.ts'
import { recoverFiles } from './recover-files.ts'
import { checkFolderPrefix, newCopyName } from './temporary-copies.ts'
import { writeFiles } from './write-files.ts'

const NAMES = ['certificate', 'key']

/** Writes the files, and kills itself instead of the rename with the given number. */
const KILLED_WRITER = `
  import fs from 'node:fs/promises'
  import { syncBuiltinESMExports } from 'node:module'
  import { writeFiles } from '${new URL('write-files.js', import.meta.url).href}'
  let [renames, ...paths] = process.argv.slice(1)
  const { rename } = fs
  fs.rename = (from, to) => (--renames === 0 ? process.kill(process.pid, 'SIGKILL') : rename(from, to))
  syncBuiltinESMExports()
  await writeFiles(paths.map(path => ({ path, text: 'new' })))`

function recover(paths: readonly string[]): Promise<void> {
  return recoverFiles(
    paths.map(path => ({ path, format: 'json' })),
    () => undefined,
  )
}

for (const [renames, expected] of [
  ['1', 'old'],
  ['3', 'new'],
] as const)
  test(`after a kill at rename ${renames}, the next start finds only ${expected} files and no copy`, async t => {
    const folder = tempDir(t)
    const paths = NAMES.map(name => join(folder, name))
    for (const path of paths) writeFileSync(path, 'old')
    await new ChildProgram(t, process.execPath, [
      '--input-type=module',
      '-e',
      KILLED_WRITER,
      renames,
      ...paths,
    ]).exited
    t.true(readdirSync(folder).length > NAMES.length)
    t.deepEqual(
      readdirSync(folder).filter(name => !name.startsWith('.')),
      NAMES,
    )
    await recover(paths)
    t.deepEqual(readdirSync(folder), NAMES)
    for (const path of paths) t.is(readFileSync(path, 'utf8'), expected)
  })

test("a start removes a dead writer's copies, and keeps those of a live one and other files", async t => {
  const folder = tempDir(t)
  const dead = spawnSync('true').pid
  const kept = [newCopyName('key'), 'key.new', 'key.20240101.new', `key.${dead}.new`]
  for (const name of [...kept, `.key.${dead}-1.1.konor-new`]) writeFileSync(join(folder, name), '')
  const checkFolders = [join(tmpdir(), `konor-check-${dead}-1-`), checkFolderPrefix()].map(one =>
    mkdtempSync(one),
  )
  t.teardown(() => void spawnSync('rm', ['-rf', ...checkFolders]))
  const warnings: string[] = []
  await recoverFiles([{ path: join(folder, 'key'), format: 'json' }], line => warnings.push(line))
  t.regex(warnings.join('\n'), new RegExp(`key.${dead}.new may be`))
  t.deepEqual(readdirSync(folder).sort(), kept.sort())
  t.deepEqual(checkFolders.map(existsSync), [false, true])
})

test('no file is replaced if a later one cannot be written', async t => {
  const folder = tempDir(t)
  const path = join(folder, 'certificate')
  writeFileSync(path, 'old')
  const files = [path, join(path, 'key')].map(one => ({ path: one, text: 'new' }))
  await t.throwsAsync(writeFiles(files), { code: 'KONOR_RUN_FILE_FAILED' })
  t.deepEqual([readFileSync(path, 'utf8'), readdirSync(folder)], ['old', ['certificate']])
})

test('no copy of an interrupted write is installed after another instance has written one of the files', async t => {
  const folder = tempDir(t)
  const dead = spawnSync('true').pid
  const write = (name: string, text: string, seconds: number): void => {
    writeFileSync(join(folder, name), text)
    utimesSync(join(folder, name), seconds, seconds)
  }
  write('certificate', 'current', 1)
  write(`.certificate.${dead}-1.1.konor-new`, 'interrupted', 2)
  write(`.key.${dead}-1.2.konor-ready`, 'interrupted', 2)
  write('key', 'current', 3)
  await recover(NAMES.map(name => join(folder, name)))
  t.deepEqual(
    readdirSync(folder).map(name => readFileSync(join(folder, name), 'utf8')),
    ['current', 'current'],
  )
})

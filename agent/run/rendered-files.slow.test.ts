import * as fs from 'node:fs'
import { join } from 'node:path'
import test, { type ExecutionContext } from 'ava'
import { tempDir } from '../../simulations/kit/temp-dir.test.kit.ts'
import { testWithout } from '../../simulations/kit/test-with.test.kit.ts'
import { ManagedFiles, type ReplacedFiles } from './managed-files.ts'
import { renderFiles } from './rendered-files.ts'
import { fileSpecsOf } from './run-command-options.ts'

const testAsRoot =
  process.geteuid?.() === 0 ? test : testWithout('File ownership is not tested: it needs root.')
const USER = 1234

async function write(options: Parameters<typeof fileSpecsOf>[0]): Promise<ReplacedFiles> {
  const warn = (message: string): never => {
    throw new Error(message)
  }
  const files = await renderFiles(fileSpecsOf(options), { page: 'new' }, false, warn, async () => 'new')
  return new ManagedFiles({ files: [], hasCommand: true, warn: () => {} }).replace(
    { revision: 1, files },
    restore => restore(),
  )
}

function setup(t: ExecutionContext): { at: (name: string) => string; target: string } {
  const folder = tempDir(t)
  const at = (name: string): string => join(folder, name)
  fs.mkdirSync(at('private'))
  fs.writeFileSync(at('private/target'), 'old', { mode: 0o600 })
  return { at, target: at('private/target') }
}

testAsRoot("root follows another user's link only for a plain --file", async t => {
  const { at, target } = setup(t)
  fs.symlinkSync(target, at('link'))
  fs.symlinkSync('private', at('folder'))
  fs.symlinkSync('link', at('indirect'))
  for (const name of ['link', 'folder']) fs.lchownSync(at(name), USER, USER)
  for (const path of ['link', 'indirect', 'folder/target', 'folder/new/file'].map(at))
    for (const options of [
      { file: `page=${path}`, fileOwner: `${USER}` },
      { template: [`key:page=${path}`] },
    ])
      await t.throwsAsync(write(options), { code: 'KONOR_RUN_FILE_FAILED', message: /: root does not own/ })
  t.deepEqual([fs.readFileSync(target, 'utf8'), fs.readdirSync(at('private'))], ['old', ['target']])
  await write({ file: `page=${at('link')}` })
  t.deepEqual([fs.readFileSync(target, 'utf8'), fs.statSync(target).uid], ['new', 0])
  fs.lchownSync(at('link'), 0, 0)
  await write({ file: `page=${at('indirect')}`, fileOwner: `${USER}` })
  t.is(fs.statSync(target).uid, USER)
})

testAsRoot('a file with several hard links keeps its owner and content', async t => {
  const { at, target } = setup(t)
  fs.linkSync(target, at('link'))
  await t.throwsAsync(write({ file: `page=${at('link')}`, fileOwner: `${USER}` }), { message: /hard links/ })
  t.deepEqual([fs.readFileSync(target, 'utf8'), fs.statSync(target).uid], ['old', 0])
})

test('a restore undoes a change of only the mode, and removes a new file', async t => {
  const { at, target } = setup(t)
  fs.writeFileSync(target, 'new')
  const replaced = await write({ file: `page=${target}`, fileMode: '0644' })
  t.false(replaced.hasChanged)
  await replaced.restore()
  t.is(fs.statSync(target).mode & 0o777, 0o600)
  await (await write({ template: [`key:page=${at('new/page')}`] })).restore()
  t.deepEqual(fs.readdirSync(at('new')), [])
})

test('new folders keep an inherited setgid bit', async t => {
  const { at } = setup(t)
  fs.chmodSync(at('private'), 0o2770)
  await write({ file: `page=${at('private/a/b/page')}`, template: [`key:page=${at('private/c/page')}`] })
  const expected = process.platform === 'linux' ? 0o2755 : 0o755
  for (const name of ['a', 'a/b', 'c']) t.is(fs.statSync(at(`private/${name}`)).mode & 0o7777, expected)
})

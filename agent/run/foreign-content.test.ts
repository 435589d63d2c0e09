import { readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test, { type ExecutionContext } from 'ava'
import { setupRun } from './command-run.test.kit.ts'
import { COPIES_PER_FILE_MAX } from './folders/saved-edits.ts'
import { syncFiles } from './sync-files.ts'

/** Each call of `write` is a separate `konor run`. It resolves with the paths of the copies that it logged. */
async function setup(t: ExecutionContext) {
  const run = await setupRun(t)
  const file = join(run.folder, 'site.conf')
  const write = async (text: string): Promise<string[]> => {
    const printed: string[] = []
    run.groups.activate('g', { site: text })
    const { signal } = new AbortController()
    const print = (line: string): void => void printed.push(line)
    await syncFiles({ group: 'g', socket: run.path, files: [`site=${file}`], once: true, signal, print })
    return printed.flatMap(line => /^saved the local content of .* as (.*)$/.exec(line)?.[1] ?? [])
  }
  return { run, file, write }
}

const read = (path = ''): string => readFileSync(path, 'utf8')

test.serial(
  'a hand-written file and a later edit are saved privately, and its own content is not',
  async t => {
    const { file, write } = await setup(t)
    writeFileSync(file, 'by hand', { mode: 0o644 })
    const [original] = await write('one')
    t.is(read(original), 'by hand')
    t.is(statSync(original ?? '').mode & 0o777, 0o600)
    t.deepEqual([await write('two'), await write('three'), read(file)], [[], [], 'three'])
    for (let edit = 0; edit <= COPIES_PER_FILE_MAX; edit++) {
      writeFileSync(file, `edit ${edit}`)
      t.deepEqual((await write('three')).map(read), [`edit ${edit}`])
    }
    t.is(read(original), 'by hand')
  },
)

test.serial('without a writable state directory, the copy is beside the file', async t => {
  const { run, file, write } = await setup(t)
  const home = process.env['XDG_STATE_HOME']
  t.teardown(() => void (process.env['XDG_STATE_HOME'] = home))
  process.env['XDG_STATE_HOME'] = join(run.path, 'below-a-socket')
  writeFileSync(file, 'by hand')
  const [original] = await write('one')
  for (const text of ['two', 'three']) await write(text)
  t.deepEqual([read(original), read(file)], ['by hand', 'three'])
  t.is(statSync(original ?? '').mode & 0o777, 0o600)
  t.deepEqual(readdirSync(run.folder).sort(), [
    '.site.conf.konor-edit',
    '.site.conf.konor-original',
    'site.conf',
  ])
})

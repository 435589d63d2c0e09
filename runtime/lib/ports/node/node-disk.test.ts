import { constants, readdirSync, readFileSync, statSync } from 'node:fs'
import { mkdtemp, readdir, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import test from 'ava'
import { testOnLinux } from '../../../../simulations/kit/test-with.test.kit.ts'
import { nodeDisk } from './node-disk.ts'

async function scratch(t: { teardown(fn: () => Promise<void>): void }): Promise<string> {
  const directory = await mkdtemp(join(tmpdir(), 'konor-disk-'))
  t.teardown(() => rm(directory, { recursive: true, force: true }))
  return directory
}

test('an atomic write replaces the file, sets its mode and leaves no temporary file', async t => {
  const directory = join(await scratch(t), 'a', 'b')
  await nodeDisk.ensureDir(directory, 0o700)
  t.is(await nodeDisk.mode(directory), 0o700)
  const file = join(directory, 'state')
  t.is(await nodeDisk.readFile(file, 10), undefined)
  t.is(await nodeDisk.mode(file), undefined)
  await nodeDisk.writeFileAtomic(file, Buffer.from('one'), 0o600)
  await nodeDisk.writeFileAtomic(file, Buffer.from('two'), 0o600)
  t.is(Buffer.from((await nodeDisk.readFile(file, 10)) ?? []).toString(), 'two')
  t.is(await nodeDisk.mode(file), 0o600)
  t.deepEqual(await nodeDisk.list(directory), ['state'])
  await nodeDisk.remove(file)
  await nodeDisk.remove(file)
  t.deepEqual(await nodeDisk.list(directory), [])
})

test('overwriteFile writes in place and creates a missing file', async t => {
  const directory = await scratch(t)
  const file = join(directory, 'slot')
  await nodeDisk.overwriteFile(file, Buffer.from('abcdef'), 0o600)
  t.is(await nodeDisk.mode(file), 0o600)
  await nodeDisk.overwriteFile(file, Buffer.from('xyz'), 0o600)
  t.is(Buffer.from((await nodeDisk.readFile(file, 10)) ?? []).toString(), 'xyzdef')
})

testOnLinux('overwriteFile opens the file with O_DSYNC, because no sync follows', async t => {
  const file = join(await scratch(t), 'slot')
  await writeFile(file, 'old')
  const { dev, ino } = statSync(file)
  // The file is opened synchronously, and stays open until the write has finished.
  const writing = nodeDisk.overwriteFile(file, Buffer.from('new'), 0o600)
  const descriptor = readdirSync('/proc/self/fd').find(one => {
    const found = statSync(`/proc/self/fd/${one}`, { throwIfNoEntry: false })
    return found?.dev === dev && found.ino === ino
  })
  const [, flags = ''] =
    /^flags:\s*(\d+)/m.exec(readFileSync(`/proc/self/fdinfo/${descriptor}`, 'utf8')) ?? []
  await writing
  t.is(Number.parseInt(flags, 8) & constants.O_DSYNC, constants.O_DSYNC)
})

test('list hides and removes the leftovers of an interrupted write', async t => {
  const directory = await scratch(t)
  await writeFile(join(directory, 'state.7.tmp'), 'half')
  t.deepEqual(await nodeDisk.list(directory), [])
  t.deepEqual(await readdir(directory), [])
})

test('reading an oversized file throws, and a missing directory lists as empty', async t => {
  const directory = await scratch(t)
  await writeFile(join(directory, 'large'), 'x'.repeat(11))
  await t.throwsAsync(nodeDisk.readFile(join(directory, 'large'), 10), { instanceOf: RangeError })
  t.deepEqual(await nodeDisk.list(join(directory, 'none')), [])
})

test('a failed write throws and leaves the old file intact', async t => {
  const directory = await scratch(t)
  await nodeDisk.writeFileAtomic(join(directory, 'file'), Buffer.from('old'), 0o600)
  await t.throwsAsync(nodeDisk.writeFileAtomic(join(directory, 'file', 'below'), Buffer.from('new'), 0o600))
  t.is(Buffer.from((await nodeDisk.readFile(join(directory, 'file'), 10)) ?? []).toString(), 'old')
})

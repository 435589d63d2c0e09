import fs from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { basename, join } from 'node:path'
import test, { type ExecutionContext } from 'ava'
import { nodeClock } from '../../runtime/lib/ports/node/node-clock.ts'
import { temporaryStateHome } from '../../simulations/kit/state-home.test.kit.ts'
import { tempDir } from '../../simulations/kit/temp-dir.test.kit.ts'
import { DriftMonitor, RECHECK_MS } from './drift-monitor.ts'
import { ManagedFolder } from './folders/managed-folder.ts'
import { KnownFiles, TICK_MS } from './known-files.ts'

process.env['XDG_STATE_HOME'] = temporaryStateHome()

let nowMs = 0
nodeClock.monotonicMs = () => nowMs

const reads: string[] = []
const { readFile } = fs.promises
fs.promises.readFile = ((...args: Parameters<typeof readFile>) => {
  const [path] = args
  if (typeof path === 'string' && path.endsWith('.conf')) reads.push(basename(path))
  return readFile(...args)
}) as typeof readFile
syncBuiltinESMExports()

/** A monitored folder with three files, all of which have been read since their tick ended. */
async function settledFolder(t: ExecutionContext) {
  const root = tempDir(t)
  const warnings: string[] = []
  const folder = new ManagedFolder({ group: 'g', prefix: 'p', path: root }, line => warnings.push(line))
  const ending = new AbortController()
  t.teardown(() => ending.abort())
  let [revision, fire, checked] = [0, (): void => {}, Promise.resolve()]
  let drifted: readonly string[] = []
  const monitor = new DriftMonitor({
    clock: { ...nodeClock, startTimer: (_, next) => ((fire = next), () => {}) },
    warn: () => {},
    signal: ending.signal,
    report: paths => (drifted = paths.map(path => basename(path))),
    exclusively: act => (checked = act()),
    restore: async () => {},
    isRestorePending: () => false,
    hasFailedRestore: () => false,
  })
  const write = async (a: string): Promise<void> => {
    const files = Object.entries({ 'a.conf': a, 'b.conf': 'bbb', 'c.conf': 'ccc' }).map(([name, text]) => ({
      path: join(root, name),
      text,
      member: { folder: root, name, isSecret: false },
    }))
    await folder.write({ revision: ++revision, files })
    monitor.expect(files)
  }
  const checkAfter = async (delayMs: number): Promise<readonly string[]> => {
    nowMs += delayMs
    fire()
    await checked
    return drifted
  }
  await write('one')
  const b = join(root, 'b.conf')
  fs.utimesSync(b, 1, 1)
  await checkAfter(0)
  await checkAfter(TICK_MS)
  reads.length = 0
  return { b, write, checkAfter, warnings }
}

test.serial('a change of one file and its drift check read no other file', async t => {
  const { write, checkAfter } = await settledFolder(t)
  await write('two')
  t.deepEqual(await checkAfter(0), [])
  t.deepEqual([...new Set(reads)], ['a.conf'])
})

test.serial('an edit that keeps the size and modification time is reported, saved and replaced', async t => {
  const { b, write, checkAfter, warnings } = await settledFolder(t)
  const before = fs.statSync(b)
  // The test's clock has left the tick of the last write. The file system's clock has to follow.
  while (fs.statSync(b).ctimeMs === before.ctimeMs) {
    fs.writeFileSync(b, 'BBB')
    fs.utimesSync(b, 1, 1)
  }
  t.like(fs.statSync(b), { ino: before.ino, size: before.size, mtimeMs: before.mtimeMs })
  t.deepEqual(await checkAfter(0), ['b.conf'])
  await write('two')
  t.is(fs.readFileSync(b, 'utf8'), 'bbb')
  t.regex(warnings.join(), /saved the local content of \S+b\.conf/)
})

test.serial('frequent changes do not postpone the check that reads every file', async t => {
  const { write, checkAfter } = await settledFolder(t)
  for (const text of ['two', 'three', 'four']) {
    await write(text)
    await checkAfter(RECHECK_MS / 3)
  }
  t.deepEqual(reads.filter(name => name !== 'a.conf').toSorted(), ['b.conf', 'c.conf'])
})

test('an edit within the tick of a write is found, although it changes no timestamp', async t => {
  let atMs = 0
  const known = new KnownFiles({ monotonicMs: () => atMs })
  const stamp = { dev: 1, ino: 1, size: 4, mtimeMs: 0, ctimeMs: 0 }
  const read = async (onDisk: string): Promise<string> =>
    String(await known.read('/a', stamp, 'ours', async () => Buffer.from(onDisk)))
  t.is(await read('ours'), 'ours')
  atMs = TICK_MS - 1
  t.is(await read('ours'), 'ours')
  atMs = 10 * TICK_MS
  t.is(await read('edit'), 'edit')
  t.is(await read('edit'), 'edit')
})

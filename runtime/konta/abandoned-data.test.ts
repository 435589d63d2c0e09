import { renameSync } from 'node:fs'
import { join } from 'node:path'
import test, { type ExecutionContext } from 'ava'
import { tempDir } from '../../simulations/kit/temp-dir.test.kit.ts'
import { abandonedData, type Loss, type StorageChange } from './abandoned-data.ts'
import { movedData, plannedMoves } from './emptied-storage.ts'
import { writeFiles } from './repository.test.kit.ts'
import { type Mount, volumeSource } from './storage-record.ts'

const NO_HISTORY = { succeeded: [], declined: [], expected: [], retired: [], transfers: [] }
const DATA = { service: 'db', image: 'db', target: '/data', isWritable: true }
const volume = (subpath?: string): Mount => ({
  ...DATA,
  kind: 'volume',
  source: volumeSource('big', subpath),
})
const textOf = (losses: readonly Loss[]) => losses.map(({ text }) => text).join()

function server(t: ExecutionContext, files: Record<string, string>, definition = {}) {
  const home = tempDir(t)
  const mountpoint = join(home, 'big')
  writeFiles(mountpoint, files)
  const volumes = new Map([['big', { name: 'big', mountpoint, project: undefined, ...definition }]])
  const change = (old: Mount, next: Mount): StorageChange => ({
    ...NO_HISTORY,
    dataDir: join(home, 'konta'),
    volumes,
    declared: [],
    before: [old],
    mounts: [next],
  })
  return {
    change,
    problem: async (old: Mount, next: Mount) => textOf(await abandonedData(change(old, next))),
    folder: (name: string): Mount => ({ ...DATA, kind: 'bind', source: join(mountpoint, name) }),
    move: (from: string, to: string) => renameSync(join(mountpoint, from), join(mountpoint, to)),
  }
}

test('a subpath that hides the data is refused until the data has moved', async t => {
  const { problem, move } = server(t, { 'a/table': 'orders', 'b/.keep': '' })
  t.is(await problem(volume('a'), volume('./a/')), '')
  t.regex(await problem(volume('a'), volume('b')), /`name: big` and `subpath: a` there/)
  t.regex(await problem(volume(), volume('b')), /`name: big` and no `subpath` there/)
  move('a/table', 'b/table')
  t.is(await problem(volume('a'), volume('b')), '')
})

test('the folder around the data does not take its place', async t => {
  const { problem, folder, move } = server(t, { 'a/table': 'orders', 'other/table': 'users' })
  t.regex(await problem(volume('a'), volume()), /without its data at \/data/)
  t.regex(await problem(folder('a'), folder('')), /without its data at \/data/)
  t.is(await problem({ ...folder('a'), target: '/data/a' }, folder('')), '')
  t.regex(
    await problem({ ...folder('a'), target: '/data/db' }, folder('')),
    /move its contents into \S+big\/db$/,
  )
  move('a/table', 'table')
  t.is(await problem(volume('a'), volume()), '')
})

test('a volume may split into subpaths, if they keep every file at its path', async t => {
  const { change, move } = server(t, { 'a/table': 'orders', 'a/log': 'started', 'b/.keep': '' })
  const mounts = ['a', 'b'].map(name => ({ ...volume(name), target: `/data/${name}` }))
  const split = { ...change(volume(), volume()), mounts }
  t.deepEqual(await abandonedData(split), [])
  move('a/table', 'table')
  t.regex(textOf(await abandonedData(split)), /which is in volume big:/)
})

test('a changed subpath in an unreadable volume needs a confirmation, and its rollback does not', async t => {
  const { problem, change } = server(t, {}, { driver_opts: { type: 'nfs' } })
  t.regex(await problem(volume('a'), volume('b')), /`subpath: a`/)
  const moves = await plannedMoves([], change(volume('a'), volume('b')))
  t.deepEqual(await movedData(moves, change(volume('a'), volume('a'))), [])
})

test('a rollback misses data that has moved into a subpath, but not what a failed release wrote there', async t => {
  const { change, move } = server(t, { table: 'orders', 'a/lock': 'x' })
  const moves = await plannedMoves([], change(volume(), volume('a')))
  t.deepEqual(await movedData(moves, change(volume(), volume())), [])
  move('table', 'a/table')
  t.regex(textOf(await movedData(moves, change(volume(), volume()))), /in volume big\/a/)
})

test('the record keeps every move of the release, and the newest 100 earlier ones', async t => {
  const { change, folder } = server(t, {})
  const mounts = (name: string) =>
    Array.from({ length: 120 }, (_, at) => ({ ...folder(`${name}${at}`), service: `db${at}` }))
  const to = (name: string) => ({
    ...change(volume(), volume()),
    before: mounts('old'),
    mounts: mounts(name),
  })
  const first = await plannedMoves([], to('first'))
  t.is(first.length, 120)
  t.deepEqual((await plannedMoves(first, to('second'))).slice(120), first.slice(0, 100))
})

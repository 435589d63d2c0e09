import { chmodSync, existsSync, readFileSync, realpathSync, statSync, utimesSync } from 'node:fs'
import { join } from 'node:path'
import test, { type ExecutionContext } from 'ava'
import { tempDir } from '../../simulations/kit/temp-dir.test.kit.ts'
import { abandonedData } from './abandoned-data.ts'
import type { GitSource } from './git-source.ts'
import { placeMounts } from './place-mounts.ts'
import { immovablePath, transferFiles } from './release-files.ts'
import { Releases } from './releases.ts'
import { writeFiles } from './repository.test.kit.ts'
import { type KontaState, NEW_APP } from './state.ts'
import { type Mount, settledStorage, type StorageRecord } from './storage-record.ts'
import { successorsOf } from './successors.ts'

const NO_HISTORY = { succeeded: [], declined: [], expected: [], declared: [] }

const read = ({ source }: Mount, name: string) => readFileSync(join(source, name), 'utf8')

function server(t: ExecutionContext) {
  const dataDir = realpathSync(tempDir(t))
  let count = 0
  return {
    dataDir,
    /** Writes a release with these files in `./config`, and returns a mount of that folder. */
    async release(files: Record<string, string>): Promise<Mount> {
      const write = async (_: string, draft: string) => {
        writeFiles(join(draft, 'config'), files)
        return { app: '', open: [] }
      }
      const wanted = { source: { write } as unknown as GitSource, app: 'a', content: `${++count}`.repeat(40) }
      const source = join(await new Releases(dataDir).folderOf(wanted), 'config')
      return { service: 'db', image: 'db', kind: 'bind', source, target: '/config', isWritable: true }
    },
    /** Moves the written files, and returns the record of the healthy release. */
    async deploy(record: StorageRecord, next: Mount): Promise<StorageRecord> {
      const { mounts, transfers } = await placeMounts(dataDir, [next], record)
      for (const transfer of transfers) await transferFiles(transfer)
      return settledStorage(record, mounts)
    },
    async problem(old: Mount, next: Mount, pending: Mount[] = []): Promise<string> {
      const placed = await placeMounts(dataDir, [next], { mounts: [old], pending })
      const successors = successorsOf({ old, project: 'a', isRelated: true }, 'a', placed.mounts)
      const succeeded = successors
        .filter(one => one.service !== old.service)
        .map(one => ({ ...one, old, next: one }))
      const rest = { ...NO_HISTORY, succeeded, retired: [], volumes: new Map() }
      return (await abandonedData({ ...placed, ...rest, dataDir, before: [old] }))[0]?.text ?? ''
    },
  }
}

test('a mount stays in its release until its files change in Git', async t => {
  const { dataDir, release } = server(t)
  const [old, same, changed] = [
    await release({ a: '1' }),
    await release({ a: '1' }),
    await release({ a: '2' }),
  ]
  writeFiles(old.source, { a: 'edited', db: 'mine' })
  t.deepEqual(await placeMounts(dataDir, [same], { mounts: [old] }), { mounts: [old], transfers: [] })
  t.like(await placeMounts(dataDir, [changed], { mounts: [old] }), {
    mounts: [changed],
    transfers: [{ added: ['db'], replaced: ['a'] }],
  })
})

test('a later release collects the files of an interrupted transfer', async t => {
  const { dataDir, release } = server(t)
  const version = (a: string) => release({ a, seed: '' })
  const [old, killed, next] = [await version('1'), await version('2'), await version('3')]
  writeFiles(old.source, { 'db/table': 'x', seed: 'y' })
  writeFiles(killed.source, { moved: 'z' })
  const { transfers } = await placeMounts(dataDir, [next], { mounts: [old], pending: [killed] })
  for (const transfer of transfers) await transferFiles(transfer)
  const texts = ['a', 'db/table', 'seed', 'moved'].map(name => readFileSync(join(next.source, name), 'utf8'))
  t.deepEqual(texts, ['3', 'x', 'y', 'z'])
})

test('names the data that a service would lose, and accepts storage that has data', async t => {
  const { dataDir, release, problem } = server(t)
  const old = await release({ a: '1' })
  const moved = { ...old, service: 'renamed', source: join(dataDir, 'disk') }
  t.is(await problem(old, moved), '')
  writeFiles(old.source, { db: 'mine' })
  t.regex(await problem(old, moved), /^renamed would start without its data at \/config/)
  t.regex(await problem(old, await release({ a: '1', db: '' })), /would replace \S+config\/db/)
  writeFiles(moved.source, { db: 'mine' })
  t.is(await problem(old, moved), '')
})

test('the newest edit of a file from Git survives an interrupted deployment', async t => {
  const { release, deploy } = server(t)
  const version = (a: string) => release({ a, x: '', y: '' })
  const [old, killed, next] = [await version('1'), await version('2'), await version('3')]
  const edit = ({ source }: Mount, name: string, time: number) => {
    writeFiles(source, { [name]: `at ${time}` })
    utimesSync(join(source, name), time, time)
  }
  edit(old, 'x', 1)
  edit(killed, 'x', 2)
  edit(killed, 'y', 3)
  edit(old, 'y', 4)
  await deploy({ mounts: [old], pending: [killed] }, next)
  t.deepEqual([read(next, 'x'), read(next, 'y')], ['at 2', 'at 4'])
})

test('joins the halves of a folder that left Git during an interrupted transfer', async t => {
  const { release, deploy, problem } = server(t)
  const old = await release({ a: '1', 'db/.gitkeep': '' })
  const [killed, next] = [await release({ a: '2' }), await release({ a: '3' })]
  writeFiles(killed.source, { 'db/index': 'x' })
  writeFiles(old.source, { 'db/table': 'y' })
  t.is(await problem(old, next, [killed]), '')
  await deploy({ mounts: [old], pending: [killed] }, next)
  t.deepEqual([read(next, 'db/index'), read(next, 'db/table')], ['x', 'y'])
})

test('refuses to choose if the old container started again after its data had moved', async t => {
  const { release, problem } = server(t)
  const [old, killed] = [await release({ a: '1' }), await release({ a: '2' })]
  writeFiles(killed.source, { 'db/table': 'orders' })
  t.is(await problem(old, killed, [killed]), '')
  writeFiles(old.source, { 'db/table': 'new' })
  t.true((await problem(old, killed, [killed])).includes(`${old.source}/db and ${killed.source}/db`))
})

test('a service that returns gets the files that it last wrote', async t => {
  const { release, deploy } = server(t)
  const [old, renamed, next] = [
    await release({ a: '1' }),
    await release({ a: '2' }),
    await release({ a: '3' }),
  ]
  writeFiles(old.source, { db: 'mine' })
  const record = await deploy({ mounts: [old] }, { ...renamed, service: 'renamed' })
  writeFiles(old.source, { db: 'stale' })
  await deploy(settledStorage(settledStorage(record, []), []), next)
  t.is(read(next, 'db'), 'mine')
})

test('a folder from Git keeps its mode, even if nothing was written to it', async t => {
  const { release, deploy } = server(t)
  const version = (a: string) => release({ a, 'uploads/.gitkeep': '' })
  const [old, next] = [await version('1'), await version('2')]
  writeFiles(old.source, { initialized: '' })
  chmodSync(join(old.source, 'uploads'), 0o777)
  await deploy({ mounts: [old] }, next)
  t.is(statSync(join(next.source, 'uploads')).mode & 0o777, 0o777)
})

test('names a folder that only its owner or root can move', async t => {
  const { dataDir, release } = server(t)
  const [old, next] = [await release({ a: '1' }), await release({ a: '2' })]
  writeFiles(old.source, { 'db/table': 'x' })
  const { transfers } = await placeMounts(dataDir, [next], { mounts: [old] })
  const { uid } = statSync(old.source)
  const found = transfers.flatMap(one => [0, uid, uid + 1].map(user => immovablePath(one, user)))
  t.deepEqual(await Promise.all(found), [undefined, undefined, join(old.source, 'db')])
})

test('a write-ahead log stays with its database', async t => {
  const { release, deploy } = server(t)
  const [old, next] = [await release({ x: '1', y: '1' }), await release({ x: '2', y: '1' })]
  writeFiles(old.source, { 'x-wal': 'orders', 'y-wal': 'users' })
  await deploy({ mounts: [old] }, next)
  t.deepEqual([read(old, 'x-wal'), read(next, 'y-wal')], ['orders', 'users'])
})

test('a refused release stays on disk, so that the user can move data into it', async t => {
  const { dataDir, release } = server(t)
  const [refused, unused] = [await release({ a: '1' }), await release({ a: '2' })]
  const again = { content: '1'.repeat(40), times: 1, at: '' }
  const apps: KontaState['apps'] = { a: { ...NEW_APP, again } }
  await new Releases(dataDir).collect({ apps } as KontaState, [])
  t.deepEqual([existsSync(refused.source), existsSync(unused.source)], [true, false])
})

test('an empty volume cannot replace one that an earlier release dropped, or hide its folder', async t => {
  const { dataDir } = server(t)
  writeFiles(dataDir, { 'old/tables/users': 'rows' })
  const old: Mount = {
    service: 'db',
    image: 'db',
    kind: 'volume',
    source: 'old',
    target: '/data',
    isWritable: true,
  }
  const volumes = new Map([['old', { name: 'old', project: 'a', mountpoint: join(dataDir, 'old') }]])
  const rest = { ...NO_HISTORY, dataDir, volumes, transfers: [] }
  const problem = async ({ mounts: before, retired = [] }: StorageRecord, ...mounts: Mount[]) =>
    (await abandonedData({ ...rest, before, retired, mounts }))[0]?.text ?? ''
  const [record, next] = [{ mounts: [old] }, { ...old, source: 'new' }]
  const dropped = settledStorage(record, [])
  t.regex(await problem(dropped, next), /in volume old/)
  t.is(await problem(dropped, old), '')
  t.is(await problem(settledStorage(dropped, [next]), next), '')
  t.regex(await problem(record, old, { ...next, target: '/data/tables' }), /old\/tables/)
  t.is(await problem(record, old, { ...next, target: '/data/cache' }), '')
})

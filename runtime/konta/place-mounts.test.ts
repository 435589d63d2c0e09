import { readFileSync, realpathSync } from 'node:fs'
import { join } from 'node:path'
import test, { type ExecutionContext } from 'ava'
import { tempDir } from '../../simulations/kit/temp-dir.test.kit.ts'
import { abandonedData } from './abandoned-data.ts'
import type { GitSource } from './git-source.ts'
import { placeMounts } from './place-mounts.ts'
import { transferFiles } from './release-files.ts'
import { Releases } from './releases.ts'
import { writeFiles } from './repository.test.kit.ts'
import type { Mount } from './storage-record.ts'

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
    async problem(old: Mount, next: Mount): Promise<string> {
      const placed = await placeMounts(dataDir, [next], { mounts: [old] })
      const rest = { services: [next.service], inherited: [], volumes: new Map(), declared: [] }
      return (await abandonedData({ ...placed, ...rest, dataDir, before: [old] })) ?? ''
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

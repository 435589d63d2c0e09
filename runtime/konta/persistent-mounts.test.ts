import { mkdirSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import test from 'ava'
import { tempDir } from '../../simulations/kit/temp-dir.test.kit.ts'
import { persistentMounts } from './persistent-mounts.ts'
import { writeFiles } from './repository.test.kit.ts'

test('never mounts a path that konta may remove, such as ../../data from a checkout', async t => {
  const data = tempDir(t)
  const release = join(data, 'releases/web/1')
  const shared = join(data, 'shared/web')
  mkdirSync(release, { recursive: true })
  const mounted = (source: string, more = {}) => {
    const volume = { type: 'bind', source: join(release, source), target: '/db', ...more }
    return persistentMounts([volume], { data, release, shared })
  }
  for (const path of ['..', '../2/db', '../../data', '../../../data', '../../../releases', '../../../views'])
    await t.throwsAsync(mounted(path), { message: /is outside the application's folder/ }, path)
  for (const path of ['../../../../elsewhere', '../../../shared/api', '../../..', '/../../../..'])
    t.deepEqual(await mounted(path), [], path)
  const readOnly = { read_only: true }
  t.deepEqual(await mounted('../../../releases', readOnly), [], 'as a monitor reads them')
  await t.throwsAsync(mounted('../../common', readOnly), { message: /is outside the application's folder/ })
  t.deepEqual(await mounted('db'), [{ type: 'bind', source: join(shared, 'db'), target: '/db' }])
})

test('a folder with only nested placeholders outlives the release, with its subfolders', async t => {
  const data = tempDir(t)
  const [release, shared] = [join(data, 'releases/web/1'), join(data, 'shared/web')]
  writeFiles(release, { 'data/uploads/.gitkeep': '' })
  writeFiles(data, { 'releases/web/1.files.json': '{ "data/uploads/.gitkeep": "" }' })
  const volume = { type: 'bind', source: join(release, 'data'), target: '/data' }
  t.deepEqual(await persistentMounts([volume], { data, release, shared }), [
    { ...volume, source: join(shared, 'data') },
  ])
  t.deepEqual(readdirSync(join(shared, 'data')), ['uploads'])
})

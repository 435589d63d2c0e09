import { symlinkSync } from 'node:fs'
import { join } from 'node:path'
import test from 'ava'
import { tempDir } from '../../../../simulations/kit/temp-dir.test.kit.ts'
import { claimDirectory } from './claim-directory.ts'

test('a directory can be claimed only once through any path, and again after release', async t => {
  const directory = tempDir(t)
  const other = join(tempDir(t), 'other')
  symlinkSync(directory, other)
  const release = await claimDirectory(directory)
  t.truthy(release)
  t.is(await claimDirectory(directory), undefined)
  t.is(await claimDirectory(other), undefined)
  await release?.()
  await release?.()
  const again = await claimDirectory(other)
  t.truthy(again)
  await again?.()
})

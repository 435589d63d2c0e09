import { mkdirSync, readdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import test from 'ava'
import { tempDir } from '../../simulations/kit/temp-dir.test.kit.ts'
import { Releases } from './releases.ts'
import { readState } from './state-file.ts'

test('removes only releases that konta wrote, never other files next to them', async t => {
  const data = tempDir(t)
  const root = join(data, 'releases')
  const release = '0123456789abcdef'
  const theirs = ['data/PG_VERSION', 'data/base/1', 'data/notes.draft', 'web/db/1']
  const ours = [`web/${release}.draft.index`, `web/${release}.draft/compose.yaml`]
  for (const path of [...theirs, ...ours]) {
    mkdirSync(dirname(join(root, path)), { recursive: true })
    writeFileSync(join(root, path), '')
  }
  mkdirSync(join(root, 'web', release))
  writeFileSync(join(root, 'web', `${release}.files.json`), '{}')
  await new Releases(data).collect(await readState(data), [])
  const files = readdirSync(root, { recursive: true, withFileTypes: true }).filter(entry => entry.isFile())
  t.deepEqual(
    files.map(({ parentPath, name }) => join(parentPath, name).slice(root.length + 1)).sort(),
    theirs,
  )
})

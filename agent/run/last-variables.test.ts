import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import test from 'ava'
import { parseFileSpec } from './run-command-options.ts'
import { readLastRunVariables } from './last-variables.ts'
import { processVariables } from './process-variables.ts'
import { type EntriesFormat, renderEntries } from './render-entries.ts'

const FORMATS: readonly EntriesFormat[] = ['json', 'yaml', 'env', 'toml', 'properties', 'ini']

test('every format round-trips the variables that its file was written with', async t => {
  const folder = await mkdtemp(join(tmpdir(), 'konor-last-'))
  t.teardown(() => rm(folder, { recursive: true, force: true }))
  const entries = {
    limit: 5,
    'api.version': '1.10',
    on: true,
    list: [1, 'a'],
    text: ' a=b; #c "d" é\nnext [x] = 1',
    '1st': '',
    big: 1e20,
  }
  for (const format of FORMATS) {
    const path = join(folder, `values.${format}`)
    t.is(await readLastRunVariables([parseFileSpec(path)]), undefined)
    await writeFile(path, renderEntries(entries, format))
    const files = [parseFileSpec(path)]
    t.deepEqual(await readLastRunVariables(files), processVariables(entries, files, t.fail), format)
  }
  // An .ini file has one level of nesting and .properties has none, so only flattened keys can be recovered.
  for (const format of ['ini', 'properties'] as const) {
    const path = join(folder, `tree.${format}`)
    await writeFile(path, renderEntries({ db: { host: 'h' } }, format))
    t.deepEqual(await readLastRunVariables([parseFileSpec(path)]), { DB_HOST: 'h' })
  }
})

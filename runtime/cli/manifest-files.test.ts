import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join, relative } from 'node:path'
import { gzipSync } from 'node:zlib'
import test from 'ava'
import { tempDir } from '../../simulations/kit/temp-dir.test.kit.ts'
import { parseManifests } from '../core/manifest/parse-manifests.ts'
import { readManifests } from './manifest-files.ts'
import { KINDS } from '../kinds.ts'

const SET =
  'apiVersion: konorkestra/v1\nkind: ConfigSet\nmetadata: { path: /a }\nspec: { entries: { a: 1 } }\n'

test('skips the files of other tools in a repository, but reads manifests and unknown files', async t => {
  const root = tempDir(t)
  const files = {
    '.git/copy.yaml': SET,
    '.github/workflows/ci.yml': 'run: |\n  apiVersion: konorkestra/v1\n',
    '.gitlab-ci.yml': 'stages: [apply]\n',
    '.konor/hidden.yaml': `\uFEFF${SET}`,
    'app.yaml': SET,
    'compose.yaml': 'services: {}\n',
    'mistyped.yaml': 'kind: ConfigSet\n',
    'node_modules/a/data.json': '{}',
    'package.json': '{ "dependencies": { "konorkestra": "*" } }',
  }
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(root, name)), { recursive: true })
    writeFileSync(join(root, name), text)
  }
  const found = (await readManifests([root])).map(({ file }) => relative(root, file))
  t.deepEqual(found, ['.konor/hidden.yaml', 'app.yaml', 'mistyped.yaml'])
  t.is((await readManifests([join(root, '.gitlab-ci.yml')])).length, 1, 'a file that is named is read')
})

test('rejects a compressed manifest and names the cause', async t => {
  const file = join(tempDir(t), 'app.yaml')
  writeFileSync(file, gzipSync(SET))
  await t.throwsAsync(readManifests([file]), { message: /is compressed with gzip: unpack it first/ })
  writeFileSync(file, 'PK\x03\x04\x14\0\0\0')
  await t.throwsAsync(readManifests([file]), { message: /zip archive/ })
})

test('rejects a manifest in a Markdown code fence with surrounding prose and names the cause', t => {
  const fenced = `\`\`\`yaml\n${SET}\`\`\`\n`
  for (const text of [`Here is the file:\n\n${fenced}`, `${fenced}Note: apply it\n`])
    t.throws(() => parseManifests([{ file: 'a.yaml', text }], KINDS), { message: /Markdown code fence/ })
})

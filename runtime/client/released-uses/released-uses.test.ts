import { spawnSync } from 'node:child_process'
import { readdirSync, readFileSync } from 'node:fs'
import test from 'ava'

const FOLDER = 'runtime/client/released-uses'

// The build checks these files with the project's own options, which narrow optional fields differently.
test('the typed uses of the last release compile with a plain strict configuration', t => {
  const files = readdirSync(FOLDER).filter(name => name.startsWith('release-'))
  const { version } = JSON.parse(readFileSync('package.json', 'utf8')) as { version: string }
  t.true(files.includes(`release-${version.split('.', 2).join('-')}.test.kit.ts`), 'add uses of this release')
  const options =
    '--ignoreConfig --noEmit --strict --skipLibCheck --allowImportingTsExtensions --module nodenext --types node'
  const args = [
    'node_modules/typescript/bin/tsc',
    ...options.split(' '),
    ...files.map(name => `${FOLDER}/${name}`),
  ]
  t.like(spawnSync(process.execPath, args, { encoding: 'utf8' }), { stdout: '', status: 0 })
})

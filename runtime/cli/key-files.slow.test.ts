import { existsSync, mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test from 'ava'
import { tempDir } from '../../simulations/kit/temp-dir.test.kit.ts'
import { keysToBackUp } from '../server/central/operations/backup-keys.ts'
import { runKonor } from '../../simulations/kit/spawn-konor.test.kit.ts'

test('a backup accepts an existing key file with the same keys and never overwrites different keys', async t => {
  const dataDir = tempDir(t)
  const file = join(dataDir, 'monday.backup.keys')
  writeFileSync(join(dataDir, 'cluster.key'), 'one')
  const first = keysToBackUp(dataDir, file)
  t.false(existsSync(file))
  writeFileSync(join(dataDir, '.monday.backup.keys.new'), '', { mode: 0o644 })
  t.is(await first.write(), 1)
  t.is(statSync(file).mode & 0o777, 0o600)
  t.is(await keysToBackUp(dataDir, file).write(), 1)

  const before = readFileSync(file, 'utf8')
  writeFileSync(join(dataDir, 'cluster.key'), 'two')
  t.throws(() => keysToBackUp(dataDir, file), {
    code: 'KONOR_JOURNAL_TARGET_EXISTS',
    message: /monday\.backup\.keys already exists with different keys/,
  })
  t.is(readFileSync(file, 'utf8'), before)
})

test('the error for an unreadable key or secret names the file and the cause', async t => {
  const home = tempDir(t)
  // Uses a folder, because root can read any file.
  const file = join(home, 'mounted')
  mkdirSync(file)
  const up = ['up', '--data', join(home, 'central'), '--http', '127.0.0.1:0', '--link', '127.0.0.1:0']
  for (const args of [
    [...up, '--journal', 'nats://127.0.0.1:1', '--cluster-key', file],
    [...up, '--value-keys', file],
    ['agent', '--data', join(home, 'agent'), '--socket', join(home, 'socket'), '--seal-key-file', file],
  ]) {
    const { code, err } = await runKonor(home, args)
    t.is(code, 2, err)
    t.true(err.includes(`${file}: it is a directory`), err)
  }
})

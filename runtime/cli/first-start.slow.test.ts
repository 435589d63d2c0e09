import { statSync } from 'node:fs'
import { join } from 'node:path'
import test from 'ava'
import { spawnKonor } from '../../simulations/kit/spawn-konor.test.kit.ts'
import { tempDir } from '../../simulations/kit/temp-dir.test.kit.ts'

test('the first start creates a private data directory for the audit log in it', async t => {
  const data = join(tempDir(t), 'central')
  const log = join(data, 'audit.jsonl')
  const ports = ['--http', '127.0.0.1:0', '--link', '127.0.0.1:0']
  await spawnKonor(t, ['up', '--data', data, '--audit-log', log, ...ports]).waitForOutput(/became the leader/)
  t.deepEqual([statSync(data).mode & 0o777, statSync(log).mode & 0o777], [0o700, 0o600])
})

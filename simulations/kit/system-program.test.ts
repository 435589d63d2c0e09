import { execFile } from 'node:child_process'
import { chmodSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import test from 'ava'
import { findProgram } from './system-program.test.kit.ts'
import { tempDir } from './temp-dir.test.kit.ts'

const run = promisify(execFile)

test('finds a program on the path only if it is executable', t => {
  const directory = tempDir(t)
  const file = join(directory, 'a-program')
  writeFileSync(file, '#!/bin/sh\n')
  t.is(findProgram('a-program', `/no/such:${directory}`), undefined)
  chmodSync(file, 0o755)
  t.is(findProgram('a-program', `/no/such:${directory}`), file)
})

test('a missing program is named, and is an error in CI', async t => {
  const kit = JSON.stringify(new URL('system-program.test.kit.js', import.meta.url))
  const script = `import(${kit}).then(kit => console.log(kit.needSystemProgram('age').missing))`
  const env = { PATH: '', XDG_CACHE_HOME: tempDir(t) }
  t.regex((await run(process.execPath, ['-e', script], { env })).stdout, /`age` is missing.*\.ci\/tools\.sh/)
  await t.throwsAsync(run(process.execPath, ['-e', script], { env: { ...env, CI: 'true' } }), {
    message: /`age` is missing/,
  })
})

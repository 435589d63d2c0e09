import { execFile } from 'node:child_process'
import { chmodSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import test from 'ava'
import { describeMissing, findProgram } from './system-program.test.kit.ts'
import { tempDir } from './temp-dir.test.kit.ts'
import { testWith } from './test-with.test.kit.ts'

const run = promisify(execFile)

const testWithPromtool = await testWith('promtool')

testWithPromtool('promtool is installed when it is missing, and runs', async (t, promtool) => {
  const { stdout, stderr } = await run(promtool, ['--version'])
  t.regex(stdout + stderr, /promtool, version/)
})

test('finds a program on the path only if it is executable', t => {
  const directory = tempDir(t)
  const file = join(directory, 'a-program')
  writeFileSync(file, '#!/bin/sh\n')
  t.is(findProgram('a-program', `/no/such:${directory}`), undefined)
  chmodSync(file, 0o755)
  t.is(findProgram('a-program', `/no/such:${directory}`), file)
})

test('the message for a missing program has install instructions and the failure reason', t => {
  const message = describeMissing('promtool', 'no network')
  t.regex(message, /`promtool` is missing/)
  t.regex(message, /apt-get install prometheus/)
  t.regex(message, /Installing it failed: no network/)
})

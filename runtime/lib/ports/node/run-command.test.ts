import { execFileSync } from 'node:child_process'
import { userInfo } from 'node:os'
import test from 'ava'
import { reasonOf, runCommand } from './run-command.ts'

test('a command that stops reporting progress is killed with a reason', async t => {
  const result = await runCommand('sh', ['-c', 'echo begun; exec sleep 600'], { silenceMs: 200 })
  t.is(result.code, 124)
  t.is(reasonOf(result), 'it made no progress for 0.2 s')
})

test('a command gets a HOME even if konta has none, as under systemd', t => {
  const script = `const { runCommand } = await import(${JSON.stringify(new URL('run-command.js', import.meta.url).href)})
    process.stdout.write((await runCommand('/bin/sh', ['-c', 'printf %s "$HOME"'])).stdout)`
  const home = execFileSync(process.execPath, ['--input-type=module', '-e', script], { env: {} })
  t.is(String(home), userInfo().homedir)
})

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import process from 'node:process'
import type { TeardownContext } from './teardown-context.test.kit.ts'

/** Runs a shell command as if `konor` were installed. */
export function paste(t: TeardownContext, line: string): void {
  const home = mkdtempSync(join(tmpdir(), 'konor-'))
  const konor = `konor() { exec "${process.execPath}" build/runtime/cli/main.js "$@"; }`
  const env = { KONOR_DATA: home, KONOR_SOCKET: join(home, 'sock'), KONOR_GOSSIP: '127.0.0.1:0', HOME: home }
  const agent = spawn('bash', ['-c', `${konor}; ${line}`], {
    env: { ...process.env, ...env },
    stdio: 'ignore',
  })
  const ended = once(agent, 'exit')
  t.teardown(async () => {
    agent.kill('SIGKILL')
    await ended
    rmSync(home, { recursive: true, force: true })
  })
}

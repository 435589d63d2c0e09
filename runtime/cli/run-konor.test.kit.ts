import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { fileURLToPath } from 'node:url'
import type { ExecutionContext } from 'ava'
import { tempDir } from '../../simulations/kit/temp-dir.test.kit.ts'
import { GOOD_KEY } from '../server/api/memory-control.test.kit.ts'
import { startTestApi } from '../server/api/start-test-api.test.kit.ts'

const MAIN = fileURLToPath(new URL('main.js', import.meta.url))

export interface RunResult {
  readonly code: number | null
  readonly out: string
  readonly err: string
}

export interface RunOptions {
  readonly env?: Readonly<Record<string, string>>
  readonly cwd?: string
  readonly input?: string
}

/** Runs the built `konor` as a child process, with an empty home and no inherited settings. */
export async function runKonor(
  home: string,
  args: readonly string[],
  options: RunOptions = {},
): Promise<RunResult> {
  const path = process.env['PATH'] ?? ''
  const env = { PATH: path, HOME: home, NO_COLOR: '1', KONOR_GOSSIP: '127.0.0.1:0', ...options.env }
  const child = spawn(process.execPath, [MAIN, ...args], { cwd: options.cwd ?? home, env })
  const captured = { out: '', err: '' }
  child.stdout.setEncoding('utf8').on('data', (text: string) => (captured.out += text))
  child.stderr.setEncoding('utf8').on('data', (text: string) => (captured.err += text))
  child.stdin.end(options.input ?? '')
  const [code] = (await once(child, 'close')) as [number | null]
  return { code, ...captured }
}

/** Starts a real API server over an in-memory `Control`, and returns a `konor` runner with its address and key. */
export async function konorWithServer(t: ExecutionContext) {
  const api = await startTestApi(t)
  const home = tempDir(t)
  const env = { KONOR_URL: api.url, KONOR_API_KEY: GOOD_KEY }
  const konor = (args: readonly string[], options: RunOptions = {}): Promise<RunResult> =>
    runKonor(home, args, { ...options, env: { ...env, ...options.env } })
  return { ...api, home, konor }
}

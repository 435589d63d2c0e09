import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { fileURLToPath } from 'node:url'
import { type ChildOptions, ChildProgram } from './child-program.test.kit.ts'
import { temporaryStateHome } from './state-home.test.kit.ts'
import type { TeardownContext } from './teardown-context.test.kit.ts'
import { journalVariables } from './test-journal.test.kit.ts'

/** Path of the built `konor`, in the same build as this file. */
export const KONOR_MAIN = fileURLToPath(new URL('../../runtime/cli/main.js', import.meta.url))

/** Extra CA certificates more than double Node's startup time. A test that needs them sets the variable itself. */
export const QUICK_START = { NODE_EXTRA_CA_CERTS: undefined }

/**
 * Starts the built `konor` as a child process: `spawnKonor(t, ['up', '--data', dir])`. It inherits no `KONOR_*`
 * variables, so tests must set them explicitly.
 */
export function spawnKonor(
  t: TeardownContext,
  args: readonly string[],
  { main = KONOR_MAIN, ...options }: ChildOptions & { readonly main?: string } = {},
): ChildProgram {
  const inherited = Object.keys(process.env).filter(name => name.startsWith('KONOR_'))
  const removed = Object.fromEntries(inherited.map(name => [name, undefined]))
  // Gossip binds any free port, because other tests' clusters run concurrently.
  const journal = journalVariables(args, options.cwd)
  const env = {
    ...removed,
    ...QUICK_START,
    NO_COLOR: '1',
    KONOR_GOSSIP: '127.0.0.1:0',
    XDG_STATE_HOME: temporaryStateHome(),
    ...journal,
    ...options.env,
  }
  return new ChildProgram(t, process.execPath, [main, ...args], { ...options, env })
}

/** A command that hangs would outlive its test, and keep the test's process alive. */
const HANG_MS = 9 * 60_000

export interface RunResult {
  readonly code: number | null
  readonly out: string
  readonly err: string
}

export interface RunOptions {
  readonly env?: Readonly<Record<string, string>>
  readonly cwd?: string
  readonly input?: string
  /** The entry point of another build. */
  readonly main?: string
}

/** Runs the built `konor` to completion, with an empty home and no inherited settings. */
export async function runKonor(
  home: string,
  args: readonly string[],
  options: RunOptions = {},
): Promise<RunResult> {
  const path = process.env['PATH'] ?? ''
  const env = {
    PATH: path,
    HOME: home,
    XDG_STATE_HOME: temporaryStateHome(),
    NO_COLOR: '1',
    KONOR_GOSSIP: '127.0.0.1:0',
    ...options.env,
  }
  const child = spawn(process.execPath, [options.main ?? KONOR_MAIN, ...args], {
    cwd: options.cwd ?? home,
    env,
    timeout: HANG_MS,
    killSignal: 'SIGKILL',
  })
  const captured = { out: '', err: '' }
  child.stdout.setEncoding('utf8').on('data', (text: string) => (captured.out += text))
  child.stderr.setEncoding('utf8').on('data', (text: string) => (captured.err += text))
  child.stdin.end(options.input ?? '')
  const [code] = (await once(child, 'close')) as [number | null]
  if (child.killed) throw new Error(`konor ${args.join(' ')} did not exit\n${captured.out}${captured.err}`)
  return { code, ...captured }
}

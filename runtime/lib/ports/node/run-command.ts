import { spawn } from 'node:child_process'
import { userInfo } from 'node:os'
import process from 'node:process'
import { StringDecoder } from 'node:string_decoder'

/** Output of a program that is kept, from its end: it says there what went wrong. */
const OUTPUT_CHARACTERS_MAX = 4 * 1024 * 1024
const TIMEOUT_MS = 600_000
/** How long a program may take to end before it is killed. */
const GRACE_MS = 5_000
/** The code of a program that took too long, as `timeout` has it. */
const TIMED_OUT = 124
/** Secrets of ours that no program we start needs. */
const PRIVATE = ['KONTA_TOKEN', 'KONTA_WEBHOOK_SECRET']

export interface CommandResult {
  readonly code: number
  readonly stdout: string
  readonly stderr: string
}

export interface CommandOptions {
  readonly cwd?: string
  readonly env?: Readonly<Record<string, string>>
  /** Which variables of this process it gets; left out: all but our secrets. */
  readonly inherits?: (name: string) => boolean
  readonly input?: string
  /** How many characters of its output are kept. */
  readonly outputMax?: number
  readonly timeoutMs?: number
  /** How long it may print nothing: for programs that tell of their progress. */
  readonly silenceMs?: number
  /** It is ended when this resolves with a reason. */
  readonly stalled?: Promise<string | undefined>
}

/** Runs a program to its end, without a shell. One that cannot be started has the code 127, as a shell says. */
export function runCommand(
  file: string,
  args: readonly string[],
  options: CommandOptions = {},
): Promise<CommandResult> {
  const { cwd, env = {}, inherits = () => true, input, outputMax = OUTPUT_CHARACTERS_MAX } = options
  const { timeoutMs = TIMEOUT_MS, silenceMs = timeoutMs, stalled } = options
  // systemd gives a service of root no HOME, and Git would not find its settings.
  const variables = Object.entries({ HOME: accountHome(), ...process.env })
  const inherited = Object.fromEntries(
    variables.filter(([name]) => !PRIVATE.includes(name) && inherits(name)),
  )
  return new Promise(resolve => {
    // A group of its own: what it started ends with it.
    const child = spawn(file, args, {
      ...(cwd === undefined ? {} : { cwd }),
      env: { ...inherited, ...env },
      stdio: 'pipe',
      detached: true,
    })
    // A program that ends before it has read all says why by itself.
    child.stdin.on('error', () => undefined).end(input)
    const said = { stdout: '', stderr: '' }
    for (const name of ['stdout', 'stderr'] as const) {
      const decoder = new StringDecoder('utf8')
      child[name].on('data', (bytes: Buffer) => {
        silence.refresh()
        said[name] = (said[name] + decoder.write(bytes)).slice(-outputMax)
      })
    }
    const signal = (name: NodeJS.Signals): void => {
      try {
        if (child.pid !== undefined) process.kill(-child.pid, name)
      } catch {
        // It ended by itself.
      }
    }
    let why = ''
    let kill: NodeJS.Timeout | undefined
    const end = (reason: string): void => {
      if (why !== '') return
      why = reason
      signal('SIGTERM')
      kill = setTimeout(() => signal('SIGKILL'), GRACE_MS)
    }
    const late = setTimeout(() => end(`timed out after ${timeoutMs / 1_000} s`), timeoutMs)
    const silence = setTimeout(() => end(`it made no progress for ${silenceMs / 1_000} s`), silenceMs)
    let isOver = false
    void stalled?.then(reason => (reason === undefined || isOver ? undefined : end(reason)))
    const settle = (code: number): void => {
      isOver = true
      for (const timer of [late, silence, kill]) clearTimeout(timer)
      resolve({ code, stdout: said.stdout, stderr: why === '' ? said.stderr : `${said.stderr}\n${why}` })
    }
    child.once('error', error => {
      why = `cannot start ${file}: ${error.message}`
      settle(127)
    })
    child.once('close', code => settle(why === '' ? (code ?? 1) : TIMED_OUT))
  })
}

/** The home of the user that this program runs as, whatever `HOME` says. */
export function accountHome(): string {
  try {
    return userInfo().homedir
  } catch {
    // In a container, a user may be a number alone.
    return process.env['HOME'] ?? '/'
  }
}

/** The last line that says something: most programs give their reason there. */
export function reasonOf({ stderr, stdout }: CommandResult): string {
  const lines = `${stdout}\n${stderr}`.split(/[\r\n]/).map(line => line.trim())
  return lines.findLast(line => line !== '') ?? 'no error output'
}

import { spawn } from 'node:child_process'
import { userInfo } from 'node:os'
import process from 'node:process'
import { StringDecoder } from 'node:string_decoder'

/** Maximum output to retain. The tail is kept, because it usually holds the error. */
const OUTPUT_CHARACTERS_MAX = 4 * 1024 * 1024
const TIMEOUT_MS = 600_000
/** Time between SIGTERM and SIGKILL. */
const GRACE_MS = 5_000
/** Exit code for a timeout, the same as `timeout` uses. */
const TIMED_OUT = 124
/** Secrets that child processes never inherit. */
const SECRET_VARIABLES = ['KONTA_TOKEN', 'KONTA_WEBHOOK_SECRET']

export interface CommandResult {
  readonly code: number
  readonly stdout: string
  readonly stderr: string
}

export interface CommandOptions {
  readonly cwd?: string
  readonly env?: Readonly<Record<string, string>>
  /** Selects the environment variables to inherit. Defaults to all except konta's secrets. */
  readonly inherits?: (name: string) => boolean
  readonly input?: string
  /** Maximum number of output characters to retain. */
  readonly outputMax?: number
  readonly timeoutMs?: number
  /** Maximum time without output, for commands that report progress. */
  readonly silenceMs?: number
  /** The command is killed when this resolves with a reason. */
  readonly stalled?: Promise<string | undefined>
}

/** Runs a command without a shell and waits for it to exit. If it cannot start, the exit code is 127, as in a shell. */
export function runCommand(
  file: string,
  args: readonly string[],
  options: CommandOptions = {},
): Promise<CommandResult> {
  const { cwd, env = {}, inherits = () => true, input, outputMax = OUTPUT_CHARACTERS_MAX } = options
  const { timeoutMs = TIMEOUT_MS, silenceMs = timeoutMs, stalled } = options
  // systemd sets no HOME for a root service, and Git needs it to find its settings.
  const variables = Object.entries({ HOME: accountHome(), ...process.env })
  const inherited = Object.fromEntries(
    variables.filter(([name]) => !SECRET_VARIABLES.includes(name) && inherits(name)),
  )
  return new Promise(resolve => {
    // Use a new process group, so that descendants can be killed with the command.
    const child = spawn(file, args, {
      ...(cwd === undefined ? {} : { cwd }),
      env: { ...inherited, ...env },
      stdio: 'pipe',
      detached: true,
    })
    // Ignore EPIPE. A command that exits before reading its input reports its own error.
    child.stdin.on('error', () => undefined).end(input)
    const output = { stdout: '', stderr: '' }
    for (const name of ['stdout', 'stderr'] as const) {
      const decoder = new StringDecoder('utf8')
      child[name].on('data', (bytes: Buffer) => {
        silence.refresh()
        output[name] = (output[name] + decoder.write(bytes)).slice(-outputMax)
      })
    }
    const signal = (name: NodeJS.Signals): void => {
      try {
        if (child.pid !== undefined) process.kill(-child.pid, name)
      } catch {
        // The process group has already exited.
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
      resolve({
        code,
        stdout: output.stdout,
        stderr: why === '' ? output.stderr : `${output.stderr}\n${why}`,
      })
    }
    child.once('error', error => {
      why = `cannot start ${file}: ${error.message}`
      settle(127)
    })
    child.once('close', code => settle(why === '' ? (code ?? 1) : TIMED_OUT))
  })
}

/** Returns the current user's home directory from the user database, regardless of `HOME`. */
export function accountHome(): string {
  try {
    return userInfo().homedir
  } catch {
    // In a container, the user ID may have no passwd entry.
    return process.env['HOME'] ?? '/'
  }
}

/** Returns the last non-empty output line, where most commands print their error. */
export function reasonOf({ stderr, stdout }: CommandResult): string {
  const lines = `${stdout}\n${stderr}`.split(/[\r\n]/).map(line => line.trim())
  return lines.findLast(line => line !== '') ?? 'no error output'
}

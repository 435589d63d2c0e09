import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { accessSync, constants, readdirSync, readFileSync } from 'node:fs'
import { mkdir, open, rm } from 'node:fs/promises'
import { uptime } from 'node:os'
import { delimiter, join, resolve } from 'node:path'
import process from 'node:process'
import type { Writable } from 'node:stream'
import { setTimeout } from 'node:timers/promises'
import { nodeDisk } from '../../runtime/lib/ports/node/node-disk.ts'

/** Of a state, and of what a plan prints. */
const FILE_BYTES_MAX = 256 * 1024 * 1024
const POLL_MS = 50
/** How long a program may take to save its state after SIGTERM. */
const PATIENCE_MS = 60_000
/** Without `/proc`, two starts of a machine are told apart by their time, which drifts a little. */
const BOOT_DRIFT_S = 60
/** A variable that all processes of a run inherit. Its value is the folder of the run. */
const RUN_MARK = 'KONOR_ENGINE_RUN'

/**
 * Leads the session of an engine's program. It waits for a word on descriptor 3, so the program never starts before
 * its process id is on the disk. It passes SIGTERM on to the program alone, which stops its own children in good
 * order. It notes the exit code, and ends what is left of the group: all of that also while the agent is dead.
 */
const LEADER = `
folder=$1 input=$2; shift 2
read -r _ <&3 || exit 1
: >"$folder/begun"
"$@" <"$input" 3<&- &
child=$!
trap 'kill -TERM $child 2>/dev/null' TERM
wait $child; code=$?
while kill -0 $child 2>/dev/null; do wait $child; code=$?; done
echo $code >"$folder/code"
kill -KILL 0
`

export interface Program {
  readonly file: string
  readonly args: readonly string[]
  readonly cwd: string
  /** Beside the agent's own; undefined takes one away. */
  readonly env?: Readonly<Record<string, string | undefined>>
  /** A file for its standard input. */
  readonly input?: string
}

interface Leader {
  readonly pid: number
  /** Tells it from a later process with the same id. */
  readonly startedAt: string | null
  readonly boot: string | number
}

/** How a run has ended, as far as its folder tells. */
export type RunEnd =
  | { readonly is: 'not-started' }
  /** Killed with its leader, so that it left no code. Its output is whole. */
  | { readonly is: 'killed' }
  /** The machine has restarted since: what the program wrote last may never have reached the disk. */
  | { readonly is: 'lost' }
  | { readonly is: 'exited'; readonly code: number }

/**
 * One run of an engine's program, kept in a folder: its output goes to files, not through the agent. So the program
 * goes on when the agent is killed, and the next agent finds it, waits for it, and reads how it ended.
 */
export class EngineRun {
  readonly stdout: string
  readonly stderr: string
  readonly #folder: string

  constructor(folder: string) {
    this.#folder = folder
    this.stdout = join(folder, 'stdout')
    this.stderr = join(folder, 'stderr')
  }

  /** With `isMerged`, all its output is in `stdout`, in the order it was written. */
  async start({ file, args, cwd, env, input = '/dev/null' }: Program, isMerged = false): Promise<void> {
    await this.forget()
    await mkdir(this.#folder, { recursive: true, mode: 0o700 })
    const out = await open(this.stdout, 'a', 0o600)
    const err = await open(isMerged ? this.stdout : this.stderr, 'a', 0o600)
    // The agent's own settings may hold its token.
    const inherited = Object.entries(process.env).filter(([name]) => !name.startsWith('KONOR_'))
    try {
      const child = spawn('/bin/sh', ['-c', LEADER, 'konor-engine', this.#folder, input, file, ...args], {
        cwd,
        env: { ...Object.fromEntries(inherited), ...env, [RUN_MARK]: this.#folder },
        stdio: ['ignore', out.fd, err.fd, 'pipe'],
        detached: true,
      })
      await once(child, 'spawn')
      const gate = (child.stdio[3] as Writable).on('error', () => undefined)
      const pid = child.pid ?? 0
      const leader: Leader = { pid, startedAt: startOf(pid), boot: thisBoot() }
      try {
        await nodeDisk.writeFileAtomic(
          join(this.#folder, 'leader'),
          Buffer.from(JSON.stringify(leader)),
          0o600,
        )
        gate.write('\n')
      } finally {
        gate.end()
      }
    } finally {
      await Promise.all([out.close(), err.close()])
    }
  }

  /** Waits until nothing of it runs any more. When `stop` aborts, it gets SIGTERM, and SIGKILL a minute later. */
  async ended(stop: AbortSignal): Promise<RunEnd> {
    const leader = await this.#read('leader').then(text => (text ? (JSON.parse(text) as Leader) : undefined))
    if (leader === undefined) return { is: 'not-started' }
    if (!isThisBoot(leader.boot)) return { is: 'lost' }
    let stoppedAtMs: number | undefined
    while (lives(leader)) {
      if (stop.aborted && stoppedAtMs === undefined) signal(leader.pid, 'SIGTERM')
      if (stop.aborted) stoppedAtMs ??= performance.now()
      if (performance.now() - (stoppedAtMs ?? Infinity) > PATIENCE_MS) signal(-leader.pid, 'SIGKILL')
      await setTimeout(POLL_MS)
    }
    const code = await this.#read('code')
    if (code?.trim() !== '0') endSession(leader.pid, this.#folder)
    if (code) return { is: 'exited', code: Number(code) }
    // The id of a group is not given to another process while the group has members.
    if ([null, leader.startedAt].includes(startOf(leader.pid))) signal(-leader.pid, 'SIGKILL')
    return { is: (await this.#read('begun')) === undefined ? 'not-started' : 'killed' }
  }

  async forget(): Promise<void> {
    await rm(this.#folder, { recursive: true, force: true })
  }

  #read(name: string): Promise<string | undefined> {
    return readIfThere(join(this.#folder, name)).then(bytes => bytes?.toString())
  }
}

export async function readIfThere(file: string): Promise<Buffer | undefined> {
  const bytes = await nodeDisk.readFile(file, FILE_BYTES_MAX)
  return bytes && Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)
}

export function findOnPath(name: string): string | undefined {
  const folders = (process.env['PATH'] ?? '').split(delimiter).filter(folder => folder !== '')
  return folders.map(folder => resolve(folder, name)).find(isProgram)
}

function isProgram(file: string): boolean {
  try {
    accessSync(file, constants.X_OK)
    return true
  } catch {
    return false
  }
}

function lives({ pid, startedAt }: Leader): boolean {
  return startedAt === null ? signal(pid, 0) : startOf(pid) === startedAt
}

/**
 * Pulumi gives each provider a process group of its own, which would work on after a kill. The mark tells the
 * processes of this run from those of a later session with the same id.
 */
function endSession(session: number, folder: string): void {
  const pids = process.platform === 'linux' ? readdirSync('/proc').map(Number).filter(Boolean) : []
  for (const pid of pids.filter(one => statOf(one)?.[3] === String(session)))
    if (fromProc(`${pid}/environ`)?.split('\0').includes(`${RUN_MARK}=${folder}`)) signal(pid, 'SIGKILL')
}

/** The fields of `/proc/PID/stat` from the state on. */
function statOf(pid: number): readonly string[] | undefined {
  return fromProc(`${pid}/stat`)
    ?.replace(/^.*\) /s, '')
    .split(' ')
}

/** Null for a process that has ended, and where there is no `/proc`. */
function startOf(pid: number): string | null {
  const fields = statOf(pid)
  // In a container nobody may ever collect a process that has ended.
  return fields === undefined || fields[0] === 'Z' ? null : (fields[19] ?? null)
}

function thisBoot(): Leader['boot'] {
  return fromProc('sys/kernel/random/boot_id') ?? Date.now() / 1_000 - uptime()
}

function isThisBoot(boot: Leader['boot']): boolean {
  const now = thisBoot()
  return typeof boot === 'number' && typeof now === 'number'
    ? Math.abs(now - boot) < BOOT_DRIFT_S
    : now === boot
}

function fromProc(name: string): string | undefined {
  try {
    return readFileSync(`/proc/${name}`, 'utf8')
  } catch {
    return undefined
  }
}

/** False where there is no such process. */
function signal(pid: number, name: NodeJS.Signals | 0): boolean {
  try {
    return process.kill(pid, name)
  } catch {
    return false
  }
}

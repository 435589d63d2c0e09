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

/** Size limit for a state file and for a plan's output. */
const FILE_BYTES_MAX = 256 * 1024 * 1024
const POLL_MS = 50
/** Time that a program gets to save its state after SIGTERM. */
const STOP_GRACE_MS = 60_000
/** Without `/proc`, boots are distinguished by boot time, which drifts slightly. */
const BOOT_DRIFT_S = 60
/** A variable that all processes of a run inherit. Its value is the run's folder. */
const RUN_MARK = 'KONOR_ENGINE_RUN'

/**
 * The session leader script for an engine's program. It waits for a line on descriptor 3, so the program never starts
 * before the leader's PID is on disk. It forwards SIGTERM only to the program, which stops its own children
 * gracefully. It then records the exit code and kills the rest of the process group. All of this works while the agent
 * is down.
 */
const SESSION_LEADER_SCRIPT = `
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
  /** Added to the agent's environment. `undefined` removes a variable. */
  readonly env?: Readonly<Record<string, string | undefined>>
  /** A file to use as stdin. */
  readonly input?: string
}

interface SessionLeader {
  readonly pid: number
  /** Guards against PID reuse. */
  readonly startedAt: string | null
  readonly boot: string | number
}

/** How a run ended, according to its folder. */
export type RunEnd =
  | { readonly is: 'not-started' }
  /** Killed together with its leader, so there is no exit code. The output is complete. */
  | { readonly is: 'killed' }
  /** The machine has rebooted, so the program's last writes may be lost. */
  | { readonly is: 'lost' }
  | { readonly is: 'exited'; readonly code: number }

/**
 * One run of an engine's program, persisted in a folder. Output goes directly to files, so the program survives if the
 * agent is killed. The next agent finds the run, waits for it and reads its result.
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

  /** With `isMerged`, stderr is interleaved into `stdout` in write order. */
  async start({ file, args, cwd, env, input = '/dev/null' }: Program, isMerged = false): Promise<void> {
    await this.removeFiles()
    await mkdir(this.#folder, { recursive: true, mode: 0o700 })
    const out = await open(this.stdout, 'a', 0o600)
    const err = await open(isMerged ? this.stdout : this.stderr, 'a', 0o600)
    // The agent's own variables may contain its token.
    const inherited = Object.entries(process.env).filter(([name]) => !name.startsWith('KONOR_'))
    try {
      const child = spawn(
        '/bin/sh',
        ['-c', SESSION_LEADER_SCRIPT, 'konor-engine', this.#folder, input, file, ...args],
        {
          cwd,
          env: { ...Object.fromEntries(inherited), ...env, [RUN_MARK]: this.#folder },
          stdio: ['ignore', out.fd, err.fd, 'pipe'],
          detached: true,
        },
      )
      await once(child, 'spawn')
      const latch = (child.stdio[3] as Writable).on('error', () => undefined)
      const pid = child.pid ?? 0
      const leader: SessionLeader = { pid, startedAt: startTimeOf(pid), boot: thisBoot() }
      try {
        await nodeDisk.writeFileAtomic(
          join(this.#folder, 'leader'),
          Buffer.from(JSON.stringify(leader)),
          0o600,
        )
        latch.write('\n')
      } finally {
        latch.end()
      }
    } finally {
      await Promise.all([out.close(), err.close()])
    }
  }

  /**
   * Waits until all processes of the run have exited. When `stop` aborts, sends SIGTERM, and SIGKILL a minute later.
   */
  async ended(stop: AbortSignal): Promise<RunEnd> {
    const leader = await this.#read('leader').then(text =>
      text ? (JSON.parse(text) as SessionLeader) : undefined,
    )
    if (leader === undefined) return { is: 'not-started' }
    if (!isThisBoot(leader.boot)) return { is: 'lost' }
    let stoppedAtMs: number | undefined
    while (isAlive(leader)) {
      if (stop.aborted && stoppedAtMs === undefined) signal(leader.pid, 'SIGTERM')
      if (stop.aborted) stoppedAtMs ??= performance.now()
      if (performance.now() - (stoppedAtMs ?? Infinity) > STOP_GRACE_MS) signal(-leader.pid, 'SIGKILL')
      await setTimeout(POLL_MS)
    }
    const code = await this.#read('code')
    if (code?.trim() !== '0') endSession(leader.pid, this.#folder)
    if (code) return { is: 'exited', code: Number(code) }
    // A process group ID is not reused while the group has members.
    if ([null, leader.startedAt].includes(startTimeOf(leader.pid))) signal(-leader.pid, 'SIGKILL')
    return { is: (await this.#read('begun')) === undefined ? 'not-started' : 'killed' }
  }

  async removeFiles(): Promise<void> {
    await rm(this.#folder, { recursive: true, force: true })
  }

  #read(name: string): Promise<string | undefined> {
    return readIfExists(join(this.#folder, name)).then(bytes => bytes?.toString())
  }
}

export async function readIfExists(file: string): Promise<Buffer | undefined> {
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

function isAlive({ pid, startedAt }: SessionLeader): boolean {
  return startedAt === null ? signal(pid, 0) : startTimeOf(pid) === startedAt
}

/**
 * Kills the session's remaining processes. Pulumi starts each provider in its own process group, which would survive a
 * group kill. `RUN_MARK` distinguishes this run from a later session with the same ID.
 */
function endSession(session: number, folder: string): void {
  const pids = process.platform === 'linux' ? readdirSync('/proc').map(Number).filter(Boolean) : []
  for (const pid of pids.filter(one => readProcStat(one)?.[3] === String(session)))
    if (readProcFile(`${pid}/environ`)?.split('\0').includes(`${RUN_MARK}=${folder}`)) signal(pid, 'SIGKILL')
}

/** Returns the fields of `/proc/PID/stat`, starting at the state. */
function readProcStat(pid: number): readonly string[] | undefined {
  return readProcFile(`${pid}/stat`)
    ?.replace(/^.*\) /s, '')
    .split(' ')
}

/** Returns a process's start time, or null if it has exited or there is no `/proc`. */
function startTimeOf(pid: number): string | null {
  const fields = readProcStat(pid)
  // In a container, a zombie process may never be reaped.
  return fields === undefined || fields[0] === 'Z' ? null : (fields[19] ?? null)
}

function thisBoot(): SessionLeader['boot'] {
  return readProcFile('sys/kernel/random/boot_id') ?? Date.now() / 1_000 - uptime()
}

function isThisBoot(boot: SessionLeader['boot']): boolean {
  const now = thisBoot()
  return typeof boot === 'number' && typeof now === 'number'
    ? Math.abs(now - boot) < BOOT_DRIFT_S
    : now === boot
}

function readProcFile(name: string): string | undefined {
  try {
    return readFileSync(`/proc/${name}`, 'utf8')
  } catch {
    return undefined
  }
}

/** Returns false if the process does not exist. */
function signal(pid: number, name: NodeJS.Signals | 0): boolean {
  try {
    return process.kill(pid, name)
  } catch {
    return false
  }
}

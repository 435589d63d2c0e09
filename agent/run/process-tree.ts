import { constants, tmpdir } from 'node:os'
import { execFileSync } from 'node:child_process'
import { openSync, readFileSync, readdirSync, readlinkSync, unlinkSync } from 'node:fs'
import { join } from 'node:path'

/** The variable that identifies the processes of one start, including orphans. */
export const MARK = 'KONOR_RUN_START'

/**
 * A file descriptor that also carries the mark. nginx and Redis overwrite their environment with a process title, but
 * retain inherited descriptors. Shells and scripts do not use this number: bash passes `<(…)` as 63 and below.
 */
export const MARK_FD = 187

/** Wrappers that start a child and wait for it. Signals are meant for the child. */
const SHELL = /^-?(?:ba|da|a|k|mk|z|fi)?sh$|^busybox$/
const SCRIPT_RUNNER = /^(?:npm|npx|yarn|pnpm|bunx?)\b/

/** Without a handler, these signals do nothing. */
const IGNORED_BY_DEFAULT: ReadonlySet<string> = new Set(['SIGCHLD', 'SIGCONT', 'SIGURG', 'SIGWINCH'])

/** The environments of all processes exceed Node's default of 1 MiB. */
const PS_OUTPUT_BYTES_MAX = 64 * 1024 * 1024

/** No system hands out all of its PIDs within this time, so a PID still names the same process. */
const PID_REUSE_MS = 2_000

let starts = 0

/** Returns a unique value for `MARK`. */
export function newMark(): string {
  return `${process.pid}.${Math.trunc(performance.timeOrigin)}.${++starts}`
}

/** Opens an empty, deleted file that is named after the mark. Undefined without /proc or a writable folder. */
export function openMarkFile(mark: string): number | undefined {
  if (process.platform !== 'linux') return undefined
  try {
    const path = join(tmpdir(), `${MARK}=${mark}`)
    const file = openSync(path, 'wx', 0o600)
    unlinkSync(path)
    return file
  } catch {
    // The variable still marks most processes.
    return undefined
  }
}

/**
 * All processes that a command has started. `npm start`, for example, is npm, a shell and the server. A member
 * descends from another member or carries the mark, so a server still counts after its shell exits.
 */
export class ProcessTree {
  readonly #leader: ProcessInfo
  readonly #mark: string
  #known: ReadonlyMap<number, string>
  #members: readonly ProcessInfo[] = []
  /** The PIDs of other processes at the last scan. None of them can become a member. */
  #strangers = { pids: new Set<number>(), atMs: 0 }

  constructor(leader: number, mark: string) {
    this.#mark = `${MARK}=${mark}`
    const startTime = startTimeOf(leader)
    this.#leader = { pid: leader, parentPid: process.pid, name: '', startTime, isMarked: true }
    this.#known = new Map([[leader, startTime]])
  }

  /** Scans for live members, and remembers them so that they are still found after their parents exit. */
  scan(): readonly ProcessInfo[] {
    const all = this.#candidates()
    const known = all.filter(({ pid, startTime, isMarked }) => isMarked || this.#known.get(pid) === startTime)
    const numbers = new Set(known.map(({ pid }) => pid))
    // Each pass adds the children of the members found so far.
    for (let before = -1; before !== numbers.size;) {
      before = numbers.size
      for (const { pid, parentPid } of all) if (numbers.has(parentPid)) numbers.add(pid)
    }
    this.#members = all.filter(({ pid }) => numbers.has(pid))
    this.#known = new Map(this.#members.map(({ pid, startTime }) => [pid, startTime]))
    for (const pid of numbers) this.#strangers.pids.delete(pid)
    return this.#members
  }

  /** Returns the members whose parent is not a member: the command itself and orphans. */
  roots(): readonly number[] {
    const numbers = new Set(this.#members.map(({ pid }) => pid))
    return this.#members.filter(({ parentPid }) => !numbers.has(parentPid)).map(({ pid }) => pid)
  }

  /** Returns a member and all its descendants. */
  subtree(top: number): number[] {
    return [top, ...this.#childrenOf(top).flatMap(({ pid }) => this.subtree(pid))]
  }

  /**
   * Returns the processes that should receive a signal meant for `pid`. For npm, or a shell without a trap for the
   * signal, these are its children. Signaling the wrapper would kill it or its shell and orphan the server.
   */
  signalTargets(pid: number, signal: NodeJS.Signals): number[] {
    const children = this.#childrenOf(pid)
    const name = this.#members.find(member => member.pid === pid)?.name ?? ''
    const isWaiting = SCRIPT_RUNNER.test(name) || (SHELL.test(name) && !hasSignalIn(pid, 'Ign|Cgt', signal))
    if (children.length === 0 || !isWaiting) return [pid]
    return children.flatMap(child => this.signalTargets(child.pid, signal))
  }

  /** Lists the processes that may be members. Repeated scans read each other process only once. */
  #candidates(): readonly ProcessInfo[] {
    try {
      if (process.platform !== 'linux') return listWithPs(this.#mark).filter(({ pid }) => pid !== process.pid)
      const pids = new Set(readdirSync('/proc').map(Number).filter(Boolean))
      if (!pids.delete(process.pid)) return this.#leaderOnly()
      const [last, atMs] = [this.#strangers, performance.now()]
      this.#strangers = { pids, atMs }
      const unread =
        atMs - last.atMs < PID_REUSE_MS ? [...pids].filter(pid => !last.pids.has(pid)) : [...pids]
      const isRecent = ({ startTime }: Stat): boolean => Number(startTime) >= Number(this.#leader.startTime)
      return unread
        .flatMap(pid => statOf(pid) ?? [])
        .filter(isRecent)
        .map(stat => ({ ...stat, isMarked: carriesMark(stat.pid, this.#mark) }))
    } catch {
      // Neither /proc nor ps is available, as in some jails.
      return this.#leaderOnly()
    }
  }

  #leaderOnly(): readonly ProcessInfo[] {
    try {
      process.kill(this.#leader.pid, 0)
      return [this.#leader]
    } catch {
      return []
    }
  }

  #childrenOf(pid: number): readonly ProcessInfo[] {
    return this.#members.filter(({ parentPid }) => parentPid === pid)
  }
}

/** A running process as the operating system reports it. */
export interface ProcessInfo {
  readonly pid: number
  readonly parentPid: number
  readonly name: string
  /** The start time, which detects PID reuse. Empty if unavailable. */
  readonly startTime: string
  /** Whether the process carries the mark. */
  readonly isMarked: boolean
}

type Stat = Omit<ProcessInfo, 'isMarked'>

/** Returns a process's start time in the format of `ProcessInfo`. */
export function startTimeOf(pid: number): string {
  return process.platform === 'linux' ? (statOf(pid)?.startTime ?? '') : ''
}

/** Whether a process is alive. With `began`, a later process that has the same PID does not count. */
export function isRunning(pid: number, startTime = ''): boolean {
  try {
    process.kill(pid, 0)
  } catch (thrown) {
    if ((thrown as NodeJS.ErrnoException).code !== 'EPERM') return false
  }
  // Another user's process may be hidden in /proc.
  return startTime === '' || read(`/proc/${pid}/stat`) === '' || startTimeOf(pid) === startTime
}

/** Whether Linux discards the signal. A process that blocks it, or is in `sigwait`, receives it without a handler. */
export function ignoresSignal(pid: number, signal: NodeJS.Signals): boolean {
  if (read(`/proc/${pid}/status`) === '' || hasSignalIn(pid, 'Blk|Cgt', signal)) return false
  if (read(`/proc/${pid}/wchan`).includes('sigtimedwait')) return false
  return IGNORED_BY_DEFAULT.has(signal) || hasSignalIn(pid, 'Ign', signal)
}

/** Whether the signal is among those that a process blocks, ignores or catches. False if unknown. */
function hasSignalIn(pid: number, sets: 'Ign' | 'Ign|Cgt' | 'Blk|Cgt', signal: NodeJS.Signals): boolean {
  const masks = read(`/proc/${pid}/status`).matchAll(new RegExp(`^Sig(?:${sets}):\\s*([0-9a-f]+)$`, 'gm'))
  return [...masks].some(([, mask]) => (BigInt(`0x${mask}`) >> BigInt(constants.signals[signal] - 1)) & 1n)
}

/** Returns undefined for a process that has exited. */
function statOf(pid: number): Stat | undefined {
  const stat = read(`/proc/${pid}/stat`)
  // The name is in parentheses and may itself contain spaces and parentheses. The state follows the last one.
  const nameEnds = stat.lastIndexOf(')')
  const fields = stat.slice(nameEnds + 2).split(' ')
  const [state, parent = ''] = fields
  if (stat === '' || state === 'Z' || state === 'X') return undefined
  const name = stat.slice(stat.indexOf('(') + 1, nameEnds)
  return { pid, parentPid: Number(parent), name, startTime: fields[19] ?? '' }
}

/** `mark` is a full `NAME=value`. */
function carriesMark(pid: number, mark: string): boolean {
  return holdsMarkFile(pid, mark) || `\0${read(`/proc/${pid}/environ`)}`.includes(`\0${mark}\0`)
}

function holdsMarkFile(pid: number, mark: string): boolean {
  try {
    return readlinkSync(`/proc/${pid}/fd/${MARK_FD}`).endsWith(`/${mark} (deleted)`)
  } catch {
    // The descriptor is not open, or the process belongs to another user.
    return false
  }
}

function read(path: string): string {
  try {
    return readFileSync(path, 'latin1')
  } catch {
    // The process just exited, or belongs to another user.
    return ''
  }
}

function listWithPs(mark: string): ProcessInfo[] {
  const marked = markedByPs(mark)
  return ps('-o', 'pid=,ppid=,stat=,comm=').flatMap(([pid, parent, state, ...name]) => {
    if (state === undefined || state.startsWith('Z')) return []
    const program = name.join(' ').replace(/^.*\//, '')
    const isMarked = marked.has(pid)
    return [{ pid: Number(pid), parentPid: Number(parent), name: program, startTime: '', isMarked }]
  })
}

/** Returns the PIDs whose environment has the mark. macOS prints the environment after the command. */
function markedByPs(mark: string): ReadonlySet<string | undefined> {
  try {
    const rows = ps('-E', '-o', 'pid=,command=')
    return new Set(rows.filter(words => words.includes(mark)).map(([pid]) => pid))
  } catch {
    // The error holds the output, and so other programs' secrets. Without marks, descendants are still found.
    return new Set()
  }
}

/** Returns the words of each process's line. */
function ps(...args: string[]): string[][] {
  const options = { encoding: 'utf8', maxBuffer: PS_OUTPUT_BYTES_MAX, stdio: 'pipe' } as const
  const lines = execFileSync('ps', ['-A', '-ww', ...args], options).split('\n')
  return lines.map(line => line.trim().split(/\s+/))
}

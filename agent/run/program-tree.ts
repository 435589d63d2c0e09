import { constants, tmpdir } from 'node:os'
import { execFileSync } from 'node:child_process'
import { openSync, readFileSync, readdirSync, readlinkSync, unlinkSync } from 'node:fs'
import { join } from 'node:path'

/** The variable by which the processes of one start are known, also those whose parent has ended. */
export const MARK = 'KONOR_RUN_START'

/**
 * The file descriptor that carries the mark as well. nginx and Redis overwrite their environment with a process title,
 * but keep the descriptors that they inherit. The number is above those that shell scripts use.
 */
export const MARK_FD = 63

/** Programs that start another one and wait for it; a signal is meant for that one. */
const SHELL = /^-?(?:ba|da|a|k|mk|z|fi)?sh$|^busybox$/
const SCRIPT_RUNNER = /^(?:npm|npx|yarn|pnpm|bunx?)\b/

let starts = 0

/** A value of `MARK` that no other start has. */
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
    // The variable still marks most programs.
    return undefined
  }
}

/**
 * All that a program has started: `npm start` is npm, a shell and the server. A member is a process that descends from
 * one, or was started with the mark; so a server counts whose shell has ended already.
 */
export class ProgramTree {
  readonly #leader: SeenProcess
  readonly #mark: string
  #known: ReadonlyMap<number, string>
  #members: readonly SeenProcess[] = []

  constructor(leader: number, mark: string) {
    this.#mark = `${MARK}=${mark}`
    const began = beganAt(leader)
    this.#leader = { pid: leader, parentPid: process.pid, name: '', began, isMarked: true }
    this.#known = new Map([[leader, began]])
  }

  /** Looks which processes live now. It remembers them, for the time when their parents have ended. */
  look(): readonly SeenProcess[] {
    const listed = listProcesses(this.#mark)
    const all = listed.length === 0 ? this.#leaderAlone() : listed.filter(({ pid }) => pid !== process.pid)
    const known = all.filter(({ pid, began, isMarked }) => isMarked || this.#known.get(pid) === began)
    const numbers = new Set(known.map(({ pid }) => pid))
    // Each round finds the children of those found before.
    for (let before = -1; before !== numbers.size;) {
      before = numbers.size
      for (const { pid, parentPid } of all) if (numbers.has(parentPid)) numbers.add(pid)
    }
    this.#members = all.filter(({ pid }) => numbers.has(pid))
    this.#known = new Map(this.#members.map(({ pid, began }) => [pid, began]))
    return this.#members
  }

  /** Those with no member above them: the program itself, and what was left behind by parents that ended. */
  tops(): readonly number[] {
    const numbers = new Set(this.#members.map(({ pid }) => pid))
    return this.#members.filter(({ parentPid }) => !numbers.has(parentPid)).map(({ pid }) => pid)
  }

  /** A member with all below it. */
  below(top: number): number[] {
    return [top, ...this.#childrenOf(top).flatMap(({ pid }) => this.below(pid))]
  }

  /**
   * The processes that are to get a signal that is meant for a member: itself, or what it waits for when it is a shell
   * without a trap for the signal, or npm. Those would die, or pass it on to a shell that dies, and leave the server
   * behind.
   */
  hearers(pid: number, signal: NodeJS.Signals): number[] {
    const children = this.#childrenOf(pid)
    const name = this.#members.find(member => member.pid === pid)?.name ?? ''
    const isWaiting = SCRIPT_RUNNER.test(name) || (SHELL.test(name) && !heeds(pid, constants.signals[signal]))
    if (children.length === 0 || !isWaiting) return [pid]
    return children.flatMap(child => this.hearers(child.pid, signal))
  }

  #leaderAlone(): readonly SeenProcess[] {
    try {
      process.kill(this.#leader.pid, 0)
      return [this.#leader]
    } catch {
      return []
    }
  }

  #childrenOf(pid: number): readonly SeenProcess[] {
    return this.#members.filter(({ parentPid }) => parentPid === pid)
  }
}

/** A process that runs now, as the system shows it. */
export interface SeenProcess {
  readonly pid: number
  readonly parentPid: number
  readonly name: string
  /** Differs when another process has got the same number since; empty where the system does not tell. */
  readonly began: string
  /** Whether it was started with the variable that was asked for. */
  readonly isMarked: boolean
}

/** Every process that has not ended; none where the system shows none. `mark` is a whole `NAME=value`. */
function listProcesses(mark: string): SeenProcess[] {
  try {
    if (process.platform !== 'linux') return listWithPs()
    return readdirSync('/proc').flatMap(name => (/^\d+$/.test(name) ? lookAt(Number(name), mark) : []))
  } catch {
    // No /proc and no ps, as in some jails.
    return []
  }
}

/** When a process began, in the words of `SeenProcess`. */
function beganAt(pid: number): string {
  return process.platform === 'linux' ? (lookAt(pid, '')[0]?.began ?? '') : ''
}

/** Whether a process does something of its own at a signal, or ignores it. False where the system does not tell. */
function heeds(pid: number, signal: number): boolean {
  const masks = read(`/proc/${pid}/status`).matchAll(/^Sig(?:Ign|Cgt):\s*([0-9a-f]+)$/gm)
  return [...masks].some(([, mask]) => (BigInt(`0x${mask}`) >> BigInt(signal - 1)) & 1n)
}

function lookAt(pid: number, mark: string): SeenProcess[] {
  const stat = read(`/proc/${pid}/stat`)
  // The name stands in brackets and may hold spaces and brackets itself: the state follows the last one.
  const nameEnds = stat.lastIndexOf(')')
  const fields = stat.slice(nameEnds + 2).split(' ')
  const [state, parent = ''] = fields
  if (stat === '' || state === 'Z' || state === 'X') return []
  const name = stat.slice(stat.indexOf('(') + 1, nameEnds)
  const isMarked = `\0${read(`/proc/${pid}/environ`)}`.includes(`\0${mark}\0`) || holdsMarkFile(pid, mark)
  return [{ pid, parentPid: Number(parent), name, began: fields[19] ?? '', isMarked }]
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
    // It ended in this moment, or belongs to somebody else.
    return ''
  }
}

function listWithPs(): SeenProcess[] {
  const lines = execFileSync('ps', ['-Ao', 'pid=,ppid=,stat=,comm='], { encoding: 'utf8' }).split('\n')
  return lines.flatMap(line => {
    const [pid, parent, state, ...name] = line.trim().split(/\s+/)
    if (state === undefined || state.startsWith('Z')) return []
    const program = name.join(' ').replace(/^.*\//, '')
    return [{ pid: Number(pid), parentPid: Number(parent), name: program, began: '', isMarked: false }]
  })
}

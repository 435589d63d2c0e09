import { type ChildProcessByStdio, spawn } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, fstatSync, openSync, readSync } from 'node:fs'
import { join } from 'node:path'
import type { Readable, Writable } from 'node:stream'
import { holds, type Holding, pollUntil, type PollOptions } from './poll-until.test.kit.ts'
import type { TeardownContext } from './teardown-context.test.kit.ts'
import { tempDir } from './temp-dir.test.kit.ts'

/** Maximum retained output per stream. The oldest output is dropped first. */
const CHILD_OUTPUT_CHARACTERS_MAX = 1024 * 1024
/** Time between SIGTERM and SIGKILL. */
const STOP_GRACE_MS = 10_000
const CLOSE_TIMEOUT_MS = 500

export interface ChildOptions {
  /** Overrides for the test's environment. `undefined` removes a variable. */
  readonly env?: Readonly<Record<string, string | undefined>>
  readonly cwd?: string
  /** Called with each line of standard output, without its newline. */
  readonly onLine?: (line: string) => void
  /** Called with each line of standard error, without its newline. */
  readonly onErrorLine?: (line: string) => void
  /** Appends standard error to a temporary file, so that a log costs this process nothing. Disables `onErrorLine`. */
  readonly logsToFile?: boolean
}

interface Found<T> {
  readonly found: Holding<T>
}

export interface ChildExit {
  readonly code: number | null
  readonly signal: NodeJS.Signals | null
}

/**
 * A child process in its own process group. The whole group is killed when the test ends for any reason, so no process
 * outlives its test.
 */
export class ChildProgram {
  readonly pid: number
  readonly exited: Promise<ChildExit>
  readonly #name: string
  readonly #child: ChildProcessByStdio<Writable, Readable, Readable | null>
  readonly #logFile: number | undefined
  #stdout = ''
  #stderr = ''
  #exit: ChildExit | undefined

  constructor(t: TeardownContext, file: string, args: readonly string[], options: ChildOptions = {}) {
    this.#name = [file, ...args].join(' ')
    this.#logFile = options.logsToFile === true ? openLogFile(t) : undefined
    this.#child = spawn(file, args, {
      cwd: options.cwd,
      env: { ...process.env, ...options.env },
      stdio: ['pipe', 'pipe', this.#logFile ?? 'pipe'],
      detached: true,
    }) as ChildProcessByStdio<Writable, Readable, Readable | null>
    this.exited = this.#watchExit()
    // Avoid an unhandled rejection if the spawn fails and the test never awaits `exited`. A wait for output reports
    // the failure.
    this.exited.catch(() => {})
    this.pid = this.#child.pid ?? 0
    const emitStdout = linesTo(options.onLine)
    const emitStderr = linesTo(options.onErrorLine)
    this.#child.stdout.setEncoding('utf8').on('data', (text: string) => {
      this.#stdout = (this.#stdout + text).slice(-CHILD_OUTPUT_CHARACTERS_MAX)
      emitStdout(text)
    })
    this.#child.stderr?.setEncoding('utf8').on('data', (text: string) => {
      this.#stderr = (this.#stderr + text).slice(-CHILD_OUTPUT_CHARACTERS_MAX)
      emitStderr(text)
    })
    // A write to a program that has just exited is not a test failure. Its exit status shows what happened.
    this.#child.stdin.on('error', () => {})
    const forget = killAtEnd(this.pid)
    t.teardown(async () => {
      killGroup(this.pid)
      if (this.pid !== 0) await this.exited
      // Kill again, in case the program was spawning a child during the first kill.
      killGroup(this.pid)
      forget()
      // A process that left the group may hold the streams, which would keep the test's process alive.
      for (const stream of this.#child.stdio) stream?.destroy()
    })
  }

  get stdout(): string {
    return this.#stdout
  }

  get stderr(): string {
    return this.#logFile === undefined ? this.#stderr : tailOf(this.#logFile) + this.#stderr
  }

  get running(): boolean {
    return this.#exit === undefined
  }

  /** Waits until stdout or stderr matches. Fails immediately if the program exits without a match. */
  async waitForOutput(pattern: RegExp, options: PollOptions = {}): Promise<RegExpExecArray> {
    return this.waitUntil(
      `its output matches ${pattern}`,
      () => pattern.exec(this.#stdout) ?? pattern.exec(this.stderr),
      options,
    )
  }

  /** Like `pollUntil`, but fails when the program exits, and includes its output in the error. */
  async waitUntil<T>(
    description: string,
    check: () => T | Promise<T>,
    options: PollOptions = {},
  ): Promise<Holding<T>> {
    const outcome = await pollUntil<Found<T> | 'ended' | undefined>(
      `${description}, of \`${this.#name}\``,
      async () => {
        // Read this before the check, so that output written just before the exit still counts.
        const ended = !this.running
        const found = await check()
        if (holds(found)) return { found }
        return ended ? 'ended' : undefined
      },
      { ...options, onTimeout: () => this.describe() },
    )
    if (outcome === 'ended') throw new Error(`Ended before ${description}: ${this.describe()}`)
    return outcome.found
  }

  /** Returns the command line, exit status and output, for a test's failure message. */
  describe(): string {
    const state =
      this.#exit === undefined ? `running as ${this.pid}` : `ended by ${this.#exit.signal ?? this.#exit.code}`
    return `${this.#name} (${state})\n--- stdout\n${this.#stdout}\n--- stderr\n${this.stderr}`
  }

  write(text: string): void {
    this.#child.stdin.write(text)
  }

  endInput(): void {
    this.#child.stdin.end()
  }

  /** Sends a signal to only this process, not its group. Await `exited` for the result. */
  signal(name: NodeJS.Signals): void {
    this.#child.kill(name)
  }

  /** Sends SIGKILL, which simulates a power failure for the process. */
  async kill(): Promise<ChildExit> {
    this.signal('SIGKILL')
    return this.exited
  }

  /** Sends SIGTERM, then SIGKILL after a grace period. */
  async stop(): Promise<ChildExit> {
    this.signal('SIGTERM')
    const timer = setTimeout(() => this.signal('SIGKILL'), STOP_GRACE_MS)
    try {
      return await this.exited
    } finally {
      clearTimeout(timer)
    }
  }

  async #watchExit(): Promise<ChildExit> {
    const closed = new Promise<void>(resume => this.#child.once('close', () => resume()))
    try {
      const [code, signal] = (await once(this.#child, 'exit')) as [number | null, NodeJS.Signals | null]
      await this.#lastOutput(closed)
      this.#exit = { code, signal }
      return this.#exit
    } catch (error) {
      this.#stderr += `Could not be started: ${String(error)}\n`
      this.#exit = { code: null, signal: null }
      throw error
    }
  }

  /**
   * Waits for `close`, which follows the last output, so that the output is complete once `exited` resolves. The wait
   * is bounded because a grandchild may hold the streams open.
   */
  async #lastOutput(closed: Promise<void>): Promise<void> {
    let timer: NodeJS.Timeout | undefined
    const timeout = new Promise<void>(resume => {
      // If this process was blocked, the timer fires before the pipes are read. An immediate follows that read.
      timer = setTimeout(() => setImmediate(resume), CLOSE_TIMEOUT_MS)
    })
    await Promise.race([closed, timeout])
    clearTimeout(timer)
  }
}

function openLogFile(t: TeardownContext): number {
  const file = openSync(join(tempDir(t), 'log'), 'a+')
  t.teardown(() => closeSync(file))
  return file
}

function tailOf(file: number): string {
  const { size } = fstatSync(file)
  const tail = Buffer.alloc(Math.min(size, CHILD_OUTPUT_CHARACTERS_MAX))
  return tail.toString('utf8', 0, readSync(file, tail, 0, tail.length, size - tail.length))
}

/** Returns a function that splits text chunks into lines. */
function linesTo(onLine: ((line: string) => void) | undefined): (text: string) => void {
  let unfinished = ''
  return text => {
    if (onLine === undefined) return
    const lines = (unfinished + text).split('\n')
    unfinished = lines.pop() ?? ''
    for (const line of lines) onLine(line)
  }
}

/** IDs of the process groups to kill when this process exits. */
const groups = new Set<number>()
let watching = false

/**
 * Kills the process group when this process exits: at the end of the run, on an uncaught exception, or on the SIGTERM
 * that AVA sends after a timeout. Returns a function that cancels this.
 */
function killAtEnd(groupId: number): () => void {
  watchEnd()
  groups.add(groupId)
  return () => {
    groups.delete(groupId)
  }
}

/** Kills a process group. Ignores a group that does not exist. */
export function killGroup(groupId: number): void {
  // 0 would target this process's own group.
  if (groupId === 0) return
  try {
    process.kill(-groupId, 'SIGKILL')
  } catch (error) {
    if (!(error instanceof Error && 'code' in error && error.code === 'ESRCH')) throw error
  }
}

function watchEnd(): void {
  if (watching) return
  watching = true
  process.once('exit', () => groups.forEach(killGroup))
  for (const signal of ['SIGTERM', 'SIGINT', 'SIGHUP'] as const) {
    process.once(signal, () => {
      groups.forEach(killGroup)
      // The handler has been removed, so the signal now has its default effect.
      process.kill(process.pid, signal)
    })
  }
}

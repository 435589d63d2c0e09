import { type ChildProcess, spawn } from 'node:child_process'
import { closeSync } from 'node:fs'
import { constants } from 'node:os'
import { isKonorError, KonorError } from '../../actors/vocabulary/errors/konor-error.ts'
import type { Clock } from '../../runtime/lib/ports/clock.ts'
import { ProgramOutput } from './program-output.ts'
import { MARK, MARK_FD, newMark, openMarkFile, ProgramTree } from './program-tree.ts'

/** Between two looks at what is left of a program that was told to end. */
const LOOKS = { minMs: 10, maxMs: 250 }
/** Looks after all were killed; a process that is left then waits for a disk, and no signal reaches it. */
const LAST_LOOKS = 10

/** No file, one that may not be run yet, and one that is open for writing. */
const AWAY: ReadonlySet<unknown> = new Set(['ENOENT', 'EACCES', 'ETXTBSY'])

/** How a command ended: with a code, or by a signal. */
export interface CommandExit {
  readonly code: number | null
  readonly signal: NodeJS.Signals | null
}

/** How long a shell may go on after the program that it waited for. */
const SHELL_ENDS_MS = 300

/** How long helper processes, such as a `tee`, may outlive the command without counting as a daemon. */
const SURVIVORS_AFTER_MS = 500

export interface EndingOrder {
  readonly clock: Clock
  /** After it everybody is killed; without one they may take their time. */
  readonly graceMs?: number
  /** Default SIGTERM. */
  readonly signal?: NodeJS.Signals
  /** Whether all of them have got the signal already, as from a terminal. */
  readonly hasSignal?: boolean
}

/** A command that was started, with all that it starts itself. It ends once. */
export class RunningCommand {
  readonly ended: Promise<CommandExit>
  readonly #tree: ProgramTree
  readonly #output: ProgramOutput
  #exit: CommandExit | undefined
  #killed = false
  #exceededGrace = false
  #survivors: Promise<readonly number[]> | undefined
  #stopped: Promise<void> | undefined

  /** Starts it; what it writes goes where our own output goes. Throws `KONOR_RUN_START_FAILED`. */
  static async start(
    command: readonly string[],
    environment: NodeJS.ProcessEnv,
    clock: Clock,
  ): Promise<RunningCommand> {
    const [program = '', ...rest] = command
    const mark = newMark()
    const output = await ProgramOutput.open(clock)
    const markFile = openMarkFile(mark)
    const unused = Array.from({ length: MARK_FD - output.stdio.length }, () => 'ignore' as const)
    const stdio = [...output.stdio, ...(markFile === undefined ? [] : [...unused, markFile])]
    try {
      const child = spawn(program, rest, { env: { ...environment, [MARK]: mark }, stdio })
      const running = new RunningCommand(child, mark, output)
      await new Promise<void>((resolve, reject) => {
        child.once('spawn', resolve)
        child.on('error', reject)
      })
      return running
    } catch (cause) {
      const why = cause instanceof Error ? cause.message : String(cause)
      throw new KonorError('KONOR_RUN_START_FAILED', `cannot start ${program}: ${why}`, { cause })
    } finally {
      output.handedOver()
      if (markFile !== undefined) closeSync(markFile)
    }
  }

  private constructor(child: ChildProcess, mark: string, output: ProgramOutput) {
    this.#output = output
    this.#tree = new ProgramTree(child.pid ?? 0, mark)
    this.ended = new Promise(resolve => {
      child.once('exit', (code, signal) => {
        this.#exit = { code, signal }
        resolve(this.#exit)
      })
    })
  }

  /** Undefined while it runs. */
  get exit(): CommandExit | undefined {
    return this.#exit
  }

  /** Whether `stop` had to kill it after the grace period. */
  get exceededGrace(): boolean {
    return this.#exceededGrace
  }

  /** The topmost processes that still run shortly after the command has exited. Call it after the exit. */
  survivors(clock: Clock): Promise<readonly number[]> {
    this.#survivors ??= this.#findSurvivors(clock)
    return this.#survivors
  }

  async #findSurvivors(clock: Clock): Promise<readonly number[]> {
    if (this.#tree.look().length === 0) return []
    await new Promise<void>(resolve => clock.startTimer(SURVIVORS_AFTER_MS, resolve))
    this.#tree.look()
    return this.#tree.tops()
  }

  /** Tells the program, behind whatever shell or `npm` it was started. */
  signal(signal: NodeJS.Signals): void {
    this.#tree.look()
    for (const top of this.#tree.tops())
      for (const pid of this.#tree.hearers(top, signal)) signalProcess(pid, signal)
  }

  /** Ends everybody at once. */
  kill(): void {
    this.#killed = true
    for (const { pid } of this.#tree.look()) signalProcess(pid, 'SIGKILL')
  }

  /**
   * Asks it to end, and ends it when it has not after the grace time. Resolves when nobody is left of it. Calling it
   * again is waiting for the same end.
   */
  stop(order: EndingOrder): Promise<void> {
    this.#stopped ??= this.#stop(order)
    return this.#stopped
  }

  async #stop({ clock, graceMs, signal = 'SIGTERM', hasSignal = false }: EndingOrder): Promise<void> {
    const killLate = (): void => {
      this.#exceededGrace = this.#tree.look().length > 0
      this.kill()
    }
    const cancel = graceMs === undefined ? () => undefined : clock.startTimer(graceMs, killLate)
    const signalled = new Set<number>()
    const tell = (pids: readonly number[]): void => {
      for (const pid of pids) if (!signalled.has(pid)) signalProcess(pid, signal)
      for (const pid of pids) signalled.add(pid)
    }
    const seenTops = new Set<number>()
    let idleMs = 0
    let lastLooks = 0
    for (let pauseMs = LOOKS.minMs; ; pauseMs = Math.min(2 * pauseMs, LOOKS.maxMs)) {
      if (this.#tree.look().length === 0 || (this.#killed && ++lastLooks > LAST_LOOKS)) break
      // Each process gets the signal once: a parent first, since it may pass it on; what it leaves behind after its
      // end.
      for (const top of hasSignal ? [] : this.#tree.tops()) {
        const all = this.#tree.below(top)
        if (all.some(pid => signalled.has(pid))) idleMs = 0
        else if (!seenTops.has(top)) tell(this.#tree.hearers(top, signal))
        // The program has ended, and its shell goes on: to its last line, or to start the program once more.
        else if (idleMs > SHELL_ENDS_MS) tell(all)
        seenTops.add(top)
      }
      await new Promise<void>(resolve => clock.startTimer(pauseMs, resolve))
      idleMs += pauseMs
    }
    cancel()
    await this.ended
    await this.#output.passed()
  }

  /** How it ended, and what it wrote last; all of that is passed on then. */
  async lastWords(): Promise<string> {
    const exit = await this.ended
    await this.#output.passed()
    const lines = this.#output.lastLines()
    return lines === '' ? exitText(exit) : `${exitText(exit)}: ${lines}`
  }

  /** Waits until it has lived for the settle time; the exit when it ended before. */
  async settle(settleMs: number, clock: Clock): Promise<CommandExit | undefined> {
    let cancel = (): void => undefined
    const lived = new Promise<void>(resolve => (cancel = clock.startTimer(settleMs, resolve)))
    await Promise.race([lived, this.ended])
    cancel()
    return this.#exit
  }
}

/** Whether a start failed because the program's file is away, or being written, whatever values it was to get. */
export function isProgramAway(thrown: unknown): boolean {
  if (!isKonorError(thrown, 'KONOR_RUN_START_FAILED')) return false
  const { cause } = thrown
  return cause instanceof Error && 'code' in cause && AWAY.has(cause.code)
}

/** The exit code that a shell would give: the command's own, or 128 and the number of the signal. */
export function exitCodeOf({ code, signal }: CommandExit): number {
  if (signal !== null) return 128 + (constants.signals[signal] ?? 0)
  return code ?? 1
}

/** An exit in words, as the reason of a rejection. */
export function exitText({ code, signal }: CommandExit): string {
  return signal === null ? `exited ${code}` : `was killed by ${signal}`
}

function signalProcess(pid: number, signal: NodeJS.Signals): void {
  try {
    process.kill(pid, signal)
  } catch {
    // It ended in this moment, or runs as another user, which we may not signal.
  }
}

/** What `konor run` says when nobody keeps its values fresh, and when that is over. */
export function stalenessText(isStale: boolean): string {
  return isStale
    ? 'values are stale and updates are paused: the agent or central is unreachable, or this node is no longer in the group'
    : 'receiving updates again'
}

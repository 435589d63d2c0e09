import { type ChildProcess, spawn } from 'node:child_process'
import { closeSync, existsSync } from 'node:fs'
import { constants } from 'node:os'
import { delimiter, join } from 'node:path'
import { isKonorError, KonorError } from '../../actors/domain/errors/konor-error.ts'
import type { Clock } from '../../runtime/lib/ports/clock.ts'
import { maskSecrets } from '../sdk/secret-mask.ts'
import type { AccessLog } from './access-log/access-log.ts'
import { killGroupAtDeath } from './idle-shells.ts'
import { type Listeners, listenersOf } from './listening-sockets.ts'
import { pause } from './pause.ts'
import { ProcessOutput } from './process-output.ts'
import { ignoresSignal, MARK, MARK_FD, newMark, openMarkFile, ProcessTree } from './process-tree.ts'

/** Poll interval for the remaining processes of a stopping command. */
const POLL_BACKOFF = { minMs: 10, maxMs: 250 }
/** Maximum polls after SIGKILL. A process that remains is in uninterruptible disk wait. */
const POLLS_AFTER_KILL_MAX = 10

/** The executable is missing, not executable yet, or open for writing. */
const EXECUTABLE_UNAVAILABLE: ReadonlySet<unknown> = new Set(['ENOENT', 'EACCES', 'ETXTBSY'])

export interface CommandExit {
  readonly code: number | null
  readonly signal: NodeJS.Signals | null
}

/** How long a shell may keep running after its child has exited. */
const SHELL_ENDS_MS = 300

/** How long helper processes, such as a `tee`, may outlive the command without counting as a daemon. */
const SURVIVORS_AFTER_MS = 500

export interface StartOptions {
  readonly log?: AccessLog | undefined
  /** Starts a new session and process group, so that the command's signals to its group do not reach this process. */
  readonly hasOwnGroup?: boolean | undefined
}

export interface StopOptions {
  readonly clock: Clock
  /** All processes are killed after this time. Without it there is no limit. */
  readonly graceMs?: number
  /** Default: SIGTERM. */
  readonly signal?: NodeJS.Signals
  /** Whether all processes have already received the signal, for example from a terminal. */
  readonly hasSignal?: boolean
}

/** One start of a command, including all its descendants. */
export class RunningCommand {
  readonly ended: Promise<CommandExit>
  readonly #tree: ProcessTree
  readonly #output: ProcessOutput
  #exit: CommandExit | undefined
  #killed = false
  #exceededGrace = false
  #survivors: Promise<readonly number[]> | undefined
  #stopped: Promise<void> | undefined

  /** Starts the command and forwards its output to our own. Throws `KONOR_RUN_START_FAILED`. */
  static async start(
    command: readonly string[],
    environment: NodeJS.ProcessEnv,
    clock: Clock,
    { log, hasOwnGroup = false }: StartOptions = {},
  ): Promise<RunningCommand> {
    const [program = '', ...rest] = command
    const mark = newMark()
    const output = await ProcessOutput.open(clock, log)
    const markFile = openMarkFile(mark)
    const unused = Array.from({ length: MARK_FD - output.stdio.length }, () => 'ignore' as const)
    const stdio = [...output.stdio, ...(markFile === undefined ? [] : [...unused, markFile])]
    try {
      const child = spawn(program, rest, {
        env: { ...environment, [MARK]: mark },
        stdio,
        detached: hasOwnGroup,
      })
      const running = new RunningCommand(child, mark, output)
      if (hasOwnGroup && child.pid !== undefined) {
        const release = killGroupAtDeath(child.pid)
        // A stop lasts until the children have exited too.
        void running.ended.then(() => running.#stopped).then(release)
      }
      await new Promise<void>((resolve, reject) => {
        child.once('spawn', resolve)
        child.on('error', reject)
      })
      return running
    } catch (cause) {
      const why = whyNotStarted(program, environment, cause)
      throw new KonorError('KONOR_RUN_START_FAILED', `cannot start ${program}: ${why}`, { cause })
    } finally {
      output.closeWriteEnds()
      if (markFile !== undefined) closeSync(markFile)
    }
  }

  private constructor(child: ChildProcess, mark: string, output: ProcessOutput) {
    this.#output = output
    output.attach(child)
    this.#tree = new ProcessTree(child.pid ?? 0, mark)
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

  /** Returns the root processes that are still running shortly after the command exited. Call it after the exit. */
  survivors(clock: Clock): Promise<readonly number[]> {
    this.#survivors ??= this.#findSurvivors(clock)
    return this.#survivors
  }

  async #findSurvivors(clock: Clock): Promise<readonly number[]> {
    if (this.#tree.scan().length === 0) return []
    await pause(clock, SURVIVORS_AFTER_MS)
    this.#tree.scan()
    return this.#tree.roots()
  }

  /** Returns the sockets that its processes listen on. Finds none outside Linux. */
  listeners(): Listeners {
    return listenersOf(process.platform === 'linux' ? this.#tree.scan().map(({ pid }) => pid) : [])
  }

  /** Signals the actual process behind any shell or `npm` wrapper. */
  signal(signal: NodeJS.Signals): void {
    for (const pid of this.#signalTargets(signal)) signalProcess(pid, signal)
  }

  /** Whether `signal` would have no effect on any process. False if unknown. */
  ignores(signal: NodeJS.Signals): boolean {
    const pids = this.#signalTargets(signal)
    return pids.length > 0 && pids.every(pid => ignoresSignal(pid, signal))
  }

  #signalTargets(signal: NodeJS.Signals): number[] {
    this.#tree.scan()
    return this.#tree.roots().flatMap(top => this.#tree.signalTargets(top, signal))
  }

  /** Kills all its processes immediately. */
  kill(): void {
    this.#killed = true
    for (const { pid } of this.#tree.scan()) signalProcess(pid, 'SIGKILL')
  }

  /**
   * Signals the command to stop, and kills it after the grace period. Resolves when all its processes have exited.
   * Repeated calls wait for the same stop.
   */
  stop(order: StopOptions): Promise<void> {
    this.#stopped ??= this.#stop(order)
    return this.#stopped
  }

  async #stop({ clock, graceMs, signal = 'SIGTERM', hasSignal = false }: StopOptions): Promise<void> {
    const killLate = (): void => {
      this.#exceededGrace = this.#tree.scan().length > 0
      this.kill()
    }
    const cancel = graceMs === undefined ? () => undefined : clock.startTimer(graceMs, killLate)
    const signalled = new Set<number>()
    const signalOnce = (pids: readonly number[]): void => {
      for (const pid of pids) if (!signalled.has(pid)) signalProcess(pid, signal)
      for (const pid of pids) signalled.add(pid)
    }
    const seenTops = new Set<number>()
    let idleMs = 0
    let pollsAfterKill = 0
    for (let pauseMs = POLL_BACKOFF.minMs; ; pauseMs = Math.min(2 * pauseMs, POLL_BACKOFF.maxMs)) {
      if (this.#tree.scan().length === 0 || (this.#killed && ++pollsAfterKill > POLLS_AFTER_KILL_MAX)) break
      // Signal each process once. Parents come first because they may forward it, and orphans follow after their
      // parent exits.
      for (const top of hasSignal ? [] : this.#tree.roots()) {
        const all = this.#tree.subtree(top)
        if (all.some(pid => signalled.has(pid))) idleMs = 0
        else if (!seenTops.has(top)) signalOnce(this.#tree.signalTargets(top, signal))
        // The child has exited but its shell keeps running, to finish its script or to restart the child.
        else if (idleMs > SHELL_ENDS_MS) signalOnce(all)
        seenTops.add(top)
      }
      await pause(clock, pauseMs)
      idleMs += pauseMs
    }
    cancel()
    await this.ended
    await this.#output.drained()
  }

  /** Returns a description of the exit and the last output, after all output has been forwarded. */
  async describeExit(): Promise<string> {
    const exit = await this.ended
    await this.#output.drained()
    const lines = maskSecrets(this.#output.lastLines())
    return lines === '' ? exitText(exit) : `${exitText(exit)}: ${lines}`
  }

  /** Waits for the settle time. Returns the exit if the command exited before that. */
  async settle(settleMs: number, clock: Clock): Promise<CommandExit | undefined> {
    await pause(clock, settleMs, this.ended)
    return this.#exit
  }
}

/** The kernel also returns ENOENT for a program that exists, if its interpreter or dynamic loader is missing. */
function whyNotStarted(program: string, { PATH = '' }: NodeJS.ProcessEnv, cause: unknown): string {
  if (!(cause instanceof Error)) return String(cause)
  if (!('code' in cause) || cause.code !== 'ENOENT') return cause.message
  const paths = program.includes('/') ? [program] : PATH.split(delimiter).map(folder => join(folder, program))
  const found = paths.find(path => existsSync(path))
  return found === undefined
    ? cause.message
    : `${found} exists, but its interpreter does not. A script needs the program in its #! line, ` +
        'and Unix line ends. A binary needs the libc that it was built for'
}

/** Whether a start failed because the executable is missing or being written, regardless of the values. */
export function isExecutableUnavailable(thrown: unknown): boolean {
  if (!isKonorError(thrown, 'KONOR_RUN_START_FAILED')) return false
  const { cause } = thrown
  return cause instanceof Error && 'code' in cause && EXECUTABLE_UNAVAILABLE.has(cause.code)
}

/** Returns the exit code as a shell would: the command's own, or 128 plus the signal number. */
export function exitCodeOf({ code, signal }: CommandExit): number {
  if (signal !== null) return 128 + (constants.signals[signal] ?? 0)
  return code ?? 1
}

/** Describes an exit for a rejection reason. */
export function exitText({ code, signal }: CommandExit): string {
  return signal === null ? `exited ${code}` : `was killed by ${signal}`
}

function signalProcess(pid: number, signal: NodeJS.Signals): void {
  try {
    process.kill(pid, signal)
  } catch {
    // It just exited, or it belongs to another user and cannot be signaled.
  }
}

/** Returns the message that `konor run` prints when its values become stale or fresh. */
export function stalenessText(isStale: boolean): string {
  return isStale
    ? 'values are stale and updates are paused: the agent or central is unreachable, or this node is no longer in the group'
    : 'receiving updates again'
}

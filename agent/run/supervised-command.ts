import { isDeepStrictEqual } from 'node:util'
import { isKonorError, KonorError } from '../../actors/domain/errors/konor-error.ts'
import type { Snapshot } from '../sdk/snapshot.ts'
import type { AccessLog } from './access-log/access-log.ts'
import { DriftMonitor, type DriftOptions } from './drift-monitor.ts'
import type { Entries } from './entries-as-environment.ts'
import { hookEnvironment } from './hook-command.ts'
import { pause } from './pause.ts'
import { keysInNoFile, listKeys } from './process-variables.ts'
import type { Readiness } from './readiness.ts'
import { isSameRevision, type RenderedRevision } from './rendered-revision.ts'
import { RevisionApplier, type Target } from './revision-applier.ts'
import { STEADY_MS } from './restart-budget.ts'
import type { Delivery } from './run-command-options.ts'
import { type CommandExit, exitText, isExecutableUnavailable, RunningCommand } from './running-command.ts'
import { SETTLE_DEFAULT_MS } from './verifier.ts'
import type { ApplierOptions } from './applier-options.ts'

/** How long a change waits for an executable that is being replaced, and how often it retries. */
const REPLACING_MS = 10_000
const REPLACING_RETRY_MS = 250
const GRACE_DEFAULT_MS = 10_000
/** How long a command may take to pass a signal on to its process group. */
const ECHO_MS = 2_000
/** Time for the acknowledgement to reach the agent before its deadline. */
const ACKNOWLEDGE_MS = 2_000

export interface SupervisedCommandOptions
  extends
    Delivery,
    Pick<
      ApplierOptions,
      'group' | 'socket' | 'monitor' | 'outputMask' | 'resolve' | 'isDev' | 'followsMitigation'
    >,
    Pick<
      ApplierOptions,
      'secrets' | 'otherFiles' | 'kindOf' | 'hasQueuedRevision' | 'oldFault' | 'variablesOnlyFor'
    >,
    Pick<ApplierOptions, 'fixedVariables' | 'holdsRequests' | 'interpolation' | 'exactNames'>,
    Pick<ApplierOptions, 'check' | 'reload' | 'verify' | 'settleMs' | 'environment' | 'clock' | 'warn'> {
  readonly command: readonly string[]
  readonly log?: AccessLog | undefined
  readonly onDrift?: string | undefined
  /** Without it, the files are not monitored. */
  readonly drift?: Pick<DriftOptions, 'signal' | 'report'>
  readonly graceMs?: number | undefined
  readonly hasOwnGroup: boolean
  readonly readiness?: Readiness
  /** Returns how long the agent still waits for the acknowledgement. Not positive if it waits for none. */
  readonly leftMs?: () => number
  /**
   * Called when the command exits without being replaced. After a crash, `begin` or `change` throws later, unless the
   * crash is an old fault.
   */
  readonly onEnded: (exit: CommandExit, isOldFault?: boolean) => void
  /** Called after each stop for a restart, with a message if the command had to be killed. */
  readonly onStopped?: (killed: string | undefined) => void
}

/**
 * The command of `konor run`, as the target of a `RevisionApplier`. If a method throws, its snapshot was not applied.
 * If it returns, the snapshot was applied and the command survived the settle time or has an old fault.
 */
export class SupervisedCommand {
  readonly #options: SupervisedCommandOptions
  readonly #applier: RevisionApplier
  #running: RunningCommand | undefined
  /** The most recently started command. Its children may outlive it. */
  #latest: RunningCommand | undefined
  #starts = 0
  #startedMs = 0
  /** When the command was last signaled. Infinite during a stop. */
  #signaledMs = -Infinity
  /** How long the command ran before its last crash. Zero once a start has clearly outlasted that. */
  #crashedAfterMs = 0
  /** Holds a crash during a change for which the applier may start the command again. */
  #restorable: { crash?: CommandExit } | undefined
  #isMitigating = false
  /** When the agent stops waiting for the change in progress. */
  #dueMs = Infinity
  /** The revision that the command last received. */
  #active: RenderedRevision | undefined
  /** Whether the latest command may hold secrets of an earlier run, which the mask does not know. */
  #hasUnknownSecrets = false
  #variables: Readonly<Record<string, string>> = {}
  /** The entries that the running command was started with. */
  #startedWith: Entries = {}
  /**
   * The values of a change in progress for a foreground process. Daemonizing rejects it, and so does an exit under
   * `--verify` or `--health`.
   */
  #replacingWith: Entries | undefined
  /** Aborted when the command must no longer be started. */
  readonly #ending = new AbortController()
  /** Serializes starts and stops, so that there is never a second command. */
  #work: Promise<void> = Promise.resolve()

  constructor(options: SupervisedCommandOptions) {
    this.#options = options
    const drift =
      options.drift &&
      new DriftMonitor({
        ...options,
        ...options.drift,
        exclusively: act => this.#next(act),
        isRestorePending: () => this.#applier.isRestorePending,
        hasFailedRestore: () => this.#applier.hasFailedRestore,
        restore: () => this.#restoreFiles(),
      })
    this.#applier = new RevisionApplier({
      ...options,
      onWritten: files => drift?.expect(files),
      hasCommand: true,
      ending: this.#ending.signal,
    })
  }

  get running(): boolean {
    return this.#running !== undefined
  }

  /** The number of starts so far. */
  get starts(): number {
    return this.#starts
  }

  /** Whether the command has a process, even one that is stopping. */
  get hasProcess(): boolean {
    return this.#latest !== undefined && this.#latest.exit === undefined
  }

  /** Whether the command is being stopped, or has just received a signal from this process. */
  get isSignaled(): boolean {
    return this.#options.clock.monotonicMs() - this.#signaledMs < ECHO_MS
  }

  runsWith({ digest, values }: Snapshot): boolean {
    return this.running && this.#active?.digest === digest && isDeepStrictEqual(this.#active.values, values)
  }

  /** Starts the command unless it already runs with these values. */
  begin(snapshot: Snapshot): Promise<void> {
    return this.#nextWith(snapshot, () => this.#begin(snapshot))
  }

  /** Starts the command with the variables of an earlier run, while the agent is unreachable. */
  beginWith(variables: Readonly<Record<string, string>>): Promise<void> {
    return this.#next(async () => {
      if (this.#running !== undefined) return
      this.#active = undefined
      await this.#start(variables, true)
      await this.#watch(this.#options.settleMs ?? SETTLE_DEFAULT_MS)
    })
  }

  /** Starts a one-off command. It has no settle time, so only `onEnded` reports its exit. */
  startOnce(snapshot: Snapshot): Promise<void> {
    return this.#next(() => this.#applier.apply(snapshot, { ...this.#target(true), settles: false }))
  }

  /** Applies a change as `--on-change` specifies. */
  change(snapshot: Snapshot): Promise<void> {
    return this.#nextWith(snapshot, () =>
      this.#running === undefined || this.#options.onChange.does === 'restart'
        ? this.#begin(snapshot)
        : this.#apply(snapshot, false),
    )
  }

  /** Repeats the settle time and `--verify` for values that the command already runs with. */
  confirm(snapshot: Snapshot): Promise<void> {
    return this.#next(() => this.#applier.confirm(snapshot, this.#target(true)))
  }

  /** Returns a description of the latest exit and its last output. */
  async describeExit(): Promise<string> {
    if (this.#latest === undefined) return ''
    const [latest, isWithheld] = [this.#latest, this.#hasUnknownSecrets]
    const described = await latest.describeExit()
    return isWithheld
      ? exitText(await latest.ended)
      : (this.#options.outputMask?.reportable(described) ?? described)
  }

  signal(signal: NodeJS.Signals): void {
    if (!this.hasProcess) return
    this.#signaledMs = Math.max(this.#signaledMs, this.#options.clock.monotonicMs())
    this.#latest?.signal(signal)
  }

  /** Kills the command and all its descendants immediately. */
  kill(): void {
    this.#latest?.kill()
  }

  /**
   * Signals the command to stop, and resolves when all its processes have exited. `hasSignal`: they were already
   * signaled.
   */
  async end(signal: NodeJS.Signals, hasSignal: boolean): Promise<void> {
    this.#ending.abort()
    this.#signaledMs = Infinity
    const { readiness, clock } = this.#options
    if (this.#latest !== undefined) await readiness?.withdraw(this.#latest, this.#graceMs, true)
    await this.#latest?.stop({ clock, signal, hasSignal })
  }

  /** Resolves when no operation is in progress. */
  idle(): Promise<void> {
    return this.#work
  }

  /** Prevents any further start of the command. */
  stopStarting(): void {
    this.#ending.abort()
  }

  #next(act: () => Promise<void>): Promise<void> {
    const done = this.#work.then(act)
    // The caller receives the failure. The next action runs regardless.
    this.#work = done.catch(() => undefined)
    return done
  }

  #nextWith({ activation }: Snapshot, act: () => Promise<void>): Promise<void> {
    const { kindOf, oldFault, holdsRequests, leftMs, clock } = this.#options
    return this.#next(async () => {
      this.#isMitigating = kindOf?.(activation) === 'immediate'
      if (this.#isMitigating || holdsRequests === true) this.#restorable = {}
      const timeLeftMs = leftMs?.() ?? 0
      if (timeLeftMs > 0) this.#dueMs = clock.monotonicMs() + timeLeftMs
      try {
        await act()
      } finally {
        const crash = this.#restorable?.crash
        this.#restorable = undefined
        this.#isMitigating = false
        this.#dueMs = Infinity
        if (crash !== undefined && !this.running) this.#reportExit(crash, oldFault?.step === 'start')
      }
    })
  }

  #reportExit(exit: CommandExit, isOldFault = false): void {
    this.#crashedAfterMs = this.#uptimeMs < STEADY_MS ? this.#uptimeMs : 0
    this.#options.onEnded(exit, isOldFault)
  }

  get #graceMs(): number {
    return this.#options.graceMs ?? GRACE_DEFAULT_MS
  }

  get #uptimeMs(): number {
    return this.#options.clock.monotonicMs() - this.#startedMs
  }

  get #isCrashing(): boolean {
    return this.running ? this.#uptimeMs < 2 * this.#crashedAfterMs : this.#starts > 0
  }

  async #begin(snapshot: Snapshot): Promise<void> {
    await this.#adoptIfUnchanged(snapshot)
    const isSame =
      this.runsWith(snapshot) && isSameRevision(this.#active, await this.#applier.render(snapshot))
    if (isSame && this.running) return this.#applier.confirm(snapshot, this.#target(true))
    await this.#apply(snapshot, true)
  }

  async #apply(snapshot: Snapshot, restarts: boolean): Promise<void> {
    const mustStay = restarts || this.#probeFlag !== undefined
    this.#replacingWith = mustStay && this.running && this.#active !== undefined ? snapshot.values : undefined
    try {
      await this.#applier.apply(snapshot, this.#target(restarts))
    } finally {
      this.#replacingWith = undefined
    }
  }

  /** A command that was started with the values of an earlier run keeps running if those are still current. */
  async #adoptIfUnchanged(snapshot: Snapshot): Promise<void> {
    if (this.#running === undefined || this.#active !== undefined) return
    const current = await this.#applier.render(snapshot)
    if (!isDeepStrictEqual(current.variables, this.#variables) || !(await this.#applier.isWritten(current)))
      return
    this.#active = current
    this.#hasUnknownSecrets = false
    this.#startedWith = snapshot.values
  }

  #target(restarts: boolean): Target {
    return {
      mayBeRunning: this.running,
      isCrashing: this.#isCrashing,
      settles: restarts || this.#options.onChange.does !== 'nothing',
      // The command may have crashed during the check.
      activate: revision => (restarts || !this.running ? this.#startWith(revision) : this.#notify(revision)),
      adopt: (next, loaded) => this.#adopt(next, loaded, restarts),
      watch: durationMs => this.#watch(durationMs),
      awaitReadiness: () => this.#awaitReadiness(),
    }
  }

  async #awaitReadiness(): Promise<void> {
    const { readiness, hasQueuedRevision = () => false, settleMs = SETTLE_DEFAULT_MS } = this.#options
    await readiness?.wait({
      isStopping: () => this.#ending.signal.aborted,
      hasQueuedRevision,
      isMitigation: this.#isMitigating,
      dueMs: this.#dueMs - settleMs - ACKNOWLEDGE_MS,
    })
  }

  #adopt(next: RenderedRevision, loaded: RenderedRevision, restarts: boolean): boolean {
    const { onChange, files } = this.#options
    // Without a file, a signal or a reload may be all that the user wants from a change.
    if (!this.running || !isSameRevision(this.#active, loaded) || files.length === 0) return false
    if (restarts && !isDeepStrictEqual(next.variables, this.#variables)) return false
    if (onChange.does === 'reload' && this.#applier.reloadNeeds(next, loaded)) return false
    this.#active = next
    if (!restarts)
      this.#warnOfUnreachableKeys(next, onChange.does === 'reload' ? loaded.values : this.#startedWith)
    return true
  }

  async #restoreFiles(): Promise<void> {
    const { onChange, onEnded } = this.#options
    try {
      await this.#applier.rewrite(this.#target(onChange.does === 'restart'))
    } catch (thrown) {
      // The old process is stopped, so the supervisor has to retry the start. 127 is a shell's code for that failure.
      if (isKonorError(thrown, 'KONOR_RUN_START_FAILED')) onEnded({ code: 127, signal: null })
      throw thrown
    }
  }

  async #notify(revision: RenderedRevision): Promise<void> {
    const { onChange } = this.#options
    if (this.#ending.signal.aborted) return
    // A return to the revision that the program still runs with needs no signal.
    const needsSignal = onChange.does === 'signal' && !isSameRevision(this.#active, revision)
    if (needsSignal && this.#running?.ignores(onChange.signal) === true)
      throw new KonorError(
        'KONOR_RUN_RELOAD_FAILED',
        `${this.#options.command[0]} ignores ${onChange.signal}, so it would keep its old values: use another signal, --reload or --on-change restart`,
        { help: 'If the program watches its files, use --on-change none.' },
      )
    this.#active = revision
    if (onChange.does !== 'reload') this.#warnOfUnreachableKeys(revision, this.#startedWith)
    if (onChange.does === 'signal') this.signal(onChange.signal)
    if (onChange.does === 'reload') await this.#applier.reload(revision)
  }

  #warnOfUnreachableKeys({ values }: RenderedRevision, before: Entries): void {
    const unreachable = this.#keysOnlyInVariables(values, before)
    if (unreachable.length > 0)
      this.#options.warn(
        `${listKeys(unreachable)} changed, but no --file or --template contains it: the program uses the old value until it restarts`,
      )
  }

  async #startWith(revision: RenderedRevision): Promise<void> {
    const { values, variables } = revision
    const { does } = this.#options.onChange
    await this.#start(variables)
    this.#active = revision
    if (does !== 'restart' && does !== 'reload' && this.#keysOnlyInVariables(values, {}).length > 0)
      this.#applier.warnOnce(
        'the program reads environment variables only at startup: to change them, use --file or --on-change restart',
      )
    this.#startedWith = values
  }

  /** The old command and all its descendants exit before the new one starts. */
  async #start(variables: Readonly<Record<string, string>>, isFromLastRun = false): Promise<void> {
    // The caller that requested the stop waits for it.
    if (this.#ending.signal.aborted) return
    if (!this.#isCrashing) this.#crashedAfterMs = 0
    this.#running = undefined
    if (this.#latest !== undefined) await this.#stopWithinGrace(this.#latest)
    if (this.#ending.signal.aborted) return
    const { environment, fixedVariables, variablesOnlyFor, readiness } = this.#options
    const started = await this.#startReplaced({
      ...environment,
      ...(!variablesOnlyFor && variables),
      ...fixedVariables,
    })
    this.#latest = started
    this.#hasUnknownSecrets = isFromLastRun && (this.#options.resolve ?? []).length > 0
    this.#starts++
    this.#startedMs = this.#options.clock.monotonicMs()
    if (this.#ending.signal.aborted) return this.#stopWithinGrace(started)
    this.#running = started
    this.#variables = variables
    readiness?.follow(started, hookEnvironment(this.#options, variables))
    void started.ended.then(exit => this.#onExit(started, exit))
  }

  async #stopWithinGrace(running: RunningCommand): Promise<void> {
    const { command, clock, stopSignal = 'SIGTERM', readiness, warn, onStopped } = this.#options
    const graceMs = this.#graceMs
    const hasServed = this.#options.holdsRequests !== true || readiness?.isReady === true
    const leftMs = (await readiness?.withdraw(running, graceMs, false)) ?? graceMs
    this.#signaledMs = Infinity
    await running.stop({ graceMs: leftMs, clock, signal: stopSignal })
    this.#signaledMs = -Infinity
    const killed =
      running.exceededGrace && hasServed
        ? `${command[0]} did not stop within ${Math.round(leftMs / 10) / 100} s of ${stopSignal} and was killed with SIGKILL: increase --grace, or use a different --stop-signal`
        : undefined
    if (killed !== undefined) warn(killed)
    onStopped?.(killed)
  }

  /** An executable that ran before and is now missing is being upgraded, which is no reason to reject a change. */
  async #startReplaced(environment: NodeJS.ProcessEnv): Promise<RunningCommand> {
    const { command, clock, warn } = this.#options
    const beganMs = clock.monotonicMs()
    for (let hasWarned = false; ; hasWarned = true) {
      try {
        return await RunningCommand.start(command, environment, clock, this.#options)
      } catch (thrown) {
        const isReplaced = this.#latest !== undefined && isExecutableUnavailable(thrown)
        if (!isReplaced || clock.monotonicMs() - beganMs > REPLACING_MS) throw thrown
        if (!hasWarned) warn(`${thrown instanceof Error ? thrown.message : ''}: waiting for its file`)
        await pause(clock, REPLACING_RETRY_MS)
        if (this.#ending.signal.aborted) throw thrown
      }
    }
  }

  async #watch(durationMs: number): Promise<boolean> {
    const latest = this.#latest
    if (latest === undefined || (!this.running && this.#ending.signal.aborted)) return false
    const exit = await latest.settle(durationMs, this.#options.clock)
    if (exit === undefined) return true
    if (exit.code !== 0) throw new Error(await this.describeExit())
    if (!this.#isReplacing) return false
    const daemon = await this.#describeDaemon(latest)
    if (daemon !== undefined) throw new KonorError('KONOR_RUN_DAEMONIZED', daemon)
    if (this.#probeFlag === undefined) return false
    const [program] = this.#options.command
    throw new KonorError('KONOR_RUN_VERIFY_FAILED', `${program} exited 0 before it passed ${this.#probeFlag}`)
  }

  /** The flag of a test that the command has to stay up for. */
  get #probeFlag(): string | undefined {
    const { verify, monitor, holdsRequests } = this.#options
    if (verify !== undefined) return '--verify'
    return monitor ? '--health' : holdsRequests ? '--port' : undefined
  }

  get #isReplacing(): boolean {
    return (
      this.#active !== undefined &&
      this.#active.values === this.#replacingWith &&
      !this.#ending.signal.aborted
    )
  }

  async #onExit(command: RunningCommand, exit: CommandExit): Promise<void> {
    if (this.#running !== command) return
    this.#running = undefined
    const isReplacing = this.#isReplacing
    const mayBeDaemon = exit.code === 0 && !this.#ending.signal.aborted
    const daemon = mayBeDaemon ? await this.#describeDaemon(command) : undefined
    // `#watch` rejects the change, and the previous revision is restored.
    const isUnverified = mayBeDaemon && this.#probeFlag !== undefined
    if (isReplacing && (daemon !== undefined || isUnverified)) return
    if (daemon !== undefined)
      this.#options.warn(
        `${daemon}. It will not receive changes. Run it in the foreground, or use --reload without a command.`,
      )
    if (this.#restorable !== undefined && exit.code !== 0) this.#restorable.crash = exit
    else this.#reportExit(exit)
  }

  async #describeDaemon(exited: RunningCommand): Promise<string | undefined> {
    const pids = await exited.survivors(this.#options.clock)
    if (pids.length === 0) return undefined
    return `${this.#options.command[0]} daemonized: it exited with 0 and left process ${listKeys(pids.map(String))} in the background`
  }

  /** Keys that changed and that reach the command only as variables. */
  #keysOnlyInVariables(values: Entries, before: Entries): string[] {
    if (this.#options.variablesOnlyFor !== undefined) return []
    const keys = Object.keys({ ...before, ...values })
    const changed = keys.filter(key => !isDeepStrictEqual(before[key], values[key]))
    return keysInNoFile(changed, this.#options.files, values)
  }
}

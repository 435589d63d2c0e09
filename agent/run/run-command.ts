import { constants } from 'node:os'
import { basename } from 'node:path'
import { KonorError, isKonorError } from '../../actors/domain/errors/konor-error.ts'
import type { Clock } from '../../runtime/lib/ports/clock.ts'
import { nodeClock } from '../../runtime/lib/ports/node/node-clock.ts'
import { nodeRandom } from '../../runtime/lib/ports/node/node-random.ts'
import type { Random } from '../../runtime/lib/ports/random.ts'
import { NO_ACK } from '../sdk/client-core.ts'
import { type SocketClient, type ConnectInternals, connectClient } from '../sdk/connect.ts'
import type { Snapshot } from '../sdk/snapshot.ts'
import { ListeningWait } from './listening-wait.ts'
import { type ClaimedPort, claimPort } from './port/claim-port.ts'
import { type ProgramWatch, watchProgram } from './program-watch.ts'
import {
  loadModeOf,
  type Delivery,
  deliveryOf,
  printRunNote,
  type RunCommandOptions,
  unprobedField,
} from './run-command-options.ts'
import { describeLastRun, readLastRunVariables } from './last-variables.ts'
import { inheritedEnvironment } from './dev-variables.ts'
import { OldFault } from './old-fault.ts'
import { watchForMitigation } from './read-group.ts'
import { recoverFiles } from './recover-files.ts'
import { RESTARTS_MAX, RestartBudget, STEADY_MS } from './restart-budget.ts'
import { openReportFile, type ReportFile } from './report-file.ts'
import { isHookNotRunnable } from './hook-command.ts'
import { processSignals } from './run-signals.ts'
import { SignalRelay } from './signal-relay.ts'
import {
  type CommandExit,
  exitCodeOf,
  exitText,
  isExecutableUnavailable,
  stalenessText,
} from './running-command.ts'
import { Stagger } from './stagger.ts'
import { SupervisedCommand } from './supervised-command.ts'
import { withSecrets } from './with-secrets.ts'

/** The delay before a failed `--verify` is retried, if there was no revision to restore. */
const REVERIFY_MS = 5_000
/** How long to wait for the agent at the command's first start, and at a restart. */
const FIRST_CONNECT_TIMEOUT_MS = 10_000
const RECONNECT_TIMEOUT_MS = 2_000

/** The delay before printing that it is waiting for the agent. */
const WAIT_NOTICE_MS = 1_000

/**
 * Runs a command with a group's entries as its environment, and applies every change. Resolves with the command's exit
 * code, or 128 plus the signal number. A crash at the first start ends the run. A command that has worked before
 * disconnects without `bye` and restarts as a new instance, at most 10 times in a row. Throws `KONOR_RUN_…`,
 * `KONOR_SOCKET_UNREACHABLE` and `KONOR_SOCKET_GROUP_UNKNOWN`.
 */
export async function runCommand(options: RunCommandOptions): Promise<number> {
  if (options.command.length === 0) throw new KonorError('KONOR_RUN_USAGE', 'specify a command after --')
  const claimed =
    options.port === undefined ? undefined : await claimPort(options.port, options.random ?? nodeRandom)
  return withSecrets(options, resolving => new CommandRun(resolving, claimed).run()).finally(claimed?.release)
}

class CommandRun {
  readonly #options: RunCommandOptions
  readonly #delivery: Delivery
  readonly #clock: Clock
  readonly #random: Random
  readonly #print: (line: string) => void
  readonly #command: SupervisedCommand
  readonly #reports: ReportFile | undefined
  readonly #watch: ProgramWatch
  readonly #stagger: Stagger
  readonly #relay: SignalRelay
  readonly #restarts: RestartBudget
  #client: SocketClient | undefined
  #connecting: Promise<void> | undefined
  /** The activation that the agent served at the last disconnect. */
  #lastActivation: number | undefined
  /** Resolves when the retry of a rejected revision has ended. */
  #retrying: Promise<unknown> | undefined
  /** Aborted when the run ends, which cancels any wait for the agent. */
  readonly #shutdown = new AbortController()
  /** The snapshot that the command should run with. */
  #desired: Snapshot | undefined
  /** The snapshot that the command last received. */
  #delivered: Snapshot | undefined
  /** The starts and changes in progress. */
  #deliveries = 0
  /** True while the agent awaits the response to an activation. That response reports any crash. */
  #isResponding = false
  #worked = false
  /** The last crash, until a start succeeds. */
  #crash: CommandExit | undefined
  #finished = false
  #hasReportedKill = false
  #hasWaitedForStore = false
  #finish: (result: unknown) => void = () => undefined
  #cancelTimer: () => void = () => undefined

  constructor(options: RunCommandOptions, claimed: ClaimedPort | undefined) {
    this.#options = options
    this.#delivery = deliveryOf(options)
    this.#clock = options.clock ?? nodeClock
    this.#random = options.random ?? nodeRandom
    this.#restarts = new RestartBudget(this.#clock, this.#random)
    this.#print = options.print ?? printRunNote
    const report = (metric: string, value: number): void => this.#client?.report(metric, value)
    if (options.report === true)
      this.#reports = openReportFile({ clock: this.#clock, report, warn: this.#print })
    const signals = options.signals ?? processSignals()
    const ours = options.environment ?? process.env
    const environment = { ...inheritedEnvironment(ours, options.cleanEnvironment), ...options.ownVariables }
    const oldFault = new OldFault({
      clock: this.#clock,
      signal: this.#shutdown.signal,
      client: () => this.#client,
      isDown: () => !this.#command.running || this.#watch.port?.isReady === false,
      retry: (client, snapshot) => {
        const done = this.#applyAndRespond(client, snapshot, true, 'change')
        this.#retrying = Promise.allSettled([done])
        return done
      },
      warn: this.#print,
    })
    this.#watch = watchProgram(options, claimed, {
      clock: this.#clock,
      signal: this.#shutdown.signal,
      revision: () => this.#delivered?.revision ?? 0,
      isChanging: () => this.#deliveries > 0,
      reportHealth: reason => oldFault.reportHealth(reason),
      onFailure: error => this.#finish(error),
      warn: this.#print,
    })
    const { port } = this.#watch
    const listening = new ListeningWait(this.#clock)
    const readiness = port ?? listening
    this.#stagger = new Stagger({
      clock: this.#clock,
      spreadMs: this.#delivery.onChange.does === 'restart' ? options.spreadMs : 0,
      outageMs: () => listening.outageMs,
      isWorking: () =>
        this.#command.running && !this.#isShuttingDown && !this.#watch.isHarmed() && readiness.isReady,
      runsWith: snapshot => this.#command.runsWith(snapshot),
    })
    this.#command = new SupervisedCommand({
      ...options,
      ...this.#delivery,
      ...this.#watch,
      environment: this.#reports ? { ...environment, KONOR_REPORT: this.#reports.path } : environment,
      clock: this.#clock,
      hasOwnGroup: !signals.sharesTerminal,
      hasQueuedRevision: () => this.#client?.hasQueuedRevision === true,
      kindOf: activation => this.#client?.markOf(activation)?.kind,
      leftMs: () => this.#client?.leftMs ?? 0,
      oldFault,
      readiness,
      holdsRequests: port !== undefined,
      onEnded: (exit, isOldFault = false) => void this.#onExit(exit, this.#isResponding, isOldFault),
      onStopped: killed => this.#reportKill(killed),
      drift: { signal: this.#shutdown.signal, report: paths => this.#client?.drifted(paths) },
      warn: this.#print,
    })
    this.#relay = new SignalRelay({
      source: signals,
      commandLine: options.command,
      command: this.#command,
      stopSignal: this.#delivery.stopSignal,
      clock: this.#clock,
      onStop: signal => this.#stopRequested(signal),
    })
  }

  async run(): Promise<number> {
    const finished = new Promise<unknown>(resolve => (this.#finish = resolve))
    this.#connect().catch(this.#finish)
    const result = await finished
    this.#finished = true
    this.#shutdown.abort()
    this.#stagger.stopWaiting()
    this.#cancelTimer()
    this.#reports?.close()
    // Wait for the last operation on the command, so that its outcome is reported and no process is left running.
    await this.#client?.idle()
    await this.#client?.close()
    await this.#command.idle()
    if (this.#command.running) await this.#command.end(this.#delivery.stopSignal ?? 'SIGTERM', false)
    await this.#relay.close()
    await this.#watch.port?.close()
    if (typeof result === 'number') return result
    throw result
  }

  get #isShuttingDown(): boolean {
    return this.#finished || this.#relay.isStopping
  }

  /** The note stays in the status of the process until a later restart succeeds without a kill. */
  #reportKill(killed: string | undefined): void {
    if (killed !== undefined) this.#client?.status({ state: 'running', said: killed })
    else if (this.#hasReportedKill) this.#client?.status({ state: 'running' })
    this.#hasReportedKill = killed !== undefined
  }

  async #connect(): Promise<void> {
    const first = this.#desired === undefined
    if (first) await recoverFiles(this.#delivery.files, this.#print)
    const last = first ? await readLastRunVariables(this.#delivery.files, this.#options) : undefined
    const timeoutMs = first && last === undefined ? FIRST_CONNECT_TIMEOUT_MS : RECONNECT_TIMEOUT_MS
    let client: SocketClient
    let isAgentUnreachable = false
    try {
      client = await this.#openClient(first, timeoutMs, last !== undefined)
    } catch (thrown) {
      const isUnreachable = !this.#finished && isKonorError(thrown, 'KONOR_SOCKET_UNREACHABLE')
      if (last === undefined || !isUnreachable) throw thrown
      this.#print(`agent unreachable: starting with ${describeLastRun(last)}`)
      client = await this.#openClient(false, 0)
      isAgentUnreachable = true
    }
    if (this.#finished) return client.close()
    this.#client = client
    client.onStale(isStale => this.#print(stalenessText(isStale)))
    client.onChange(async ({ next }) => {
      await this.#retrying
      // Measurements from the old instance do not describe the new values.
      this.#reports?.pause()
      const isCurrent = await this.#stagger.awaitTurn(client, next)
      // The run ended in the meantime, so do not start the command.
      if (this.#isShuttingDown) return
      if (!isCurrent) throw new Error('superseded by a newer revision before it was applied')
      await this.#applyAndRespond(client, next, true, 'change')
    })
    if (client.snapshot.activation > 0) return
    // The agent is unreachable. The command continues with its last values until the agent sends new ones.
    if (this.#desired !== undefined) await this.#apply(this.#desired, 'begin')
    else if (last !== undefined && isAgentUnreachable) await this.#startWith(last)
    else if (last !== undefined && this.#hasWaitedForStore) {
      this.#print(`secret store unavailable: starting with ${describeLastRun(last)}`)
      await this.#startWith(last)
    } else this.#awaitFirstRevision()
  }

  #openClient(require: boolean, connectTimeoutMs: number, hasLastValues = false): Promise<SocketClient> {
    const opening: Promise<SocketClient> = openRunClient(
      this.#options,
      { require, connectTimeoutMs },
      {
        clock: this.#clock,
        random: this.#random,
        warn: this.#print,
        onStart: (next, owed) => this.#applyAndRespond(opening, next, owed, 'begin'),
        onStoreWait: () => (this.#hasWaitedForStore = true),
        signal: this.#shutdown.signal,
        hasLastValues,
        requests: this.#watch.requests,
        restartsOnChange: this.#delivery.onChange.does === 'restart',
        wraps: 'service',
        program: { loads: loadModeOf(this.#delivery, this.#options.verify), ...unprobedField(this.#options) },
      },
    )
    return opening
  }

  async #startWith(last: Readonly<Record<string, string>>): Promise<void> {
    this.#restarts.recordStart()
    try {
      await this.#command.beginWith(last)
      this.#worked = true
    } catch (thrown) {
      // `#onExit` handles a crash.
      if (thrown instanceof KonorError) throw thrown
    }
  }

  #awaitFirstRevision(): void {
    const { group, startTimeoutMs = 60_000 } = this.#options
    this.#print(`group ${group} has no revision yet: waiting for the first one`)
    const timeout = `group ${group} had no revision after ${startTimeoutMs} ms`
    const giveUp = (): void => this.#finish(new KonorError('KONOR_RUN_NO_REVISION', timeout))
    this.#cancelTimer = this.#clock.startTimer(startTimeoutMs, giveUp)
  }

  /**
   * Applies a snapshot for the agent, and throws the reason for rejecting it. A crash at startup is a rejection only in
   * an ordinary rollout. Otherwise `#onExit` reports it, and the agent counts crashes. A missing executable is not a
   * rejection either.
   */
  async #applyAndRespond(
    connection: SocketClient | Promise<SocketClient>,
    snapshot: Snapshot,
    owed: boolean,
    how: 'begin' | 'change',
  ): Promise<typeof NO_ACK | void> {
    const client = await connection
    // After a rejection the agent still awaits an acknowledgement, so its guard counts a crash.
    this.#isResponding = owed && how === 'change'
    try {
      await this.#apply(snapshot, how)
    } catch (thrown) {
      const isCrash = !(thrown instanceof KonorError)
      const hasEnded = !this.#command.running || isHookNotRunnable(thrown) || this.#finished
      if (!this.#worked && client.mayWithdraw && hasEnded) {
        if (!isCrash) this.#finish(thrown)
        return NO_ACK
      }
      if (!isCrash) this.#failed(snapshot, thrown)
      const isCounted =
        client.deadlineMs === undefined || client.markOf(snapshot.activation)?.kind === 'immediate'
      if (how === 'begin' && (isExecutableUnavailable(thrown) || (isCrash && isCounted))) return NO_ACK
      throw thrown
    } finally {
      this.#isResponding = false
    }
  }

  #failed(snapshot: Snapshot, error: KonorError): void {
    if (this.#command.running) this.#print(`rejected revision ${snapshot.revision}: ${error.message}`)
    if (!this.#command.runsWith(snapshot)) return this.#scheduleRestart(error)
    // There was no revision to restore. The process keeps running, because it may just be slow to start.
    this.#desired = this.#delivered = snapshot
    this.#worked = true
    this.#acknowledgeLater(snapshot, REVERIFY_MS)
  }

  async #apply(snapshot: Snapshot, how: 'begin' | 'change'): Promise<void> {
    this.#cancelTimer()
    this.#desired = snapshot
    if (this.#command.running) this.#restarts.resetIfSteady()
    // The crashes with the earlier values must not end the run at the first start with a mitigation.
    const isNew = ![this.#delivered?.activation, this.#lastActivation].includes(snapshot.activation)
    if (isNew && this.#client?.markOf(snapshot.activation)?.kind === 'immediate') this.#restarts.reset()
    this.#restarts.recordStart()
    this.#reports?.pause()
    try {
      this.#deliveries++
      await this.#command[how](snapshot)
      // The command runs with new values, so reset the crash count. A rejected change and its rollback then leave no
      // trace.
      if (snapshot.activation !== this.#delivered?.activation) this.#restarts.reset()
      this.#delivered = snapshot
      this.#worked = true
      if (this.#command.running) this.#crash = undefined
    } catch (thrown) {
      // If the values cannot be passed to the command, it retains its previous ones, also across a restart. A missing
      // executable is not the fault of the values, so they are retried.
      if (thrown instanceof KonorError && !isExecutableUnavailable(thrown)) this.#desired = this.#delivered
      else this.#delivered = snapshot
      throw thrown
    } finally {
      this.#deliveries--
      this.#reports?.resume()
    }
  }

  /** Handles an unrequested exit. `isReported`: the response to an activation already reports it to the agent. */
  async #onExit(exit: CommandExit, isReported: boolean, isOldFault: boolean): Promise<void> {
    if (exit.code === 0 || this.#isShuttingDown) {
      if (exit.code === 0) this.#options.onCleanEnd?.(this.#isShuttingDown ? 'stopped' : 'exited')
      // The command is done, so a change that is being checked must not restart it.
      this.#command.stopStarting()
      return this.#finish(exitCodeOf(exit))
    }
    if (this.#relay.causedByQuit(exit)) {
      this.#finish(exitCodeOf(exit))
      return this.#relay.stop('SIGTERM')
    }
    this.#crash = exit
    this.#print(`${this.#options.command[0]} ${exitText(exit)}`)
    // The values of the last run were not enough, so the command starts when its secrets arrive.
    if (!this.#worked && this.#hasWaitedForStore && this.#desired === undefined) return
    // Restart with the change that is waiting, instead of the values that it crashed with.
    if (this.#stagger.isWaiting) return this.#stagger.stopWaiting()
    // An old fault shows as bad health. The agent would count a disconnect against the mitigation.
    const staysConnected = isReported || (isOldFault && !this.#restarts.isLastStart)
    // Outside a rollout, a command that never started successfully leaves with `bye`, so that no rollout waits for it.
    if (!this.#worked && this.#client?.mayWithdraw === true) await this.#command.describeExit()
    else if (!staysConnected || !this.#worked) {
      this.#client?.status({ state: 'failed', said: await this.#command.describeExit() })
      await this.#abandon()
    }
    this.#restarts.resetIfSteady()
    this.#scheduleRestart(exitCodeOf(exit))
  }

  /** Disconnects without `bye`, so that the agent's boot-loop guard counts a crash. */
  async #abandon(): Promise<void> {
    this.#lastActivation = this.#client?.snapshot.activation
    await this.#client?.abandon()
    this.#client = undefined
  }

  /** Schedules a restart or reconnect after a crash or error. If it gives up, the run ends with `result`. */
  #scheduleRestart(result: unknown): void {
    if (this.#isShuttingDown) return
    const isDown = !this.#command.running
    if (!isDown && this.#client !== undefined) return
    this.#restarts.recordCrash()
    if (isDown && !this.#worked) return this.#finish(result)
    if (isDown && this.#restarts.isExhausted) {
      const last = result instanceof KonorError ? result.message : `it exited with ${String(result)}`
      this.#print(`giving up after ${RESTARTS_MAX} failed restarts in a row: ${last}`)
      return this.#finish(result)
    }
    if (result instanceof KonorError) this.#print(`${result.message}: retrying`)
    this.#cancelTimer()
    const restart = (): void => {
      this.#cancelTimer()
      void this.#restart()
    }
    const cancel = this.#clock.startTimer(this.#restarts.nextDelayMs(), restart)
    const agent = { ...this.#options, clock: this.#clock }
    const isWatching = this.#client === undefined && !(result instanceof KonorError)
    const unwatch = isWatching ? watchForMitigation(agent, this.#lastActivation, restart) : undefined
    this.#cancelTimer = () => {
      cancel()
      unwatch?.()
    }
  }

  async #restart(): Promise<void> {
    if (this.#isShuttingDown) return
    try {
      // The command has only had values from an earlier run, so reconnect to get current ones from the agent.
      if (this.#desired === undefined) await this.#abandon()
      if (this.#client === undefined) {
        this.#connecting ??= this.#connect().finally(() => (this.#connecting = undefined))
        await this.#connecting
      } else if (this.#desired !== undefined && !this.#command.running) {
        await this.#apply(this.#desired, 'begin')
        if (this.#command.running) this.#acknowledgeLater(this.#desired, STEADY_MS)
      }
    } catch (thrown) {
      // `#onExit` handles a crash.
      if (!(thrown instanceof KonorError)) return
      if (this.#desired === undefined) this.#scheduleRestart(thrown)
      else this.#failed(this.#desired, thrown)
    }
  }

  /** Withdraws a rejection once the command runs with the values and passes `--verify`. A change cancels this. */
  #acknowledgeLater(held: Snapshot, delayMs: number): void {
    const isCurrent = (): boolean =>
      !this.#isShuttingDown &&
      this.#client?.snapshot.activation === held.activation &&
      this.#command.runsWith(held)
    const acknowledge = async (): Promise<void> => {
      if (isCurrent() && (this.#options.verify ?? this.#options.port) !== undefined)
        await this.#command.confirm(held)
      if (isCurrent()) this.#client?.withdrawRejection()
    }
    if (this.#isShuttingDown) return
    this.#cancelTimer()
    this.#cancelTimer = this.#clock.startTimer(delayMs, () => {
      acknowledge().catch(() => isCurrent() && this.#acknowledgeLater(held, REVERIFY_MS))
    })
  }

  #stopRequested(signal: NodeJS.Signals): void {
    if (this.#crash === undefined) this.#options.onCleanEnd?.('stopped')
    else this.#options.onFailedEnd?.(exitText(this.#crash))
    this.#stagger.stopWaiting()
    // A requested stop is not evidence about the values.
    void this.#client?.close()
    if (!this.#command.running) this.#finish(128 + constants.signals[signal])
  }
}

/** Connects the command of `konor run` to the agent, and prints a note if that takes long. */
function openRunClient(
  { group, command, socket, secrets, outputMask, process = basename(command[0] ?? '') }: RunCommandOptions,
  wait: { readonly require: boolean; readonly connectTimeoutMs: number },
  internals: ConnectInternals & { readonly clock: Clock; readonly warn: (line: string) => void },
): Promise<SocketClient> {
  let why = ''
  const cancelNotice = internals.clock.startTimer(WAIT_NOTICE_MS, () =>
    internals.warn(`waiting for an agent that serves group ${group}${why}`),
  )
  return connectClient(
    { group, process, ...wait, ...(socket === undefined ? {} : { socket }) },
    {
      ...internals,
      onDisconnected: ({ code, message }) =>
        (why = code === 'KONOR_SOCKET_GROUP_UNKNOWN' ? `: ${message}` : ''),
      secrets,
      onSealed: value => outputMask?.add(value),
      onHello: cancelNotice,
    },
  ).finally(cancelNotice)
}

import { constants } from 'node:os'
import { basename } from 'node:path'
import { KonorError, isKonorError } from '../../actors/vocabulary/errors/konor-error.ts'
import { backoffMs } from '../../runtime/lib/ports/backoff.ts'
import type { Clock } from '../../runtime/lib/ports/clock.ts'
import { nodeClock } from '../../runtime/lib/ports/node/node-clock.ts'
import { nodeRandom } from '../../runtime/lib/ports/node/node-random.ts'
import type { Random } from '../../runtime/lib/ports/random.ts'
import { NO_WORD } from '../sdk/client-core.ts'
import { type SocketClient, connectClient } from '../sdk/connect.ts'
import type { Snapshot } from '../sdk/snapshot.ts'
import { type Delivery, deliveryOf, printRunNote, type RunCommandOptions } from './run-command-options.ts'
import { lastVariables } from './last-variables.ts'
import { cleanEnvironment } from './entries-as-environment.ts'
import { ReportFile } from './report-file.ts'
import { isHookNotRunnable } from './hook-command.ts'
import { processSignals } from './run-signals.ts'
import { SignalRelay } from './signal-relay.ts'
import { type CommandExit, exitCodeOf, exitText, isProgramAway, stalenessText } from './running-command.ts'
import { SupervisedCommand } from './supervised-command.ts'

/** Starts after a crash, in a row; one that lived for the steady time, or took other values, begins a new row. */
export const RESTARTS_MAX = 10
/** Ten of them take at least a minute: as long as a database may need to come back. */
const RESTARTS = { minMs: 250, maxMs: 30_000 }
export const STEADY_MS = 30_000
/** Within this time all copies of a program restart after a change, unless told. */
const SPREAD_MS = 6_000
/** The pause before a failed `--verify` is repeated, when there was no revision to restore. */
const REVERIFY_MS = 5_000
/** How long the agent may be away when the command is started for the first time, and when it is started again. */
const FIRST_CONNECT_TIMEOUT_MS = 10_000
const AGAIN_CONNECT_TIMEOUT_MS = 2_000
/** When it tells that it waits for the agent. */
const TELL_OF_WAIT_MS = 1_000

/**
 * Runs a command with a group's entries as its environment, and puts every change into effect. Resolves with the exit
 * code for `konor run`: the command's own, or 128 and the signal's number. A command that crashes at its first start
 * ends the run; one that has worked before is started again, at most 10 times in a row, as a new instance, after the
 * old one left without `bye`. Throws `KONOR_RUN_…`, `KONOR_SOCKET_UNREACHABLE` and `KONOR_SOCKET_GROUP_UNKNOWN`.
 */
export async function runCommand(options: RunCommandOptions): Promise<number> {
  if (options.command.length === 0) throw new KonorError('KONOR_RUN_USAGE', 'specify a command after --')
  return new CommandRun(options).run()
}

class CommandRun {
  readonly #options: RunCommandOptions
  readonly #delivery: Delivery
  readonly #clock: Clock
  readonly #random: Random
  readonly #say: (line: string) => void
  readonly #command: SupervisedCommand
  readonly #reports: ReportFile | undefined
  readonly #relay: SignalRelay
  #client: SocketClient | undefined
  #connecting: Promise<void> | undefined
  /** Aborted when the run is over: nobody waits for the agent any more. */
  readonly #over = new AbortController()
  /** What the command is to run with. */
  #held: Snapshot | undefined
  /** What it was started with last. */
  #given: Snapshot | undefined
  /** True while the agent waits to hear what came of an activation: a crash is told in that answer. */
  #answering = false
  #worked = false
  #finished = false
  #crashes = 0
  #startedMs = 0
  #hasReportedKill = false
  #finish: (result: unknown) => void = () => undefined
  /** There while a change waits for its turn. */
  #stopWaiting: (() => void) | undefined
  /** The turn came for a change that was replaced by then: it is that of the next one. */
  #hasTurn = false
  #cancelTimer: () => void = () => undefined

  constructor(options: RunCommandOptions) {
    this.#options = options
    this.#delivery = deliveryOf(options)
    this.#clock = options.clock ?? nodeClock
    this.#random = options.random ?? nodeRandom
    this.#say = options.say ?? printRunNote
    this.#reports = options.report === true ? this.#openReports() : undefined
    const ours = options.environment ?? process.env
    const environment = options.cleanEnvironment === true ? cleanEnvironment(ours) : ours
    this.#command = new SupervisedCommand({
      ...options,
      ...this.#delivery,
      environment: this.#reports ? { ...environment, KONOR_REPORT: this.#reports.path } : environment,
      clock: this.#clock,
      onEnded: exit => void this.#ended(exit, this.#answering),
      onStopped: killed => this.#reportKill(killed),
      warn: this.#say,
    })
    this.#relay = new SignalRelay({
      source: options.signals ?? processSignals(),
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
    this.#over.abort()
    this.#stopWaiting?.()
    this.#cancelTimer()
    this.#reports?.close()
    // What was asked of the command last is waited for: its outcome is told, and nothing is left running behind.
    await this.#client?.idle()
    await this.#client?.close()
    await this.#command.idle()
    if (this.#command.running) await this.#command.end(this.#delivery.stopSignal ?? 'SIGTERM', false)
    await this.#relay.close()
    if (typeof result === 'number') return result
    throw result
  }

  get #isOver(): boolean {
    return this.#finished || this.#relay.isStopping
  }

  /** The note stays in the status of the process until a later restart succeeds without a kill. */
  #reportKill(killed: string | undefined): void {
    if (killed !== undefined) this.#client?.status({ state: 'running', said: killed })
    else if (this.#hasReportedKill) this.#client?.status({ state: 'running' })
    this.#hasReportedKill = killed !== undefined
  }

  /** On a disk that is read-only the program runs all the same, and is told why it has no file for its numbers. */
  #openReports(): ReportFile | undefined {
    const report = (metric: string, value: number): void => this.#client?.report(metric, value)
    try {
      return new ReportFile({ clock: this.#clock, report, warn: this.#say })
    } catch (cause) {
      this.#say(`KONOR_REPORT is unavailable: ${String(cause)}. Set TMPDIR to a writable directory`)
      return undefined
    }
  }

  async #connect(): Promise<void> {
    const first = this.#held === undefined
    const last = first ? await lastVariables(this.#delivery.files) : undefined
    const patience = first && last === undefined ? FIRST_CONNECT_TIMEOUT_MS : AGAIN_CONNECT_TIMEOUT_MS
    let client: SocketClient
    let isAway = false
    try {
      client = await this.#openClient(first, patience)
    } catch (thrown) {
      const isAlone = !this.#finished && isKonorError(thrown, 'KONOR_SOCKET_UNREACHABLE')
      if (last === undefined || !isAlone) throw thrown
      this.#say('agent unreachable: starting with the values from the last run')
      client = await this.#openClient(false, 0)
      isAway = true
    }
    if (this.#finished) return client.close()
    this.#client = client
    client.onStale(isStale => this.#say(stalenessText(isStale)))
    client.onChange(async ({ next }) => {
      // What the old copy measures while it waits for its end says nothing of the new values.
      this.#reports?.pause()
      if (!this.#hasTurn) await this.#itsTurn(client, next)
      // It ended in the meantime, and is not to be started any more.
      if (this.#isOver) return
      // Values that were replaced while they waited, as by a rollback, are passed over: the newest follow at once.
      this.#hasTurn = client.snapshot.digest !== next.digest
      if (this.#hasTurn) throw new Error('superseded by a newer revision before it was applied')
      await this.#answer(client, next, true, 'change')
    })
    if (client.snapshot.activation > 0) return
    // The agent is away: the command goes on with what it had, and with the agent's word when that comes.
    if (this.#held !== undefined) await this.#putIntoEffect(this.#held, 'begin')
    else if (last !== undefined && isAway) await this.#beginWith(last)
    else this.#awaitFirstRevision()
  }

  /** One that is alone, or runs with these values already, does not wait; of several some stay up. */
  async #itsTurn(client: SocketClient, next: Snapshot): Promise<void> {
    if (this.#delivery.onChange.does !== 'restart' || !this.#command.running) return
    if (next.digest === this.#given?.digest) return
    const waitMs = client.turnMs(this.#options.spreadMs ?? SPREAD_MS)
    if (waitMs === 0 || this.#relay.isStopping) return
    let cancel = (): void => undefined
    await new Promise<void>(resolve => {
      this.#stopWaiting = resolve
      cancel = this.#clock.startTimer(waitMs, resolve)
    })
    this.#stopWaiting = undefined
    cancel()
  }

  #openClient(require: boolean, connectTimeoutMs: number): Promise<SocketClient> {
    const { group, command, socket } = this.#options
    const name = this.#options.process ?? basename(command[0] ?? '')
    let why = ''
    const stopTelling = this.#clock.startTimer(TELL_OF_WAIT_MS, () =>
      this.#say(`waiting for an agent that serves group ${group}${why}`),
    )
    const opening: Promise<SocketClient> = connectClient(
      { group, process: name, require, connectTimeoutMs, ...(socket === undefined ? {} : { socket }) },
      {
        clock: this.#clock,
        random: this.#random,
        warn: this.#say,
        onStart: (next, owed) => this.#answer(opening, next, owed, 'begin'),
        onParted: ({ code, message }) => (why = code === 'KONOR_SOCKET_GROUP_UNKNOWN' ? `: ${message}` : ''),
        signal: this.#over.signal,
      },
    ).finally(stopTelling)
    return opening
  }

  async #beginWith(last: Readonly<Record<string, string>>): Promise<void> {
    this.#startedMs = this.#clock.monotonicMs()
    try {
      await this.#command.beginWith(last)
      this.#worked = true
    } catch (thrown) {
      // `#ended` hears of a crash.
      if (thrown instanceof KonorError) throw thrown
    }
  }

  #awaitFirstRevision(): void {
    const { group, startTimeoutMs = 60_000 } = this.#options
    this.#say(`group ${group} has no revision yet: waiting for the first one`)
    this.#cancelTimer = this.#clock.startTimer(startTimeoutMs, () =>
      this.#finish(
        new KonorError('KONOR_RUN_NO_REVISION', `group ${group} had no revision after ${startTimeoutMs} ms`),
      ),
    )
  }

  /**
   * Applies a snapshot for the agent, and throws the reason for rejecting it. Outside a rollout, a crash at a start is
   * not a rejection: `#ended` reports it, and the agent counts crashes. A missing program rejects nothing either.
   */
  async #answer(
    connection: SocketClient | Promise<SocketClient>,
    snapshot: Snapshot,
    owed: boolean,
    how: 'begin' | 'change',
  ): Promise<typeof NO_WORD | void> {
    // After a rejection the agent still waits for an acknowledgement, so its guard counts a crash then.
    this.#answering = owed && how === 'change'
    try {
      await this.#putIntoEffect(snapshot, how)
    } catch (thrown) {
      const client = await connection
      const isCrash = !(thrown instanceof KonorError)
      if (!this.#worked && client.mayWithdraw && (!this.#command.running || isHookNotRunnable(thrown))) {
        if (!isCrash) this.#finish(thrown)
        return NO_WORD
      }
      if (!isCrash) this.#failed(snapshot, thrown)
      if (how === 'begin' && (isProgramAway(thrown) || (isCrash && client.deadlineMs === undefined)))
        return NO_WORD
      throw thrown
    } finally {
      this.#answering = false
    }
  }

  #failed(snapshot: Snapshot, error: KonorError): void {
    if (this.#command.running) this.#say(`rejected revision ${snapshot.revision}: ${error.message}`)
    if (!this.#command.runsWith(snapshot)) return this.#tryAgainLater(error)
    // There was no revision to restore. The program keeps running, because it may only be slow to start.
    this.#held = this.#given = snapshot
    this.#worked = true
    this.#acknowledgeLater(snapshot, REVERIFY_MS)
  }

  async #putIntoEffect(snapshot: Snapshot, how: 'begin' | 'change'): Promise<void> {
    this.#cancelTimer()
    this.#held = snapshot
    if (this.#command.running) this.#forgiveSteady()
    this.#startedMs = this.#clock.monotonicMs()
    this.#reports?.pause()
    try {
      await this.#command[how](snapshot)
      // Whatever it died of before, it lives with these: a refused change and its rollback leave nothing behind.
      if (snapshot.activation !== this.#given?.activation) this.#crashes = 0
      this.#given = snapshot
      this.#worked = true
    } catch (thrown) {
      // Values that cannot be given to a command: the one that runs, or is to be started again, keeps its own. A file
      // of the program that is away says nothing against the values: they are tried again.
      if (thrown instanceof KonorError && !isProgramAway(thrown)) this.#held = this.#given
      else this.#given = snapshot
      throw thrown
    } finally {
      this.#reports?.resume()
    }
  }

  /** The command ended by itself. `judged`: its end was the answer to an activation, so the agent knows. */
  async #ended(exit: CommandExit, judged: boolean): Promise<void> {
    if (exit.code === 0 || this.#isOver) {
      // Its work is done: a change that is being checked does not start it once more.
      this.#command.stopStarting()
      return this.#finish(exitCodeOf(exit))
    }
    if (this.#relay.causedByQuit(exit)) {
      this.#finish(exitCodeOf(exit))
      return this.#relay.stop('SIGTERM')
    }
    this.#say(`${this.#options.command[0]} ${exitText(exit)}`)
    // The values that wait for their turn take the place of those that it died with.
    if (this.#stopWaiting !== undefined) return this.#stopWaiting()
    // A command that never started properly, outside a rollout, leaves with `bye`: no rollout has to wait for it.
    if (!this.#worked && this.#client?.mayWithdraw === true) await this.#command.lastWords()
    else if (!judged || !this.#worked) {
      this.#client?.status({ state: 'failed', said: await this.#command.lastWords() })
      await this.#abandon()
    }
    this.#forgiveSteady()
    this.#tryAgainLater(exitCodeOf(exit))
  }

  /** Crashes before a long life are none in a row with those after it. */
  #forgiveSteady(): void {
    if (this.#clock.monotonicMs() - this.#startedMs > STEADY_MS) this.#crashes = 0
  }

  /** An instance died: leaving without bye tells the agent, whose guard counts such deaths. */
  async #abandon(): Promise<void> {
    await this.#client?.abandon()
    this.#client = undefined
  }

  /** After a crash, or an error that may have left the command or the agent behind; `result` ends the run at last. */
  #tryAgainLater(result: unknown): void {
    if (this.#isOver) return
    const isDown = !this.#command.running
    if (!isDown && this.#client !== undefined) return
    this.#crashes++
    if (isDown && !this.#worked) return this.#finish(result)
    if (isDown && this.#crashes > RESTARTS_MAX) {
      const last = result instanceof KonorError ? result.message : `it exited with ${String(result)}`
      this.#say(`giving up after ${RESTARTS_MAX} failed restarts in a row: ${last}`)
      return this.#finish(result)
    }
    if (result instanceof KonorError) this.#say(`${result.message}: retrying`)
    // Half of the longest pause at least, or bad luck would use all restarts up in seconds.
    const delayMs = backoffMs(RESTARTS, this.#crashes, (1 + this.#random.fraction()) / 2)
    this.#cancelTimer()
    this.#cancelTimer = this.#clock.startTimer(delayMs, () => void this.#again())
  }

  async #again(): Promise<void> {
    if (this.#isOver) return
    try {
      // Only the agent knows what a command is to run with that has had nothing but the values of an earlier run.
      if (this.#held === undefined) await this.#abandon()
      if (this.#client === undefined) {
        this.#connecting ??= this.#connect().finally(() => (this.#connecting = undefined))
        await this.#connecting
      } else if (this.#held !== undefined && !this.#command.running) {
        await this.#putIntoEffect(this.#held, 'begin')
        this.#acknowledgeLater(this.#held, STEADY_MS)
      }
    } catch (thrown) {
      // A crash is seen by `#ended`, which goes on.
      if (!(thrown instanceof KonorError)) return
      if (this.#held === undefined) this.#tryAgainLater(thrown)
      else this.#failed(this.#held, thrown)
    }
  }

  /** Withdraws a rejection once the command runs with the values and passes `--verify`. A change cancels this. */
  #acknowledgeLater(held: Snapshot, delayMs: number): void {
    const isCurrent = (): boolean =>
      !this.#isOver && this.#client?.snapshot.activation === held.activation && this.#command.runsWith(held)
    const acknowledge = async (): Promise<void> => {
      if (isCurrent() && this.#options.verify !== undefined) await this.#command.confirm(held)
      if (isCurrent()) this.#client?.appliedAfterAll()
    }
    if (this.#isOver) return
    this.#cancelTimer()
    this.#cancelTimer = this.#clock.startTimer(delayMs, () => {
      acknowledge().catch(() => isCurrent() && this.#acknowledgeLater(held, REVERIFY_MS))
    })
  }

  #stopRequested(signal: NodeJS.Signals): void {
    this.#stopWaiting?.()
    // A requested stop is no evidence about the values.
    void this.#client?.close()
    if (!this.#command.running) this.#finish(128 + constants.signals[signal])
  }
}

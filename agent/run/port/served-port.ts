import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import type { Clock } from '../../../runtime/lib/ports/clock.ts'
import type { HealthMonitor } from '../health-monitor.ts'
import { type Interruption, type Readiness, StartPoll } from '../readiness.ts'
import type { RunningCommand } from '../running-command.ts'
import { type ClaimedPort, unavailable } from './claim-port.ts'
import { PortRelay } from './port-relay.ts'
import { portSpecText } from './port-spec.ts'
import { type ProbeResult, probeProgram } from './program-probe.ts'
import { isLoopback, type ProgramAddress } from './program-socket.ts'
import { HOLD_MS } from './relay-connection.ts'
import { RelayedRequests } from './relayed-requests.ts'

/** A program that accepts connections gets its requests after this time, even if it fails `--health`. */
const HEALTH_PATIENCE_MS = 10_000
/** A first start that only closes connections for this long speaks another protocol. */
const CLOSING_MS = 10_000
/** A first start that listens only on other ports gets a warning after this time. It may still open its own. */
const ELSEWHERE_MS = 3_000
const WARNINGS_MAX = 32
/** Running requests may use this share of the grace period. The rest is left for the stop. */
const DRAIN_SHARE = 0.8
/** The grace period of a start that never served, while requests wait. */
const STOP_MS = 2_000

export interface ServedPortOptions {
  readonly claimed: ClaimedPort
  /** The name of the program, for messages. */
  readonly program: string
  readonly monitor: HealthMonitor | undefined
  readonly settleMs: number | undefined
  readonly clock: Clock
  readonly revision: () => number
  readonly warn: (message: string) => void
  /** Called if the port can never work. */
  readonly onFailure: (error: KonorError) => void
}

/** The port of `--port`. It opens when the program is first ready, and holds requests whenever no start is ready. */
export class ServedPort implements Readiness {
  readonly requests = new RelayedRequests()
  readonly #options: ServedPortOptions
  readonly #relay: PortRelay
  readonly #warned = new Set<string>()
  #poll: StartPoll | undefined
  #latest: RunningCommand | undefined
  #isOpen = false
  /** How long the last ready start took. */
  #startMs = 0
  #withdrawnMs = 0
  /** Whether `--health` can pass while requests are held, and whether the latest start waits for it. */
  #isHealthDirect: boolean
  #awaitsHealth: boolean
  /** Set while an ordinary change replaces a program that passed it. Otherwise it only delays the requests. */
  #mustPassHealth = false
  /** The last probe of the latest start, and since when it has had that answer. */
  #probed: (ProbeResult & { readonly sinceMs: number }) | undefined
  #failure: KonorError | undefined

  constructor(options: ServedPortOptions) {
    this.#options = options
    this.#isHealthDirect = options.monitor?.isUrl === true
    this.#awaitsHealth = options.monitor !== undefined
    this.#relay = new PortRelay({
      ...options,
      onRequest: this.requests.add,
      onOtherProtocol: () =>
        this.#warnOnce('passes a protocol other than HTTP/1 uncounted, and a restart can interrupt it'),
      onFault: thrown => this.#warnOnce(`ended a connection: ${(thrown as Error).message}`),
    })
  }

  get isReady(): boolean {
    return this.#relay.isServing
  }

  async withdraw(running: RunningCommand, graceMs: number, isFinal: boolean): Promise<number> {
    const { clock, monitor } = this.#options
    const [wasReady, isRunning] = [this.isReady, running.exit === undefined]
    this.#poll?.cancel()
    this.#withdrawnMs = clock.monotonicMs()
    // A probe that fails already cannot show when the next start is ready.
    if (wasReady) this.#awaitsHealth = this.#isHealthDirect && monitor?.isFailing === false
    this.#mustPassHealth = wasReady && isRunning
    if (isFinal) await this.#relay.stop(DRAIN_SHARE * graceMs)
    else await this.#relay.drain(isRunning ? DRAIN_SHARE * graceMs : 0)
    if (!wasReady && isRunning && this.#isOpen) return Math.min(graceMs, STOP_MS)
    return Math.max(graceMs - (clock.monotonicMs() - this.#withdrawnMs), (1 - DRAIN_SHARE) * graceMs)
  }

  follow(started: RunningCommand, environment: NodeJS.ProcessEnv): void {
    this.#latest = started
    this.#probed = undefined
    this.#poll = new StartPoll(started, this.#options.clock, async poll => {
      const address = await this.#probe(poll, environment)
      if (poll.isOver) return true
      if (address === undefined) return !this.#isOpen && this.#diagnoseFirstStart(poll)
      this.#startMs = poll.elapsedMs
      this.#relay.serve(address)
      if (!this.#isOpen) await this.#open(started)
      return true
    })
    void started.ended.then(async () => {
      if (this.#latest === started && this.isReady) await this.withdraw(started, 0, false)
    })
  }

  /** Throws `KONOR_RUN_NOT_READY`, in time for the last good values to serve the held requests. */
  async wait({ isStopping, hasQueuedRevision, isMitigation }: Interruption): Promise<void> {
    const { clock, settleMs = 0 } = this.#options
    const poll = this.#poll
    if (poll === undefined) return
    // A dependency may have failed meanwhile, which must not reject a mitigation.
    if (isMitigation) this.#mustPassHealth = false
    const usualMs = 2 * this.#startMs
    const lastChanceMs = this.#withdrawnMs + HOLD_MS - usualMs - STOP_MS
    const isEnough = (): boolean => {
      // No request waits for a first start. Only other values, which may be a fix, end that wait.
      if (!this.#isOpen) return hasQueuedRevision() && poll.elapsedMs > Math.max(HOLD_MS, settleMs)
      const isLate = clock.monotonicMs() > lastChanceMs && poll.elapsedMs > settleMs
      return poll.elapsedMs > usualMs && (isLate || (hasQueuedRevision() && !isMitigation))
    }
    await poll.wait(() => isStopping() || isEnough())
    this.#mustPassHealth = false
    if (this.#failure !== undefined) throw this.#failure
    if (!this.isReady && this.#latest?.exit === undefined && !isStopping()) throw this.#notReady(poll)
  }

  close(): Promise<void> {
    this.#poll?.cancel()
    return this.#relay.close()
  }

  /** Resolves with the program's address if it is ready. */
  async #probe(poll: StartPoll, environment: NodeJS.ProcessEnv): Promise<ProgramAddress | undefined> {
    const { claimed, monitor, clock } = this.#options
    // With `--health`, the program may speak a protocol that takes an HTTP request for an attack.
    const asks = monitor === undefined || (this.#relay.speaksHttp && !this.#awaitsHealth)
    const result = await probeProgram(claimed.target, asks, clock)
    if (poll.isOver) return undefined
    const sinceMs = result?.answer === this.#probed?.answer ? this.#probed?.sinceMs : undefined
    this.#probed = result && { ...result, sinceMs: sinceMs ?? poll.elapsedMs }
    this.#relay.speaksHttp ||= result?.answer === 'http'
    if (this.#probed === undefined || asks) return result?.answer === 'http' ? result.address : undefined
    const { address, sinceMs: acceptedMs } = this.#probed
    if (!this.#awaitsHealth) return address
    const passes = (await monitor?.passes(environment)) === true
    this.#isHealthDirect ||= passes
    return passes || (!this.#mustPassHealth && poll.elapsedMs - acceptedMs > HEALTH_PATIENCE_MS)
      ? address
      : undefined
  }

  async #open(started: RunningCommand): Promise<void> {
    const { claimed, program } = this.#options
    const { host, port, target } = claimed
    this.#isOpen = true
    await this.#relay
      .listen(port, host)
      .catch(({ message }: Error) => this.#fail(unavailable(claimed, message)))
    if (this.#options.monitor !== undefined && !this.#isHealthDirect)
      this.#warnOnce(
        `opened although --health fails, so a restart cannot wait for that probe. It should use the program's port, ${claimed.programPort ?? '$PORT'}`,
      )
    if (started.listeners().ports.get(target) === true)
      this.#warnOnce(
        `does not cover port ${target}, which ${program} has opened on all addresses${host !== undefined && isLoopback(host) ? ', so other hosts can reach it' : ''}. Make it listen on 127.0.0.1`,
      )
  }

  /** A slow first start may take any time. Returns true if it has shown that waiting is useless. */
  #diagnoseFirstStart(poll: StartPoll): boolean {
    const { elapsedMs } = poll
    const { answer, sinceMs = 0 } = this.#probed ?? {}
    const isElsewhere = answer === undefined && elapsedMs > ELSEWHERE_MS && this.#otherPorts().length > 0
    const isHopeless = answer === 'other' || (answer === 'closed' && elapsedMs - sinceMs > CLOSING_MS)
    if (isHopeless) this.#fail(this.#notReady(poll))
    else if (isElsewhere || (answer === 'silent' && elapsedMs - sinceMs > CLOSING_MS))
      this.#warnOnce(`is still closed: ${this.#obstacle()}`)
    return isHopeless
  }

  #fail(error: KonorError): void {
    this.#failure = error
    this.#options.onFailure(error)
  }

  #notReady({ elapsedMs }: StartPoll): KonorError {
    const seconds = Math.round(elapsedMs / 1_000)
    const advice = this.#isOpen ? '. If it only starts slowly, raise --settle' : ''
    return new KonorError('KONOR_RUN_NOT_READY', `not ready after ${seconds} s: ${this.#obstacle()}${advice}`)
  }

  #obstacle(): string {
    const { claimed, program } = this.#options
    if (this.#probed !== undefined && this.#awaitsHealth) return `${program} does not pass --health`
    if (this.#probed !== undefined)
      return `${program} does not answer HTTP on port ${claimed.target}${this.#relay.speaksHttp ? '' : '. Any other protocol needs --health'}`
    const ports = this.#otherPorts()
    const [first] = ports
    const absent = `${program} does not listen on 127.0.0.1:${claimed.target}`
    if (first === undefined) return absent
    if (ports.includes(claimed.target))
      return `${program} listens on port ${claimed.target}, but a connection to 127.0.0.1 fails`
    if (ports.includes(claimed.port))
      return `${absent}, but on the public port ${claimed.port}. Move it to ${claimed.programPort ?? 'the variable PORT'}`
    return `${absent}, but on ${ports.join(', ')}. Use --port ${portSpecText({ ...claimed, programPort: first })}`
  }

  #otherPorts(): number[] {
    return [...(this.#latest?.listeners().ports.keys() ?? [])].sort((one, other) => one - other)
  }

  #warnOnce(message: string): void {
    if (this.#warned.has(message) || this.#warned.size > WARNINGS_MAX) return
    this.#warned.add(message)
    this.#options.warn(`--port ${message}`)
  }
}

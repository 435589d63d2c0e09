import type { LoadMode } from '../../actors/domain/report.ts'
import { basename, extname } from 'node:path'
import { KonorError } from '../../actors/domain/errors/konor-error.ts'
import type { RevisionMark } from '../../actors/domain/revision-mark.ts'
import type { Clock } from '../../runtime/lib/ports/clock.ts'
import { type Faults, noFaults } from '../../runtime/lib/ports/fault-points.ts'
import type { DialLocal } from '../../runtime/lib/ports/local-stream.ts'
import { nodeClock } from '../../runtime/lib/ports/node/node-clock.ts'
import { nodeRandom } from '../../runtime/lib/ports/node/node-random.ts'
import type { Random } from '../../runtime/lib/ports/random.ts'
import { chosenSocketPath, thisSocketHost } from '../socket/default-socket-path.ts'
import { ClientCore, type StartListener } from './client-core.ts'
import {
  coreMembers,
  unhealthyReason,
  warnOfNoAgent,
  warnOfReport,
  warnOfSecret,
  warnOfType,
} from './core-client.ts'
import { type GroupFeedOptions, GroupFeed } from './group-feed.ts'
import { countHttpRequests } from './http-requests.ts'
import { ignoredPathPattern } from './ignored-requests.ts'
import type { KonorClient, SecretResolver } from './konor-client.ts'
import { MeasurementBuffer } from './measurement-buffer.ts'
import type { ProgramStatus } from './process-status.ts'
import type { OpenRequestSource } from './request-counter.ts'
import type { ResolvedSecrets } from './resolved-secrets.ts'

/** How long `connect` waits for the agent before it continues without one. */
export const CONNECT_TIMEOUT_MS = 2_000
/** How long `connect` waits for the group's values before it fails. */
const REQUIRE_TIMEOUT_MS = 10_000
/** How long a process must run with its first values before they count as applied. */
export const SETTLE_MS = 1_000

export interface ConnectOptions {
  readonly group: string
  /** The process name, shared by all its instances. Default: the name of the script. */
  readonly process?: string
  /** Distinguishes instances and restarts. Default: random. */
  readonly instance?: string
  /** Path of the agent's socket. Default: `KONOR_SOCKET`, then the standard path for this user's agent. */
  readonly socket?: string
  /**
   * Whether the agent asks this process before each activation. By default, a process without an `onPrepare` listener
   * is skipped when its node may activate the candidate at once.
   */
  readonly prepare?: boolean
  /**
   * Whether `connect` fails without the group's values. With false, it continues with an empty, stale snapshot.
   * Default: true, unless `KONOR_REQUIRE` is `false`.
   */
  readonly require?: boolean
  /** How long to wait for the values. Default: 10,000, or 2,000 without `require`. */
  readonly connectTimeoutMs?: number
  /** How long the process must run with its first values before they count as applied. Default: 1,000. */
  readonly settleMs?: number
  /**
   * Replaces each `{ $secret: REFERENCE }` by its value before reads and listeners see it. A failure rejects the
   * revision, and `connect` too if it is the first.
   */
  readonly resolveSecret?: SecretResolver
  /**
   * Whether to count the requests of this process's HTTP servers, if the group's policy has `watchRequests`.
   * `countRequest` works either way. Default: true.
   */
  readonly countRequests?: boolean
  /** Requests for these paths and below them are not counted. The usual health and metrics paths never are. */
  readonly ignorePaths?: readonly string[]
}

/** Additional options for `konor run` and tests. */
export interface ConnectInternals {
  /** Called with the reason when a connection attempt fails or a connection closes. */
  readonly onDisconnected?: (reason: KonorError) => void
  readonly clock?: Clock
  readonly random?: Random
  readonly faults?: Faults
  /** Set for an application with `require`: a response without a revision does not end the wait. */
  readonly needsValues?: boolean
  /** Default: a Unix socket. */
  readonly dial?: DialLocal
  /** The process needs minutes to apply a revision. An agent that cannot report this is refused. */
  readonly isSlow?: boolean
  /** The process applies a revision by restarting. */
  readonly restartsOnChange?: boolean
  /** Set by `konor run`, which acts for a service or for a one-off program. */
  readonly wraps?: 'service' | 'once'
  /** Set by `konor run` for a service. */
  readonly program?:
    | { readonly loads: LoadMode; readonly withoutCommand?: true; readonly unprobed?: true }
    | undefined
  /** Without this, the agent does not ask the process for request counts. */
  readonly requests?: OpenRequestSource | undefined
  /** Lets the agent skip the prepare round while the process has no validator. */
  readonly mayBePassive?: boolean
  /** Default: the current process ID. */
  readonly pid?: number
  /** Reports invalid measurements. Default: a process warning. */
  readonly warn?: (message: string) => void
  /** Applies the first snapshot, instead of waiting for the settle time. */
  readonly onStart?: StartListener
  /** Called when the process closes the client. */
  readonly onClose?: () => void
  /** Aborts the wait for the agent, as if it were unreachable. */
  readonly signal?: AbortSignal
  readonly secrets?: ResolvedSecrets | undefined
  /** Called when the agent has responded and only the secrets are outstanding. */
  readonly onHello?: () => void
  /** Resolve with an empty snapshot if the secret store is unavailable for `connectTimeoutMs`. */
  readonly hasLastValues?: boolean
  /** Called when a revision has to wait for the secret store. */
  readonly onStoreWait?: () => void
  /** Receives the value of each sealed entry, before the snapshot that contains it. */
  readonly onSealed?: GroupFeedOptions['onSealed']
}

/** A client that can also disconnect without `bye`, as a crashed process does. */
export interface SocketClient extends KonorClient {
  /** This instance's place in the staggered restarts for the last change, from 0 to below 1. */
  readonly turn: number
  /** The agent's timeout for the last change, measured from its notification. Undefined before the first change. */
  readonly deadlineMs: number | undefined
  /** How much of that timeout is left. Negative after it, and without one. */
  readonly leftMs: number
  /**
   * Whether a failed start may exit with `bye`: no rollout is running here, and the agent has no record of the
   * process.
   */
  readonly mayWithdraw: boolean
  /** Returns how an activation reached this process. Undefined once another has replaced it. */
  markOf(activation: number): RevisionMark | undefined
  /** Withdraws a rejection because the values have since taken effect. */
  withdrawRejection(): void
  /** Whether a listener is handling a change that the agent is waiting for. */
  readonly isChanging: boolean
  /** Whether a change or a candidate waits for the running listener. */
  readonly hasQueuedRevision: boolean
  /** Reports the process's status, which holds until the next call. */
  status(status: ProgramStatus): void
  /** Reports the managed files that another writer changed. */
  drifted(paths: readonly string[]): void
  /** Asks the agent. Undefined while disconnected. */
  committedRevision(): Promise<number | undefined>
  /** Returns the agent's response to `former-keys`, under the same conditions. */
  formerKeys(): Promise<Readonly<Record<string, unknown>> | undefined>
  /** Resolves when no listener is running. */
  idle(): Promise<void>
  /** Waits for running listeners so that the agent receives their outcome, then disconnects without `bye`. */
  abandon(): Promise<void>
}

/**
 * Connects a process to one group through the local agent. Resolves as soon as the client has the group's values.
 *
 * Rejects immediately if the agent returns a permanent error. After `connectTimeoutMs`, it rejects with
 * `KONOR_SOCKET_GROUP_UNKNOWN`, `KONOR_SOCKET_UNREACHABLE` or `KONOR_RUN_NO_REVISION`. With `require: false`, the last
 * two give an empty, `stale` snapshot instead, which fills when the values arrive.
 */
export async function connect<Config = unknown>(options: ConnectOptions): Promise<KonorClient<Config>> {
  const { resolveSecret: resolver, countRequests = true } = options
  const ignoredPaths = ignoredPathPattern(options.ignorePaths)
  const secrets =
    resolver &&
    new (await import('./resolved-secrets.ts')).ResolvedSecrets({
      resolver: (reference, signal) => resolver(reference, signal),
      clock: nodeClock,
      print: warnOfSecret,
    })
  const require = options.require ?? thisSocketHost().environment['KONOR_REQUIRE'] !== 'false'
  const connectTimeoutMs = options.connectTimeoutMs ?? (require ? REQUIRE_TIMEOUT_MS : CONNECT_TIMEOUT_MS)
  const chosen = { ...options, require, connectTimeoutMs }
  const client: SocketClient = await connectClient(chosen, {
    needsValues: require,
    secrets,
    requests: counter => (countRequests ? countHttpRequests(counter, ignoredPaths, nodeClock) : undefined),
    mayBePassive: options.prepare === undefined,
    onClose: () => unwatchExit(client),
  })
  watchExit(client)
  return client as unknown as KonorClient<Config>
}

/** `connect` with the package-internal options. `require` is off unless it is passed, and needs only a response. */
export async function connectClient(
  options: ConnectOptions,
  internals: ConnectInternals = {},
): Promise<SocketClient> {
  const clock = internals.clock ?? nodeClock
  const random = internals.random ?? nodeRandom
  const warn = internals.warn ?? warnOfReport
  const core = new ClientCore({
    group: options.group,
    clock,
    settleMs: options.settleMs ?? SETTLE_MS,
    onStart: internals.onStart,
    acknowledge: outcome => feed.acknowledge(outcome),
    warn: warnOfType,
  })
  const path = options.socket ?? chosenSocketPath(thisSocketHost())
  const first = new FirstResponse({ ...options, socket: path }, internals, clock)
  const feed = new GroupFeed({
    path,
    needsValues: internals.needsValues,
    group: options.group,
    process: options.process ?? nameOfThisProgram(),
    instance: options.instance ?? Buffer.from(random.bytes(12)).toString('hex'),
    pid: internals.pid ?? process.pid,
    prepare: options.prepare ?? true,
    mayBePassive: internals.mayBePassive,
    isSlow: internals.isSlow,
    requests: internals.requests,
    restartsOnChange: internals.restartsOnChange,
    wraps: internals.wraps,
    program: internals.program,
    clock,
    random,
    faults: internals.faults ?? noFaults,
    dial: internals.dial,
    core,
    secrets: internals.secrets,
    onSealed: internals.onSealed,
    warn,
    isAwaited: () => first.isAwaited,
    onConnected: () => first.onConnected(core.snapshot.activation),
    onResolving: state => first.onResolving(state),
    onDisconnected: reason => first.onDisconnected(reason),
  })
  const measured = new MeasurementBuffer({
    clock,
    revision: () => core.snapshot.revision,
    send: means => feed.sendMeasurements(means),
    warn,
  })
  feed.start()
  const refused = await first.wait()
  if (refused === undefined) return clientOf(core, feed, measured, internals.onClose)
  core.close()
  // The agent may have registered the process, and must not count a crash.
  await (internals.secrets !== undefined || internals.needsValues === true ? feed.close() : feed.abandon())
  throw refused
}

/** The wait of `connect` for its first values. */
class FirstResponse {
  isAwaited = true
  readonly #options: ConnectOptions
  readonly #internals: ConnectInternals
  readonly #clock: Clock
  #end: (refusal: KonorError | undefined) => void = () => undefined
  readonly #ended = new Promise<KonorError | undefined>(resolve => (this.#end = resolve))
  #refusal: KonorError | undefined
  #cancelTimeout: (() => void) | undefined
  #cancelStoreWait: (() => void) | undefined

  constructor(options: ConnectOptions, internals: ConnectInternals, clock: Clock) {
    this.#options = options
    this.#internals = internals
    this.#clock = clock
  }

  /** Resolves with the error that `connect` throws, if any. */
  async wait(): Promise<KonorError | undefined> {
    const { signal } = this.#internals
    const giveUp = (): void => this.settle(noResponse())
    this.#startTimeout()
    signal?.addEventListener('abort', giveUp, { once: true })
    if (signal?.aborted === true) giveUp()
    const refused = await this.#ended
    signal?.removeEventListener('abort', giveUp)
    this.#cancelTimeout?.()
    this.#cancelStoreWait?.()
    return refused
  }

  settle(refusal: KonorError | undefined): void {
    this.isAwaited = false
    this.#end(refusal)
  }

  onConnected(activation: number): void {
    if (activation > 0 || this.#internals.needsValues !== true) return this.settle(undefined)
    this.#refusal = new KonorError('KONOR_RUN_NO_REVISION', 'the group has no revision on this node yet')
    if (this.isAwaited) this.#startTimeout()
  }

  onDisconnected(reason: KonorError): void {
    this.#refusal = reason
    this.#internals.onDisconnected?.(reason)
    if (!reason.spec.retryable) this.settle(reason)
    else if (this.isAwaited) this.#startTimeout()
  }

  onResolving(state: 'started' | 'waiting' | KonorError): void {
    // The agent has responded, and the resolver has its own time limit.
    this.#cancelTimeout?.()
    this.#cancelTimeout = undefined
    if (state === 'started') return this.#internals.onHello?.()
    if (state === 'waiting') this.#internals.onStoreWait?.()
    // A restarting process continues with the values that it had.
    if (this.#internals.secrets?.hasServed === true) this.settle(undefined)
    else if (state !== 'waiting') this.settle(state)
    else if (this.isAwaited && this.#internals.hasLastValues === true) this.#endWaitForStore()
  }

  #endWaitForStore(): void {
    const { connectTimeoutMs = CONNECT_TIMEOUT_MS } = this.#options
    this.#cancelStoreWait ??= this.#clock.startTimer(connectTimeoutMs, () => this.settle(undefined))
  }

  #startTimeout(): void {
    const { connectTimeoutMs = CONNECT_TIMEOUT_MS, require } = this.#options
    this.#cancelTimeout ??= this.#clock.startTimer(connectTimeoutMs, () => {
      const reason = this.#refusal ?? noResponse()
      if (reason.code === 'KONOR_SOCKET_GROUP_UNKNOWN') return this.settle(reason)
      if (this.#internals.needsValues === true) return this.settle(missingValues(this.#options, reason))
      if (require === true) return this.settle(reason)
      // A caller with its own `warn` reports the unreachable agent itself.
      if (this.isAwaited && this.#internals.warn === undefined) warnOfUsingDefaults(reason)
      this.settle(undefined)
    })
  }
}

function clientOf(
  core: ClientCore,
  feed: GroupFeed,
  measured: MeasurementBuffer,
  onClose?: () => void,
): SocketClient {
  const close = async (): Promise<void> => {
    onClose?.()
    measured.close()
    core.close()
    await feed.close()
  }
  return {
    ...coreMembers(core, close),
    onPrepare: listener => {
      const remove = core.onPrepare(listener)
      feed.prepareListenerAdded()
      return remove
    },
    get snapshot() {
      const { stalledSinceMs: deafSinceMs } = feed
      return deafSinceMs === undefined ? core.snapshot : core.snapshotAsOf(deafSinceMs)
    },
    refuse: reason => core.refuse(reason),
    report: (metric, value) => measured.report(metric, value),
    countRequest: (ok, options) => feed.countRequest(ok, options?.route, options?.durationMs),
    reportHealth: (healthy, reason) => feed.health(unhealthyReason(healthy, reason)),
    get turn() {
      return feed.turn
    },
    get leftMs() {
      return feed.leftMs
    },
    get deadlineMs() {
      return feed.deadlineMs
    },
    get mayWithdraw() {
      return feed.mayWithdraw
    },
    withdrawRejection: () => core.withdrawRejection(),
    get isChanging() {
      return core.isChanging
    },
    get hasQueuedRevision() {
      return core.hasQueuedRevision
    },
    status: status => feed.status(status),
    drifted: paths => feed.drifted(paths),
    markOf: activation => feed.markOf(activation),
    formerKeys: () => feed.formerKeys(),
    committedRevision: () => feed.committedRevision(),
    idle: () => core.idle(),
    abandon: async () => {
      await core.idle()
      measured.close()
      core.close()
      await feed.abandon()
    },
  }
}

function warnOfUsingDefaults({ message }: KonorError): void {
  warnOfNoAgent(`using defaults until the agent responds: ${message}`)
}

function missingValues({ group, socket }: ConnectOptions, reason: KonorError): KonorError {
  const message =
    `cannot read group ${group} from ${socket}: ${reason.message}. For local development, use "konor dev". ` +
    'To start without the values, pass require: false or set KONOR_REQUIRE=false'
  return new KonorError(reason.code, message, { cause: reason.cause, details: { group, path: socket } })
}

function nameOfThisProgram(): string {
  const script = process.argv[1]
  return script === undefined ? 'node' : basename(script, extname(script)) || 'node'
}

function noResponse(): KonorError {
  return new KonorError(
    'KONOR_SOCKET_UNREACHABLE',
    'the agent did not respond in time: check that it is running',
  )
}

/** The part of a client that is used when the process exits. */
export interface ExitReporter {
  readonly isChanging: boolean
  status(status: { readonly state: 'failed'; readonly said: string }): void
  close(): Promise<void>
}

/** The clients of this process that are not closed. */
const openClients = new Set<ExitReporter>()
/** The uncaught error that is about to terminate the process. */
let uncaught: string | undefined

/**
 * Reports the process's exit to the agent, so that applications need not call `close`. Exit code 0 sends `bye`.
 * Another code or an uncaught error is reported as a failure. Only synchronous writes leave an exiting process, and
 * these frames are short enough. Termination by a signal is not observed here.
 */
function watchExit(client: ExitReporter): void {
  if (openClients.size === 0) {
    process.on('uncaughtExceptionMonitor', recordUncaught)
    process.on('exit', reportExit)
  }
  openClients.add(client)
}

/** Stops reporting the exit for a closed client. */
function unwatchExit(client: ExitReporter): void {
  openClients.delete(client)
  if (openClients.size > 0) return
  process.off('uncaughtExceptionMonitor', recordUncaught)
  process.off('exit', reportExit)
}

function recordUncaught(error: unknown): void {
  uncaught = error instanceof Error ? error.message || error.name : String(error)
}

function reportExit(code: number): void {
  for (const client of openClients) {
    if (code !== 0) client.status({ state: 'failed', said: uncaught ?? `exited ${code}` })
    // A process that exits to restart with a change has yet to acknowledge it.
    else if (!client.isChanging) void client.close()
  }
}

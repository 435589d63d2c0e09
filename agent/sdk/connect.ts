import { basename, extname } from 'node:path'
import { KonorError, isKonorError } from '../../actors/vocabulary/errors/konor-error.ts'
import type { Clock } from '../../runtime/lib/ports/clock.ts'
import { type Faults, noFaults } from '../../runtime/lib/ports/fault-points.ts'
import type { DialLocal } from '../../runtime/lib/ports/local-stream.ts'
import { nodeClock } from '../../runtime/lib/ports/node/node-clock.ts'
import { nodeRandom } from '../../runtime/lib/ports/node/node-random.ts'
import type { Random } from '../../runtime/lib/ports/random.ts'
import { chosenSocketPath, thisSocketHost } from '../socket/default-socket-path.ts'
import { ClientCore, type StartListener } from './client-core.ts'
import { coreMembers, warnOfNoAgent, warnOfReport, warnOfType } from './core-client.ts'
import { GroupFeed, type ProgramStatus } from './group-feed.ts'
import type { KonorClient } from './konor-client.ts'
import { MeasuredFeed } from './measured-feed.ts'

/** How long `connect` waits for the agent before it goes on without. */
export const CONNECT_TIMEOUT_MS = 2_000
/** How long a process lives with the first values it meets until they count as applied. */
export const SETTLE_MS = 1_000

export interface ConnectOptions {
  readonly group: string
  /** What this program is called; all its copies share the name. Default: the name of the script. */
  readonly process?: string
  /** Tells copies and restarts apart. Default: random. */
  readonly instance?: string
  /** Path of the agent's socket. Default: `KONOR_SOCKET`, then the place where an agent of this user puts it. */
  readonly socket?: string
  /** Whether to be asked before activations. Default true; without a listener the answer is yes at once. */
  readonly prepare?: boolean
  /** Fail with `KONOR_SOCKET_UNREACHABLE` instead of going on with an empty, stale snapshot. Default false. */
  readonly require?: boolean
  /** Default 2,000. */
  readonly connectTimeoutMs?: number
  /** Default 1,000. */
  readonly settleMs?: number
}

/** What runners and tests set besides. */
export interface ConnectInternals {
  /** Hears why an attempt failed, or a connection ended. */
  readonly onParted?: (reason: KonorError) => void
  readonly clock?: Clock
  readonly random?: Random
  readonly faults?: Faults
  /** Default: a Unix socket. */
  readonly dial?: DialLocal
  /** Default: that of this program. */
  readonly pid?: number
  /** Tells of measurements that cannot be taken; default: a process warning. */
  readonly warn?: (message: string) => void
  /** Puts the first snapshot into effect instead of the settle time. */
  readonly onStart?: StartListener
  /** Called when the program closes the client. */
  readonly onClose?: () => void
  /** Ends the wait for the agent, as if nobody answered. */
  readonly signal?: AbortSignal
}

/** A client that can also end as a process does that dies: without `bye`. */
export interface SocketClient extends KonorClient {
  /** How long this copy waits with a restart for the last change when all copies restart within `spreadMs`. */
  turnMs(spreadMs: number): number
  /** How long the agent waits for the last change, from when it told of it; undefined before there was one. */
  readonly deadlineMs: number | undefined
  /** Whether a failed start may end with `bye`: no rollout runs here, and the agent has no record of the program. */
  readonly mayWithdraw: boolean
  /** What was refused has taken effect since. */
  appliedAfterAll(): void
  /** Whether a listener is at work on a change that the agent waits for. */
  readonly isChanging: boolean
  /** Says what is so of the program, until it says something else. */
  status(status: ProgramStatus): void
  /** Resolves when no listener runs. */
  idle(): Promise<void>
  /** Waits for the listeners that run now, so that the agent hears their outcome, then breaks off. */
  abandon(): Promise<void>
}

/**
 * Connects a process to one group through the local agent. Resolves with a client as soon as the agent answered, or
 * after `connectTimeoutMs` with an empty snapshot that is `stale` and fills once the agent is there. Rejects when the
 * agent is there and refuses (`KONOR_SOCKET_GROUP_UNKNOWN` after the time; what cannot change at once), and with
 * `require` when it is not there.
 */
export async function connect<Config = unknown>(options: ConnectOptions): Promise<KonorClient<Config>> {
  const client: SocketClient = await connectClient(options, { onClose: () => unwatchExit(client) })
  watchExit(client)
  return client as unknown as KonorClient<Config>
}

/** `connect` with the parts that only this package uses. */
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
  let awaited = true
  let settle: (refusal: KonorError | undefined) => void = () => undefined
  const settled = new Promise<KonorError | undefined>(resolve => {
    settle = refusal => {
      awaited = false
      resolve(refusal)
    }
  })
  let refusal: KonorError | undefined
  const feed = new GroupFeed({
    path: options.socket ?? chosenSocketPath(thisSocketHost()),
    group: options.group,
    process: options.process ?? nameOfThisProgram(),
    instance: options.instance ?? Buffer.from(random.bytes(12)).toString('hex'),
    pid: internals.pid ?? process.pid,
    prepare: options.prepare ?? true,
    clock,
    random,
    faults: internals.faults ?? noFaults,
    dial: internals.dial,
    core,
    isAwaited: () => awaited,
    onMet: () => settle(undefined),
    warn,
    onParted: reason => {
      refusal = reason
      internals.onParted?.(reason)
      if (!reason.spec.retryable) settle(reason)
    },
  })
  const measured = new MeasuredFeed({
    clock,
    revision: () => core.snapshot.revision,
    send: means => feed.measured(means),
    warn,
  })
  feed.start()
  const cancel = clock.startTimer(options.connectTimeoutMs ?? CONNECT_TIMEOUT_MS, () => {
    const refused = isKonorError(refusal, 'KONOR_SOCKET_GROUP_UNKNOWN') || options.require === true
    // A caller with its own `warn` tells of the absent agent itself.
    if (!refused && awaited && internals.warn === undefined) warnOfAbsence(refusal ?? noAnswer())
    settle(refused ? (refusal ?? noAnswer()) : undefined)
  })
  const giveUp = (): void => settle(noAnswer())
  internals.signal?.addEventListener('abort', giveUp, { once: true })
  if (internals.signal?.aborted === true) giveUp()
  const refused = await settled
  internals.signal?.removeEventListener('abort', giveUp)
  cancel()
  if (refused === undefined) return clientOf(core, feed, measured, internals.onClose)
  core.close()
  await feed.abandon()
  throw refused
}

function clientOf(
  core: ClientCore,
  feed: GroupFeed,
  measured: MeasuredFeed,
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
    get snapshot() {
      const { deafSinceMs } = feed
      return deafSinceMs === undefined ? core.snapshot : core.snapshotAsOf(deafSinceMs)
    },
    refuse: reason => core.refuse(reason),
    report: (metric, value) => measured.report(metric, value),
    turnMs: spreadMs => feed.turnMs(spreadMs),
    get deadlineMs() {
      return feed.deadlineMs
    },
    get mayWithdraw() {
      return feed.mayWithdraw
    },
    appliedAfterAll: () => core.appliedAfterAll(),
    get isChanging() {
      return core.isChanging
    },
    status: status => feed.status(status),
    idle: () => core.idle(),
    abandon: async () => {
      await core.idle()
      measured.close()
      core.close()
      await feed.abandon()
    },
  }
}

function warnOfAbsence({ message }: KonorError): void {
  warnOfNoAgent(`using defaults until the agent responds: ${message}`)
}

function nameOfThisProgram(): string {
  const script = process.argv[1]
  return script === undefined ? 'node' : basename(script, extname(script)) || 'node'
}

function noAnswer(): KonorError {
  return new KonorError(
    'KONOR_SOCKET_UNREACHABLE',
    'the agent did not respond in time: check that it is running',
  )
}

/** What a client can still say when its process ends. */
export interface EndingClient {
  readonly isChanging: boolean
  status(status: { readonly state: 'failed'; readonly said: string }): void
  close(): Promise<void>
}

/** Clients of this process that nobody has closed. */
const openClients = new Set<EndingClient>()
/** What nobody caught, and the process is about to end of. */
let uncaught: string | undefined

/**
 * A program that ends by itself need not call `close`: with 0 it said all, and goes in good order. With another code,
 * or of an error that nobody caught, the agent hears of what. At that time only what is written at once leaves the
 * process, and a frame as short as these does. A signal that ends the program is heard by nobody here.
 */
function watchExit(client: EndingClient): void {
  if (openClients.size === 0) {
    process.on('uncaughtExceptionMonitor', noteUncaught)
    process.on('exit', reportExit)
  }
  openClients.add(client)
}

/** The client was closed: there is nothing left to say. */
function unwatchExit(client: EndingClient): void {
  openClients.delete(client)
  if (openClients.size > 0) return
  process.off('uncaughtExceptionMonitor', noteUncaught)
  process.off('exit', reportExit)
}

function noteUncaught(error: unknown): void {
  uncaught = error instanceof Error ? error.message || error.name : String(error)
}

function reportExit(code: number): void {
  for (const client of openClients) {
    if (code !== 0) client.status({ state: 'failed', said: uncaught ?? `exited ${code}` })
    // One that ends to be started again with a change has still to say what it thinks of it.
    else if (!client.isChanging) void client.close()
  }
}

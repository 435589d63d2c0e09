import type { CancelTimer, Clock } from '../../../lib/ports/clock.ts'
import type { Logger } from '../../../lib/ports/logger.ts'
import type { UnsentReason } from '../../api/api-context.ts'
import type { CentralStatus } from './centrals-registry.ts'

/** The interval between probes of one port, and the timeout of each. */
const PROBE_MS = 2_000
/** A port is unreachable after this many failed probes in a row. That outlasts a stall which ends in no election. */
const FAILURES_MIN = 3
/** A central that is briefly not listed must not count as reachable when it returns. */
const REMEMBER_MS = 300_000

/** Writes travel to the REST port, and agents are relayed to the link port. */
export type PeerPort = 'rest' | 'link'
export type ProbeFailure = Pick<UnsentReason, 'code' | 'reason'>

/** Connects to an address once. Resolves with undefined if it responds. Never rejects. */
export type ProbePort = (
  port: PeerPort,
  address: string,
  signal: AbortSignal,
) => Promise<ProbeFailure | undefined>

export interface PeerProbesOptions {
  readonly probe: ProbePort
  readonly clock: Clock
  readonly logger: Logger
  /** Returns the other centrals that broadcast their status, with the addresses that this central would use. */
  peers(): readonly (Pick<CentralStatus, 'name'> & Record<PeerPort, string>)[]
}

interface PortState {
  isProbing: boolean
  failures: number
  last?: ProbeFailure
}

/** Finds the centrals that reach the log, but that this central cannot reach. */
export class PeerProbes {
  readonly #options: PeerProbesOptions
  readonly #stopped = new AbortController()
  readonly #states = new Map<string, Record<PeerPort, PortState> & { listedAtMs: number }>()
  #cancel: CancelTimer

  constructor(options: PeerProbesOptions) {
    this.#options = options
    this.#cancel = options.clock.startTimer(PROBE_MS, () => this.#probeAll())
  }

  /** The centrals with a port that does not respond. */
  get unreached(): readonly string[] {
    return [...this.#states.keys()].filter(name => this.failure(name, 'rest') ?? this.failure(name, 'link'))
  }

  /** Returns why a central's port is unreachable, or undefined if it is not known to be. */
  failure(name: string, port: PeerPort): ProbeFailure | undefined {
    const state = this.#states.get(name)?.[port]
    return state !== undefined && state.failures >= FAILURES_MIN ? state.last : undefined
  }

  stop(): void {
    this.#cancel()
    this.#stopped.abort()
  }

  #probeAll(): void {
    const { peers, clock } = this.#options
    const listedAtMs = clock.monotonicMs()
    for (const [name, one] of this.#states)
      if (listedAtMs - one.listedAtMs > REMEMBER_MS) this.#states.delete(name)
    for (const peer of peers()) {
      const states = { rest: newState(), link: newState(), ...this.#states.get(peer.name), listedAtMs }
      this.#states.set(peer.name, states)
      for (const port of ['rest', 'link'] as const)
        void this.#probe(peer.name, port, peer[port], states[port])
    }
    this.#cancel = clock.startTimer(PROBE_MS, () => this.#probeAll())
  }

  async #probe(central: string, port: PeerPort, address: string, state: PortState): Promise<void> {
    const { probe, clock, logger } = this.#options
    if (state.isProbing) return
    state.isProbing = true
    const late = new AbortController()
    const abort = (): void => late.abort()
    // The timeout ends just before the next round, which would otherwise skip this port.
    const cancel = clock.startTimer(PROBE_MS * 0.9, abort)
    this.#stopped.signal.addEventListener('abort', abort)
    const beganMs = clock.monotonicMs()
    const failure = await probe(port, address, late.signal)
    this.#stopped.signal.removeEventListener('abort', abort)
    cancel()
    state.isProbing = false
    // If this central has stalled, the response may be waiting unread.
    if (this.#stopped.signal.aborted || clock.monotonicMs() - beganMs > 1.5 * PROBE_MS) return
    if (failure === undefined && state.failures >= FAILURES_MIN)
      logger.info({ central, address }, 'reaches another central again')
    state.failures = failure === undefined ? 0 : state.failures + 1
    if (failure !== undefined) state.last = failure
    if (state.failures === FAILURES_MIN)
      logger.warn({ central, address, ...failure }, 'cannot reach another central')
  }
}

function newState(): PortState {
  return { isProbing: false, failures: 0 }
}

export const PROBE_TIMED_OUT: ProbeFailure = { code: 'ETIMEDOUT', reason: 'it does not respond' }

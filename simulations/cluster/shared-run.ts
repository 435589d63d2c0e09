import { isKonorError } from '../../actors/domain/errors/konor-error.ts'
import type { Caller } from '../../runtime/core/contract/caller.ts'
import type { Control } from '../../runtime/core/contract/control.ts'
import type { Centrals, UnsentReason } from '../../runtime/server/api/api-context.ts'
import { Forwarder, type LeaderResponse, type RequestTraits } from '../../runtime/server/api/forwarder.ts'
import type { Metrics } from '../../runtime/server/api/metrics/create-metrics.ts'
import {
  CentralRoles,
  type CentralRolesOptions,
} from '../../runtime/server/central/high-availability/central-roles.ts'
import {
  PROBE_TIMED_OUT,
  type ProbeFailure,
} from '../../runtime/server/central/high-availability/peer-probes.ts'
import type { Network } from '../world/network.ts'
import { Pipe } from '../world/pipe.ts'
import type { Program } from '../world/program.ts'

/** The timeouts of `fetch`, and the interval between its connection attempts. */
const CONNECT_TIMEOUT_MS = 10_000
const RESPONSE_TIMEOUT_MS = 300_000
const SYN_RETRY_MS = 1_000

const NO_METRICS: Metrics = {
  count() {},
  set() {},
  resetGauge() {},
  observe() {},
  onScrape: () => () => {},
  text: async () => '',
}

/** The handler of an admin request. It gets `centrals` if there are several. */
export type Work<T> = ((control: Control, centrals?: Centrals) => Promise<T>) &
  Partial<Pick<RequestTraits, 'bypassesLeader'>>

export function handOver(caller: Caller, to: string | undefined): Work<unknown> {
  const work: Work<unknown> = async (_, centrals) => centrals?.handOver(caller, to)
  return Object.assign(work, { bypassesLeader: true })
}

type Response<T> = LeaderResponse & ({ readonly value: T } | { readonly error: unknown })

export interface SharedRunOptions extends Pick<CentralRolesOptions, 'service' | 'secret' | 'version'> {
  readonly network: Network
  readonly program: Program
  /** Returns the current run of the central on this machine. */
  runAt(machine: string): SharedRun | undefined
}

/** One run of one of several centrals. It replaces only the HTTP around `CentralRoles` and `Forwarder`. */
export class SharedRun {
  readonly roles: CentralRoles
  /** Number of requests that it is forwarding. */
  forwarding = 0
  readonly #options: SharedRunOptions
  readonly #forwarder: Forwarder
  /** The peer of its idle keep-alive connection. */
  #idle: SharedRun | undefined

  constructor(options: SharedRunOptions) {
    const { clock, logger } = options.program
    this.#options = options
    this.roles = new CentralRoles({
      ...options,
      clock,
      logger,
      metrics: NO_METRICS,
      serverBytesMax: undefined,
      probe: (_, address, signal) => this.#probe(address, signal),
    })
    this.#forwarder = new Forwarder({
      centrals: this.roles.centrals,
      control: this.roles.control,
      clock,
      logger,
    })
  }

  /** Serves or forwards a request. Every request counts as a write. */
  async serve<T>(work: Work<T>, isForwarded = false): Promise<T> {
    const traits = {
      isWrite: true,
      isForLeader: true,
      needsJournal: true,
      isUnmet: false,
      isForwarded,
      bypassesLeader: work.bypassesLeader === true,
    }
    if (this.#forwarder.isLocal(traits)) return work(this.roles.control, this.roles.centrals)
    this.forwarding++
    const response = await this.#forwarder
      .forward(traits, (url, signal) => this.#send(url, signal, work))
      .finally(() => this.forwarding--)
    if ('error' in response) throw response.error
    return response.value
  }

  async #respond<T>(work: Work<T>): Promise<Response<T>> {
    try {
      const value = await this.serve(work, true)
      return { value, index: this.roles.control.index(), unavailable: undefined }
    } catch (error) {
      const isUnavailable = isKonorError(error) && [429, 503].includes(error.spec.status)
      return { error, index: undefined, unavailable: isUnavailable ? error.code : undefined }
    }
  }

  /** Both ports of a central respond if a connection can be opened. */
  #probe(address: string, signal: AbortSignal): Promise<ProbeFailure | undefined> {
    const { network, program, runAt } = this.#options
    const [near, far] = [program.machine.name, address.replace('http://', '').replace(/:.*/, '')]
    return new Promise(resolve => {
      signal.addEventListener('abort', () => resolve(PROBE_TIMED_OUT))
      program.later(network.linkDelayMs(near, far) + network.linkDelayMs(far, near), () => {
        const machine = network.machineAt(`${far}:`)
        if (machine === undefined || !network.canConnect(near, machine)) return
        resolve(runAt(far) === undefined ? { code: 'ECONNREFUSED', reason: 'connection refused' } : undefined)
      })
    })
  }

  /** A partition fails a new connection. On an open one, it holds the request or the response until it ends. */
  #send<T>(
    url: string,
    signal: AbortSignal,
    work: Work<T>,
  ): Promise<Response<T> | 'unanswered' | UnsentReason> {
    const { network, program, runAt } = this.#options
    const [near, far] = [program.machine.name, new URL(url).hostname]
    return new Promise(resolve => {
      let isSettled = false
      const finish = (outcome: Response<T> | 'unanswered' | UnsentReason): void => {
        isSettled = true
        cancel()
        resolve(outcome)
      }
      const unsent = (code: string, reason: string): void => finish({ leaderUrl: url, code, reason })
      let cancel = program.later(CONNECT_TIMEOUT_MS, () => unsent('UND_ERR_CONNECT_TIMEOUT', 'timed out'))
      signal.addEventListener('abort', () => finish('unanswered'))
      const exchange = (leader: SharedRun): void => {
        cancel()
        cancel = program.later(RESPONSE_TIMEOUT_MS, () => finish('unanswered'))
        const peer = leader.#options.program
        const back = new Pipe(network, peer, program, () => {})
        const reset = (): void => void (isSettled || back.send(() => finish('unanswered')))
        const respond = (response: Response<T>): void =>
          back.send(() => {
            if (!isSettled) this.#idle = leader
            finish(response)
          })
        peer.onEnd(end => end !== 'power' && reset())
        new Pipe(network, program, peer, reset).send(
          () => void peer.receive(leader.#respond(work)).then(respond),
        )
      }
      const connect = (afterMs: number): void =>
        void program.later(afterMs + network.linkDelayMs(near, far) + network.linkDelayMs(far, near), () => {
          if (isSettled) return
          const [machine, leader] = [network.machineAt(`${far}:`), runAt(far)]
          if (machine === undefined || !network.canConnect(near, machine)) connect(SYN_RETRY_MS)
          else if (leader === undefined) unsent('ECONNREFUSED', 'connection refused')
          else exchange(leader)
        })
      const idle = this.#idle
      this.#idle = undefined
      if (program.isAlive && idle !== undefined && idle === runAt(far)) exchange(idle)
      else connect(0)
    })
  }
}

import { CHECK_BACKENDS } from './check-backends.ts'
import { isKonorError, KonorError } from '../../actors/domain/errors/konor-error.ts'
import { type ComposedCentral, composeCentral } from '../../runtime/server/central/compose-central.ts'
import type { Closers, ComposeOptions } from '../../runtime/server/central/compose-options.ts'
import type { Replica } from '../../runtime/server/central/compose-replica.ts'
import type { ClusterKeys } from '../../runtime/server/central/keys/cluster-keys.ts'
import type { Caller } from '../../runtime/core/contract/caller.ts'
import type { Control } from '../../runtime/core/contract/control.ts'
import type { PresetName } from '../../runtime/network/gossip/core/config.ts'
import type { StateView } from '../../runtime/core/kernel/kernel-state.ts'
import type { Machine } from '../world/machine.ts'
import type { Network } from '../world/network.ts'
import { Program } from '../world/program.ts'
import { type JournalStore, openSimulatedJournal } from '../world/simulated-journal.ts'
import { SimulatedRelay } from '../world/simulated-relay.ts'
import type { SharedLog } from '../world/simulated-shared-journal.ts'
import { createSimulatedTransport } from '../world/simulated-transport.ts'
import { ANOMALIES, type AnomalyConfig } from '../../runtime/monitoring/health/anomalies/anomaly.ts'
import type { FaultPoint, Faults } from '../../runtime/lib/ports/fault-points.ts'
import type { CentralLog } from './central-log.ts'
import type { GossipLog } from './gossip-log.ts'
import { observableWebhook, type SimulatedReceiver, webhooksOf } from './simulated-receiver.ts'
import { centralGossip } from './gossip-ports.ts'
import { SharedRun, type Work } from './shared-run.ts'
import { REGISTRY } from '../../runtime/modules.ts'
import type { SliceLimit } from '../../runtime/core/kernel/slices.ts'

export const LINK_PORT = 7601
/** Timeout of an admin request. It is shorter than the fault phase, so that the admin retries during it. */
const REQUEST_TIMEOUT_MS = 10_000
/** The CLI's timeout. It applies once one of several centrals has the request, and outlasts its forwarding. */
const FORWARDED_TIMEOUT_MS = 30_000
/** Trace messages for role changes. */
const ROLE_MESSAGES = { follows: 'became a follower', leads: 'became the leader' } as const
/** Delay before the supervisor restarts a deposed central. */
const SUPERVISOR_MS = 1_000
const API_KEY = 'konor_simulated'

/** Thresholds low enough that the fault phase raises alerts and that they clear before it ends. */
const LOW_ANOMALY_THRESHOLDS: AnomalyConfig = {
  ...ANOMALIES,
  flapping: { windowMs: 15_000, transitionsMin: 1, transitionsToClear: 0 },
  silent: { ...ANOMALIES.silent, silentAfterMs: 5_000, evaluations: 1 },
}
const WEBHOOK_SECRET = 'a secret of the simulated receiver'

export interface CentralGossip {
  readonly preset: PresetName
  readonly log: GossipLog
}

/** Dependencies of one central, and its non-default options. */
export interface SimulatedCentralOptions extends SliceLimit {
  readonly keys: ClusterKeys
  /** The central's own journal, or the journal of the shared log. */
  readonly store: JournalStore
  readonly log: CentralLog
  readonly sharedLog?: SharedLog
  /** Returns the central on this machine. */
  centralAt(machine: string): SimulatedCentral | undefined
  /** Host name that join tokens advertise, if it is not this central's own. */
  readonly advertise?: string
  /** The alert receiver, and the number of webhooks that point to it. */
  readonly alerts?: { readonly receiver: SimulatedReceiver; readonly targets: number }
  /** Number of upcoming steps that fail at each fault point. */
  readonly failing: Map<FaultPoint, number>
  readonly gossip?: CentralGossip
  readonly checkpointRecords?: number
}

/** A run that ended before it became the leader. */
export interface FailedStart {
  readonly atMs: number
  /** Code of a `KonorError`. Undefined for an unexpected error. */
  readonly code: string | undefined
  readonly what: string
}

/** A central on its own machine, across restarts. It includes everything except HTTP. */
export class SimulatedCentral {
  readonly machine: Machine
  readonly store: JournalStore
  readonly log: CentralLog
  readonly #network: Network
  readonly #options: SimulatedCentralOptions
  #runs = 0
  /** The latest run, even if it has ended. Undefined before the first start. */
  #program: Program | undefined
  #composed: ComposedCentral | undefined
  #shared: SharedRun | undefined
  /** The error that prevented the last start, if any. */
  failure: unknown
  readonly failures: FailedStart[] = []
  /** Called each time a standalone central becomes the leader. */
  onLeads: () => void = () => {}

  constructor(network: Network, machine: Machine, options: SimulatedCentralOptions) {
    this.#network = network
    this.#options = options
    this.machine = machine
    this.store = options.store
    this.log = options.log
  }

  /** The current run, whether running or paused. */
  get program(): Program | undefined {
    return this.#program?.isAlive === true ? this.#program : undefined
  }

  /** The current run, if it shares a log. */
  get shared(): SharedRun | undefined {
    return this.program === undefined ? undefined : this.#shared
  }

  get #replica(): Replica | undefined {
    return this.#shared?.roles.replica
  }

  /** The components of the current run, while it is the leader. */
  get composed(): ComposedCentral | undefined {
    return this.program === undefined ? undefined : (this.#replica?.composed ?? this.#composed)
  }

  /** The local control API. Undefined until this run is a leader or a follower. */
  get control(): Control | undefined {
    return this.program === undefined ? undefined : (this.#replica?.control ?? this.composed?.control)
  }

  /** The folded state of a central on a shared log. */
  get folded(): StateView | undefined {
    return this.program === undefined ? undefined : this.#replica?.view
  }

  /** Starts a run. It later becomes a leader or a follower, or sets `failure`. */
  start(): void {
    if (this.program !== undefined || !this.machine.isUp) return
    const program = new Program(this.machine, this.machine.name, ++this.#runs)
    this.#program = program
    this.#composed = undefined
    this.#shared = undefined
    this.failure = undefined
    program.machine.world.record(program.name, 'started')
    const { sharedLog } = this.#options
    if (sharedLog === undefined) void this.#open(program)
    else this.#share(program, sharedLog)
  }

  /**
   * Hands over leadership and shuts down gracefully, without a restart. Never resolves if the central is killed
   * meanwhile.
   */
  async stop(): Promise<void> {
    const { program } = this
    await this.#shared?.roles.leave(async () => {})
    program?.kill('exit')
  }

  /**
   * Sends an admin request over the network, with the same results and errors as HTTP. A request that fails as
   * unreachable may still have taken effect.
   */
  request<T>(from: Program, work: Work<T>): Promise<T> {
    const { world } = this.machine
    const there = this.#network.linkDelayMs(from.machine.name, this.machine.name)
    return new Promise((resolve, reject) => {
      const timeOut = (): void => reject(unreachable('timed out'))
      let cancel = from.later(REQUEST_TIMEOUT_MS, timeOut)
      const answer = (act: () => void): void => {
        const back = this.#network.linkDelayMs(this.machine.name, from.machine.name)
        if (this.#network.isBlocked(this.machine.name, from.machine.name)) return
        from.later(back, () => {
          cancel()
          act()
        })
      }
      world.after(there, () => {
        if (this.#network.isBlocked(from.machine.name, this.machine.name) || !this.machine.isUp) return
        const { program, control, shared } = this
        if (program === undefined || control === undefined)
          return answer(() => reject(unreachable('connection refused')))
        if (shared !== undefined) {
          cancel()
          cancel = from.later(FORWARDED_TIMEOUT_MS, timeOut)
        }
        // The OS closes the connections of a program that exits. A power loss closes nothing.
        program.onEnd(end => {
          if (end !== 'power') answer(() => reject(unreachable('connection reset')))
        })
        program.enter(() => {
          program.receive(shared?.serve(work) ?? (async () => work(control))()).then(
            value => {
              this.log.recordReply(world.nowMs, value)
              answer(() => resolve(value))
            },
            (error: Error) => answer(() => reject(error)),
          )
        })
      })
    })
  }

  /** Exits, and lets the supervisor restart the central. */
  #superseded(program: Program): void {
    program.kill('exit')
    program.machine.world.after(SUPERVISOR_MS, () => this.start())
  }

  async #open(program: Program): Promise<void> {
    const closers: Closers = []
    const journal = openSimulatedJournal(this.store, program)
    const onDeposed = (): void => this.#superseded(program)
    try {
      const arrival = { role: this.store.isRestored ? 'take-over' : undefined, async recorded() {} } as const
      const composed = await composeCentral({ ...this.#parts(program), journal, arrival, onDeposed }, closers)
      if (!program.isAlive) return
      this.#composed = composed
      program.machine.world.record(program.name, `became the leader at ${composed.control.index()}`, 'turn')
      this.onLeads()
    } catch (error) {
      this.#failed(program, error)
    }
  }

  #share(program: Program, log: SharedLog): void {
    const { name, world } = program.machine
    const parts = this.#parts(program)
    const { journal, service } = log.openFor(program)
    this.#shared = new SharedRun({
      network: this.#network,
      program,
      service,
      secret: parts.keys.tokenSecret,
      version: parts.version,
      runAt: machine => this.#options.centralAt(machine)?.shared,
    })
    const { roles } = this.#shared
    const relay = new SimulatedRelay(this.#network, program, parts.link, () => roles.leaderLink())
    const addresses = { url: `http://${name}`, link: parts.advertise ?? parts.link, ownLink: parts.link }
    roles.start(addresses, {
      ...parts,
      journal,
      transport: relay.wrapTransport(parts.transport),
      onRole: role => role && program.isAlive && world.record(program.name, ROLE_MESSAGES[role], 'turn'),
      onFailed: cause => this.#failed(program, cause),
    })
  }

  #failed(program: Program, cause: unknown): void {
    if (!program.isAlive) return
    this.failure = cause
    const code = isKonorError(cause) ? cause.code : undefined
    this.failures.push({ atMs: program.machine.world.nowMs, code, what: String(cause) })
    program.logger.error({ err: cause }, 'stopped with an error')
    program.kill('exit')
  }

  /** Returns all options except the journal. */
  #parts(program: Program): Omit<ComposeOptions, 'journal'> {
    const { clock, random, logger } = program
    const { keys, gossip, checkpointRecords, sliceSizeMax, advertise } = this.#options
    return {
      registry: REGISTRY,
      keys,
      apiKey: API_KEY,
      transport: createSimulatedTransport(this.#network, program),
      link: `${this.machine.name}:${LINK_PORT}`,
      ...(advertise === undefined ? {} : { advertise: `${advertise}:${LINK_PORT}` }),
      version: 'simulated',
      clock,
      random,
      logger,
      faults: this.#failingFaults(program),
      ...CHECK_BACKENDS,
      ...this.#alerts(program),
      ...(gossip && {
        gossip: {
          preset: gossip.preset,
          open: boot => centralGossip(this.#network, program, gossip.log, { ...boot, preset: gossip.preset }),
        },
      }),
      ...(checkpointRecords === undefined ? {} : { checkpointRecords }),
      sliceSizeMax,
    }
  }

  /** Fails steps as often as `failing` specifies. Other faults at the same point fire first. */
  #failingFaults(program: Program): Faults {
    const { failing } = this.#options
    return {
      hit(point) {
        program.faults.hit(point)
        const left = failing.get(point) ?? 0
        if (left === 0) return
        failing.set(point, left - 1)
        throw new Error(`a fault at ${point}`)
      },
    }
  }

  #alerts(program: Program): Pick<ComposeOptions, 'analytics' | 'executors'> {
    const { alerts } = this.#options
    // Keeps the pending webhook deliveries of an imported journal inside the simulation.
    if (alerts === undefined) return { analytics: { post: async () => ({ status: 204 }) } }
    const { receiver } = alerts
    return {
      analytics: {
        webhooks: { targets: webhooksOf(alerts.targets), secrets: () => [WEBHOOK_SECRET] },
        post: receiver.postFrom(program),
        anomalies: LOW_ANOMALY_THRESHOLDS,
      },
      executors: ({ webhook, ...own }) =>
        webhook === undefined ? own : { ...own, webhook: observableWebhook(webhook, program, receiver) },
    }
  }
}

/** Returns a caller with all scopes. `admin` is the root key. Any other name needs a key with the necessary rights. */
export function adminCaller(name: string): Caller {
  return { principal: `key/${name}`, scopes: ['admin'] }
}

function unreachable(why: string): KonorError {
  return new KonorError('KONOR_CLI_UNREACHABLE', `central did not respond: ${why}`)
}

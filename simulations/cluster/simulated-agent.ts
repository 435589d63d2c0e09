import { type RunningAgent, startAgent } from '../../agent/agent.ts'
import { createDisk } from '../../runtime/lib/ports/disk-on-files.ts'
import type { PublicKey } from '../../runtime/network/links/link.ts'
import type { Machine } from '../world/machine.ts'
import type { Network } from '../world/network.ts'
import { Program } from '../world/program.ts'
import { createSimulatedTransport } from '../world/simulated-transport.ts'
import type { GossipLog } from './gossip-log.ts'
import { agentGossip } from './gossip-ports.ts'

/** The agent's data directory and socket on its machine. */
export const DATA_DIR = '/var/lib/konor'
export const SOCKET_PATH = '/run/konor/konor.sock'

/** The agent of one machine, across restarts. */
export class SimulatedAgent {
  readonly machine: Machine
  readonly #network: Network
  #tokens: readonly string[]
  readonly #node: string
  readonly #log: GossipLog
  readonly #key: PublicKey | undefined
  #runs = 0
  #program: Program | undefined
  #running: RunningAgent | undefined
  /** The error that made the last run exit. */
  failure: unknown
  /** As in `NodePlan`. It takes effect at the next start. */
  isContainer = false

  /**
   * `node` is the requested node name. `key`, if set, makes the simulated transport authenticate the agent's links
   * with that key instead of its own.
   */
  constructor(
    network: Network,
    machine: Machine,
    tokens: readonly string[],
    node: string,
    log: GossipLog,
    key?: PublicKey,
  ) {
    this.#network = network
    this.machine = machine
    this.#tokens = tokens
    this.#node = node
    this.#log = log
    this.#key = key
  }

  /** The requested node name, which may differ from the machine name. */
  get node(): string {
    return this.#node
  }

  get program(): Program | undefined {
    return this.#program?.isAlive === true ? this.#program : undefined
  }

  get running(): RunningAgent | undefined {
    return this.program === undefined ? undefined : this.#running
  }

  start(): void {
    if (this.program !== undefined || !this.machine.isUp) return
    const program = new Program(this.machine, `${this.machine.name}/agent`, ++this.#runs)
    this.#program = program
    this.#running = undefined
    this.failure = undefined
    program.machine.world.record(program.name, 'started')
    void this.#open(program)
  }

  /** Restarts the agent with an additional token, regardless of how the current run ends. */
  async restartWithToken(token: string): Promise<void> {
    this.#tokens = [...this.#tokens, token]
    const { program, running } = this
    const ended = new Promise<void>(resolve =>
      program === undefined ? resolve() : program.onEnd(() => resolve()),
    )
    if (running === undefined) program?.kill('exit')
    else void this.stop()
    await ended
    this.start()
  }

  /** Notifies processes and central of the shutdown, then exits. */
  async stop(): Promise<void> {
    const { program, running } = this
    if (program === undefined || running === undefined) return
    await running.stop()
    program.kill('exit')
  }

  async #open(program: Program): Promise<void> {
    const { machine, clock, random, logger, faults } = program
    const transport = createSimulatedTransport(this.#network, program, this.#key)
    try {
      const running = await startAgent({
        dataDir: DATA_DIR,
        tokens: this.#tokens,
        name: this.#node,
        labels: {},
        isContainer: this.isContainer,
        socketPath: SOCKET_PATH,
        version: 'simulated',
        transport,
        clock,
        random,
        logger,
        faults,
        disk: createDisk(machine.files.asSeenBy(program)),
        host: {
          name: () => this.#node,
          platform: () => ({ os: 'simulated' }),
          // No lock is needed, because a simulated machine runs one agent at a time.
          claim: async () => async () => {},
          listen: machine.sockets.listenAs(program),
          startGossip: agentGossip(this.#network, program, this.#log),
        },
      })
      if (!program.isAlive) return
      this.#running = running
      void running.ended.then(error => this.#ended(program, error))
    } catch (error) {
      this.#ended(program, error)
    }
  }

  #ended(program: Program, error: unknown): void {
    if (!program.isAlive || error === undefined) return
    this.failure = error
    program.logger.error({ err: error }, 'exited with an error')
    program.kill('exit')
  }
}

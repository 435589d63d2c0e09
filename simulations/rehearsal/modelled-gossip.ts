import type { MemberOfNode } from '../../runtime/server/central/membership/link-membership.ts'
import {
  requiredConfirmations,
  type GossipConfig,
  suspicionMinMs,
} from '../../runtime/network/gossip/core/config.ts'
import { Suspicion } from '../../runtime/network/gossip/core/suspicion.ts'
import type { CancelTimer } from '../../runtime/lib/ports/clock.ts'
import type { Program } from '../world/program.ts'

export interface ModelledGossipOptions {
  /** The run of central that receives the events. */
  readonly program: Program
  readonly config: GossipConfig
  /** Number of nodes, plus central. */
  readonly members: number
  readonly onObserved: (node: string, observation: MemberOfNode) => void
}

/**
 * Models central's gossip events without packets. A silent node becomes suspect after a failed probe, and dead when
 * the real suspicion timer, shortened by each further accuser, expires.
 */
export class ModelledGossip {
  readonly #options: ModelledGossipOptions
  /** Silent nodes, each with the timer for its next status change. */
  readonly #silent = new Map<string, CancelTimer>()

  constructor(options: ModelledGossipOptions) {
    this.#options = options
  }

  /** Marks the node as responding to probes. */
  reachable(node: string): void {
    this.#silent.get(node)?.()
    this.#silent.delete(node)
    this.#emit(node, 'alive')
  }

  /**
   * Marks the node as no longer responding to probes. `isRefusing` means that its machine is up and refuses
   * connections.
   */
  silenced(node: string, isRefusing: boolean): void {
    if (this.#silent.has(node)) return
    const { program, config } = this.#options
    // Each member probes one peer per period, so each is probed once per period on average.
    const probedMs = program.machine.world.exponentialDelayMs(program.random, config.probeIntervalMs)
    const tailMs = config.probeTail * config.probeIntervalMs
    // After a refused connection, a probe waits only one direct timeout, plus one for its helpers.
    const failedMs = isRefusing ? Math.min(tailMs, 2 * config.directTimeoutMinMs) : tailMs
    const suspect = (): void => {
      this.#emit(node, 'suspect')
      this.#silent.set(
        node,
        program.later(this.#suspicionMs(), () => this.#emit(node, 'dead')),
      )
    }
    this.#silent.set(node, program.later(probedMs + failedMs, suspect))
  }

  /** Members probe a suspect next, so all live members confirm a suspicion before its minimum timeout. */
  #suspicionMs(): number {
    const { config, members } = this.#options
    const minMs = suspicionMinMs(config, members)
    const maxMs = minMs * config.suspicionMaxFactor
    const confirmationsWanted = requiredConfirmations(config, members)
    const suspicion = new Suspicion({ startedAtMs: 0, minMs, maxMs, confirmationsWanted })
    const accusers = Math.min(members - this.#silent.size, confirmationsWanted + 1)
    for (let accuser = 0; accuser < accusers; accuser++) suspicion.accuse(String(accuser))
    return suspicion.timeoutMs
  }

  #emit(node: string, status: MemberOfNode['status']): void {
    this.#options.onObserved(node, { status, epoch: 1 })
  }
}

import type { MemberOfNode } from '../../runtime/server/central/membership/link-membership.ts'
import {
  confirmationsAmong,
  type GossipConfig,
  suspicionMinMs,
} from '../../runtime/network/gossip/core/config.ts'
import { Suspicion } from '../../runtime/network/gossip/core/suspicion.ts'
import type { CancelTimer } from '../../runtime/lib/ports/clock.ts'
import type { Program } from '../world/program.ts'

export interface ModelledGossipOptions {
  /** The life of central that listens. */
  readonly program: Program
  readonly config: GossipConfig
  /** The nodes and central. */
  readonly members: number
  readonly onSighted: (node: string, sighting: MemberOfNode) => void
}

/**
 * What gossip tells central, without a packet being sent: a node that falls silent is suspected when a probe of it has
 * failed, and dead when the real suspicion, shortened by each further accuser, has run out.
 */
export class ModelledGossip {
  readonly #options: ModelledGossipOptions
  /** Silent nodes, with the timer of what is said of each next. */
  readonly #silent = new Map<string, CancelTimer>()

  constructor(options: ModelledGossipOptions) {
    this.#options = options
  }

  /** The node answers probes. */
  heard(node: string): void {
    this.#silent.get(node)?.()
    this.#silent.delete(node)
    this.#say(node, 'alive')
  }

  /** The node answers no probe from now on. `isRefusing`: its machine is there, and refuses connections. */
  silenced(node: string, isRefusing: boolean): void {
    if (this.#silent.has(node)) return
    const { program, config } = this.#options
    // Each member probes one other in a period, so each is probed once a period on average.
    const probedMs = program.machine.world.around(program.random, config.probeIntervalMs)
    const tailMs = config.probeTail * config.probeIntervalMs
    // After a refusal a probe waits only for the direct answer, and for the helpers to have waited as long.
    const failedMs = isRefusing ? Math.min(tailMs, 2 * config.directTimeoutMinMs) : tailMs
    const suspect = (): void => {
      this.#say(node, 'suspect')
      this.#silent.set(
        node,
        program.later(this.#suspicionMs(), () => this.#say(node, 'dead')),
      )
    }
    this.#silent.set(node, program.later(probedMs + failedMs, suspect))
  }

  /** Members probe a suspect next, so all that live confirm a suspicion before its shortest time is over. */
  #suspicionMs(): number {
    const { config, members } = this.#options
    const minMs = suspicionMinMs(config, members)
    const maxMs = minMs * config.suspicionMaxFactor
    const confirmationsWanted = confirmationsAmong(config, members)
    const suspicion = new Suspicion({ startedAtMs: 0, minMs, maxMs, confirmationsWanted })
    const accusers = Math.min(members - this.#silent.size, confirmationsWanted + 1)
    for (let accuser = 0; accuser < accusers; accuser++) suspicion.accuse(String(accuser))
    return suspicion.timeoutMs
  }

  #say(node: string, status: MemberOfNode['status']): void {
    this.#options.onSighted(node, { status, epoch: 1 })
  }
}

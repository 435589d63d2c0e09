import { decodeCentralMessage } from '../../runtime/network/links/link-codec.ts'
import type { KeyPair, Link, LinkHandler } from '../../runtime/network/links/link.ts'
import { messageKind } from '../world/simulated-link.ts'
import type { Machine } from '../world/machine.ts'
import type { Network } from '../world/network.ts'
import { Program } from '../world/program.ts'
import { createSimulatedTransport } from '../world/simulated-transport.ts'
import type { WireMessage } from '../world/world.ts'

export const STALE_MACHINE = 'stale'
const ADDRESS = `${STALE_MACHINE}:7601`
const CONNECTIONS_MAX = 100

/** The messages that central sent to one agent in one epoch. */
interface EpochMessages {
  readonly timeline: number
  readonly epoch: number
  welcome: Uint8Array
  /** The last `desire` message of each group. */
  readonly desires: Map<string, Uint8Array>
}

/**
 * A deposed leader that still has the cluster's keys and acts as the leader. It replays the previous epoch's messages
 * verbatim. It writes no records and sends no requests.
 */
export class StaleCentral {
  readonly #network: Network
  readonly #keyPair: KeyPair
  readonly #makeMachine: () => Machine
  readonly #messages = new Map<string, EpochMessages[]>()
  #program: Program | undefined

  /** Creates its machine lazily, when the first agent is redirected to it. */
  constructor(network: Network, keyPair: KeyPair, makeMachine: () => Machine) {
    this.#network = network
    this.#keyPair = keyPair
    this.#makeMachine = makeMachine
  }

  /** Records the messages that real leaders send to agents. */
  record({ isSent, from, to, bytes }: WireMessage): void {
    if (isSent || !to.name.endsWith('/agent') || from === this.#program) return
    const kind = messageKind(bytes)
    if (kind !== 'welcome' && kind !== 'desire') return
    const message = decodeCentralMessage(bytes)
    if (message?.t !== 'welcome' && message?.t !== 'desire') return
    const { timeline, epoch } = message.t === 'welcome' ? message : message.desire
    const epochs = this.#messages.get(to.machine.name) ?? []
    this.#messages.set(to.machine.name, epochs)
    const known = epochs.find(messages => messages.timeline === timeline && messages.epoch === epoch)
    if (message.t === 'desire') return void known?.desires.set(message.desire.group, bytes)
    if (known === undefined) epochs.push({ timeline, epoch, welcome: bytes, desires: new Map() })
    else known.welcome = bytes
  }

  /**
   * Redirects a machine's agent from central to this one, and returns a function that ends the redirect. Returns
   * undefined if there is no earlier epoch to replay.
   */
  redirect(machine: string): (() => void) | undefined {
    if ((this.#messages.get(machine)?.length ?? 0) < 2) return undefined
    const { redirects, listeners } = this.#network
    this.#program ??= this.#listen()
    redirects.set(machine, ADDRESS)
    for (const listener of listeners.values()) listener.drop(machine)
    return () => {
      redirects.delete(machine)
      listeners.get(ADDRESS)?.drop(machine)
    }
  }

  #listen(): Program {
    const machine = this.#makeMachine()
    const program = new Program(machine, machine.name, 1)
    void createSimulatedTransport(this.#network, program).listen({
      address: ADDRESS,
      keyPair: this.#keyPair,
      connectionsMax: CONNECTIONS_MAX,
      handshakeTimeoutMs: 1_000,
      onLink: link => this.#handleLink(link),
    })
    return program
  }

  #handleLink(link: Link): LinkHandler {
    const [machine = ''] = link.remoteAddress.split(':')
    // Replay the messages in response to the agent's first message, whatever it is.
    let hasReplayed = false
    return {
      onMessage: () => {
        const messages = this.#messages.get(machine)?.at(-2)
        if (hasReplayed || messages === undefined) return
        hasReplayed = true
        link.send(messages.welcome)
        for (const desire of messages.desires.values()) link.send(desire)
      },
    }
  }
}

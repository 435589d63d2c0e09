import { KonorError } from '../../actors/domain/errors/konor-error.ts'
import { formatGossipAddress, readGossipAddress } from '../../runtime/network/gossip/udp/gossip-address.ts'
import type { GossipSockets, StreamHandlers } from '../../runtime/network/gossip/udp/gossip-sockets.ts'
import { RECEIVE_BUFFER_BYTES } from '../../runtime/network/gossip/udp/udp-limits.ts'
import type { Network } from './network.ts'
import type { Program } from './program.ts'
import { SimulatedSocket } from './simulated-socket.ts'

/** Interval between connection attempts during a partition. */
const SYN_RETRY_MS = 1_000
const SYN_RETRIES_MAX = 6
/** First ephemeral port. */
const FIRST_FREE_PORT = 40_000

/** A TCP listener at an address. */
export interface StreamListener {
  readonly program: Program
  readonly handlers: StreamHandlers
}

/**
 * Provides UDP, TCP and the event loop of one program to the real gossip host. Packets, seals, sessions and proofs are
 * real. Only the transport is simulated.
 */
export function createSimulatedSockets(network: Network, program: Program): GossipSockets {
  const { datagrams, streamListeners: listeners } = network
  const bindable = (address: string, isTaken: (address: string) => boolean): string => {
    let port = FIRST_FREE_PORT
    const free = (): string => address.replace(/:0$/, `:${port}`)
    while (address.endsWith(':0') && isTaken(free())) port++
    if (isTaken(free()) || network.machineAt(address) !== program.machine)
      throw new KonorError('KONOR_GOSSIP_BIND', `cannot bind ${address}`)
    return free()
  }
  return {
    async bindDatagrams(wanted) {
      const address = bindable(formatGossipAddress(wanted), at => datagrams.isBound(at))
      let handle = (_datagram: Uint8Array, _from: string): void => {}
      const unbind = datagrams.bind(program, address, (datagram, from) => handle(datagram, from))
      return {
        receiveBufferBytes: RECEIVE_BUFFER_BYTES,
        onDatagram(taken) {
          handle = (datagram, from) => {
            const sender = readGossipAddress(from)
            if (sender !== undefined) taken(datagram, sender)
          }
        },
        onError() {},
        send(datagram, to, done) {
          datagrams.send(program, address, formatGossipAddress(to), datagram)
          done(null)
        },
        close: async () => unbind(),
      }
    },
    async listen(wanted, handlers) {
      const address = bindable(formatGossipAddress(wanted), at => listeners.has(at))
      const listener: StreamListener = { program, handlers }
      listeners.set(address, listener)
      const shut = (): void => {
        if (listeners.get(address) === listener) listeners.delete(address)
      }
      program.onEnd(shut)
      return { port: Number(address.slice(address.lastIndexOf(':') + 1)), close: async () => shut() }
    },
    dial(to) {
      const socket = new SimulatedSocket(network, program, to.host)
      attemptConnect(network, program, socket, formatGossipAddress(to), 0)
      return socket
    },
    // The program receives all pending input before its timers, so only its promises remain to wait for.
    nextTurn(act) {
      let isCancelled = false
      // Like `queueMicrotask`, without the async context tracking.
      void Promise.resolve().then(() => program.enter(() => isCancelled || act()))
      return () => {
        isCancelled = true
      }
    },
  }
}

function attemptConnect(
  network: Network,
  program: Program,
  near: SimulatedSocket,
  to: string,
  tries: number,
): void {
  const { world } = network
  const here = program.machine.name
  const there = network.machineAt(to)
  const refuse = (code: string): void =>
    void program.later(0, () => near.fail(Object.assign(new Error(`${code}: ${to}`), { code })))
  if (there === undefined) return refuse('EHOSTUNREACH')
  world.after(network.linkDelayMs(here, there.name), () => {
    if (near.isClosed || !program.isAlive) return
    if (!network.canConnect(here, there)) {
      if (tries >= SYN_RETRIES_MAX) return refuse('ETIMEDOUT')
      return void world.after(SYN_RETRY_MS, () => attemptConnect(network, program, near, to, tries + 1))
    }
    const listener = network.streamListeners.get(to)
    if (listener === undefined)
      return void world.after(network.linkDelayMs(there.name, here), () => refuse('ECONNREFUSED'))
    const far = new SimulatedSocket(network, listener.program, network.ipOf(program.machine))
    far.pause()
    near.join(far)
    far.join(near)
    listener.program.enter(() => listener.handlers.onStream(far))
  })
}

import type { Socket as UdpSocket } from 'node:dgram'
import { subscribe } from 'node:diagnostics_channel'
import { Socket } from 'node:net'
import { createInterface } from 'node:readline'

// Preloaded into an agent. The input line `block` drops all its TCP and UDP traffic, until any other line.

let isBlocked = false
createInterface(process.stdin).on('line', line => (isBlocked = line === 'block'))

for (const method of ['write', 'push'] as const) {
  const original: (...args: never[]) => boolean = Reflect.get(Socket.prototype, method)
  Reflect.set(Socket.prototype, method, function (this: Socket, ...args: never[]): boolean {
    if (!isBlocked || this.remotePort === undefined) return original.apply(this, args)
    this.destroy()
    return false
  })
}

subscribe('udp.socket', message => {
  const { socket } = message as { readonly socket: UdpSocket }
  const [send, emit] = [socket.send.bind(socket), socket.emit.bind(socket)]
  socket.send = (...args: unknown[]): void => void (isBlocked || Reflect.apply(send, socket, args))
  socket.emit = (event: string, ...args: unknown[]): boolean =>
    !(isBlocked && event === 'message') && emit(event, ...args)
})

import { once } from 'node:events'
import { connect, createServer, type Socket } from 'node:net'
import { createInterface } from 'node:readline'

// bare-fan-out server PORT | clients PORT COUNT
//
// The limit of this runtime for one message to a fleet, without encryption, encoding or storage. On the input line
// `round`, the server sends a request to each socket, waits for all answers, and prints the time as one JSON line.

const REQUEST = Buffer.alloc(600)
const ANSWER = Buffer.alloc(300)

/** Calls `onMessage` whenever another `sizeBytes` have arrived. */
function readMessages(socket: Socket, sizeBytes: number, onMessage: () => void): void {
  let pending = 0
  socket.setNoDelay(true).on('data', ({ length }: Buffer) => {
    for (pending += length; pending >= sizeBytes; pending -= sizeBytes) onMessage()
  })
}

async function serve(port: number): Promise<void> {
  const sockets: Socket[] = []
  let [missing, startMs] = [0, 0]
  const onAnswer = (): void => {
    if (--missing > 0) return
    const round = { elapsedMs: performance.now() - startMs, sockets: sockets.length }
    process.stdout.write(`round ${JSON.stringify(round)}\n`)
  }
  const server = createServer(socket => {
    sockets.push(socket)
    readMessages(socket, ANSWER.length, onAnswer)
  })
  await once(server.listen(port, '127.0.0.1'), 'listening')
  createInterface({ input: process.stdin }).on('line', () => {
    ;[missing, startMs] = [sockets.length, performance.now()]
    for (const socket of sockets) socket.write(REQUEST)
  })
}

async function openClients(port: number, count: number): Promise<void> {
  for (let index = 0; index < count; index++) {
    const socket = connect(port, '127.0.0.1')
    readMessages(socket, REQUEST.length, () => socket.write(ANSWER))
    await once(socket, 'connect')
  }
}

const [, , role, port, count] = process.argv
await (role === 'server' ? serve(Number(port)) : openClients(Number(port), Number(count)))
process.stdout.write('up\n')

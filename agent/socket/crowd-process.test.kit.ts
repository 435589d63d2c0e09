import { connect } from 'node:net'
import { RawClient } from './raw-client.test.kit.ts'

/**
 * Floods a socket from a separate process. Arguments: the socket path and the number of connections. Each connection
 * starts a frame and never finishes it. Prints the rejection counts by code, and runs until standard input closes.
 */
const [, , path = '', count = '0'] = process.argv
const LARGEST_CLAIM = Buffer.from([0x00, 0x20, 0x00, 0x00, 0xa1, 0x62])
const refusals = new Map<string, number>()
let decided = 0

for (let index = 0; index < Number(count); index++) {
  const socket = connect(path)
  const client = new RawClient(socket)
  socket.write(LARGEST_CLAIM)
  void client.refusal().then(code => {
    refusals.set(String(code), (refusals.get(String(code)) ?? 0) + 1)
    report()
  })
}

function report(): void {
  decided++
  process.stdout.write(`${JSON.stringify({ decided, refusals: Object.fromEntries(refusals) })}\n`)
}
process.stdin.resume().once('end', () => process.exit())

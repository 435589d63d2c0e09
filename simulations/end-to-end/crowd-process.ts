import { connect, type NetConnectOpts, type Socket } from 'node:net'
import process from 'node:process'
import { createInterface } from 'node:readline'
import { SeededRandom } from '../../runtime/lib/ports/seeded-random.ts'

/** Maximum number of concurrent connection attempts, so that the listener's backlog is not the limit under test. */
const OPENING_MAX = 100
const NOISE_BYTES_MAX = 2_048

/**
 * `crowd-process.js PORT_OR_PATH COUNT SEED` opens COUNT connections and holds them until the server closes them. It
 * writes noise on every second one and leaves the others idle. It prints `CROWD` after the last attempt, then responds
 * to each stdin line with `TALLY {opened, refused, closed}`, and exits at EOF.
 */
async function main([place = '', count = '', seed = '']: readonly string[]): Promise<void> {
  const target: NetConnectOpts = /^\d+$/.test(place)
    ? { host: '127.0.0.1', port: Number(place) }
    : { path: place }
  const random = new SeededRandom(seed)
  const tally = { opened: 0, refused: 0, closed: 0 }
  const open = (noise: Uint8Array | undefined): Promise<void> =>
    new Promise(resume => {
      const socket: Socket = connect(target)
      let isOpen = false
      socket.once('connect', () => {
        isOpen = true
        tally.opened++
        if (noise !== undefined) socket.write(noise)
        resume()
      })
      // The `close` event that follows records the outcome.
      socket.on('error', () => {})
      socket.once('close', () => {
        if (isOpen) tally.closed++
        else tally.refused++
        resume()
      })
      socket.resume()
    })
  for (let from = 0; from < Number(count); from += OPENING_MAX) {
    const wave = Array.from({ length: Math.min(OPENING_MAX, Number(count) - from) }, (_, index) =>
      open(index % 2 === 0 ? random.bytes(1 + Math.floor(random.fraction() * NOISE_BYTES_MAX)) : undefined),
    )
    await Promise.all(wave)
  }
  process.stdout.write('CROWD\n')
  for await (const _line of createInterface(process.stdin))
    process.stdout.write(`TALLY ${JSON.stringify(tally)}\n`)
  process.exit(0)
}

await main(process.argv.slice(2))

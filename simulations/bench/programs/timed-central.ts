import { subscribe } from 'node:diagnostics_channel'
import type { Socket } from 'node:net'
import { createInterface } from 'node:readline'

// timed-central ARGUMENTS OF weighed-central
//
// Runs central as `konor up` does. On the input line `spent`, it prints one JSON line with the CPU time since the
// previous request, the longest event loop turn and the number of link handshakes that it answered.

/** Frequent enough to catch every long turn, at negligible cost. */
const SAMPLE_INTERVAL_MS = 10

function usedMs(): number {
  const { user, system } = process.cpuUsage()
  return (user + system) / 1_000
}

let reportedMs = usedMs()
let sampledMs = reportedMs
let longestMs = 0

function sample(): void {
  const nowMs = usedMs()
  longestMs = Math.max(longestMs, nowMs - sampledMs)
  sampledMs = nowMs
}

const linkPort = Number(process.argv[4]?.split(':')[1])
let accepted: Socket[] = []
subscribe('net.server.socket', message => {
  const { socket } = message as { readonly socket: Socket }
  if (socket.localPort === linkPort) accepted.push(socket)
})

setInterval(sample, SAMPLE_INTERVAL_MS)
createInterface({ input: process.stdin }).on('line', line => {
  if (line !== 'spent') return
  sample()
  const handshakes = accepted.filter(({ bytesWritten }) => bytesWritten > 0).length
  process.stdout.write(
    `spent ${JSON.stringify({ totalMs: sampledMs - reportedMs, longestMs, handshakes })}\n`,
  )
  accepted = []
  reportedMs = sampledMs
  longestMs = 0
})

await import('./weighed-central.ts')

import { createInterface } from 'node:readline'

// timed-central DIR HTTP LINK [assume-gossip]
//
// Runs central as `konor up` does. On the input line `spent`, it prints one JSON line with the CPU time since the
// previous request and the longest event loop turn.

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

setInterval(sample, SAMPLE_INTERVAL_MS)
createInterface({ input: process.stdin }).on('line', line => {
  if (line !== 'spent') return
  sample()
  process.stdout.write(`spent ${JSON.stringify({ totalMs: sampledMs - reportedMs, longestMs })}\n`)
  reportedMs = sampledMs
  longestMs = 0
})

await import('./weighed-central.ts')

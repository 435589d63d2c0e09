import { createInterface } from 'node:readline'

// timed-central DIR HTTP LINK: what `konor up` runs. A line `spent` on its standard input has it write, as one line of
// JSON, the processor time that it has used since the last such line, and the most of it in one turn of its event loop.

/** A timer that comes so often sees every long turn, and costs next to nothing. */
const LOOK_EVERY_MS = 10

function usedMs(): number {
  const { user, system } = process.cpuUsage()
  return (user + system) / 1_000
}

let toldMs = usedMs()
let lookedMs = toldMs
let longestMs = 0

function look(): void {
  const nowMs = usedMs()
  longestMs = Math.max(longestMs, nowMs - lookedMs)
  lookedMs = nowMs
}

setInterval(look, LOOK_EVERY_MS)
createInterface({ input: process.stdin }).on('line', line => {
  if (line !== 'spent') return
  look()
  process.stdout.write(`spent ${JSON.stringify({ totalMs: lookedMs - toldMs, longestMs })}\n`)
  toldMs = lookedMs
  longestMs = 0
})

await import('./weighed-central.ts')

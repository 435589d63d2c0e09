import process from 'node:process'
import { parentPort } from 'node:worker_threads'

// A thread that ends its process with SIGALRM when the process has used up its CPU time. Each message sets a new
// allowance in milliseconds. Wall time would depend on the load of the machine.

let limitMs = Infinity

function usedMs(): number {
  const { user, system } = process.cpuUsage()
  return (user + system) / 1_000
}

parentPort?.on('message', (allowedMs: number) => (limitMs = usedMs() + allowedMs))
setInterval(() => usedMs() > limitMs && process.kill(process.pid, 'SIGALRM'), 500)

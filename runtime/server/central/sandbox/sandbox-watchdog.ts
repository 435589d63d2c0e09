// A thread that kills its sandbox process when a task uses too much memory or CPU time. V8's heap limit does not cover
// byte arrays.

import process from 'node:process'
import { parentPort, workerData } from 'node:worker_threads'
import { processTimes, usedMs } from '../../../core/manifest/time-limit.ts'
import { MEMORY_MB_MAX, TOO_SLOW_SIGNAL, type WatchedTask } from './sandbox-limits.ts'

const CHECK_EVERY_MS = 5

const { isBusy, timesMs } = workerData as WatchedTask

// A thread has no origin.
// eslint-disable-next-line unicorn/require-post-message-target-origin
parentPort?.postMessage('watching')
for (;;) {
  Atomics.wait(isBusy, 0, 0)
  Atomics.wait(isBusy, 0, 1, CHECK_EVERY_MS)
  if (process.memoryUsage.rss() > MEMORY_MB_MAX * 1024 * 1024) process.kill(process.pid, 'SIGKILL')
  // Read the times first, so that they cannot be later than the end of the task.
  const now = processTimes()
  if (Atomics.load(isBusy, 0) === 0) continue
  const [cpuMs = 0, monotonicMs = 0, limitMs = 0] = timesMs
  if (usedMs({ cpuMs, monotonicMs }, now) >= limitMs) process.kill(process.pid, TOO_SLOW_SIGNAL)
}

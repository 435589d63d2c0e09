// A thread that kills its sandbox process when a task uses too much memory. V8's heap limit does not cover byte arrays.

import process from 'node:process'
import { parentPort, workerData } from 'node:worker_threads'
import { MEMORY_MB_MAX } from './sandbox-limits.ts'

const CHECK_EVERY_MS = 5

const isBusy = workerData as Int32Array

// A thread has no origin.
// eslint-disable-next-line unicorn/require-post-message-target-origin
parentPort?.postMessage('watching')
for (;;) {
  Atomics.wait(isBusy, 0, 0)
  Atomics.wait(isBusy, 0, 1, CHECK_EVERY_MS)
  if (process.memoryUsage.rss() > MEMORY_MB_MAX * 1024 * 1024) process.kill(process.pid, 'SIGKILL')
}

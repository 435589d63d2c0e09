import { Worker } from 'node:worker_threads'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import type {
  RehearserRunOptions,
  RehearsalOutcome,
  Rehearser,
} from '../../../runtime/core/rehearsals/rehearsal-outcome.ts'
import type { RehearsalSpec } from '../../../runtime/core/rehearsals/rehearsal-spec.ts'

/** Heap limit per thread. It is twice the amount that 10,000 nodes need. */
const WORKER_MEMORY_MB_MAX = 2_048

/** Runs rehearsals in at most `threads` threads, each with its own cluster and memory limit. */
export function createWorkerRehearser(threads: number): Rehearser {
  return {
    async run(spec, seeds, options) {
      const queue = [...seeds].toReversed()
      const stop = new AbortController()
      const signal = AbortSignal.any([stop.signal, options.signal])
      const count = Math.max(1, Math.min(threads, seeds.length))
      try {
        const all = Array.from({ length: count }, () => runInWorker(spec, queue, { ...options, signal }))
        await Promise.all(all)
      } finally {
        stop.abort()
      }
    },
  }
}

/** Runs one thread until the queue is empty or the signal aborts. */
async function runInWorker(
  spec: RehearsalSpec,
  queue: number[],
  options: RehearserRunOptions,
): Promise<void> {
  const { signal, onOutcome } = options
  if (signal.aborted) return
  const worker = new Worker(new URL('rehearsal-worker.js', import.meta.url), {
    workerData: spec,
    resourceLimits: { maxOldGenerationSizeMb: WORKER_MEMORY_MB_MAX },
    // Do not inherit the process's flags, because some are invalid in a worker.
    execArgv: [],
  })
  let seed: number | undefined
  const ended = new Promise<void>((resolve, reject) => {
    signal.addEventListener('abort', () => resolve(), { once: true })
    worker.on('error', cause => reject(lost(seed, cause)))
    worker.on('exit', () => reject(lost(seed, undefined)))
    worker.on('message', (message: WorkerMessage) => {
      if (signal.aborted) return
      if ('outcome' in message) onOutcome(message.outcome)
      seed = queue.pop()
      if (seed === undefined) resolve()
      // Worker messages have no target origin.
      // eslint-disable-next-line unicorn/require-post-message-target-origin
      else worker.postMessage({ seed })
    })
  })
  try {
    await ended
  } finally {
    await worker.terminate()
  }
}

function lost(seed: number | undefined, cause: unknown): KonorError {
  const why = cause instanceof Error ? cause.message : 'the worker thread exited'
  const what = seed === undefined ? 'cannot build the simulated cluster' : `cannot run seed ${seed}`
  const details = seed === undefined ? {} : { seed }
  return new KonorError('KONOR_REHEARSAL_WORKER', `${what}: ${why}`, { cause, details })
}

/** Sends a worker its next seed. */
export interface SeedMessage {
  readonly seed: number
}

/** A worker has built its cluster or finished a seed. Either message requests the next seed. */
export type WorkerMessage = { readonly ready: true } | { readonly outcome: RehearsalOutcome }

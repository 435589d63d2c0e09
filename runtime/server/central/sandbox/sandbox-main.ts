// Entry point of a sandbox process. It evaluates one task at a time, and exits when central closes the channel.

import process from 'node:process'
import { Worker } from 'node:worker_threads'
import { evaluateInline, type Task } from '../../../core/manifest/evaluation.ts'
import type { Schema } from '../../../core/manifest/json-schema.ts'
import { isStarved, processTimes, usedMs } from '../../../core/manifest/time-limit.ts'
import { type SandboxMessage, type SandboxRequest, tooSlow, type WatchedTask } from './sandbox-limits.ts'

const SCHEMAS_KEPT_MAX = 64

/** Validators are cached by the identity of their schema, so equal schemas must be the same object. */
const schemas = new Map<string, Schema>()
const isBusy = new Int32Array(new SharedArrayBuffer(4))
const timesMs = new Float64Array(new SharedArrayBuffer(3 * Float64Array.BYTES_PER_ELEMENT))

function withKnownSchema(task: Task): Task {
  if (!('schema' in task.input)) return task
  const text = JSON.stringify(task.input.schema)
  const schema = schemas.get(text) ?? task.input.schema
  if (schemas.size >= SCHEMAS_KEPT_MAX && !schemas.has(text)) schemas.clear()
  schemas.set(text, schema)
  return { ...task, input: { ...task.input, schema } }
}

function evaluate(task: Task): { output: unknown } | { stopped: string } | { starved: true } {
  try {
    return { output: evaluateInline(withKnownSchema(task)) }
  } catch (thrown) {
    if (isStarved(thrown)) return { starved: true }
    // The message of the error may quote a secret value.
    return { stopped: `evaluation failed with ${(thrown as Error).name}` }
  }
}

function answer({ task, limitMs }: SandboxRequest): SandboxMessage {
  const start = processTimes()
  timesMs.set([start.cpuMs, start.monotonicMs, limitMs])
  Atomics.store(isBusy, 0, 1)
  Atomics.notify(isBusy, 0)
  const result = evaluate(task)
  Atomics.store(isBusy, 0, 0)
  const tookMs = usedMs(start)
  // Past the limit, the watchdog may be about to end this process. `stopped` keeps central from reusing it.
  return { ...(tookMs >= limitMs ? { stopped: tooSlow(limitMs) } : result), tookMs }
}

function send(message: SandboxMessage): void {
  process.send?.(message, undefined, undefined, () => {})
}

const watchdog = new Worker(new URL('sandbox-watchdog.js', import.meta.url), {
  workerData: { isBusy, timesMs } satisfies WatchedTask,
  execArgv: [],
})
watchdog.once('message', () => send({ ready: true }))
process.on('message', request => send(answer(request as SandboxRequest)))
process.on('disconnect', () => process.exit())

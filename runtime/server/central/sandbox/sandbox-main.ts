// Entry point of a sandbox process. It evaluates one task at a time, and exits when central closes the channel.

import process from 'node:process'
import { Worker } from 'node:worker_threads'
import { evaluateInline, type Task } from '../../../core/manifest/evaluation.ts'
import type { Schema } from '../../../core/manifest/json-schema.ts'
import { withinTime } from '../../../core/manifest/value-schema.ts'
import { type SandboxMessage, type SandboxRequest, tooSlow } from './sandbox-limits.ts'

const SCHEMAS_KEPT_MAX = 64

/** Validators are cached by the identity of their schema, so equal schemas must be the same object. */
const schemas = new Map<string, Schema>()
/** 1 while a task runs. The watchdog sleeps otherwise. */
const isBusy = new Int32Array(new SharedArrayBuffer(4))

function withKnownSchema(task: Task): Task {
  if (!('schema' in task.input)) return task
  const text = JSON.stringify(task.input.schema)
  const schema = schemas.get(text) ?? task.input.schema
  if (schemas.size >= SCHEMAS_KEPT_MAX && !schemas.has(text)) schemas.clear()
  schemas.set(text, schema)
  return { ...task, input: { ...task.input, schema } }
}

function answer({ task, limitMs }: SandboxRequest) {
  Atomics.store(isBusy, 0, 1)
  Atomics.notify(isBusy, 0)
  try {
    const output = withinTime(limitMs, () => evaluateInline(withKnownSchema(task)))
    return output === undefined ? { stopped: tooSlow(limitMs) } : { output }
  } catch (thrown) {
    // The message of the error may quote a secret value.
    return { stopped: `evaluation failed with ${(thrown as Error).name}` }
  } finally {
    Atomics.store(isBusy, 0, 0)
  }
}

function send(message: SandboxMessage): void {
  process.send?.(message, undefined, undefined, () => {})
}

const watchdog = new Worker(new URL('memory-watchdog.js', import.meta.url), {
  workerData: isBusy,
  execArgv: [],
})
watchdog.once('message', () => send({ ready: true }))
process.on('message', request => {
  const startedMs = performance.now()
  send({ ...answer(request as SandboxRequest), tookMs: performance.now() - startedMs })
})
process.on('disconnect', () => process.exit())

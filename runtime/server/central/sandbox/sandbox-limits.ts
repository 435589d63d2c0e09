import type { Task } from '../../../core/manifest/evaluation.ts'

/** CPU time limit of one task. Each rule, example or validation also has a shorter limit. */
export const TASK_MS_MAX = 10_000
/** Total CPU time limit of all tasks in one request. */
export const REQUEST_MS_MAX = 30_000
/** Resident memory limit of a sandbox process. */
export const MEMORY_MB_MAX = 512
/** The watchdog ends its process with this signal when a task has used its CPU time. */
export const TOO_SLOW_SIGNAL = 'SIGALRM'

/** The memory that a sandbox process shares with its watchdog. */
export interface WatchedTask {
  /** 1 while a task runs. The watchdog sleeps otherwise. */
  readonly isBusy: Int32Array
  /** The CPU time and the monotonic time at the start of the task, and then its limit. */
  readonly timesMs: Float64Array
}

export interface SandboxRequest {
  readonly task: Task
  readonly limitMs: number
}

/** `tookMs` is CPU time of the sandbox process, so a busy machine does not count against the task. */
export type Outcome = ({ readonly output: unknown } | { readonly stopped: string }) & {
  readonly tookMs: number
}

/** A sandbox process sends `ready` once, and then one outcome or `starved` for each request. */
export type SandboxMessage = { readonly ready: true } | { readonly starved: true } | Outcome

export function tooSlow(limitMs: number): string {
  return `evaluation exceeded ${limitMs} ms`
}

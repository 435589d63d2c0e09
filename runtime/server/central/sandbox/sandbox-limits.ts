import type { Task } from '../../../core/manifest/evaluation.ts'

/** Time limit of one task. Each rule, example or validation also has a shorter limit. */
export const TASK_MS_MAX = 10_000
/** Total time limit of all tasks in one request. */
export const REQUEST_MS_MAX = 30_000
/** Resident memory limit of a sandbox process. */
export const MEMORY_MB_MAX = 512

export interface SandboxRequest {
  readonly task: Task
  readonly limitMs: number
}

/** `tookMs` is measured in the sandbox process, so a pause of central does not count against the task. */
export type Outcome = ({ readonly output: unknown } | { readonly stopped: string }) & {
  readonly tookMs: number
}

/** A sandbox process sends `ready` once, and then one outcome for each request. */
export type SandboxMessage = { readonly ready: true } | Outcome

export function tooSlow(limitMs: number): string {
  return `evaluation exceeded ${limitMs} ms`
}

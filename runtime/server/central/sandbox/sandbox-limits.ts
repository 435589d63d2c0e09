import type { Task } from '../../../core/manifest/evaluation.ts'

/** The time that one task may take. A rule, an example or a validation has a shorter limit of its own. */
export const TASK_MS_MAX = 10_000
/** The time that all tasks of one request may take together. */
export const REQUEST_MS_MAX = 30_000
/** The resident memory of a sandbox process. */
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

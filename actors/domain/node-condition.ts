// Only what got worse after the offer counts against a change. These types record a node's faults, and their onset.

import type { ProcessReport } from './report.ts'
import type { Revision } from './revision.ts'

/**
 * - `missing`: a process is gone, or cannot receive changes.
 * - `failing`: a process cannot start.
 * - `crashing`: a process starts, and keeps crashing.
 * - `hung`: a process no longer answers its agent.
 * - `unhealthy`: a process reports that it is unhealthy.
 * - `unwritable`: the agent cannot write even a small file.
 */
export type FaultCause = 'missing' | 'failing' | 'crashing' | 'hung' | 'unhealthy' | 'unwritable'

export type Fault = {
  readonly cause: FaultCause
  readonly process?: string
  /** The newest revision that the node had received when the fault began. No later one can be the cause. */
  readonly since: Revision
}

/** The kinds of fault that a mitigation distinguishes. */
export const FAULT_KINDS = ['unhealthy', 'hung', 'missing', 'crashing'] as const

export type ProcessFault = { readonly process: string; readonly cause: (typeof FAULT_KINDS)[number] }

/** Maximum number of a group's faults that a mitigation tracks. Each node still knows its own. */
export const OLD_FAULTS_MAX = 64

/** What a wave needs to know about the processes of one node. Empty lists are omitted, except `services`. */
export type NodeCondition = {
  /** The names of the node's processes, sorted. */
  readonly services: readonly string[]
  /** Those that have not finished a bake of the candidate. */
  readonly unbaked?: readonly string[]
  /** The unlisted processes that started during the bake. They neither hold it nor have finished one. */
  readonly incidental?: readonly string[]
  /** The baking processes that `spec.processes` omits. They may end at any time. */
  readonly unlisted?: readonly string[]
  readonly faults?: readonly Fault[]
  /** The processes outside `spec.processes` that are gone. Each has the last revision that it may have run. */
  readonly gone?: readonly { readonly process: string; readonly since: Revision }[]
  /** The processes that have ended cleanly on the active revision, such as cron jobs. */
  readonly finished?: readonly string[]
  /** Every process that is baking lacks only uptime. */
  readonly isYoung?: true
  /** A process without a fault has crashed or keeps restarting during the bake. */
  readonly isUnstable?: true
  /** The node's last process stopped cleanly during a bake, and has not returned. */
  readonly isVacated?: true
}

/** A node that a rollout does not wait for, with its first fault. */
export type Excuse = Omit<Fault, 'since'> & {
  readonly node: string
  readonly isOffline?: true
  /** What the counts show only because of that fault. */
  readonly counted?: 'awaited' | 'rejected'
}

export function faultKind(cause: FaultCause | undefined): ProcessFault['cause'] | undefined {
  if (cause === 'unwritable') return undefined
  return cause === 'failing' ? 'crashing' : cause
}

/** Whether a process outside `spec.processes` was gone before its node activated a revision. */
export function isRetired({ unlisted, state, baking, revision }: ProcessReport, active: Revision): boolean {
  return unlisted === true && state === 'gone' && baking !== true && revision !== active
}

/** Whether a rejection only repeats a fault. The fold depends on these texts of the agent, so they must not change. */
export function isSymptom(reason: string, { cause, process }: Omit<Fault, 'since'>): boolean {
  if (cause === 'unhealthy') return reason.startsWith(`${process} did not become healthy in time: `)
  if (cause === 'hung') return reason.startsWith(`${process} did not acknowledge in time`)
  const subject = reason.replace(/^crash-loop: /, '')
  const isCrash = subject !== reason || reason.startsWith(`${process} disconnected `)
  return (
    (cause === 'failing' || (cause === 'crashing' && isCrash)) &&
    (subject.startsWith(`${process}: `) || subject.startsWith(`${process} `))
  )
}

/** The `NODE: REASON` of a process that timed out. The fold depends on this pattern, so it must not change. */
export const SILENT_PROCESS = /^\S+: (?:unacknowledged: |(?:(?!: ).)+ did not (?:acknowledge|answer) in time)/

/** Whether a rejection is that of a process. The reason of an agent's fallback precedes the name. */
export function namesProcess(reason: string, process: string): boolean {
  return isSymptom(reason.replace(/^(?:unhealthy|unacknowledged): /, ''), { cause: 'failing', process })
}

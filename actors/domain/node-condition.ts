// Only what got worse after the offer counts against a change. These types record a node's faults, and their onset.

import { isFailure, type OutcomeCode, type ProcessOutcome } from './process-outcome.ts'
import type { ProcessReport } from './report.ts'
import type { Revision } from './revision.ts'
import * as wire from './wire.ts'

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

export const processFaultShape = wire.struct({ process: wire.shortText, cause: wire.oneOf(...FAULT_KINDS) })
export type ProcessFault = wire.Of<typeof processFaultShape>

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
  /** Set while the node rejects its revision, even if it is empty. Absent before fold version 31. */
  readonly outcomes?: readonly ProcessOutcome[]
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
  /** The node has only idle processes, such as a cluster whose Deployments have no replicas. */
  readonly isIdle?: true
  /** A paused workload keeps the active mitigation from its pods. */
  readonly isPaused?: true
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

const SYMPTOMS: Readonly<Partial<Record<FaultCause, readonly OutcomeCode[]>>> = {
  unhealthy: ['unhealthy'],
  hung: ['unacknowledged'],
  crashing: ['disconnected', 'crash-loop', 'host-crash'],
}

export function repeatsFault(outcome: ProcessOutcome, { cause, process }: Fault): boolean {
  if (outcome.process !== process) return false
  return cause === 'failing' ? isFailure(outcome) : SYMPTOMS[cause]?.includes(outcome.code) === true
}

/** Returns the failures that the faults do not explain. Any fault explains why its process gave no answer. */
export function newFailures(
  outcomes: readonly ProcessOutcome[],
  faults: readonly Fault[],
): readonly ProcessOutcome[] {
  const explains = (fault: Fault, one: ProcessOutcome): boolean =>
    repeatsFault(one, fault) ||
    (fault.process === one.process && (one.code === 'unacknowledged' || one.code === 'disconnected'))
  return outcomes.filter(one => isFailure(one) && !faults.some(fault => explains(fault, one)))
}

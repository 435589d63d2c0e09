/*
 * The one definition of health, for waves, soaks, excuses and alerts. A process works if it is up, healthy, answering
 * and not in a crash loop. A node is in trouble if one of its processes rejected the values, or does not work.
 */
import type { FaultCause } from './node-condition.ts'
import { SHORT_RUN_MAX_MS } from './node-end.ts'
import type { ProcessReport } from './report.ts'

/** This many crashes form a loop. Two deploys that kill a process do not. */
export const LOOP_CRASHES = 3
/** Crashes that are further apart are unrelated. Kubernetes waits up to five minutes before a restart. */
export const LOOP_GAP_MAX_MS = 15 * 60_000
const LOOP_END_MIN_MS = 45_000
/** A service on a new node has this long to connect, and any service has this long for its first acknowledgement. */
export const START_MAX_MS = 5 * 60_000

/** Returns how long a process must stay up to end a loop whose crashes were at most `gapMs` apart. */
export function loopEndMs(gapMs: number): number {
  return Math.min(LOOP_GAP_MAX_MS, Math.max(LOOP_END_MIN_MS, 2.5 * gapMs))
}

/**
 * Returns how long a process must stay up to end the page for a loop whose runs took at most `runMs`. The backoff
 * between two runs proves nothing. After quick crashes, the page therefore ends within two minutes.
 */
export function recoveryMs(runMs: number): number {
  return runMs <= SHORT_RUN_MAX_MS ? Math.min(loopEndMs(runMs), 1.5 * SHORT_RUN_MAX_MS) : loopEndMs(runMs)
}

/** Returns the worst fault of an instance. */
export function faultOf(instance: ProcessReport): FaultCause | undefined {
  if (instance.state === 'refused' && instance.revision === null) return 'failing'
  return instance.looping ? 'crashing' : momentaryFaultOf(instance)
}

/** Like `faultOf`, but ignores earlier crashes. */
export function momentaryFaultOf({
  state,
  unhealthy,
  young,
  hung,
}: ProcessReport): 'missing' | 'hung' | 'unhealthy' | undefined {
  if (state === 'stale' || (state === 'gone' && young !== true)) return 'missing'
  if (hung) return 'hung'
  return unhealthy ? 'unhealthy' : undefined
}

/** Like `works`, but ignores earlier crashes. */
export function worksNow(instance: ProcessReport): boolean {
  return (
    instance.state === 'running' && instance.revision !== null && momentaryFaultOf(instance) === undefined
  )
}

export function works(instance: ProcessReport): boolean {
  return instance.state === 'running' && faultOf(instance) === undefined
}

/**
 * Whether one process name is in trouble on over half of its nodes. Four mailers fit the budget of 160 nodes, so the
 * budget alone would hide them. Only a higher percentage raises the limit.
 */
export function isWidespread(troubled: number, nodes: number, budget: number | string): boolean {
  return 100 * troubled > nodes * Math.max(50, typeof budget === 'string' ? Number.parseInt(budget, 10) : 0)
}

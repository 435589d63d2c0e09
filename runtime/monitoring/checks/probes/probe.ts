import type { Revision } from '../../../../actors/domain/revision.ts'
import type { Probe } from '../check.ts'

/** The rollout that a probe checks. */
export interface ProbeSubject {
  readonly group: string
  readonly revision: Revision
  /** The nodes that may have the candidate. */
  readonly nodes: readonly string[]
}

export interface ProbeResult {
  /** `failed` requires an explicit failure. A probe that could not run or did not respond is `unknown`. */
  readonly verdict: 'passed' | 'failed' | 'unknown'
  /**
   * The outcome as a phrase that follows the probe's name, such as `returned 503`. It is written to the journal, so it
   * contains no URL or path.
   */
  readonly how: string
  /** Set if the whole output is one number. */
  readonly value?: number | undefined
}

/** Runs the probe that the operator configured under a name. `closing` aborts it. Never throws. */
export type RunProbe = (probe: Probe, subject: ProbeSubject, closing: AbortSignal) => Promise<ProbeResult>

/** Maximum size of a response or output. A check only needs one number or one line. */
export const PROBE_BYTES_MAX = 64 * 1024

/** The result for a name that is not configured on this central. */
export const notAllowed: RunProbe = async probe => {
  const flag = 'url' in probe ? '--check-url NAME=URL' : '--check-program NAME=PATH'
  return { verdict: 'unknown', how: `is not configured on this central: start central with ${flag}` }
}

/** Parses text as a number. Unlike `Number`, it does not treat empty text as 0. */
export function numberIn(text: string): number | undefined {
  return /^[-+]?\d+(\.\d+)?(e[-+]?\d+)?$/i.test(text.trim()) ? Number(text) : undefined
}

import type { Revision } from '../../../../actors/vocabulary/revision.ts'
import type { Probe } from '../check.ts'

/** What an address or a program is asked about. */
export interface ProbeSubject {
  readonly group: string
  readonly revision: Revision
  /** The nodes that may have the candidate. */
  readonly nodes: readonly string[]
}

export interface ProbeAnswer {
  /** `failed` only where it said so: what could not be asked, or did not answer, is `unknown`. */
  readonly verdict: 'passed' | 'failed' | 'unknown'
  /** How it went, in words that follow its name: `answered 503`. They are journaled, and hold no address or path. */
  readonly how: string
  /** Where all that it gave is one number. */
  readonly value?: number | undefined
}

/** Asks what the operator allowed under a name, until `closing` ends it. Never throws. */
export type AskProbe = (probe: Probe, subject: ProbeSubject, closing: AbortSignal) => Promise<ProbeAnswer>

/** What is read of an answer or an output: a check looks at one number or one line. */
export const PROBE_BYTES_MAX = 64 * 1024

/** For every name that central was not given. */
export const notAllowed: AskProbe = async probe => {
  const flag = 'url' in probe ? '--check-url NAME=URL' : '--check-program NAME=PATH'
  return { verdict: 'unknown', how: `is not configured on this central: start central with ${flag}` }
}

/** The number that a text is; an empty text is none, though `Number` calls it 0. */
export function numberIn(text: string): number | undefined {
  return /^[-+]?\d+(\.\d+)?(e[-+]?\d+)?$/i.test(text.trim()) ? Number(text) : undefined
}

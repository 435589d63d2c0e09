// The only parser of stored and reported reasons. Each pattern is anchored at the start, and ends before any text that
// a process wrote. Journals keep their wording, so add patterns and never remove one.

import type { ProcessReport } from '../../../actors/domain/report.ts'
import { type Cause, type NodeCause, type RejectionCode, STORED_CODES } from '../contract/cause.ts'

/** A process name. The text of a process always follows `: `. */
const PROCESS = String.raw`(?:(?!: ).)+`
const SILENT = `${PROCESS} did not (?:acknowledge|answer) in time`

const REJECTIONS: readonly (readonly [RegExp, RejectionCode])[] = [
  [new RegExp(`^${SILENT}: waiting for the secret `), 'secret-unavailable'],
  [new RegExp(`^(?:unacknowledged: )?${SILENT}(?:$|[:;] )`), 'unacknowledged'],
  [new RegExp(`^(?:unhealthy|${PROCESS} did not become healthy in time): `), 'unhealthy'],
  [/^crash-loop: /, 'crash-loop'],
]

const SENTENCES: readonly (readonly [RegExp, Cause])[] = [
  [/^paused by an admin$/, { code: 'paused-by-user' }],
  [
    /^upstream group \S+ (?:rolled back|did not commit|does not run|is degraded|has too many|was deleted)/,
    { code: 'upstream-failed' },
  ],
  [/^\S+ on \S+ crashed (?:once|\d+ times) during the soak in upstream group /, { code: 'upstream-failed' }],
  // For reasons without a stored verdict. A new finding of the judge needs no pattern.
  [
    new RegExp(
      String.raw`^check-failed: ${PROCESS} (?:failed|refused) [\d.]+% of \d+ requests with the change`,
    ),
    { code: 'check-failed', check: 'requests' },
  ],
  [
    /^check-failed: .+ has failed \d+ times, (?:without a success|with only \d success(?:es)?), /,
    { code: 'check-failed', check: 'requests' },
  ],
  [
    new RegExp(`^check-failed: ${PROCESS} (?:got slower|has stopped its work .+) with the change: `),
    { code: 'check-failed', check: 'requests' },
  ],
  [/^the cluster is frozen$/, { code: 'frozen' }],
  [
    /^progress-timeout: a connected process did not acknowledge the change(?:$|; still blocked: )/,
    { code: 'unacknowledged' },
  ],
  [/^\d+ nodes? rejected (?:the committed revision|what is committed)$/, { code: 'committed-rejected' }],
]

const LATER_JOB = /^(superseded|interrupted) by job (\S+)$/
const FIRST_REVISION = /^the first revision (?:failed|was undone) \((.*)\),? and [a-z ]+$/s
/** The codes that a rollout follows with its rejections. Other codes are followed by a check's finding. */
const WITH_REJECTIONS = /^(?:rejected|apply-failure|progress-timeout|stage-timeout): (.*)$/s

/**
 * Returns the cause of a reason that a job, group or rollout stores, or undefined if it has no code.
 * @param rejections The rollout's `NODE: REASON` entries. Without them, only the first rejection in the reason counts,
 * because a process can write the separator.
 */
export function parseCause(
  reason: string | null | undefined,
  rejections?: readonly string[],
): Cause | undefined {
  if (typeof reason !== 'string') return undefined
  const sentence = SENTENCES.find(([pattern]) => pattern.test(reason))
  if (sentence !== undefined) return sentence[1]
  const [, later, job = ''] = LATER_JOB.exec(reason) ?? []
  if (later === 'superseded' || later === 'interrupted') return { code: later, job }
  const inner = FIRST_REVISION.exec(reason)?.[1]
  if (inner !== undefined) return parseCause(inner, rejections)
  const code = STORED_CODES.find(one => reason === one || reason.startsWith(`${one}: `))
  if (code === undefined) return undefined
  const listed = WITH_REJECTIONS.exec(reason)?.[1]
  const nodes = listed === undefined ? [] : parseRejections(rejections ?? [listed])
  return nodes.length === 0 ? { code } : { code, nodes }
}

/** Parses a rollout's `NODE: REASON` entries. */
export function parseRejections(rejections: readonly string[]): readonly NodeCause[] {
  return rejections.flatMap(one => {
    const [, node, reason] = /^([^\s:]+): (.*)$/s.exec(one) ?? []
    return node === undefined ? [] : [{ node, code: rejectionCode(reason) }]
  })
}

/** Classifies the reason with which an agent rejected a revision. */
export function rejectionCode(reason = ''): RejectionCode {
  return REJECTIONS.find(([pattern]) => pattern.test(reason))?.[1] ?? 'rejected'
}

/** Returns the cause of a process's status message. The message of an unhealthy process comes from its probe. */
export function processCause({ state, said, unhealthy }: ProcessReport): Cause | undefined {
  if (state !== 'running' || unhealthy === true) return undefined
  if (said?.startsWith('warning: ') === true) return { code: 'process-warning' }
  return said?.startsWith('waiting for ') === true ? { code: 'process-waiting' } : undefined
}

/**
 * Returns the cause of a failed deployment operation. An engine puts its advice anywhere in its error, so this is the
 * only pattern without an anchor. A false match only omits the advice to retry.
 */
export function engineCause(reason: string): Cause | undefined {
  const isFlagAdvised = /--(force-conflicts|replace|adopt|state)\b|force-replace address/.test(reason)
  return isFlagAdvised ? { code: 'needs-flag' } : undefined
}

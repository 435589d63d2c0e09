import type { Clock } from '../../../lib/ports/clock.ts'
import { readBodyText } from '../../../lib/io/http-response.ts'
import { outboundFetch } from '../../../lib/ports/node/outbound-fetch.ts'
import type { WebAddress } from '../web-address.ts'
import {
  type RunProbe,
  notAllowed,
  numberIn,
  PROBE_BYTES_MAX,
  type ProbeResult,
  type ProbeSubject,
} from './probe.ts'
import { runProgram } from './run-program.ts'
import { Semaphore } from '../../../lib/io/semaphore.ts'

export const URL_TIMEOUT_MS = 10_000
/** Includes the time spent waiting for a free slot. */
export const PROGRAM_TIMEOUT_MS = 30_000
/** Limits concurrency. A change to many groups runs a check for each, and the programs share central's machine. */
export const PROGRAMS_RUNNING_MAX = 8

/**
 * The allowlist of URLs and programs that policies can use, by name. It comes from the operator, never from a
 * manifest.
 */
export interface AllowedProbes {
  readonly urls: ReadonlyMap<string, WebAddress>
  /** Absolute paths. */
  readonly programs: ReadonlyMap<string, string>
}

type ProbeCall = (ended: AbortSignal) => Promise<ProbeResult>

/** Creates a function that calls allowed URLs and runs allowed programs, each with a timeout. */
export function createProbeRunner({ urls, programs }: AllowedProbes, clock: Clock): RunProbe {
  // All programs have the same timeout, so earlier ones have finished by the time a waiting one expires.
  const slots = new Semaphore(PROGRAMS_RUNNING_MAX)
  return (probe, subject, closing) => {
    const address = 'url' in probe ? urls.get(probe.url) : undefined
    if (address !== undefined)
      return withTimeout(URL_TIMEOUT_MS, clock, closing, ended => probeUrl(address, subject, ended))
    const path = 'program' in probe ? programs.get(probe.program) : undefined
    if (path === undefined) return notAllowed(probe, subject, closing)
    const run: ProbeCall = async ended =>
      ended.aborted ? { verdict: 'unknown', how: 'was not started' } : runProgram(path, subject, ended)
    return withTimeout(PROGRAM_TIMEOUT_MS, clock, closing, ended => slots.run(() => run(ended)))
  }
}

async function withTimeout(
  timeoutMs: number,
  clock: Clock,
  closing: AbortSignal,
  call: ProbeCall,
): Promise<ProbeResult> {
  const attempt = new AbortController()
  const cancel = clock.startTimer(timeoutMs, () => attempt.abort())
  try {
    const answer = await call(AbortSignal.any([closing, attempt.signal]))
    if (!attempt.signal.aborted) return answer
    return { verdict: 'unknown', how: `did not respond within ${timeoutMs / 1_000} s` }
  } catch {
    // The spawn failed synchronously, for example when out of memory. Drop the cause, which may contain the path.
    return { verdict: 'unknown', how: 'could not be started' }
  } finally {
    cancel()
  }
}

/** Statuses by which a service reports that it is unhealthy. Any other status may come from a proxy or a wrong URL. */
const UNHEALTHY_STATUSES = new Set([500, 503])

/**
 * Sends one `GET`. Does not follow redirects, which could lead outside the allowlist. Returns only a number from the
 * body, because every reader of a rollout can read its findings.
 */
async function probeUrl(
  { endpoint, authorization }: WebAddress,
  { group, revision }: ProbeSubject,
  ended: AbortSignal,
): Promise<ProbeResult> {
  const headers = {
    'konor-group': group,
    'konor-revision': String(revision),
    ...(authorization === undefined ? {} : { authorization }),
  }
  try {
    const response = await outboundFetch(endpoint, { redirect: 'manual', headers, signal: ended })
    const how = `returned ${response.status}`
    if (response.ok)
      return {
        verdict: 'passed',
        how,
        value: numberIn((await readBodyText(response, PROBE_BYTES_MAX)) ?? ''),
      }
    await response.body?.cancel()
    return { verdict: UNHEALTHY_STATUSES.has(response.status) ? 'failed' : 'unknown', how }
  } catch {
    // Drop the cause, which may contain the URL.
    return { verdict: 'unknown', how: 'is unreachable' }
  }
}

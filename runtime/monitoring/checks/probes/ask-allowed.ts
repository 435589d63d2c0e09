import type { Clock } from '../../../lib/ports/clock.ts'
import { textOf } from '../../../lib/ports/http-answer.ts'
import { outboundFetch } from '../../../lib/ports/node/outbound-fetch.ts'
import type { WebAddress } from '../web-address.ts'
import {
  type AskProbe,
  notAllowed,
  numberIn,
  PROBE_BYTES_MAX,
  type ProbeAnswer,
  type ProbeSubject,
} from './probe.ts'
import { runProgram } from './run-program.ts'

export const URL_TIMEOUT_MS = 10_000
/** From when it is asked for: the wait for its turn counts. */
export const PROGRAM_TIMEOUT_MS = 30_000
/** A change of many groups asks for a check of each, and central shares its machine with these programs. */
export const PROGRAMS_RUNNING_MAX = 8

/** All that policies can make central call or run, by name. It comes from the operator, never from a manifest. */
export interface AllowedProbes {
  readonly urls: ReadonlyMap<string, WebAddress>
  /** Absolute paths. */
  readonly programs: ReadonlyMap<string, string>
}

type Ask = (ended: AbortSignal) => Promise<ProbeAnswer>

/** Asks the addresses and runs the programs that are allowed, each within its time. */
export function askAllowed({ urls, programs }: AllowedProbes, clock: Clock): AskProbe {
  const inTurn = takingTurns(PROGRAMS_RUNNING_MAX)
  return (probe, subject, closing) => {
    const address = 'url' in probe ? urls.get(probe.url) : undefined
    if (address !== undefined)
      return within(URL_TIMEOUT_MS, clock, closing, ended => askUrl(address, subject, ended))
    const path = 'program' in probe ? programs.get(probe.program) : undefined
    if (path === undefined) return notAllowed(probe, subject, closing)
    return within(
      PROGRAM_TIMEOUT_MS,
      clock,
      closing,
      inTurn(ended => runProgram(path, subject, ended)),
    )
  }
}

async function within(timeoutMs: number, clock: Clock, closing: AbortSignal, ask: Ask): Promise<ProbeAnswer> {
  const attempt = new AbortController()
  const cancel = clock.startTimer(timeoutMs, () => attempt.abort())
  try {
    const answer = await ask(AbortSignal.any([closing, attempt.signal]))
    if (!attempt.signal.aborted) return answer
    return { verdict: 'unknown', how: `did not respond within ${timeoutMs / 1_000} s` }
  } catch {
    // The machine refused at once, as without memory for a process. The cause may hold the path.
    return { verdict: 'unknown', how: 'could not be started' }
  } finally {
    cancel()
  }
}

/** Turns come in the order of asking. All have the same time, so those ahead have ended when a waiting one is due. */
function takingTurns(runningMax: number): (ask: Ask) => Ask {
  const waiting: (() => void)[] = []
  let running = 0
  return ask => async ended => {
    if (running < runningMax) running++
    else await new Promise<void>(resolve => waiting.push(resolve))
    try {
      return ended.aborted ? { verdict: 'unknown', how: 'was not started' } : await ask(ended)
    } finally {
      const next = waiting.shift()
      if (next === undefined) running--
      else next()
    }
  }
}

/** By these a service says that it is not well. Any other status may be of a proxy, or of a wrong address. */
const UNWELL = new Set([500, 503])

/**
 * One `GET`, until `ended`. Redirects are not followed: they lead to addresses that the operator did not allow. Of the
 * body only a number is passed on, since all who may read a rollout read its findings.
 */
async function askUrl(
  { endpoint, authorization }: WebAddress,
  { group, revision }: ProbeSubject,
  ended: AbortSignal,
): Promise<ProbeAnswer> {
  const headers = {
    'konor-group': group,
    'konor-revision': String(revision),
    ...(authorization === undefined ? {} : { authorization }),
  }
  try {
    const response = await outboundFetch(endpoint, { redirect: 'manual', headers, signal: ended })
    const how = `returned ${response.status}`
    if (response.ok)
      return { verdict: 'passed', how, value: numberIn((await textOf(response, PROBE_BYTES_MAX)) ?? '') }
    await response.body?.cancel()
    return { verdict: UNWELL.has(response.status) ? 'failed' : 'unknown', how }
  } catch {
    // The cause is dropped: it may hold the address.
    return { verdict: 'unknown', how: 'is unreachable' }
  }
}

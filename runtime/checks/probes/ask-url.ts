import { textOf, type WebAddress } from '../web-address.ts'
import { numberIn, PROBE_BYTES_MAX, type ProbeAnswer, type ProbeSubject } from './probe.ts'

/** By these a service says that it is not well. Any other status may be of a proxy, or of a wrong address. */
const UNWELL = new Set([500, 503])

/**
 * One `GET`, until `ended`. Redirects are not followed: they lead to addresses that the operator did not allow. Of the
 * body only a number is passed on, since all who may read a rollout read its findings.
 */
export async function askUrl(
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
    const response = await fetch(endpoint, { redirect: 'manual', headers, signal: ended })
    const how = `answered ${response.status}`
    if (response.ok)
      return { verdict: 'passed', how, value: numberIn((await textOf(response, PROBE_BYTES_MAX)) ?? '') }
    await response.body?.cancel()
    return { verdict: UNWELL.has(response.status) ? 'failed' : 'unknown', how }
  } catch {
    // The cause is dropped: it may hold the address.
    return { verdict: 'unknown', how: 'cannot be reached' }
  }
}

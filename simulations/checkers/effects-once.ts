import { isDeepStrictEqual } from 'node:util'
import { type Evidence, jobsIn, type Violation } from './evidence.ts'

/**
 * Promise 7: an effect takes effect once. It is settled with one result; a delivery comes again only after somebody
 * looked for it in vain, and with the same words; and a request that is sent twice under one key becomes one job.
 */
export function effectsOnce(evidence: Evidence): Violation[] {
  return [...settledTwice(evidence), ...deliveredAgain(evidence), ...requestedTwice(evidence)].map(what => ({
    promise: 7,
    what,
  }))
}

function settledTwice({ records }: Evidence): string[] {
  const results = new Map<string, unknown>()
  return records.flatMap(({ record, inputs }) =>
    inputs.flatMap(({ route, body }) => {
      if (route !== 'effect') return []
      const [key, event] = [String(body['key']), body['event']]
      const known = results.get(key) ?? event
      results.set(key, known)
      return isDeepStrictEqual(known, event)
        ? []
        : [`effect ${key} has a second, different result in record ${record.seq}`]
    }),
  )
}

function deliveredAgain({ received, absences, restores }: Evidence): string[] {
  const bodies = new Map<string, string[]>()
  for (const { delivery, body } of received) bodies.set(delivery, [...(bodies.get(delivery) ?? []), body])
  return [...bodies].flatMap(([delivery, [first, ...more]]) => {
    // Central does not know of what it did in the records that a restore took away.
    if (restores.length > 0) return []
    const looks = absences.filter(one => one === delivery).length
    if (more.length > looks)
      return [`delivery ${delivery} arrived ${more.length + 1} times without a reason to retry`]
    return more.every(body => body === first)
      ? []
      : [`delivery ${delivery} arrived twice with different bodies`]
  })
}

/** What was let through once also keeps another request under its key out. */
function requestedTwice({ repetitions, restores }: Evidence): string[] {
  const lost = new Set(restores.flatMap(restore => restore.lost.flatMap(jobsIn)))
  return repetitions.flatMap(({ deed, jobs, other }) => {
    const made = [...new Set(jobs.filter(job => job !== undefined))]
    if (made.some(job => lost.has(job)) || made.length === 0) return []
    if (made.length > 1) return [`${deed}, sent twice, became ${made.join(' and ')}`]
    return other === undefined
      ? [`a different request was accepted under the idempotency key of ${deed}`]
      : []
  })
}

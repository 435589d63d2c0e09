import { isDeepStrictEqual } from 'node:util'
import { type Evidence, jobsIn, type Violation, asViolations } from './evidence.ts'

/**
 * Checks guarantee 7: each effect happens exactly once and settles with one result. Central repeats a delivery only
 * after a lookup finds it absent, and with the same body. A request sent twice with one idempotency key creates one
 * job.
 */
export function effectsOnce(evidence: Evidence): Violation[] {
  return asViolations(7, [
    ...settledTwice(evidence),
    ...deliveredAgain(evidence),
    ...requestedTwice(evidence),
  ])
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
    // After a restore, central cannot know which deliveries the discarded records made.
    if (restores.length > 0) return []
    const absentCount = absences.filter(one => one === delivery).length
    if (more.length > absentCount)
      return [`delivery ${delivery} arrived ${more.length + 1} times without a reason to retry`]
    return more.every(body => body === first)
      ? []
      : [`delivery ${delivery} arrived twice with different bodies`]
  })
}

/** Also checks that central rejects a different request under the idempotency key of an accepted one. */
function requestedTwice({ repetitions, restores }: Evidence): string[] {
  const lost = new Set(restores.flatMap(restore => restore.lost.flatMap(jobsIn)))
  return repetitions.flatMap(({ operationId, jobs, other }) => {
    const made = [...new Set(jobs.filter(job => job !== undefined))]
    if (made.some(job => lost.has(job)) || made.length === 0) return []
    if (made.length > 1) return [`${operationId}, sent twice, became ${made.join(' and ')}`]
    return other === undefined
      ? [`a different request was accepted under the idempotency key of ${operationId}`]
      : []
  })
}

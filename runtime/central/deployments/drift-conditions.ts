import { addressNamed } from '../../../actors/vocabulary/address.ts'
import type { Condition } from '../../analytics/watch-conditions.ts'
import { failedLook } from '../../engine/looks.ts'
import { contextOf } from '../../kernel/actor-record.ts'
import type { Clock } from '../../ports/clock.ts'

/** A cloud that is away for a while wakes nobody. */
export const UNLOOKED_GRACE_MS = 60 * 60_000

/** Receivers are outside of every namespace, so an alert names no resource and quotes no engine. */
export function driftConditions(clock: Pick<Clock, 'wallMs'>): readonly Condition[] {
  const drifted: Condition = {
    kind: 'drifted-deployment',
    whyOver: 'it is as ordered again, or a later order has failed or deleted it',
    look: view =>
      view.list('stack').flatMap(record => {
        const { path, trouble } = contextOf(record)
        if (trouble?.is !== 'drifted') return []
        const summary = `${path} is not as it was ordered: \`konor describe deployment ${path}\` shows what differs`
        return [{ subject: addressNamed('deployment', path), summary }]
      }),
  }
  // One for each offer: a runner that is gone, or a key that has expired, concerns all of its deployments.
  const unlooked: Condition = {
    kind: 'unlooked-deployments',
    whyOver: 'its deployments are looked at again, or no look is planned any more',
    look(view) {
      const offers = view.list('stack').flatMap(record => {
        const stack = contextOf(record)
        const sinceMs = failedLook(view, stack)?.sinceMs ?? Infinity
        return clock.wallMs() - sinceMs >= UNLOOKED_GRACE_MS ? stack.declared.spec.uses : []
      })
      return [...new Set(offers)].map(offer => ({
        subject: addressNamed('offer', offer),
        summary: `looks for drift at deployments of ${offer} have failed for an hour: \`konor get deployments --uses ${offer} --search unlooked\` lists them`,
      }))
    },
  }
  return [drifted, unlooked]
}

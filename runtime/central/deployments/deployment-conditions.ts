import { addressNamed } from '../../../actors/vocabulary/address.ts'
import type { Condition } from '../../analytics/watch-conditions.ts'
import { failedLook } from '../../engine/looks.ts'
import { standingsOf } from '../../engine/upgrade-standing.ts'
import { hasFailed } from '../../engine/upgrade-waves.ts'
import { contextOf, isIn } from '../../kernel/actor-record.ts'
import type { Clock } from '../../ports/clock.ts'
import { presentUpgrade } from '../reads/upgrade-words.ts'

/** A cloud that is away for a while wakes nobody. */
export const UNLOOKED_GRACE_MS = 60 * 60_000

const drifted: Condition = {
  kind: 'drifted-deployment',
  whyOver: 'it is as ordered again, or a later order has failed or deleted it',
  look: inTrouble('drifted', 'is not as it was ordered'),
}

const conflicting: Condition = {
  kind: 'conflicting-deployment',
  whyOver: 'a later order has gone through, failed for another reason, or deleted it',
  look: inTrouble('conflict', 'is not delivered, since somebody else has changed its files in Git'),
}

const undone: Condition = {
  kind: 'undone-upgrade',
  whyOver: 'the offer has another version, or the upgrade is tried again',
  look: view =>
    view.list('offer').flatMap(record => {
      const { name, head } = contextOf(record)
      const upgrade = head.deleted ? undefined : presentUpgrade(view, name, head.version)
      if (upgrade === undefined || contextOf(upgrade).back === null) return []
      const { version } = contextOf(upgrade).to
      // An owner that takes a sound version back needs no alert about it.
      if (!isIn(upgrade, 'stranded') && !standingsOf(view, name, version, upgrade).some(hasFailed)) return []
      const summary = `the upgrade of ${name} to version ${version} did not hold: \`konor rollout status offer/${name}\` says why, and what has gone back`
      return [{ subject: addressNamed('offer', name), summary }]
    }),
}

/** Receivers are outside of every namespace, so an alert names no resource and quotes no engine. */
export function deploymentConditions(clock: Pick<Clock, 'wallMs'>): readonly Condition[] {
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
  return [drifted, conflicting, undone, unlooked]
}

function inTrouble(is: 'drifted' | 'conflict', words: string): Condition['look'] {
  return view =>
    view.list('stack').flatMap(record => {
      const { path, trouble } = contextOf(record)
      if (trouble?.is !== is) return []
      const summary = `${path} ${words}: \`konor describe deployment ${path}\` shows what differs`
      return [{ subject: addressNamed('deployment', path), summary }]
    })
}

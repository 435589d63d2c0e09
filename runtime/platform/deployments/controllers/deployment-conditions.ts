import { addressNamed } from '../../../../actors/vocabulary/address.ts'
import type { Condition } from '../../../monitoring/health/watch-conditions.ts'
import { failedLook } from '../looks.ts'
import { standingsOf } from '../upgrades/upgrade-standing.ts'
import { hasFailed } from '../upgrades/upgrade-waves.ts'
import { contextOf, isIn } from '../../../core/kernel/actor-record.ts'
import type { Clock } from '../../../lib/ports/clock.ts'
import { presentUpgrade } from '../reads/upgrade-words.ts'

/** A cloud that is away for a while wakes nobody. */
export const UNLOOKED_GRACE_MS = 60 * 60_000

const drifted: Condition = {
  kind: 'drifted-deployment',
  whyOver: 'the drift was repaired, or a later operation failed or deleted the deployment',
  look: inTrouble('drifted', 'has drifted from its desired state'),
}

const conflicting: Condition = {
  kind: 'conflicting-deployment',
  whyOver: 'a later operation succeeded, failed for another reason, or deleted the deployment',
  look: inTrouble(
    'conflict',
    'cannot be delivered, because its files in Git were changed outside Konorkestra',
  ),
}

const undone: Condition = {
  kind: 'undone-upgrade',
  whyOver: 'the offer has a new version, or the upgrade was retried',
  look: view =>
    view.list('offer').flatMap(record => {
      const { name, head } = contextOf(record)
      const upgrade = head.deleted ? undefined : presentUpgrade(view, name, head.version)
      if (upgrade === undefined || contextOf(upgrade).back === null) return []
      const { version } = contextOf(upgrade).to
      // An owner that takes a sound version back needs no alert about it.
      if (!isIn(upgrade, 'stranded') && !standingsOf(view, name, version, upgrade).some(hasFailed)) return []
      const summary = `the upgrade of ${name} to version ${version} failed: run \`konor rollout status offer/${name}\` to see the cause and what was rolled back`
      return [{ subject: addressNamed('offer', name), summary }]
    }),
}

/** Receivers are outside of every namespace, so an alert names no resource and quotes no engine. */
export function deploymentConditions(clock: Pick<Clock, 'wallMs'>): readonly Condition[] {
  // One for each offer: a runner that is gone, or a key that has expired, concerns all of its deployments.
  const unlooked: Condition = {
    kind: 'unlooked-deployments',
    whyOver: 'drift checks are working again, or none is scheduled',
    look(view) {
      const offers = view.list('stack').flatMap(record => {
        const stack = contextOf(record)
        const sinceMs = failedLook(view, stack)?.sinceMs ?? Infinity
        return clock.wallMs() - sinceMs >= UNLOOKED_GRACE_MS ? stack.declared.spec.uses : []
      })
      return [...new Set(offers)].map(offer => ({
        subject: addressNamed('offer', offer),
        summary: `drift checks for deployments of ${offer} have been failing for an hour: list them with \`konor get deployments --uses ${offer} --search drift-check-failing\``,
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
      const summary = `${path} ${words}: run \`konor describe deployment ${path}\` to see the differences`
      return [{ subject: addressNamed('deployment', path), summary }]
    })
}

// A container that replaces a lost one continues its bake, including its crashes. Otherwise a value that ends each
// container would never exceed `maxRestarts`.

import { subscriptionAddress } from '../../../../actors/domain/addresses.ts'
import type { InheritedCrashes } from '../../../../actors/domain/desired-state.ts'
import { isOpen, type Place } from '../../../../actors/domain/places.ts'
import type { RolloutContext } from '../../../../actors/rollout/context.ts'
import { contextAt } from '../../../core/kernel/actor-record.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'

/** Returns the crashes that each successor inherits, by node. */
export function inheritedCrashes(
  view: StateView,
  rollout: RolloutContext,
): ReadonlyMap<string, InheritedCrashes> {
  const places = rollout.roster?.places ?? []
  const replaced = new Map(places.flatMap(one => (one.state === 'replaced' ? [[one.node, one]] : [])))
  const inheritedBy = (place: Place): InheritedCrashes | undefined => {
    const before = replaced.get(place.predecessor ?? '')
    // Each place has one successor, so the walk ends.
    if (before === undefined || before.isBaked || !replaced.delete(before.node)) return undefined
    const earlier = inheritedBy(before)
    return refillsOf(place) > refillsOf(before) ? crashesLeftBy(view, rollout, before.node, earlier) : earlier
  }
  return new Map(
    places.flatMap(place => {
      const inherited = isOpen(place) || place.state === 'replaced' ? undefined : inheritedBy(place)
      return inherited?.crashes ? [[place.node, inherited]] : []
    }),
  )
}

function refillsOf({ refills }: Place): number {
  return refills.filter(kind => kind === 'lost').length
}

function crashesLeftBy(
  view: StateView,
  { group, revision }: RolloutContext,
  node: string,
  inherited: InheritedCrashes | undefined,
): InheritedCrashes | undefined {
  const { known = [], active } = contextAt(view, subscriptionAddress(group, node)) ?? {}
  const last = known.find(one => one.container !== undefined && !one.unlisted)
  if (last === undefined || active !== revision) return inherited
  const { process, state, stopping, crashes: reported = 0 } = last
  // The candidate may arrive after the program has crashed on the committed values, and may be their fix.
  const hasRun = state === 'running' || last.revision === revision || reported > (inherited?.crashes ?? 0)
  if (!hasRun) return inherited
  const wasKilled = state === 'running' && !stopping
  // A short-lived container may not have reported what it inherited.
  const crashes = Math.max((inherited?.crashes ?? 0) + Number(!stopping), reported + Number(wasKilled))
  const said = last.said ?? inherited?.said
  return { process, crashes, ...(said !== undefined && { said }) }
}

// Detects processes that crashed together with the agent, as in a host crash. The agent cannot observe such an exit.
// It therefore records which processes have a candidate before they receive it, and checks which of them return.

import type { InheritedCrashes } from '../../actors/domain/desired-state.ts'
import type { HeldGeneration, StoredExposure } from '../store/group-record.ts'
import { type Bake, TRACKED_MAX } from './bake.ts'
import type { Registration } from './group-service.ts'

/** What one candidate has done to this node's processes. Unlike a bake, it lasts across fallbacks and activations. */
export interface Exposure {
  readonly candidate: HeldGeneration
  readonly rules: Bake['rules']
  /** The crash count of each service. Every later bake of the candidate starts from these. */
  readonly crashes: ReadonlyMap<string, number>
  /** Processes that had the candidate when the agent died, and have not connected since. */
  readonly missing: ReadonlySet<string>
  /** The new instance that replaced each missing process. A sibling that survived may still disprove the crash. */
  readonly replacedBy: ReadonlyMap<string, string>
  /** Processes that exited while the candidate was withheld, and have not connected since. */
  readonly restarting: readonly string[]
}

export function restoredExposure({ candidate, rules, services, running }: StoredExposure): Exposure {
  const crashes = new Map(services.map(one => [one.process, one.crashes]))
  return { candidate, rules, crashes, missing: new Set(running), replacedBy: new Map(), restarting: [] }
}

/** Returns how many of the inherited crashes the count of their process still lacks. */
export function uncountedCrashes(
  { crashes: known }: Exposure,
  { process, crashes }: InheritedCrashes,
): number {
  return Math.max(0, crashes - (known.get(process) ?? 0))
}

export function withRestarting(exposure: Exposure, process: string): Exposure {
  return { ...exposure, restarting: boundedNames([process, ...exposure.restarting]) }
}

/**
 * Returns the stored form.
 * @param running the processes that have the candidate, or receive it after this write.
 * @param starting the processes that become services after this write.
 */
export function storedExposure(
  { candidate, rules, crashes, missing }: Exposure,
  running: readonly string[],
  starting: readonly string[],
): StoredExposure {
  const services = boundedNames([...crashes.keys(), ...starting]).map(process => ({
    process,
    crashes: crashes.get(process) ?? 0,
  }))
  return { candidate, rules, services, running: boundedNames([...missing, ...running]) }
}

function boundedNames(names: readonly string[]): readonly string[] {
  return [...new Set(names)].slice(0, TRACKED_MAX).sort()
}

/**
 * Records that an instance connected, and returns by how much its process's crash count changes. Only a new instance
 * proves a crash, because a survivor may take any time to reconnect.
 * @param hasSurvived the instance already holds values.
 */
export function withArrival(
  before: Exposure,
  { process, instance }: Registration,
  hasSurvived: boolean,
): { readonly exposure: Exposure; readonly added: number } {
  const missing = new Set(before.missing)
  const replacedBy = new Map(before.replacedBy)
  let added = 0
  if (missing.delete(process) && !hasSurvived) {
    replacedBy.set(process, instance)
    added = 1
  } else if (hasSurvived && replacedBy.get(process) !== instance && replacedBy.delete(process)) added = -1
  const crashes = new Map(before.crashes)
  if (added !== 0) crashes.set(process, (crashes.get(process) ?? 0) + added)
  const restarting = before.restarting.filter(name => name !== process)
  return { exposure: { ...before, crashes, missing, replacedBy, restarting }, added }
}

/** Adopts the services and crash counts of the running bake. Returns the same object if nothing changes. */
export function withCrashesOf(exposure: Exposure, { processes }: Bake): Exposure {
  const changed = [...processes].flatMap(([process, { isService, crashes }]) =>
    isService && exposure.crashes.get(process) !== crashes ? [[process, crashes] as const] : [],
  )
  return changed.length === 0
    ? exposure
    : { ...exposure, crashes: new Map([...exposure.crashes, ...changed]) }
}

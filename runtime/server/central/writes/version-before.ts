import type { VersionEntry } from '../../../../actors/configset/chart.ts'
import type { GroupContext } from '../../../../actors/group/context.ts'
import { configSetAddress } from '../../../../actors/vocabulary/address.ts'
import { jobAddress } from '../../../../actors/vocabulary/addresses.ts'
import { KonorError } from '../../../../actors/vocabulary/errors/konor-error.ts'
import { groupsThatLayered } from '../../../core/leader/lookups.ts'
import { contextOf, isIn } from '../../../core/kernel/actor-record.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'

type View = Pick<StateView, 'get' | 'listUnder'>

/** Versions of a path that have the same values, the newest first. */
type Step = readonly [VersionEntry, ...VersionEntry[]]

/**
 * What an undo of a ConfigSet goes back to: one step before the head. An undo is no step, but takes back those since
 * the version that it brought back, so that a second one goes further. What was taken back is passed over.
 */
export function versionBefore(view: View, path: string): number {
  const record = view.get(configSetAddress(path))
  if (record === undefined)
    throw new KonorError('KONOR_ENGINE_NOT_FOUND', `ConfigSet ${path} not found`, { details: { path } })
  const { head, versions } = contextOf(record)
  const isSameAsHead = (one: VersionEntry): boolean => !head.deleted && one.digest === head.digest
  const found = stepsTo(view, path, versions)
    .slice(0, -1)
    .findLast(([one]) => !one.deleted && !isSameAsHead(one))
  if (found !== undefined) return found[0].version
  const message = `${path} has no earlier, different version that was not rolled back: specify the version to restore`
  throw new KonorError('KONOR_ENGINE_NOT_POSSIBLE', message, { details: { path } })
}

/** What led to the head, the oldest first. The head is the last step, also where it was taken back. */
function stepsTo(view: View, path: string, versions: readonly VersionEntry[]): readonly Step[] {
  const isTakenBack = takenBack(view, path, versions)
  const steps: Step[] = []
  for (const one of versions.toReversed()) {
    if (isTakenBack(one)) {
      if (one === versions[0]) steps.push([one])
      continue
    }
    const from = broughtBackBy(view, path, one)
    const same =
      from === undefined
        ? steps.findIndex((step, at) => at === steps.length - 1 && isSame(step[0], one))
        : steps.findIndex(step => step.some(({ version }) => version === from))
    const [step = []] = same < 0 ? [] : steps.splice(same)
    steps.push([one, ...step])
  }
  return steps
}

/** The version that an undo brought back. One whose job is forgotten is a step like any other. */
function broughtBackBy(view: View, path: string, { job }: VersionEntry): number | undefined {
  const record = view.get(jobAddress(job))
  if (record === undefined) return undefined
  return contextOf(record).broughtBack?.find(one => one.path === path)?.version
}

/** Whether only labels changed, or the key that seals values: the versions of keys rise with their values alone. */
function isSame(one: VersionEntry, next: VersionEntry): boolean {
  return one.deleted === next.deleted && one.versions === next.versions
}

/**
 * Tells the versions that are nothing to go back to: a group refused them, or took an older one in their place, and has
 * not come back since; or no group had them before they were cancelled, or declared anew by the job that waited.
 */
function takenBack(
  view: View,
  path: string,
  versions: readonly VersionEntry[],
): (one: VersionEntry) => boolean {
  const left = new Map<number, boolean>()
  for (const group of groupsThatLayered(view, path)) {
    for (const [version, isLeft] of leftBy(group, path))
      left.set(version, isLeft || left.get(version) === true)
  }
  const newestOf = new Map(versions.toReversed().map(({ job, version }) => [job, version]))
  return ({ version, job }) => {
    const record = view.get(jobAddress(job))
    const isCancelled = record !== undefined && isIn(record, 'cancelled')
    return left.get(version) ?? (isCancelled || newestOf.get(job) !== version)
  }
}

/** The versions that a group had, and whether it left them. */
function leftBy({ revisions }: GroupContext, path: string): ReadonlyMap<number, boolean> {
  const committed = new Map<number, boolean>()
  const refused = new Map<number, boolean>()
  let oldestSince = Infinity
  for (const { pins, outcome } of revisions) {
    const version = pins[path]?.version
    if (version === undefined) continue
    if (outcome === 'rolled-back' || outcome === 'aborted') refused.set(version, true)
    if (outcome !== 'committed') continue
    if (!committed.has(version)) committed.set(version, oldestSince < version)
    oldestSince = Math.min(oldestSince, version)
  }
  return new Map([...refused, ...committed])
}

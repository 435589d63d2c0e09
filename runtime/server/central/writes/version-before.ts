import type { VersionEntry } from '../../../../actors/configset/statechart.ts'
import type { GroupContext } from '../../../../actors/group/context.ts'
import { configSetAddress } from '../../../../actors/domain/address.ts'
import { jobAddress } from '../../../../actors/domain/addresses.ts'
import { KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import { groupsThatLayered } from '../../../core/leader/state-queries.ts'
import { contextAt, contextOf, isInState } from '../../../core/kernel/actor-record.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { stoppedJob } from '../../../core/leader/prepare/stopped-changes.ts'

type View = Pick<StateView, 'get' | 'listUnder'>

/** Versions of a path that have the same values, newest first. */
type Step = readonly [VersionEntry, ...VersionEntry[]]

/**
 * Returns the version that an undo of a ConfigSet restores, one step before the head. An undo is not a step. It pops
 * the steps after the version that it restored, so a second undo reaches further back. Rolled back versions are
 * skipped.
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

/**
 * Returns the steps that led to the head, oldest first. The head is always the last step, even if it was rolled back.
 */
function stepsTo(view: View, path: string, versions: readonly VersionEntry[]): readonly Step[] {
  const isRolledBack = rolledBackTest(view, path, versions)
  const steps: Step[] = []
  for (const one of versions.toReversed()) {
    if (isRolledBack(one)) {
      if (one === versions[0]) steps.push([one])
      continue
    }
    const from = restoredBy(view, path, one)
    const same =
      from === undefined
        ? steps.findIndex((step, at) => at === steps.length - 1 && isSame(step[0], one))
        : steps.findIndex(step => step.some(({ version }) => version === from))
    const [step = []] = same < 0 ? [] : steps.splice(same)
    steps.push([one, ...step])
  }
  return steps
}

/** Returns the version that an undo restored. If its job was evicted, the undo counts as an ordinary step. */
function restoredBy(view: View, path: string, { job }: VersionEntry): number | undefined {
  const record = view.get(jobAddress(job))
  if (record === undefined) return undefined
  return contextOf(record).broughtBack?.find(one => one.path === path)?.version
}

/** Whether only the labels or the encryption key changed. A key's version increases only when its value changes. */
function isSame(one: VersionEntry, next: VersionEntry): boolean {
  return one.deleted === next.deleted && one.versions === next.versions
}

/**
 * Returns a predicate for versions that an undo must skip. Either a group rejected the version or reverted to an older
 * one and has not committed it since, or no group had it before its job was cancelled or redeclared it. A version
 * that was stopped before a downstream group is skipped too, and so is one with the values of an undone job.
 */
function rolledBackTest(
  view: View,
  path: string,
  versions: readonly VersionEntry[],
): (one: VersionEntry) => boolean {
  const left = new Map<number, boolean>()
  for (const group of groupsThatLayered(view, path)) {
    for (const [version, isLeft] of abandonedBy(group, path))
      left.set(version, isLeft || left.get(version) === true)
  }
  const ordered = groupsThatLayered(view, path).filter(({ after }) => after !== undefined)
  const isStopped = (version: number, job: string): boolean =>
    ordered.some(
      group => stoppedJob(view, job, group.name) !== undefined && !abandonedBy(group, path).has(version),
    )
  const newestOf = new Map(versions.toReversed().map(({ job, version }) => [job, version]))
  // Every version between an undone job and its undo has that job's values.
  const undone = versions.flatMap(({ version: until, job }) => {
    const undoes = contextAt(view, jobAddress(job))?.undoes
    const from = versions.findLast(one => one.job === undoes)?.version
    return from === undefined ? [] : [{ from, until }]
  })
  return ({ version, job }) => {
    if (undone.some(({ from, until }) => version >= from && version < until)) return true
    const record = view.get(jobAddress(job))
    const isCancelled = record !== undefined && isInState(record, 'cancelled')
    if (isStopped(version, job)) return true
    return left.get(version) ?? (isCancelled || newestOf.get(job) !== version)
  }
}

/** Maps each version that a group had to whether the group abandoned it. */
function abandonedBy({ revisions }: GroupContext, path: string): ReadonlyMap<number, boolean> {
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

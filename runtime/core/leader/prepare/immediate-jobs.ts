// An undo is immediate, and an urgent change is explicit. This file decides which jobs are immediate, and their pace.

import type { JobContext } from '../../../../actors/job/context.ts'
import { durationMs } from '../../../../actors/domain/duration.ts'
import { KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import type { ResolvedPolicy } from '../../../../actors/domain/group-plan.ts'
import { isSameLayering, type Layered } from '../../../../actors/domain/layering.ts'
import { hasSlowProcess } from '../../../../actors/domain/report.ts'
import { applyTimeoutMsOf } from '../../../../policies/kit/apply-timeout.ts'
import { chainOf, resolvePolicy } from '../../../../policies/resolve-policy.ts'
import { contextOf } from '../../kernel/actor-record.ts'
import type { StateView } from '../../kernel/kernel-state.ts'
import { changedKeys } from '../../manifest/edit-entries.ts'
import type { Entries } from '../../manifest/manifest-document.ts'
import { authorizeCommand } from '../commands/authorize.ts'
import { pinnedEntries, sameAt, valueIn } from '../committed-values.ts'
import { inputOf } from '../input-of.ts'
import { changeOfJob, layersOfJob, pathsOfJob, versionsAt } from '../job-scope.ts'
import type { JobRequest, Preparation } from '../preparation.ts'
import type { NewJob, Replacement } from './replace-jobs.ts'
import { groupsLayering } from '../state-queries.ts'
import { stoppedJob } from './stopped-changes.ts'
import { entriesBefore, revisionBefore } from './values-before.ts'

/** The time for a node to fetch restored content and report, beyond the time that its processes have. */
const SETTLE_MARGIN_MS = 10_000

export function refuseUnexplainedUrgency({ options, caller }: JobRequest): void {
  if (options.urgent !== true || (caller.message ?? '').trim() !== '') return
  const message = 'an urgent change needs a message that explains it: add --message TEXT'
  throw new KonorError('KONOR_ENGINE_INVALID', message)
}

export function mayEndFreeze(preparation: Preparation, { caller }: JobRequest): boolean {
  return authorizeCommand(preparation, inputOf(caller, 'thaw', {})) === undefined
}

/**
 * Returns whether every group of a path ran these keys' values of a version before. Restoring a version that was
 * rejected or stopped is a new change.
 */
export function didAllGroupsRun(
  preparation: Preparation,
  { path, version }: { readonly path: string; readonly version: number },
  entries: Entries,
  keys: ReadonlySet<string>,
): boolean {
  const { view } = preparation
  const job = versionsAt(view, path).find(one => one.version === version)?.job
  const groups = groupsLayering(view, path).flatMap(({ name, revisions }) => {
    const pins = revisions.flatMap(one => (one.outcome === 'committed' ? (one.pins[path] ?? []) : []))
    const isRefused = revisions.some(
      one => one.outcome !== 'committed' && one.pins[path]?.version === version,
    )
    return pins.length === 0 ? [] : [{ name, pins, isRefused }]
  })
  const verdicts = groups.map(({ name, pins, isRefused }) => {
    if (pins.some(pin => pin.version === version)) return 'ran'
    const differing = [...new Map(pins.map(pin => [pin.digest, pin])).values()]
      .slice(0, 2)
      .map(pin => changedKeys(pinnedEntries(preparation, pin), entries))
    if ([...keys].every(key => differing.some(one => !one.has(key)))) return 'ran'
    const areAllPinsNewer = pins.every(pin => pin.version > version)
    return areAllPinsNewer && !isRefused && stoppedJob(view, job, name) === undefined ? 'younger' : 'new'
  })
  return !verdicts.includes('new') && (verdicts.length === 0 || verdicts.includes('ran'))
}

/**
 * Returns whether a change does nothing but return unfinished jobs' keys and layers to what groups ran before them, as
 * a Git revert does. A revert of a finished job is an ordinary change, because either value may be the bad one.
 */
export function isRevert(
  preparation: Preparation,
  own: NewJob,
  { ended }: Replacement,
  layersOf: (group: string) => Layered | undefined,
): boolean {
  if (ended.length === 0 || ended.some(job => job.immediate !== undefined)) return false
  const reverted = new Set<string>()
  const revertsPath = (job: JobContext, path: string): boolean => {
    const { keys } = changeOfJob(preparation, job, path)
    const entries = own.changes.get(path)?.entries
    const before = entries && entriesBefore(preparation, job, path)
    if (entries === undefined || before === undefined) return false
    const differing = changedKeys(before, entries)
    for (const key of keys ?? own.changes.get(path)?.replaced ?? []) reverted.add(`${path} ${key}`)
    return keys === undefined ? differing.size === 0 : [...keys].every(key => !differing.has(key))
  }
  const revertsLayers = (job: JobContext, group: string): boolean => {
    const [before, after] = [revisionBefore(preparation.view, job, group), layersOf(group)]
    reverted.add(group)
    return before !== undefined && after !== undefined && isSameLayering(before, after)
  }
  return (
    ended.every(
      job =>
        pathsOfJob(job).every(path => revertsPath(job, path)) &&
        layersOfJob(job).every(group => revertsLayers(job, group)),
    ) &&
    own.layers.every(group => reverted.has(group)) &&
    [...own.changes].every(([path, { keys, replaced, entries }]) =>
      [...(keys ?? replaced)].every(
        key =>
          reverted.has(`${path} ${key}`) ||
          (!replaced.has(key) && isCommittedEverywhere(preparation, path, key, entries)),
      ),
    )
  )
}

/** A job also delivers a key whose value it only repeats, so that value must not be new to any group. */
function isCommittedEverywhere(
  preparation: Preparation,
  path: string,
  key: string,
  entries: Entries,
): boolean {
  const isSame = sameAt(preparation.seals, path)
  return groupsLayering(preparation.view, path)
    .flatMap(({ committed }) => committed?.pins[path] ?? [])
    .every(pin => isSame(key, valueIn(pinnedEntries(preparation, pin), key), valueIn(entries, key)))
}

/** Returns the longest value of a timeout option in a policy chain. */
function longest(policy: ResolvedPolicy, option: string): string | undefined {
  return chainOf(policy)
    .flatMap(({ options }) => (typeof options[option] === 'string' ? [options[option]] : []))
    .sort((a, b) => durationMs(b) - durationMs(a))[0]
}

export function eventualPolicy(options: ResolvedPolicy['options'] = {}): ResolvedPolicy {
  const eventual = resolvePolicy({ name: 'eventual', uses: 'eventual', with: options })
  if (eventual === undefined) throw new TypeError('the policy eventual is not built in')
  return eventual
}

/**
 * Returns a policy without windows, waves or bakes. A final `strong` or `eventual` policy has none. Any other is
 * replaced by one that needs every live node, less a `failureBudget` in percent.
 */
export function urgentPolicy(own: ResolvedPolicy): ResolvedPolicy {
  const last = chainOf(own).at(-1) ?? own
  if (/^policy:(strong|eventual)@/.test(last.chart)) return last
  const budget = last.options['failureBudget']
  const tolerated = typeof budget === 'string' ? Math.min(99, Number.parseInt(budget, 10) || 0) : 0
  const timeouts = ['prepareTimeout', 'applyTimeout', 'progressTimeout'].flatMap(option => {
    const value = longest(own, option)
    return value === undefined ? [] : [[option, value] as const]
  })
  return eventualPolicy({ quorum: `${100 - tolerated}%`, ...Object.fromEntries(timeouts) })
}

/** Returns the `settleMs` field of a job that restores content in these groups. */
export function settleField(
  view: StateView,
  groups: readonly { readonly group: string; readonly policy: ResolvedPolicy }[],
): { readonly settleMs?: number } {
  const timeoutsMs = groups.flatMap(({ group, policy }) => {
    const isSlow = view.listBelow(`sub/${group}/`).some(record => hasSlowProcess(contextOf(record).known))
    return chainOf(policy)
      .filter(({ options }) => typeof options['applyTimeout'] === 'string')
      .map(({ options }) => applyTimeoutMsOf(options, isSlow))
  })
  return timeoutsMs.length === 0 ? {} : { settleMs: Math.max(...new Set(timeoutsMs)) + SETTLE_MARGIN_MS }
}

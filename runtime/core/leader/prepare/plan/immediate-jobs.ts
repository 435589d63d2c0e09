// An undo is immediate, and an urgent change is explicit. This file decides which jobs are immediate, and their pace.

import { allProcessesOf } from '../../../../../actors/subscription/idle-processes.ts'
import type { VersionEntry } from '../../../../../actors/configset/statechart.ts'
import type { RestoredVersion } from '../../../../../actors/job/context.ts'
import { durationMs } from '../../../../../actors/domain/duration.ts'
import { KonorError } from '../../../../../actors/domain/errors/konor-error.ts'
import { failureBudgetOf, type ResolvedPolicy } from '../../../../../actors/domain/group-plan.ts'
import { isSameLayering, type Layered } from '../../../../../actors/domain/layering.ts'
import { hasSlowProcess } from '../../../../../actors/domain/report.ts'
import { applyTimeoutMsOf } from '../../../../../policies/kit/apply-timeout.ts'
import { chainOf, resolvePolicy } from '../../../../../policies/resolve-policy.ts'
import { contextOf } from '../../../kernel/actor-record.ts'
import type { StateView } from '../../../kernel/kernel-state.ts'
import { changedKeys } from '../../../manifest/edit-entries.ts'
import type { Entries } from '../../../manifest/manifest-document.ts'
import { authorizeCommand } from '../../commands/authorize.ts'
import { inputOf } from '../../input-of.ts'
import { type Change, names, versionsAt } from '../../job-scope.ts'
import type { JobRequest, Preparation } from '../../preparation.ts'
import type { NewJob, Replacement } from './replace-jobs.ts'
import { groupNamed, groupsLayering } from '../../state-queries.ts'
import { stoppedJob } from '../versions/stopped-changes.ts'
import { declaredSet } from '../versions/documents-to-changes.ts'
import { agreeAt, type Patch, patchOf, withTakenOver } from '../versions/patches.ts'
import { entriesIn, layersBefore, ranBefore } from '../versions/ran-before.ts'
import { deliveredPatches, restorationOf } from '../versions/restoration.ts'

/** The time for a node to fetch restored content and report, beyond the time that its processes have. */
const SETTLE_MARGIN_MS = 10_000

export function refuseUnexplainedUrgency({ options, caller }: JobRequest): void {
  const isUrgent = options.urgent === true || options.order?.urgent === true
  if (!isUrgent || (caller.message ?? '').trim() !== '') return
  const message = 'an urgent change needs a message that explains it: add --message TEXT'
  throw new KonorError('KONOR_ENGINE_INVALID', message)
}

export function mayEndFreeze(preparation: Preparation, { caller, urgentFor }: JobRequest): boolean {
  return (urgentFor ?? [caller.principal]).some(
    principal => authorizeCommand(preparation, inputOf({ ...caller, principal }, 'thaw', {})) === undefined,
  )
}

/**
 * Returns whether restoring these keys of a version gives each group only what it ran before a later job.
 * A group that is younger than the version follows the others.
 */
export function isEarlierVersion(
  preparation: Preparation,
  { path, version }: RestoredVersion,
  entries: Entries,
  keys: ReadonlySet<string>,
): boolean {
  const agree = agreeAt(preparation, path)
  const versions = versionsAt(preparation.view, path)
  const job = versions.find(one => one.version === version)?.job
  const later = versions.filter(one => one.version > version).toReversed()
  const patches: Patch[] = []
  const verdicts = groupsLayering(preparation.view, path).flatMap(group => {
    const running = entriesIn(preparation, group.committed, path)
    if (running === undefined) return []
    const moving = [...keys].filter(key => !agree(key, running, entries))
    const before = (one: VersionEntry, index: number): Entries | undefined => {
      const patch = (patches[index] ??= patchOf(preparation, path, one))
      return entriesIn(preparation, ranBefore(preparation, group, patch).revision, path)
    }
    const hasValues = (ran: Entries | undefined): boolean =>
      ran !== undefined && moving.every(key => agree(key, ran, entries))
    if (moving.length === 0 || later.some((one, index) => hasValues(before(one, index)))) return 'ran'
    const isYounger = later[0] !== undefined && before(later[0], 0) === undefined
    return isYounger && stoppedJob(preparation.view, job, group.name) === undefined ? 'younger' : 'new'
  })
  return !verdicts.includes('new') && (verdicts.length === 0 || verdicts.includes('ran'))
}

/**
 * Returns whether a change gives every group exactly what an undo of the unfinished jobs that it ends would, as a Git
 * revert does. A revert of a finished job is an ordinary change, because either value may be the bad one.
 */
export function isRevert(
  preparation: Preparation,
  own: NewJob,
  { ended, changes, layers }: Replacement,
  layersOf: (group: string) => Layered | undefined,
): boolean {
  const { view } = preparation
  if (ended.length === 0 || ended.some(job => job.immediate !== undefined)) return false
  // A busy key's queue can be long, and none of its jobs has started.
  const jobs = ended
    .flatMap(job => withTakenOver(view, job, ({ behind }) => behind === undefined))
    .sort((a, b) => a.createdSeq - b.createdSeq)
  const revertsPath = ([path, change]: readonly [string, Change]): boolean => {
    const entries = own.changes.get(path)?.entries ?? declaredSet(preparation, path).entries
    const { head, groups } = restorationOf(preparation, path, deliveredPatches(preparation, jobs, path))
    const agree = agreeAt(preparation, path)
    return [...new Set(groups.size > 0 ? groups.values() : [head])].every(restored =>
      [...changedKeys(restored, entries)].every(key => !names(change, key) || agree(key, restored, entries)),
    )
  }
  const revertsLayers = (name: string): boolean => {
    const [group, first] = [groupNamed(view, name), jobs.find(one => one.relayered.includes(name))]
    const [before, after] = [group && first && layersBefore(preparation, group, first), layersOf(name)]
    return before !== undefined && after !== undefined && isSameLayering(before, after)
  }
  return layers.every(revertsLayers) && [...changes, ...own.changes].every(revertsPath)
}

const URGENT_TIMEOUTS = ['prepareTimeout', 'applyTimeout', 'progressTimeout'] as const

/** Returns the longest value of a timeout option in a policy chain. */
function longest(policy: ResolvedPolicy, option: (typeof URGENT_TIMEOUTS)[number]): string | undefined {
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
 * replaced by one that needs every live node, less its `failureBudget`.
 */
export function urgentPolicy(own: ResolvedPolicy): ResolvedPolicy {
  const last = chainOf(own).at(-1) ?? own
  if (/^policy:(strong|eventual)@/.test(last.chart)) return last
  const budget = failureBudgetOf(own)
  const timeouts = URGENT_TIMEOUTS.flatMap(option => {
    const value = longest(own, option)
    return value === undefined ? [] : [[option, value] as const]
  })
  const tolerance =
    typeof budget === 'string'
      ? { quorum: `${100 - Math.min(99, Number.parseInt(budget, 10))}%` }
      : { quorum: '100%', ...(budget > 0 && { failureBudget: budget }) }
  return eventualPolicy({ ...tolerance, ...Object.fromEntries(timeouts) })
}

/** Returns the `settleMs` field of a job that restores content in these groups. */
export function settleField(
  view: StateView,
  groups: readonly { readonly group: string; readonly policy: ResolvedPolicy }[],
): { readonly settleMs?: number } {
  const timeoutsMs = groups.flatMap(({ group, policy }) => {
    const isSlow = view
      .listBelow(`sub/${group}/`)
      .some(record => hasSlowProcess(allProcessesOf(contextOf(record))))
    return chainOf(policy)
      .filter(({ options }) => typeof options.applyTimeout === 'string')
      .map(({ options }) => applyTimeoutMsOf(options, isSlow))
  })
  return timeoutsMs.length === 0 ? {} : { settleMs: Math.max(...new Set(timeoutsMs)) + SETTLE_MARGIN_MS }
}

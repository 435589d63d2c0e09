// Recognizes changes of a deployment's outputs. They have no undo, because the infrastructure has already changed.

import { deploymentStateAddress, jobAddress } from '../../../actors/domain/addresses.ts'
import { includesVersion, type Pin, type Pins } from '../../../actors/domain/revision.ts'
import type { JobContext } from '../../../actors/job/context.ts'
import { contextAt } from '../kernel/actor-record.ts'
import type { StateView } from '../kernel/kernel-state.ts'
import { versionsAt } from './job-scope.ts'
import { groupNamed } from './state-queries.ts'

/** Central itself writes no ConfigSet entries other than outputs. */
const OUTPUTS_AUTHOR = 'system'

/** Whether a job publishes outputs, retries them or has taken over such a job. */
export function deliversOutputs(view: StateView, id = ''): boolean {
  const job = contextAt(view, jobAddress(id))
  if (job === undefined) return false
  if (job.kind === 'retry') return view.count('stack') > 0 && retriesOutputs(view, job)
  const replaced = (job.replaces ?? []).map(one => contextAt(view, jobAddress(one)))
  return [job, ...replaced].some(one => one?.kind === 'apply' && one.by === OUTPUTS_AUTHOR)
}

/** Returns `lead` and the job's undo command, or no text for outputs. */
export function undoAdvice(view: StateView, id: string, lead: string): string {
  return deliversOutputs(view, id) ? '' : `${lead} konor job undo ${id}`
}

/** Whether a pin lacks any of the latest outputs of the deployment at a path. */
export function lacksOutputs(view: StateView, path: string, pin: Pin | undefined): boolean {
  return missingVersions(view, path, pin).length > 0
}

/** Returns the deployments with outputs that `pins` has and `others` lacks. */
export function outputsOnlyIn(view: StateView, pins: Pins = {}, others: Pins = {}): readonly string[] {
  return Object.keys(pins).filter(
    path => missingVersions(view, path, others[path]).length > missingVersions(view, path, pins[path]).length,
  )
}

/** An urgent job delivers only what it changed, so a pin can have the latest version and lack an earlier one. */
function missingVersions(view: StateView, path: string, pin: Pin | undefined): readonly number[] {
  if (!contextAt(view, deploymentStateAddress(path))?.outputs.keys.length) return []
  const retained = versionsAt(view, path)
  const published = retained.filter(({ by }) => by === OUTPUTS_AUTHOR)
  if (published[0] === undefined || published[0].digest === pin?.digest) return []
  // The first version that the pin skipped may have expired since.
  const skipped = (pin?.version ?? 0) + 1
  const expired = retained.every(({ version }) => version > skipped) ? [skipped] : []
  return [...published.map(({ version }) => version), ...expired].filter(one => !includesVersion(pin, one))
}

function retriesOutputs(view: StateView, { id, groups, touched }: JobContext): boolean {
  return groups.some(name => {
    const revisions = groupNamed(view, name)?.revisions ?? []
    const own = revisions.findLast(({ job }) => job === id)
    const before = revisions.find(
      ({ outcome, revision }) => outcome === 'committed' && revision < (own?.revision ?? Infinity),
    )
    return own === undefined
      ? touched.some(path => lacksOutputs(view, path, before?.pins[path]))
      : outputsOnlyIn(view, own.pins, before?.pins).length > 0
  })
}

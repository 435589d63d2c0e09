// Pairs the data that applications abandon with the new mounts that may need it.

import type { Replacement } from './abandoned-data.ts'
import { servicesToRun } from './compose-model.ts'
import { overlaps } from './folder-files.ts'
import type { OtherApp } from './other-apps.ts'
import { isSameSlot, type Mount, retiredOf } from './storage-record.ts'
import type { StorageRequest } from './storage-request.ts'
import { type Abandoned, successorsOf } from './successors.ts'

export interface Succession extends Replacement {
  /** Undefined if the data is the application's own. */
  readonly owner: OtherApp | undefined
  /** Whether the owner still needs the data. A copy then looks the same as a service that is new. */
  readonly isKept: boolean
}

/** Returns the release's new writable mounts. */
export function addedMounts(request: StorageRequest, mounts: readonly Mount[]): readonly Mount[] {
  const known = isEstablished(request) ? request.record.mounts : []
  const isKnown = (one: Mount) =>
    known.some(old => isSameSlot(old, one) && (one.kind !== 'volume' || old.source === one.source))
  return mounts.filter(one => one.isWritable && !isKnown(one))
}

/** Returns the recorded data, of any application, that the release's new mounts may need. */
export async function successions(request: StorageRequest, mounts: readonly Mount[]): Promise<Succession[]> {
  const added = addedMounts(request, mounts)
  const found: Succession[] = []
  for (const data of [undefined, ...request.others.apps].flatMap(owner => recordedData(request, owner))) {
    const { old, owner } = data
    const open = added.filter(
      next => !owner || next.source === old.source || !hasOwnPredecessor(request, next),
    )
    for (const next of successorsOf(data, request.project, open)) {
      const { service } = next
      const guess =
        owner || service !== old.service ? `${old.service} of ${(owner ?? request).app}` : undefined
      found.push({ service, old, next, guess, owner, isKept: (await owner?.abandons(old)) === false })
    }
  }
  return found
}

/** Lists all data of another application, or else the data that the application's services no longer have. */
function recordedData(
  request: StorageRequest,
  owner: OtherApp | undefined,
): readonly (Abandoned & Pick<Succession, 'owner'>)[] {
  const { record, model } = request
  const { project } = owner ?? request
  const current = owner?.mounts ?? record.mounts.filter(({ service }) => !(service in servicesToRun(model)))
  const isSameApp = owner?.isPredecessor === true || project === request.project
  return [...current, ...retiredOf(owner ?? record)]
    .filter(old => old.isWritable && old.isReplaced !== true)
    .map(old => ({ old, project, owner, isRelated: isSameApp && current.includes(old) }))
}

/** Whether the record describes a healthy release. Otherwise it may have the mounts of a failed first attempt. */
function isEstablished({ isNew, record }: StorageRequest): boolean {
  return !isNew || record.services !== undefined
}

/** A mount that continues the service's own storage needs none of another application. */
function hasOwnPredecessor(request: StorageRequest, next: Mount): boolean {
  if (!isEstablished(request)) return false
  return request.record.mounts.some(
    ({ service, source, target, isWritable }) =>
      isWritable && service === next.service && (source === next.source || overlaps(target, next.target)),
  )
}

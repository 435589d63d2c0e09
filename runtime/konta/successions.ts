// Pairs the data that applications abandon with the new services and mounts that may need it.

import type { Replacement } from './abandoned-data.ts'
import { type ComposeModel, type ComposeService, servicesToRun } from './compose-model.ts'
import { overlaps } from './folder-files.ts'
import type { ObservedContainer } from './observed-containers.ts'
import type { OtherApp, OtherApps } from './other-apps.ts'
import { hasStorageOf, isSameSlot, type Mount, retiredOf, type StorageRecord } from './storage-record.ts'
import { type Abandoned, type Candidate, programOf, successorsOf } from './successors.ts'

export interface SuccessionRequest {
  readonly project: string
  readonly model: ComposeModel
  /** The application's service containers. */
  readonly containers: readonly ObservedContainer[]
  readonly record: StorageRecord
  /** Empty for a restore, which returns to the application's own storage. */
  readonly others: OtherApps
  /** Whether the application has had no healthy release. */
  readonly isNew: boolean
  /** A manual rollback may drop the mounts that later releases added. */
  readonly isPinned: boolean
  readonly allowEmpty: boolean
}

export interface Succession extends Replacement {
  /** Undefined if the data is the application's own. */
  readonly owner: OtherApp | undefined
  /** Whether the owner still needs the data. A copy then looks the same as a service that is new. */
  readonly isKept: boolean
}

type Recorded = Abandoned & Pick<Succession, 'owner'>

/** Returns the release's new writable mounts and its new services. */
export function additionsOf(
  request: SuccessionRequest,
  mounts: readonly Mount[],
): Readonly<Record<'added' | 'arrived', readonly Candidate[]>> {
  const { project, record, isPinned } = request
  const known = isEstablished(request) ? record.mounts : []
  const added = mounts
    .filter(one => one.isWritable)
    .filter(
      one => !known.some(old => isSameSlot(old, one) && (one.kind !== 'volume' || old.source === one.source)),
    )
    .map(next => ({ project, service: next.service, image: next.image, next }))
  return { added, arrived: isPinned ? [] : newServices(request) }
}

/** Returns the recorded data, of any application, that the release's new services and mounts may need. */
export async function successions(
  request: SuccessionRequest,
  mounts: readonly Mount[],
): Promise<readonly Succession[]> {
  const { model, record } = request
  const services = servicesToRun(model)
  const { added, arrived } = additionsOf(request, mounts)
  const found: Succession[] = []
  for (const data of recordedData(request)) {
    const { old, owner } = data
    const { mounts: siblings, services: programs = {} } = owner ?? record
    // A service that both releases have is its own successor.
    const mayBeRenamed = (name: string) => !(old.service in services) && !(name in programs)
    const bare = arrived.filter(
      ({ service }) =>
        (service === old.service || mayBeRenamed(service)) &&
        !isBorrowed(old, services[service] ?? {}, siblings),
    )
    const open = added.filter(
      ({ next }) => owner === undefined || next?.source === old.source || !hasOwnPredecessor(request, next),
    )
    const successors = successorsOf<Candidate>(data, [...open, ...bare])
    const isKept = successors.length > 0 && (await owner?.abandons(old)) === false
    found.push(...successors.map(({ service, next }) => ({ service, old, next, owner, isKept })))
  }
  return found
}

/** Returns the mounts of running applications that may need the data of a service that the release removes. */
export async function earlySuccessors(
  request: SuccessionRequest,
  own: readonly Succession[],
): Promise<readonly Replacement[]> {
  const { project, model, record, others } = request
  const services = servicesToRun(model)
  const candidates = others.apps.flatMap(owner =>
    owner.mounts
      .filter(next => next.isWritable && !owner.isGone)
      .map(next => ({ project: owner.project, service: next.service, image: next.image, next, owner })),
  )
  const found: Replacement[] = []
  for (const old of record.mounts.filter(isUnclaimed)) {
    if (old.service in services || own.some(one => one.old === old)) continue
    for (const { service, next, owner } of successorsOf({ old, project, isRelated: false }, candidates))
      if (owner.declined?.includes(old.source) !== true && !(await owner.abandons(next)))
        found.push({ service: `${service} of ${owner.app}`, old, next })
  }
  return found
}

/** Returns the `VOLUME` paths that a service's image probably has, judging by the services that it may succeed. */
export function presumedVolumes(request: SuccessionRequest, service: string): readonly string[] {
  const candidate = newServices(request).find(one => one.service === service)
  if (candidate === undefined)
    return request.record.mounts.flatMap(one =>
      one.service === service && one.kind === 'anonymous' ? [one.target] : [],
    )
  const program = programOf(request.project, service, candidate.image)
  const isSameProgram = ({ old, project }: Abandoned) =>
    program !== '' && programOf(project, old.service, old.image) === program
  const similar = recordedData(request).filter(
    data =>
      data.old.kind === 'anonymous' && (isSameProgram(data) || successorsOf(data, [candidate]).length > 0),
  )
  return [...new Set(similar.map(({ old }) => old.target))]
}

/** Whether the service may get the mount through `volumes_from`. */
export function isBorrowed(
  old: Mount,
  { volumes_from: donors = [] }: ComposeService,
  all: readonly Mount[],
): boolean {
  if (donors.some(one => one.startsWith('container:'))) return true
  const isShared = all.some(one => one.service !== old.service && hasStorageOf(one, old))
  return donors.length > 0 && (old.kind === 'anonymous' || isShared)
}

/** Lists the data that the application's services no longer have, and all data of other applications. */
function recordedData({ project, model, record, others }: SuccessionRequest): readonly Recorded[] {
  const services = servicesToRun(model)
  const own = [...record.mounts.filter(({ service }) => !(service in services)), ...retiredOf(record)]
  const foreign = others.apps.flatMap(owner => {
    const isRelated = owner.isPredecessor || owner.project === project
    return [...owner.mounts, ...retiredOf(owner)].map(old => ({
      old,
      project: owner.project,
      isRelated,
      owner,
    }))
  })
  return [...own.map(old => ({ old, project, isRelated: true, owner: undefined })), ...foreign].filter(
    ({ old }) => isUnclaimed(old),
  )
}

function newServices(request: SuccessionRequest): readonly Candidate[] {
  const { project, model, record, containers } = request
  const seen = isEstablished(request) ? [...containers, ...record.mounts].map(({ service }) => service) : []
  const known = record.services === undefined ? seen : Object.keys(record.services)
  return Object.entries(servicesToRun(model))
    .filter(([service]) => !known.includes(service))
    .map(([service, { image }]) => ({ project, service, image, next: undefined }))
}

/** Whether the record describes a healthy release. Otherwise it may have the mounts of a failed first attempt. */
function isEstablished({ isNew, record }: SuccessionRequest): boolean {
  return !isNew || record.services !== undefined
}

/** A mount that continues the service's own storage needs none of another application. */
function hasOwnPredecessor(request: SuccessionRequest, next: Mount | undefined): boolean {
  if (next === undefined || !isEstablished(request)) return false
  return request.record.mounts.some(
    ({ service, source, target, isWritable }) =>
      isWritable && service === next.service && (source === next.source || overlaps(target, next.target)),
  )
}

function isUnclaimed({ isWritable, isReplaced }: Mount): boolean {
  return isWritable && isReplaced !== true
}

// Recognizes an application that was removed earlier and returns under another name.

import { basename } from 'node:path'
import { overlaps } from './folder-files.ts'
import type { ObservedContainer } from './observed-containers.ts'
import { type Mount, readStorage, recordedApps, type StorageRecord, withoutTag } from './storage-record.ts'

/** Limits the search to the applications that were removed last. */
const REMOVED_MAX = 1_000

/** An older konta recorded this in place of the name of a pinned image. It may be any program. */
const PINNED = 'sha256'

export interface EarlierApp extends StorageRecord {
  readonly app: string
}

/** Returns the records of all applications except the named ones. */
export async function removedApps(
  dataDir: string,
  present: readonly string[],
): Promise<readonly EarlierApp[]> {
  const names = (await recordedApps(dataDir)).filter(name => !present.includes(name))
  const found: EarlierApp[] = []
  for (const app of names.slice(0, REMOVED_MAX)) found.push({ ...(await readStorage(dataDir, app)), app })
  return found
}

/** Returns an image's name without its registry and tag. A built image that is named after the project has none. */
export function programOf(project: string, service: string, image = `${project}-${service}`): string {
  return withoutTag(image) === `${project}-${service}` ? '' : basename(withoutTag(image))
}

/** One application may add programs to the other, but a single common one, such as a database, does not relate them. */
export function runsSamePrograms(old: EarlierApp, services: Readonly<Record<string, string>>): boolean {
  const { project = old.app, mounts } = old
  const before = old.services
    ? Object.values(old.services)
    : mounts.map(({ service, image }) => programOf(project, service, image))
  const now = Object.values(services)
  const isKept = before.every(one => one === PINNED || now.includes(one))
  const isKnown = now.every(one => before.includes(one))
  // Without `services`, the record lacks the programs that had no mount.
  if (isKept && (isKnown || old.services === undefined)) return true
  return (isKept || isKnown) && new Set(now.filter(one => before.includes(one))).size > 1
}

/** Returns the mounts whose data no other application has replaced or now uses. */
export function unclaimedMounts(
  { mounts, retired = [] }: EarlierApp,
  others: readonly ObservedContainer[],
): readonly Mount[] {
  const used = others.flatMap(one => one.mounts).filter(({ isWritable }) => isWritable)
  return [...mounts, ...retired].filter(
    old => old.isReplaced !== true && !used.some(one => one.source === old.source && one.image === old.image),
  )
}

/** Whether the same program mounts both, and two of the service, the target and the storage's name are the same. */
export function isSameRole(old: Mount, oldProject: string, next: Mount, project: string): boolean {
  const [isSameProgram, ...others] = signsOf(old, oldProject, next, project)
  return isSameProgram === true && others.filter(Boolean).length >= 2
}

/** Like `isSameRole`, but the program may be the one difference. */
export function isSimilarRole(old: Mount, oldProject: string, next: Mount, project: string): boolean {
  return signsOf(old, oldProject, next, project).filter(Boolean).length >= 3
}

function signsOf(old: Mount, oldProject: string, next: Mount, project: string): readonly boolean[] {
  return [
    [PINNED, programOf(project, next.service, next.image)].includes(
      programOf(oldProject, old.service, old.image),
    ),
    old.service === next.service,
    overlaps(old.target, next.target),
    storageName(oldProject, old) === storageName(project, next),
  ]
}

function storageName(project: string, { kind, source }: Mount): string {
  if (kind === 'anonymous') return ''
  return source.startsWith(`${project}_`) ? source.slice(project.length + 1) : basename(source)
}

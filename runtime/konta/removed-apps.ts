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

/** Two applications are unrelated if each runs a program that the other lacks, even if both run the same database. */
export function runsSamePrograms(old: EarlierApp, services: Readonly<Record<string, string>>): boolean {
  const { project = old.app, mounts } = old
  const before = old.services
    ? Object.values(old.services)
    : mounts.map(({ service, image }) => programOf(project, service, image))
  const now = Object.values(services)
  return before.every(one => one === PINNED || now.includes(one)) || now.every(one => before.includes(one))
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
  const signs = [
    old.service === next.service,
    overlaps(old.target, next.target),
    storageName(oldProject, old) === storageName(project, next),
  ]
  const program = programOf(oldProject, old.service, old.image)
  return (
    [PINNED, programOf(project, next.service, next.image)].includes(program) &&
    signs.filter(Boolean).length >= 2
  )
}

function storageName(project: string, { kind, source }: Mount): string {
  if (kind === 'anonymous') return ''
  return source.startsWith(`${project}_`) ? source.slice(project.length + 1) : basename(source)
}

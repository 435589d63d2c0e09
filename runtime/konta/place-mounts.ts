// Chooses the release from which each mount gets Git's files. A new path would recreate the container.

import { join, relative } from 'node:path'
import { isWithin, overlaps } from './folder-files.ts'
import { hasFiles } from './persistent-mounts.ts'
import {
  hasSameFiles,
  planTransfer,
  type ReleasePath,
  releasePathOf,
  type Transfer,
  writtenNames,
} from './release-files.ts'
import { isSameSlot, type Mount, type StorageRecord } from './storage-record.ts'

interface Located {
  readonly mount: Mount
  readonly place: ReleasePath
  /** The path relative to the application's folder. It is the same in every release. */
  readonly name: string
}

export interface Placement {
  readonly mounts: readonly Mount[]
  readonly transfers: readonly Transfer[]
  /** Two versions of a written file or folder. Only the user knows which one has the data. */
  readonly duplicates?: readonly [string, string]
}

/** A mount stays in its release while its files in Git are unchanged. When it moves, the written files follow it. */
export async function placeMounts(
  dataDir: string,
  wanted: readonly Mount[],
  record: StorageRecord,
): Promise<Placement> {
  const next = await locate(dataDir, wanted)
  const before = await lastLocations(dataDir, record)
  const sources = new Map<Mount, string>()
  for (const one of next) {
    // Mounts that share written files must be in the same release.
    const [outer = one] = next
      .filter(({ place }) => isWithin(place.path, one.place.path))
      .sort((a, b) => a.place.path.length - b.place.path.length)
    const isWritable = next.some(
      ({ mount, place }) => mount.isWritable && isWithin(outer.place.path, place.path),
    )
    const unit = isWritable ? outer : one
    const same = before.filter(({ name }) => name === unit.name)
    const old = same.find(({ mount }) => isSameSlot(mount, unit.mount)) ?? same[0]
    if (old === undefined || !(await hasSameFiles(old.place, unit.place, isWritable))) continue
    const source = join(old.place.folder, relative(one.place.folder, one.mount.source))
    // The source may be a symlink that has another target in the old release.
    const isSame = (await releasePathOf(dataDir, source))?.path === join(old.place.folder, one.name)
    sources.set(one.mount, isSame ? source : join(old.place.folder, one.name))
  }
  const mounts = wanted.map(mount => ({ ...mount, source: sources.get(mount) ?? mount.source }))
  const placed = await locate(dataDir, mounts)
  const transfers = new Map<string, Transfer>()
  // An interrupted transfer's part of a folder may move as a whole, so it must arrive before the rest.
  const earlier = [...(await locate(dataDir, record.pending ?? [])), ...before]
  for (const old of earlier)
    for (const [source, target] of old.mount.isWritable ? routesOf(old, placed) : []) {
      if (source === target || transfers.has(source)) continue
      const [from, to] = await Promise.all([source, target].map(path => releasePathOf(dataDir, path)))
      if (from !== undefined && to !== undefined) transfers.set(source, await planTransfer(from, to))
    }
  const duplicates = await findDuplicates(earlier, transfers)
  return { mounts, transfers: [...transfers.values()], ...(duplicates && { duplicates }) }
}

/** Locates the current mounts, and the newest retired mount of each other path. */
async function lastLocations(dataDir: string, record: StorageRecord): Promise<readonly Located[]> {
  const found = [...(await locate(dataDir, record.mounts))]
  for (const old of await locate(dataDir, record.retired ?? [])) {
    const { folder, path } = old.place
    const isSuperseded = ({ name, place }: Located) =>
      place.folder !== folder && overlaps(join(folder, name), path)
    if (!found.some(isSuperseded)) found.push(old)
  }
  return found
}

/** After an interrupted deployment, Docker may restart the old container, which then creates its moved files again. */
async function findDuplicates(
  earlier: readonly Located[],
  transfers: ReadonlyMap<string, Transfer>,
): Promise<Placement['duplicates']> {
  for (const { from, added } of transfers.values())
    for (const { mount, name, place } of earlier) {
      if (!mount.isWritable || place.path === from.path || join(from.folder, name) !== from.path) continue
      const written = new Set(await writtenNames(place))
      for (const file of added.filter(one => written.has(one) && !place.files.has(one))) {
        const paths = [join(from.path, file), join(place.path, file)] as const
        if ((await hasFiles(paths[0])) || (await hasFiles(paths[1]))) return paths
      }
    }
  return undefined
}

/** Pairs the paths of an earlier mount with those that replace them: the same path in Git, or else the same target. */
function routesOf(old: Located, placed: readonly Located[]): readonly (readonly [string, string])[] {
  const { folder, path } = old.place
  const outer = placed.find(({ name }) => isWithin(join(folder, name), path))
  if (outer !== undefined) return [[path, join(outer.place.folder, old.name)]]
  const inner = placed.filter(({ name }) => isWithin(path, join(folder, name)))
  if (inner.length > 0) return inner.map(({ name, place }) => [join(folder, name), place.path])
  return placed.filter(({ mount }) => isSameSlot(mount, old.mount)).map(({ place }) => [path, place.path])
}

async function locate(dataDir: string, mounts: readonly Mount[]): Promise<readonly Located[]> {
  const found: Located[] = []
  for (const mount of mounts) {
    const place = await releasePathOf(dataDir, mount.source)
    if (place !== undefined) found.push({ mount, place, name: relative(place.folder, place.path) })
  }
  return found
}

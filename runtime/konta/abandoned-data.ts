// Finds a service that would start on empty storage while its data exists elsewhere.

import { existsSync } from 'node:fs'
import { readdir } from 'node:fs/promises'
import { join, relative } from 'node:path'
import { isWithin, overlaps } from './folder-files.ts'
import type { Placement } from './place-mounts.ts'
import { releasePathOf } from './release-files.ts'
import { hasStorageOf, isSameSlot, type Mount, mountAt, slotOf, volumeParts } from './storage-record.ts'
import {
  contains,
  hasData,
  hasWrittenData,
  isTmpfs,
  isUnreadableVolume,
  type KnownStorage,
  pathOf,
  writtenData,
} from './stored-data.ts'

/** Paths that belong to the host. Others below `/etc`, `/usr` and `/var`, such as `/etc/letsencrypt`, may be data. */
const SYSTEM_PATHS = [
  /^\/(etc|tmp|usr|var|var\/lib)?$/,
  /^\/(bin|boot|dev|lib|lib64|proc|sbin|sys|usr\/(bin|include|lib|lib64|sbin|share|src)|var\/log)(\/|$)/,
  /^(\/var)?\/run(?!\/media\/)(\/|$)/,
  /^\/etc\/(group|hostname|hosts|localtime|machine-id|os-release|passwd|resolv\.conf|ssl|ssl\/certs|timezone)$/,
  /^\/var\/lib\/(containerd|dbus|docker)(?!\/volumes\/)(\/|$)/,
]

const SUMMARY_LENGTH_MAX = 2_000

/** An earlier mount and the storage that takes its place. Without one, the service writes into its container. */
export interface Replacement {
  readonly service: string
  readonly old: Mount
  readonly next: Mount | undefined
  /** The earlier service and its application, if it is only a guess that `service` replaces it. */
  readonly guess?: string | undefined
  /** Whether the release only drops the mount, which needs no confirmation. */
  readonly isDropped?: boolean
}

export interface Loss {
  readonly text: string
  /** The entries of `x-konta.leave` that confirm it. A refusal prints the first. */
  readonly names: readonly string[]
}

export interface MountChange extends Placement, KnownStorage {
  /** The application's recorded mounts. */
  readonly before: readonly Mount[]
  /** Those of the services that stay. One is dropped unless a `VOLUME` of the image or a mount takes its place. */
  readonly expected: readonly Pick<Replacement, 'old' | 'isDropped'>[]
}

export interface StorageChange extends MountChange {
  /** The mounts that earlier releases dropped. */
  readonly retired: readonly Mount[]
  /** Abandoned data, with the new mount that may be its successor. */
  readonly succeeded: readonly Replacement[]
  /** The storage that the user has chosen to start without. */
  readonly declined: readonly string[]
}

/** Names the data that other storage or a file from Git would replace, and the way to keep it. */
export async function abandonedData(change: StorageChange): Promise<readonly Loss[]> {
  const written = change.transfers.flatMap(({ from, conflicts }) =>
    conflicts.map(one => join(from.path, one)),
  )
  const losses: Loss[] = written.map(path => ({
    text: `a file from Git would replace ${path}, which the application wrote: commit its content or move it away`,
    names: [path],
  }))
  if (change.duplicates !== undefined) {
    const text = `an interrupted deployment left both ${change.duplicates.join(' and ')}: move the unwanted one away`
    losses.push({ text, names: change.duplicates })
  }
  for (const replacement of replacements(change).filter(({ isDropped }) => isDropped !== true)) {
    const { old, next } = replacement
    if (change.declined.includes(old.source) || (next && isTmpfs(next, change))) continue
    if (isUncheckedMove(replacement, change) || (await losesData(replacement, change)))
      losses.push(lossOf(replacement))
  }
  return losses
}

export function lossOf(lost: Replacement, remedy = remedyFor(lost), names = namesOf(lost.old)): Loss {
  const { service, old, next, guess } = lost
  const subject = guess === undefined ? service : `if ${service} replaces ${guess}, it`
  const text = `${subject} would start without its data at ${(next ?? old).target}, which is in ${nameOf(old)}: ${remedy}`
  return { text, names }
}

/** Returns a mount's names in `x-konta.leave`. An anonymous volume has another ID on each server. */
export function namesOf(mount: Mount): readonly string[] {
  return mount.kind === 'anonymous' ? [slotOf(mount), mount.source] : [mount.source]
}

export function isSystemPath(source: string): boolean {
  return SYSTEM_PATHS.some(path => path.test(source))
}

/** Joins the first text and the following ones that fit, and counts the others. */
export function summaryOf(texts: readonly string[]): string {
  const all = [...new Set(texts)]
  let length = 0
  const named = all.filter((text, at) => (length += text.length + 2) <= SUMMARY_LENGTH_MAX || at === 0)
  return named.join('; ') + (named.length < all.length ? `; and ${all.length - named.length} more` : '')
}

/** Names the data that the release leaves behind on purpose. */
export async function leftoverData(change: MountChange): Promise<readonly string[]> {
  const { before, mounts } = change
  const isNew = (one: Mount) => !before.some(old => isSameSlot(one, old))
  const found = new Set<string>()
  for (const old of before.filter(one => one.isWritable)) {
    const { service, target } = old
    // A service that stays loses its data even if another one, such as a backup, still mounts it.
    const heirs = change.expected.some(one => one.old === old)
      ? mounts.filter(one => one.service === service)
      : mounts
    if (heirs.some(one => hasStorageOf(one, old) || isKept(old, one))) continue
    const next = heirs.find(one => isSameSlot(one, old) || (one.target === target && isNew(one)))
    if (await losesData({ service, old, next }, change))
      found.add(`the data that ${service} had at ${target} stays in ${nameOf(old)}`)
  }
  return [...found]
}

/** Lists the earlier writable mounts that the release replaces or drops. */
export function replacements(change: StorageChange): readonly Replacement[] {
  const replaced = change.mounts.flatMap(next =>
    replacedBy(next, change).map(old => ({ service: next.service, old, next: partFor(old, next, change) })),
  )
  const dropped = change.expected
    .filter(
      ({ old }) => !replaced.some(one => one.old === old) && !change.mounts.some(one => isKept(old, one)),
    )
    .map(one => ({ ...one, service: one.old.service, next: storageAt(one.old, change) }))
  return [...replaced, ...dropped, ...change.succeeded].filter(({ old }) => old.isWritable)
}

function remedyFor({ old, next }: Replacement): string {
  if (old.kind !== 'bind') {
    const { name, subpath } = volumeParts(old.source)
    const whole = volumeParts(next?.source ?? '').name === name ? ' and no `subpath`' : ''
    return `mount a volume with \`name: ${name}\`${subpath === '' ? whole : ` and \`subpath: ${subpath}\``} there`
  }
  if (next === undefined || next.kind === 'anonymous') return 'mount that folder again'
  return `mount that folder again, or move its contents into ${nameOf(next)}`
}

export function nameOf({ kind, source }: Mount): string {
  return kind === 'bind' ? source : `volume ${source}`
}

function isKept(old: Mount, next: Mount): boolean {
  return (
    isSameSlot(old, next) &&
    old.kind === next.kind &&
    (old.source === next.source || old.kind === 'anonymous')
  )
}

/** Returns the mounts of the same service whose place a mount takes. */
function replacedBy(mount: Mount, change: StorageChange): readonly Mount[] {
  const before = change.before.filter(({ service }) => service === mount.service)
  if (!mount.isWritable || before.some(old => old.isReplaced !== true && isKept(old, mount))) return []
  const isNear = ({ service, target }: Mount) => service === mount.service && overlaps(target, mount.target)
  // A volume may change its name and its target at once.
  const isRetargeted = (old: Mount) =>
    old.kind === mount.kind && old.kind !== 'bind' && !change.mounts.some(one => isSameSlot(one, old))
  const isMoved = (old: Mount) =>
    change.transfers.some(({ from, to }) => join(to.path, relative(from.path, old.source)) === mount.source)
  if (before.some(old => isSameSlot(old, mount))) return before.filter(isNear)
  // A new mount inside an earlier one hides a folder of it.
  const hidden = before
    .filter(old => old.isWritable && isWithin(old.target, mount.target))
    .flatMap(old => folderOf(old, mount.target, change) ?? [])
    .filter(folder => existsSync(folder.source) && !isMoved(folder))
  return before.filter(old => isNear(old) || isRetargeted(old)).concat(change.retired.filter(isNear), hidden)
}

/** Returns what the service now has at the target of a dropped mount: a folder of an outer mount, or nothing. */
export function storageAt({ service, target }: Mount, change: StorageChange): Mount | undefined {
  const outer = mountAt(service, target, change.mounts)
  return outer === undefined || outer.target === target ? outer : folderOf(outer, target, change)
}

/** Returns the part of a mount that appears at a path in the container, as a bind mount. */
function folderOf(mount: Mount, target: string, known: KnownStorage): Mount | undefined {
  const root = pathOf(mount, known)
  if (root === undefined) return undefined
  return { ...mount, kind: 'bind', source: join(root, relative(mount.target, target)), target }
}

/** A mount around both the source and the target of an earlier one replaces it with only one of its folders. */
function partFor(old: Mount, next: Mount, known: KnownStorage): Mount {
  const isAround =
    old.target !== next.target && isWithin(next.target, old.target) && contains(next, old, known)
  return (isAround ? folderOf(next, old.target, known) : undefined) ?? next
}

/** A service that still mounts the data, for example to migrate it, has not lost it. */
export function isStillMounted({ service, old }: Replacement, { mounts, transfers }: MountChange): boolean {
  const moved = transfers.filter(({ from }) => from.path === old.source).map(({ to }) => to.path)
  const own = mounts.filter(one => one.service === service)
  return own.some(({ source }) => source === old.source || moved.some(path => isWithin(source, path)))
}

export async function losesData(replacement: Replacement, change: MountChange): Promise<boolean> {
  const { old, next } = replacement
  if (isStillMounted(replacement, change)) return false
  // Written files follow their folder, even if its path is a symlink.
  if (next !== undefined && change.transfers.some(({ from }) => from.path === old.source)) return false
  if (old.source === change.dataDir || isSystemPath(old.source)) return false
  // The parts of a split mount keep their files at the same paths in the container.
  const parts = change.mounts.filter(
    one =>
      one.service === replacement.service &&
      isWithin(old.target, one.target) &&
      folderOf(old, one.target, change)?.source === pathOf(one, change),
  )
  if (!(await hasWrittenData(old, change, parts))) return false
  if (next === undefined) return true
  const isFromGit = (await releasePathOf(change.dataDir, next.source)) !== undefined
  const [from, to] = [pathOf(old, change), pathOf(next, change)]
  const isWidened = old.target === next.target && contains(next, old, change)
  if (!isFromGit && !isWidened) return !(await hasData(next, change))
  // A folder from Git, or one around the data, is never empty, so compare the names in it.
  if (old.target !== next.target || from === undefined || to === undefined) return false
  const place = await releasePathOf(change.dataDir, old.source)
  const names = place === undefined ? await readdir(from).catch(() => undefined) : await writtenData(place)
  return names?.some(name => name !== '.git' && !existsSync(join(to, name))) ?? isWidened
}

/** A mount that changes its `subpath` in a volume that konta cannot read leaves no evidence of where the data is. */
function isUncheckedMove(replacement: Replacement, change: MountChange): boolean {
  const { old, next } = replacement
  if (old.kind !== 'volume' || next?.kind !== 'volume' || isStillMounted(replacement, change)) return false
  return volumeParts(old.source).name === volumeParts(next.source).name && isUnreadableVolume(old, change)
}

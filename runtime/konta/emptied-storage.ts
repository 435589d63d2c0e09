// Finds a service whose mounts are unchanged, but whose data is no longer in them.

import {
  isStillMounted,
  type Loss,
  lossOf,
  losesData,
  replacements,
  storageAt,
  type StorageChange,
} from './abandoned-data.ts'
import { replicaCountOf, servicesToRun } from './compose-model.ts'
import { isWithin } from './folder-files.ts'
import { releasePathOf } from './release-files.ts'
import { isSameSlot, type Mount, type Move } from './storage-record.ts'
import type { StorageRequest } from './storage-request.ts'
import { contains, hasData, hasWrittenData } from './stored-data.ts'

/** Limits the moves of earlier releases. */
const MOVES_MAX = 100

/** Adds the storage that the release replaces, because the user may move its data before the release is healthy. */
export async function plannedMoves(known: readonly Move[], change: StorageChange): Promise<readonly Move[]> {
  const moves: Move[] = []
  for (const replacement of replacements(change)) {
    const { old, next } = replacement
    if (next === undefined || next.source === '' || isStillMounted(replacement, change)) continue
    // konta itself moves the written files between folders from Git.
    if (change.transfers.some(({ from }) => isWithin(from.path, old.source))) continue
    const seen = known.find(one => isSameMove(one, { old, next }))
    // After the first attempt, the new storage may have only what a failed release wrote.
    const hadData =
      (await hasWrittenData(old, change, [next])) || (seen?.hadData ?? (await seemsMoved(old, next, change)))
    moves.push({ old, next, hadData })
  }
  return [...moves, ...known.filter(one => !moves.some(other => isSameMove(one, other))).slice(0, MOVES_MAX)]
}

/** Data in the new storage is no sign of a move if the old storage contains it, or had its files from Git. */
async function seemsMoved(old: Mount, next: Mount, change: StorageChange): Promise<boolean> {
  if (contains(old, next, change) || (await releasePathOf(change.dataDir, old.source))) return false
  return hasWrittenData(next, change)
}

function isSameMove(one: Move, other: Pick<Move, 'old' | 'next'>): boolean {
  return one.old.source === other.old.source && one.next.source === other.next.source
}

/** Names the data that the user has moved out of the release's storage for another release. */
export async function movedData(moves: readonly Move[], change: StorageChange): Promise<readonly Loss[]> {
  const found: Loss[] = []
  for (const { old, next, hadData } of moves) {
    const back = { service: old.service, old: next, next: old }
    if (!hadData || storageAt(old, change)?.source !== old.source) continue
    if (!(await hasWrittenData(old, change, [next])) && (await losesData(back, change)))
      found.push(lossOf(back))
  }
  return found
}

/** Names the anonymous volumes of removed replicas. Compose cannot give a volume to only one replica. */
export async function replicaData(
  { model, containers }: StorageRequest,
  change: StorageChange,
): Promise<readonly Loss[]> {
  const found: Loss[] = []
  for (const old of change.before.filter(({ kind }) => kind === 'anonymous')) {
    const { service, source } = old
    const count = replicaCountOf(servicesToRun(model)[service] ?? {})
    const own = containers.filter(one => one.service === service)
    if (count < 2 || own.length >= count || own.some(one => one.mounts.some(held => held.source === source)))
      continue
    const next = change.mounts.find(one => one.kind === 'anonymous' && isSameSlot(one, old))
    if (next !== undefined && (await hasData(old, change)))
      found.push(
        lossOf({ service: `a replica of ${service}`, old, next }, 'save its data and remove it', [source]),
      )
  }
  return found
}

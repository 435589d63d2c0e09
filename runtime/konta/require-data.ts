// Refuses a release whose services would start without their data, unless the user has confirmed that.

import { appFailedError } from '../lib/git/commit-files.ts'
import { abandonedData, type Loss, type StorageChange, summaryOf } from './abandoned-data.ts'
import { bypassedData } from './bypassed-data.ts'
import { movedData, plannedMoves, replicaData } from './emptied-storage.ts'
import { leaveLine, portableName } from './leave-list.ts'
import { type Move, slotOf, writeStorage } from './storage-record.ts'
import type { StorageRequest } from './storage-request.ts'
import { hasWrittenData } from './stored-data.ts'
import { addedMounts } from './successions.ts'
import { vanishedData } from './vanished-folders.ts'

/** Throws the refusal, or returns the moves to record. */
export async function requireData(request: StorageRequest, change: StorageChange): Promise<readonly Move[]> {
  const { dataDir, app, record, others, allowEmpty, isRestore, isRollback, isDryRun } = request
  const known = allowEmpty && isRestore && !isRollback ? [] : (record.moves ?? [])
  const moves = isRestore && !request.isPinned ? known : await plannedMoves(known, change)
  const { losses = [], doubts = [] } = isRestore ? {} : await bypassedData(request, change)
  const replicas = await replicaData(request, change)
  // A confirmation for the failed release does not cover its rollback.
  const found = allowEmpty && !isRollback ? [] : [...(await movedData(known, change))]
  if (!allowEmpty) found.push(...(await vanishedData(change.before, change.mounts)))
  if (!allowEmpty && !isRollback) {
    found.push(...losses, ...replicas, ...(await abandonedData(change)))
    // An unreadable record may name data for any new mount that has none.
    const text = `a new mount may need data of another application: ${others.failure?.message}`
    for (const next of others.failure === undefined ? [] : addedMounts(request, change.mounts))
      if (!(await hasWrittenData(next, change))) found.push({ text, names: [slotOf(next)] })
  }
  const problem = await refusalOf(request, found)
  if (problem !== undefined) {
    if (!isDryRun) await writeStorage(dataDir, app, { ...record, moves })
    throw appFailedError(problem)
  }
  for (const text of [...doubts, ...replicas.flatMap(one => (isRollback ? one.text : []))]) request.warn(text)
  return moves
}

/** Describes the losses that `x-konta.leave` does not confirm, and prints the line that confirms them all. */
export async function refusalOf(
  request: Pick<StorageRequest, 'dataDir' | 'app' | 'model' | 'leave' | 'isNewest'>,
  losses: readonly Loss[],
): Promise<string | undefined> {
  const { dataDir, app, model, leave, isNewest } = request
  const [needed, open]: [string[], string[]] = [[], []]
  for (const { text, names } of losses) {
    const portable = await Promise.all(names.map(name => portableName(dataDir, app, name)))
    const entry = isNewest ? [...portable, ...names].find(name => leave.includes(name)) : undefined
    needed.push(entry ?? portable[0] ?? '')
    if (entry === undefined) open.push(text)
  }
  if (open.length === 0) return undefined
  if (isNewest && model['x-konta'] && leave.length === 0) open.unshift('x-konta has no entry under `leave`')
  const problem = `${summaryOf(open)}, or run \`konta run ${app} --allow-empty\` to start without it`
  if (!isNewest) return problem
  // The line comes first, because central shows only the start of a long status.
  return `it would leave data behind. If that is intended, set \`${leaveLine(leave, needed)}\` in the Compose file. Cause: ${problem}`
}

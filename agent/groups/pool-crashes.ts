/*
 * A process with several instances stays up while its workers end. Only a worker that announces its failure has
 * certainly crashed: pools also recycle workers by a signal or `_exit`, and those disconnect just as a killed one does.
 *
 * Such a failure starts the bake again, unless the pool already failed about as often before the candidate. As for a
 * lone instance, a further crash takes the failure of a successor. Workers that end together are therefore one crash.
 */
import { sameGeneration } from '../store/group-record.ts'
import { withWorkerFailure } from './bake.ts'
import { type WorkerFailures, withWorkerFailures } from './crash-counts.ts'
import { change, type Draft, type GroupState } from './group-state.ts'
import type { ConnectedInstance } from './process-table.ts'

/** The failures in this time before a candidate are its baseline. */
const BASELINE_MS = 3_600_000
/** A rate is measured over at least this time, so that one recent failure does not excuse any number. */
const RATE_SPAN_MIN_MS = 60_000
/** Failures are new if they exceed the baseline by this factor. */
const BASELINE_FACTOR = 2
/** Maximum number of failure times per process name. The newest are retained. */
const RECENT_MAX = 32

/** A worker has disconnected after the status `failed`, and a sibling is still connected. */
export function countWorkerFailure(draft: Draft, worker: ConnectedInstance): void {
  const { state, now } = draft
  const { process } = worker
  const known = state.crashes.get(process)?.workers
  const failures: WorkerFailures = {
    ...known,
    total: (known?.total ?? 0) + 1,
    recentMs: [...(known?.recentMs ?? []), now.monotonicMs].slice(-RECENT_MAX),
    said: worker.status?.said,
  }
  const isNew = state.bake !== null && exceedsBaseline(draft, process, failures.total)
  const isCrash = isNew && !sharesCountedCrash(state, worker)
  change(draft, {
    crashes: withWorkerFailures(
      state.crashes,
      process,
      isCrash ? { ...failures, countedAtMs: now.monotonicMs } : failures,
    ),
    ...(isNew && { bake: withWorkerFailure(state.bake, process, isCrash, now) }),
  })
}

/** Whether the instance was already running when its pool last crashed on the active candidate. */
export function sharesCountedCrash(
  { crashes, beforeCandidate }: GroupState,
  { process, connectedAtMs }: ConnectedInstance,
): boolean {
  const { countedAtMs = -Infinity } = crashes.get(process)?.workers ?? {}
  return countedAtMs > connectedAtMs && countedAtMs >= (beforeCandidate?.atMs ?? -Infinity)
}

/** A mitigation need not heal, so any earlier failure excuses the later ones. */
function exceedsBaseline({ state, now }: Draft, process: string, total: number): boolean {
  const { beforeCandidate: before, mitigation, record } = state
  const earlier = before?.crashes.get(process)?.workers
  if (before === null || earlier === undefined) return true
  const baseline = earlier.recentMs.filter(atMs => before.atMs - atMs <= BASELINE_MS)
  if (baseline[0] === undefined) return true
  if (sameGeneration(mitigation?.generation ?? null, record.active)) return false
  const spanMs = Math.max(RATE_SPAN_MIN_MS, before.atMs - baseline[0])
  const expected = baseline.length * Math.max(1, (now.monotonicMs - before.atMs) / spanMs)
  return total - earlier.total > BASELINE_FACTOR * expected
}

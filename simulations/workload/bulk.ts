import type { SeededRandom } from '../../runtime/lib/ports/seeded-random.ts'
import type { Topology } from '../cluster/topology.ts'
import type { AdminContext } from './edge-operations.ts'
import type { OperationOf } from './admin-operation.ts'

/** Grows a path until its group's bundle must be sent in chunks. */
export interface BulkDetail {
  readonly kind: 'bulk'
  readonly path: string
  readonly sizeBytes: number
}

export type Bulk = { readonly id: string; readonly atMs: number } & {
  readonly retryMode: 'retries'
} & BulkDetail

/** Bulk runs are expensive, so only one run in this many has one. */
const BULK_ONE_IN = 16
/** Start early, so that changes arrive while the bundle is being read. */
const WITHIN_MS = 5_000
/** Larger than one `snapshot` response, but small enough not to dominate the run. */
const BYTES_MIN = 1_050_000
const BYTES_SPREAD = 500_000

export function drawBulk(random: SeededRandom, { groups }: Topology): readonly Bulk[] {
  if (random.integer(BULK_ONE_IN) > 0) return []
  const group = groups[random.integer(groups.length)]
  const path = group?.sets.at(-1)
  if (path === undefined) return []
  const sizeBytes = BYTES_MIN + random.integer(BYTES_SPREAD)
  const at = { id: 'b1', atMs: random.integer(WITHIN_MS), retryMode: 'retries' as const }
  return [{ ...at, kind: 'bulk', path, sizeBytes }]
}

export async function writeLargeValue(
  { sendWithRetry }: AdminContext,
  operation: OperationOf<'bulk'>,
): Promise<void> {
  const set = { ballast: 'x'.repeat(operation.sizeBytes) }
  await sendWithRetry(operation, (control, caller) =>
    control.changeEntries({ path: operation.path, set, remove: [] }, caller),
  )
}

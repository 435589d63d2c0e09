import type { CborValue } from '../../../../actors/vocabulary/canonical/cbor-value.ts'
import { KonorError } from '../../../../actors/vocabulary/errors/konor-error.ts'
import type { AuditFilter } from '../../../core/contract/reads.ts'
import type { AuditView, HistoryRequest, Page } from '../../../core/contract/views.ts'
import type { Leader } from '../../../core/leader/leader.ts'
import type { Journal } from '../../../journal/journal.ts'
import type { Output } from '../../../core/kernel/input.ts'
import { AUDIT_OUTPUT } from './folded-feed.ts'
import { isoTime } from '../../../lib/ports/iso-time.ts'
import { outputIdText } from './record-index.ts'
import { type FoundOutput, scanOutputs } from './scan-outputs.ts'

/**
 * Implements `Control.audit`. Returns audit entries, newest first. The wall clock can move backwards, so an older
 * record never ends the scan.
 */
export async function readAudit(
  sources: { readonly leader: Pick<Leader, 'position'>; readonly journal: Pick<Journal, 'read'> },
  page: HistoryRequest,
  filter: AuditFilter,
): Promise<Page<AuditView>> {
  const span = { fromMs: timeIn(filter.from, 'from') ?? 0, toMs: timeIn(filter.to, 'to') ?? Infinity }
  const { items, next } = await scanOutputs(sources, page, {
    record: ({ wallMs }) => wallMs >= span.fromMs && wallMs <= span.toMs,
    output: (output, seq) => matches(output, seq, filter),
  })
  return { items: items.map(auditView), next }
}

function matches(
  { type, data }: Output,
  seq: number,
  { actor, action, resource, keep }: AuditFilter,
): boolean {
  return (
    type === AUDIT_OUTPUT &&
    (actor === undefined || data['actor'] === actor) &&
    (action === undefined || data['action'] === action) &&
    (resource === undefined || String(data['resource']).startsWith(resource)) &&
    keep?.(data, seq) !== false
  )
}

export function auditView({ id, epoch, wallMs, output }: FoundOutput): AuditView {
  const { actor, action, resource, outcome, code, trace, ip, message, detail } = output.data
  return {
    id: outputIdText(id),
    epoch,
    at: isoTime(wallMs),
    actor: String(actor),
    action: String(action),
    resource: String(resource),
    outcome: outcome === 'refused' ? 'refused' : 'accepted',
    ...(code === undefined ? {} : { code: String(code) }),
    detail: detail as Readonly<Record<string, CborValue>>,
    ...(trace === undefined ? {} : { traceId: String(trace) }),
    ...(ip === undefined ? {} : { ip: String(ip) }),
    ...(message === undefined ? {} : { message: String(message) }),
  }
}

function timeIn(text: string | undefined, name: string): number | undefined {
  if (text === undefined) return undefined
  const wallMs = Date.parse(text)
  if (!Number.isNaN(wallMs)) return wallMs
  const problem = `\`${name}\` is not a valid time: ${JSON.stringify(text.slice(0, 64))}. Use ISO 8601, such as 2025-01-31T12:00:00Z`
  throw new KonorError('KONOR_ENGINE_INVALID', problem)
}

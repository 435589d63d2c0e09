import type { CborValue } from '../../../../actors/domain/canonical/cbor-value.ts'
import { KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import type { AuditFilter } from '../../../core/contract/reads.ts'
import type { AuditView, HistoryRequest, Page } from '../../../core/contract/views.ts'
import type { Leader } from '../../../core/leader/leader.ts'
import type { Journal } from '../../../journal/journal.ts'
import type { Output } from '../../../core/kernel/input.ts'
import { AUDIT_OUTPUT } from './folded-feed.ts'
import { isoTime } from '../../../lib/text/iso-time.ts'
import { outputIdText } from './record-index.ts'
import { type FoundOutput, scanOutputs } from './scan-outputs.ts'
import { configSetAddress } from '../../../../actors/domain/address.ts'
import { groupAddress, jobAddress, requestAddress } from '../../../../actors/domain/addresses.ts'
import { contextAt } from '../../../core/kernel/actor-record.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { groupsUsing } from './job-diff.ts'
import { groupsOfJob } from './job-view.ts'

/**
 * Implements `Control.audit`. Returns audit entries, newest first. The wall clock can move backwards, so an older
 * record never ends the scan.
 */
export async function readAudit(
  sources: { readonly leader: Pick<Leader, 'position' | 'view'>; readonly journal: Pick<Journal, 'read'> },
  page: HistoryRequest,
  filter: AuditFilter,
): Promise<Page<AuditView>> {
  const span = { fromMs: timeIn(filter.from, 'from') ?? 0, toMs: timeIn(filter.to, 'to') ?? Infinity }
  const { items, next } = await scanOutputs(sources, page, {
    record: ({ wallMs }) => wallMs >= span.fromMs && wallMs <= span.toMs,
    output: (output, seq) => matches(sources.leader.view, output, seq, filter),
  })
  const withRequest = (entry: AuditView): AuditView => {
    const request = requestAt(sources.leader.view, entry.resource, filter)
    return request === undefined ? entry : { ...entry, request }
  }
  return { items: items.map(auditView).map(withRequest), next }
}

/** The entry of a request's step names only the request. Returns what it changes, if the caller may see it. */
function requestAt(
  view: StateView,
  resource: string,
  { sees = () => true }: AuditFilter,
): AuditView['request'] {
  if (!resource.startsWith('proposal/')) return undefined
  const address = requestAddress(nameIn(resource))
  const request = contextAt(view, address)
  return request && sees(address) ? { title: request.title, resources: Object.keys(request.base) } : undefined
}

/** A filter with a kind, such as `configset/shop`, selects no step of a request. */
function requestedIn(view: StateView, address: string, filter: AuditFilter): readonly string[] {
  return /^[a-z]+\//.test(filter.resource ?? '') ? [] : (requestAt(view, address, filter)?.resources ?? [])
}

function matches(view: StateView, { type, data }: Output, seq: number, filter: AuditFilter): boolean {
  const { actor, action, resource, keep, sees = () => true } = filter
  const detail = data['detail'] as JobDetail
  return (
    type === AUDIT_OUTPUT &&
    (actor === undefined || data['actor'] === actor || nameIn(String(data['actor'])) === actor) &&
    (action === undefined || data['action'] === action) &&
    (resource === undefined ||
      String(data['resource']).startsWith(resource) ||
      [String(data['resource']), ...changedSets(detail, resource)].some(one => isNamed(one, resource)) ||
      requestedIn(view, String(data['resource']), filter).some(one => isNamed(one, resource)) ||
      reachedGroups(view, detail).some(one => isNamed(one, resource) && sees(one))) &&
    keep?.(data, seq) !== false
  )
}

/** Returns an address without its kind. */
function nameIn(address: string): string {
  return address.slice(address.indexOf('/') + 1)
}

/** Whether the text is the address, its name, its path or a path above that. */
function isNamed(address: string, text: string): boolean {
  const name = nameIn(address)
  if (text === address || text === name) return true
  return text.startsWith('/') && `/${name}/`.startsWith(text.replace(/\/?$/, '/'))
}

/** A path finds every ConfigSet of an apply. An address finds only the entry's own resource. */
function changedSets({ job, sets = [] }: JobDetail, text: string): readonly string[] {
  return job === undefined || !text.startsWith('/') ? [] : sets.map(({ path }) => configSetAddress(path))
}

interface JobDetail {
  readonly job?: string
  readonly sets?: readonly { readonly path: string }[]
  readonly groups?: readonly string[]
}

/**
 * Returns the groups that an entry's job changed or rolled out to.
 * For a refused or expired job, the groups are those that use its ConfigSets.
 */
function reachedGroups(view: StateView, detail: JobDetail): readonly string[] {
  if (detail.job === undefined) return []
  const { sets = [], groups = [] } = detail
  const job = contextAt(view, jobAddress(detail.job))
  const reached = job === undefined ? sets.flatMap(({ path }) => groupsUsing(view, path)) : groupsOfJob(job)
  return [...groups, ...reached].map(groupAddress)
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

import { groupAddress, policyAddress } from '../../../actors/domain/addresses.ts'
import type { CborValue } from '../../../actors/domain/canonical/cbor-value.ts'
import type { AuditFilter, JournalReads } from '../../core/contract/reads.ts'
import type { AuditView, HistoryRequest, Page } from '../../core/contract/views.ts'
import type { Reader } from '../../core/governance/vocabulary.ts'
import { seqIn } from './cursor.ts'

type Entry = Pick<AuditView, 'actor' | 'resource' | 'detail'>

/**
 * Filters the audit log for a caller. An entry is visible to its actor and to readers of everything that it changed.
 * Other callers who are exempt from strict access get entries about cluster-wide resources without the IP address
 * and message.
 */
export async function guardedAudit(
  control: Pick<JournalReads, 'audit'>,
  reader: Reader,
  page: HistoryRequest,
  filter: AuditFilter,
): Promise<Page<AuditView>> {
  const keep = (data: CborValue, seq: number): boolean => {
    const then = reader.seesAll ? reader : reader.asOf(seq)
    return (
      filter.keep?.(data, seq) !== false &&
      !then.mentionsHidden(data) &&
      accessTo(then, data as unknown as Entry) !== 'none'
    )
  }
  const { items, next } = await control.audit(page, { ...filter, keep, sees: reader.mayList })
  const redact = (entry: AuditView): AuditView => {
    const { ip: _ip, message: _message, ...anonymous } = entry
    return accessTo(reader.asOf(seqIn(entry.id)), entry) === 'full' ? entry : anonymous
  }
  return { items: items.map(redact), next }
}

function accessTo(reader: Reader, { actor, resource, detail }: Entry): 'full' | 'partial' | 'none' {
  if (reader.seesAll || reader.isSelf(actor)) return 'full'
  const { groups = [], policies = [] } = detail as Readonly<Record<string, readonly string[] | undefined>>
  const subjects = [resource, ...groups.map(groupAddress), ...policies.map(policyAddress)]
  const scoped = subjects.filter(address => !reader.isClusterWide(address))
  if (!scoped.every(address => reader.mayReadText(address))) return 'none'
  if (reader.isStrict && scoped.length < subjects.length) return 'none'
  return scoped.length > 0 ? 'full' : 'partial'
}

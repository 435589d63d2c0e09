import type { AuditView, Page } from '../../control/views.ts'
import type { Client } from '../client/client.ts'
import { auditColumns } from '../output/columns.ts'
import { listOf, type Printable } from '../output/print.ts'
import { type Thing, thing } from './thing.ts'

/** Entries that are listed at once; older ones are asked for by time. */
export const AUDIT_LISTED_MAX = 100

const shape = {
  singular: 'audit',
  plural: 'audit',
  columns: auditColumns,
  nameOf: (entry: AuditView) => entry.id,
}

/** Who did what: the newest entries, which filters narrow. */
export const audit: Thing = {
  ...thing(shape, ['get']),
  list: (client, _isWide, filter = {}) => newestEntries(client, filter),
}

/** An old journal is read in stretches, so a page may be empty and still have a next one. */
async function newestEntries(
  client: Client,
  filter: Readonly<Record<string, string | undefined>>,
): Promise<Printable> {
  const found: AuditView[] = []
  let cursor: string | undefined
  do {
    const limit = AUDIT_LISTED_MAX - found.length
    const page = await client.get<Page<AuditView>>('/api/v1/audit', { ...filter, limit, cursor })
    found.push(...page.items)
    cursor = page.next ?? undefined
  } while (cursor !== undefined && found.length < AUDIT_LISTED_MAX)
  return listOf(found, auditColumns, ({ id }) => `audit/${id}`)
}

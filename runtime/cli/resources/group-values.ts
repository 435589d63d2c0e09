import type { Client } from '../client/client.ts'
import type { Column } from '../../core/kinds/column.ts'
import { type EntryRow, entryColumns, redactedEntries } from '../output/columns.ts'
import { type Printable, renderTable } from '../output/print.ts'
import type { EffectiveView } from '../../core/contract/diff-views.ts'
import { usageError } from '../arguments.ts'

interface ValueRow extends EntryRow {
  readonly from: string | undefined
}

const columns: readonly Column<ValueRow>[] = [...entryColumns, { title: 'FROM', cell: ({ from }) => from }]

/** Returns the committed values of a group, or of one of its nodes, each with the path that it comes from. */
export async function groupValues(
  client: Client,
  group: string | undefined,
  node: string | undefined,
): Promise<Printable> {
  if (group === undefined) throw usageError('expected a group: konor get values GROUP')
  const route = `/api/v1/groups/${encodeURIComponent(group.replace(/^group\//, ''))}/effective`
  const { entries, from } = await client.get<EffectiveView>(route, { node })
  const rows = Object.keys(entries)
    .sort()
    .map(key => ({ key, value: entries[key], from: from[key] }))
  return {
    data: rows,
    names: rows.map(({ key }) => key),
    text: (isWide, isRedacted) => renderTable(isRedacted ? redactedEntries(rows) : rows, columns, isWide),
  }
}

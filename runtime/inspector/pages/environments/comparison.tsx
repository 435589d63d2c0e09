import { useState } from 'preact/hooks'
import type { ComparedKey, ComparisonView } from '../../../core/contract/promotion-views.ts'
import type { GroupView } from '../../../core/contract/views.ts'
import { useResource } from '../../data/resource.ts'
import { keyHref } from '../../parts/format-text.ts'
import { Loaded, Panel, Warnings } from '../../parts/panel.tsx'
import { flagSummary } from '../../../core/contract/flag-status.ts'
import { Value } from '../../parts/redacted.tsx'
import { type Column, LongTable } from '../../parts/table.tsx'
import { Promotion } from './promotion.tsx'

const VALUE_LENGTH_MAX = 80

/** Shows the committed values of groups, with one row per key and one column per group. */
export function Comparison({ groups }: { readonly groups: readonly GroupView[] }) {
  const sides = groups.map(({ name }) => `group/${name}`).join()
  const comparison = useResource<ComparisonView>(`/comparison?sides=${encodeURIComponent(sides)}`)
  const [selected, select] = useState<ReadonlySet<string>>(new Set())
  const toggle = (key: string): void =>
    select(before => new Set(before.has(key) ? [...before].filter(one => one !== key) : [...before, key]))
  const columns: readonly Column<ComparedKey>[] = [
    {
      title: 'Key',
      cell: ({ key }) => (
        <label class="compared-key">
          <input type="checkbox" checked={selected.has(key)} onChange={() => toggle(key)} />{' '}
          <code>{key}</code>
        </label>
      ),
    },
    ...groups.map(({ name }, at) => ({
      title: name,
      cell: (row: ComparedKey) => <Cell row={row} at={at} previous={groups[at - 1]?.name} />,
    })),
  ]
  return (
    <Loaded of={comparison}>
      {({ items, warnings = [] }) => (
        <>
          <Warnings of={warnings} />
          <Promotion {...{ groups, rows: items, selected, select }} />
          <Panel
            title="Committed values"
            aside={<span class="quiet">≠ marks a value that differs from the previous group</span>}
          >
            <LongTable
              caption="Values by key and group"
              empty="These groups have no values."
              {...{ columns, rows: items, keyOf, statesOf, searchTextOf: keyOf, isAll: true }}
            />
          </Panel>
        </>
      )}
    </Loaded>
  )
}

function keyOf({ key }: ComparedKey): string {
  return key
}

function statesOf({ differs }: ComparedKey): readonly string[] {
  return [differs ? 'different' : 'equal']
}

interface CellProps {
  readonly row: ComparedKey
  readonly at: number
  /** The group in the previous column. */
  readonly previous: string | undefined
}

function Cell({ row: { key, values }, at, previous }: CellProps) {
  const [cell, before] = [values[at], values[at - 1]]
  const differs = previous !== undefined && cell?.match !== before?.match
  const isRetyped = differs && cell && before && typeof cell.value !== typeof before.value
  return (
    <div class={differs ? 'compared differs' : 'compared'}>
      {differs && (
        <>
          <b aria-hidden="true">≠ </b>
          <span class="unseen">differs from {previous}: </span>
        </>
      )}
      {cell ? (
        <Value name={key} value={flagSummary(cell.value) ?? cell.value} lengthMax={VALUE_LENGTH_MAX} />
      ) : (
        <i>not set</i>
      )}
      {isRetyped && typeof cell.value !== 'object' && ` (${typeof cell.value})`}
      {cell && (
        <small>
          {cell.from.startsWith('/') ? <a href={keyHref(cell.from, key)}>{cell.from}</a> : cell.from}
        </small>
      )}
    </div>
  )
}

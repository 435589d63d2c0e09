import type { QuotaView } from '../../../core/contract/platform-views.ts'
import { useAll } from '../../app/list.ts'
import { withQuery } from '../../app/route.ts'
import { Panel } from '../../parts/panel.tsx'
import { Status } from '../../parts/status.tsx'
import { type Column, LongTable } from '../../parts/table.tsx'

type Limit = QuotaView['limits'][number] & Pick<QuotaView, 'path'>

const ALL = 'deployments'

function useLimits(): { readonly limits: readonly Limit[]; readonly isAll: boolean } {
  const { items = [], next } = useAll<QuotaView>('/quotas').data ?? {}
  return {
    limits: items.flatMap(({ path, limits }) => limits.map(limit => ({ path, ...limit }))),
    isAll: next === null,
  }
}

function Used({ of: { path, of, used, max } }: { readonly of: Limit }) {
  const list = { path: '/deployments', query: new URLSearchParams() }
  return (
    <span>
      <a href={withQuery(list, { below: path, uses: of === ALL ? null : of })}>
        {used.toLocaleString()} of {max.toLocaleString()}
      </a>{' '}
      {used >= max && <Status is="full" tone="warn" />}
    </span>
  )
}

const columns: readonly Column<Limit>[] = [
  { title: 'Namespace', cell: ({ path }) => path },
  { title: 'Offer', cell: ({ of }) => (of === ALL ? 'all offers' : of) },
  { title: 'Used', cell: limit => <Used of={limit} /> },
]

/** Lists all quotas that the user may read, for the catalog page. */
export function Quotas() {
  const { limits, isAll } = useLimits()
  if (limits.length === 0) return null
  return (
    <Panel title="Quotas">
      <LongTable
        caption="Quotas"
        prefix="quota-"
        empty=""
        rows={limits}
        keyOf={searchTextOf}
        {...{ isAll, columns, searchTextOf }}
      />
    </Panel>
  )
}

function searchTextOf({ path, of }: Limit): string {
  return `${path} ${of}`
}

/** Lists the quotas that a new deployment would count against. Central enforces them. */
export function QuotasAt({ path, uses }: { readonly path: string; readonly uses: string }) {
  const limits = useLimits().limits.filter(
    limit => `${path}/`.startsWith(`${limit.path}/`) && [ALL, uses].includes(limit.of),
  )
  if (limits.length === 0) return null
  return (
    <ul class="plain" aria-label="Quotas">
      {limits.map(limit => (
        <li key={searchTextOf(limit)} class="reason">
          Quota for {limit.of} in {limit.path}: <Used of={limit} />
        </li>
      ))}
    </ul>
  )
}

import { useState } from 'preact/hooks'
import { isPath } from '../../../../actors/domain/names.ts'
import { useAll } from '../../app/list.ts'
import { navigate, useRoute, withQuery } from '../../app/route.ts'
import { keyHref } from '../../parts/format-text.ts'
import { FilterInput, Options, Select } from '../../parts/inputs.tsx'
import type { GroupView, HistoryView, JobView } from '../../../core/contract/views.ts'

const PERIODS: ReadonlyMap<string, string> = new Map([
  ['', 'any time'],
  ['1h', 'the last hour'],
  ['24h', 'the last 24 hours'],
  ['7d', 'the last 7 days'],
])

/** Returns the URL's filters as a query for `/jobs`. Empty if there are none. */
export function useJobQuery(): string {
  const given = [...useRoute().query].filter(
    ([name, value]) => ['group', 'path', 'since', 'cursor'].includes(name) && value !== '',
  )
  return new URLSearchParams(given).toString()
}

/** Maximum groups that the note links to. */
const SIMILAR_MAX = 12

/**
 * Treats a group filter that names no group as part of a name, so `ledger` finds the jobs of `ledger-prod`.
 * @param isUnmatched whether the exact name has no jobs. A deleted group can still have some.
 */
export function useSimilarGroups(isUnmatched: boolean) {
  const route = useRoute()
  const query = new URLSearchParams(useJobQuery())
  const typed = query.get('group') ?? ''
  const groups = useAll<GroupView>(isUnmatched && typed !== '' ? '/groups' : undefined).data?.items
  const isSimilar = (name: string): boolean => name.includes(typed.toLowerCase())
  const names = groups?.map(({ name }) => name).filter(isSimilar) ?? []
  const isPartial = groups !== undefined && !names.includes(typed)
  for (const name of ['group', 'cursor']) query.delete(name)
  const all = useAll<JobView>(isPartial ? ['/jobs', query.toString()].filter(Boolean).join('?') : undefined)
  if (!isPartial) return undefined
  const items = all.data?.items.filter(job => job.groups.some(({ group }) => isSimilar(group))) ?? []
  const note = (
    <p class="note">
      No group is named “{typed}”.{names.length > 0 && ' These are the jobs of '}
      {names.slice(0, SIMILAR_MAX).map((name, at) => [
        at > 0 && ', ',
        <a key={name} href={withQuery(route, { group: name })}>
          {name}
        </a>,
      ])}
      {names.length > SIMILAR_MAX && ` and ${names.length - SIMILAR_MAX} more`}
    </p>
  )
  return { note, jobs: { ...all, data: all.data && { ...all.data, items } } }
}

/**
 * Treats a path filter without jobs as a key's path, so `/shop/host` finds the jobs that changed `host` in `/shop`.
 * @param isUnmatched whether the filter has no jobs, or is not a ConfigSet's path
 */
export function useJobsOfKey(isUnmatched: boolean) {
  const query = new URLSearchParams(useJobQuery())
  const [, path = '', key = ''] = /^(.+)\/([^/]+)$/.exec(query.get('path') ?? '') ?? []
  const history = isUnmatched && isPath(path) ? `/history${path}?key=${encodeURIComponent(key)}` : undefined
  const ids = new Set(useAll<HistoryView>(history).data?.items.map(({ job }) => job))
  query.set('path', path)
  query.delete('cursor')
  const all = useAll<JobView>(ids.size > 0 ? `/jobs?${query}` : undefined)
  if (ids.size === 0) return undefined
  const items = all.data?.items.filter(({ id }) => ids.has(id)) ?? []
  const note = (
    <p class="note">
      These jobs changed the key <a href={keyHref(path, key)}>{key}</a> of {path}.
    </p>
  )
  return { note, jobs: { ...all, data: all.data && { ...all.data, items } } }
}

export function JobFilters() {
  const route = useRoute()
  const field = (name: string) => ({
    value: route.query.get(name) ?? '',
    choose: (value: string) =>
      navigate(withQuery(route, { [name]: value, cursor: null, page: null }), { replace: true }),
  })
  const since = field('since')
  return (
    <p class="fields">
      <NameField label="Group" list="/groups" {...field('group')} />
      <NameField label="Path" list="/config/" {...field('path')} />
      <Select
        label="Time"
        choices={[...PERIODS, ...(PERIODS.has(since.value) ? [] : [since.value])]}
        {...since}
      />
    </p>
  )
}

interface NameFieldProps {
  readonly label: string
  /** The route of the suggestions. They load once, when the field gets the focus. */
  readonly list: string
  readonly value: string
  readonly choose: (value: string) => void
}

function NameField({ label, list, value, choose }: NameFieldProps) {
  const [isUsed, setUsed] = useState(false)
  const { data } = useAll<{ readonly name?: string; readonly path?: string }>(isUsed ? list : undefined, {
    hasOwnPointInTime: true,
  })
  return (
    <>
      <FilterInput {...{ label, value, choose }} list={`names-${label}`} onFocus={() => setUsed(true)} />
      <datalist id={`names-${label}`}>
        <Options of={data?.items.map(({ name, path }) => name ?? path ?? '') ?? []} />
      </datalist>
    </>
  )
}

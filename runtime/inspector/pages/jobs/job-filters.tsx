import { useState } from 'preact/hooks'
import { useAll } from '../../app/list.ts'
import { navigate, useRoute, withQuery } from '../../app/route.ts'
import { Options, Select } from '../../parts/inputs.tsx'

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
  const [typed, setTyped] = useState<string>()
  const { data } = useAll<{ readonly name?: string; readonly path?: string }>(isUsed ? list : undefined, {
    hasOwnPointInTime: true,
  })
  return (
    <label>
      {label}{' '}
      <input
        type="search"
        aria-label={label}
        list={`names-${label}`}
        value={typed ?? value}
        onFocus={() => setUsed(true)}
        onInput={({ currentTarget }) => setTyped(currentTarget.value)}
        onChange={({ currentTarget }) => {
          choose(currentTarget.value.trim())
          setTyped(undefined)
        }}
      />
      <datalist id={`names-${label}`}>
        <Options of={data?.items.map(({ name, path }) => name ?? path ?? '') ?? []} />
      </datalist>
    </label>
  )
}

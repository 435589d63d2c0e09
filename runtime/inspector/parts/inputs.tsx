import { useState } from 'preact/hooks'
import { navigate, useRoute, withQuery } from '../app/route.ts'

/** A value that is its own text, or a value with its text. */
export type Choice = string | readonly [value: string | number, text: string]

export function Options({ of }: { readonly of: readonly Choice[] }) {
  return of.map(choice => {
    const [value, text] = typeof choice === 'string' ? [choice, choice] : choice
    return (
      <option key={value} value={value}>
        {text}
      </option>
    )
  })
}

interface SelectProps {
  readonly label: string
  readonly class?: string
  readonly value: string | number
  readonly choices: readonly Choice[]
}

export function Select({
  label,
  value,
  choices,
  choose,
  ...look
}: SelectProps & { readonly choose: (value: string) => void }) {
  return (
    <label {...look}>
      {label}{' '}
      <select aria-label={label} value={value} onChange={event => choose(event.currentTarget.value)}>
        <Options of={choices} />
      </select>
    </label>
  )
}

/** Stores the chosen value in the query parameter `name`. */
export function QuerySelect({ name, ...select }: SelectProps & { readonly name: string }) {
  const route = useRoute()
  return (
    <Select {...select} choose={value => navigate(withQuery(route, { [name]: value }), { replace: true })} />
  )
}

interface FilterInputProps {
  readonly label: string
  readonly value: string
  readonly choose: (value: string) => void
  readonly placeholder?: string
  /** The ID of a list of suggestions. */
  readonly list?: string
  readonly onFocus?: () => void
}

/** A filter that applies on Enter or blur. It holds the text until then, because each render resets it to `value`. */
export function FilterInput({ label, value, choose, ...rest }: FilterInputProps) {
  const [typed, setTyped] = useState<string>()
  return (
    <label>
      {label}{' '}
      <input
        {...rest}
        type="search"
        aria-label={label}
        value={typed ?? value}
        onInput={({ currentTarget }) => setTyped(currentTarget.value)}
        onChange={({ currentTarget }) => {
          choose(currentTarget.value.trim())
          setTyped(undefined)
        }}
      />
    </label>
  )
}

interface KeywordFilterProps {
  readonly of: string
  readonly text: string
  readonly setText: (text: string) => void
}

export function KeywordFilter({ of, text, setText }: KeywordFilterProps) {
  return (
    <label>
      Filter{' '}
      <input
        type="search"
        aria-label={`Filter: ${of}`}
        value={text}
        placeholder="keywords"
        onInput={event => setText(event.currentTarget.value)}
      />
    </label>
  )
}

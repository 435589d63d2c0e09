import { useLayoutEffect, useRef, useState } from 'preact/hooks'
import { type TypedText, typedTextOf, VALUE_TYPES, type ValueType, parseTypedText } from './typed-value.ts'
import { Options } from '../../parts/inputs.tsx'
import { valueText } from '../../parts/format-text.ts'
import type { ValueChoice } from './entry-hints.ts'
import { WhitespaceNotice } from './whitespace.tsx'
import { syntaxOf } from './editor/syntax.ts'
import { TextInput } from './editor/text-input.tsx'

interface ValueFieldProps {
  readonly name: string
  readonly text: TypedText
  readonly isSecret: boolean
  /** The values that the schema allows. */
  readonly choices: readonly ValueChoice[] | undefined
  readonly edit: (text: TypedText) => void
  readonly submit: () => void
}

/** The input for a value. A secret is masked until the user shows it. */
export function ValueField({ name, text, isSecret, choices, edit, submit }: ValueFieldProps) {
  // A pasted line break opens the code editor. Trimming it returns to a one-line field.
  const [trims, setTrims] = useState(0)
  const [isShown, setShown] = useState(false)
  const isMasked = isSecret && !isShown
  const read = parseTypedText(text)
  const isWrong = 'problem' in read
  if (choices !== undefined && !isSecret)
    return <ChoiceSelect label={`Value of ${name}`} {...{ text, choices, edit }} takesFocus />
  const trim = (inner: string): void => {
    edit({ ...text, text: inner })
    setTrims(trims + 1)
  }
  return (
    <div>
      <TypeSelect of={name} text={text} choose={type => edit({ ...text, type })} />{' '}
      {isSecret && (
        <button
          type="button"
          aria-label={`${isShown ? 'Hide' : 'Show'} the new value of ${name}`}
          onClick={() => setShown(!isShown)}
        >
          {isShown ? 'Hide' : 'Show'}
        </button>
      )}
      <TextInput
        key={trims}
        submit={submit}
        label={`Value of ${name}`}
        text={text.text}
        syntax={text.type === 'JSON' ? 'JSON' : syntaxOf(name)}
        isMasked={isMasked}
        isInvalid={isWrong}
        edit={next => edit({ ...text, text: next })}
      />
      <WhitespaceNotice {...{ name, text, trim }} />
      {/* JSON parser errors quote the text. */}
      {isWrong && (
        <span class="wrong">{isMasked && text.type !== 'auto' ? `expected ${text.type}` : read.problem}</span>
      )}
    </div>
  )
}

interface ChoiceSelectProps {
  readonly label: string
  readonly text: TypedText
  readonly choices: readonly ValueChoice[]
  readonly takesFocus?: boolean
  readonly edit: (text: TypedText) => void
}

/** Selects one of a schema's values, with its type. A current value that is not among them stays visible. */
export function ChoiceSelect({ label, text, choices, takesFocus = false, edit }: ChoiceSelectProps) {
  const select = useRef<HTMLSelectElement>(null)
  useLayoutEffect(() => (takesFocus ? select.current?.focus() : undefined), [])
  const read = parseTypedText(text)
  const chosen = choices.findIndex(
    ({ value }) => 'value' in read && JSON.stringify(value) === JSON.stringify(read.value),
  )
  const options = choices.map(({ value, description }, at) => {
    const suffix = typeof description === 'string' ? ` (${description})` : ''
    return [at, `${valueText(value)}${suffix}`] as const
  })
  const other = text.text === '' ? 'choose a value' : `${valueText(text.text)} (not allowed)`
  return (
    <select
      ref={select}
      class="value-choice"
      aria-label={label}
      value={chosen}
      onChange={({ currentTarget }) => edit(typedTextOf(choices[Number(currentTarget.value)]?.value))}
    >
      {chosen < 0 && (
        <option value={-1} disabled>
          {other}
        </option>
      )}
      <Options of={options} />
    </select>
  )
}

interface TypeSelectProps {
  readonly of: string
  readonly text: TypedText
  readonly choose: (type: ValueType) => void
}

/** Selects a value's type. The choice `auto` names the type that it infers. */
export function TypeSelect({ of, text, choose }: TypeSelectProps) {
  const read = parseTypedText({ ...text, type: 'auto' })
  const inferred = 'value' in read ? typedTextOf(read.value).type : 'JSON'
  return (
    <select
      aria-label={`Type of ${of}`}
      value={text.type}
      onChange={event => choose(event.currentTarget.value as ValueType)}
    >
      <Options of={VALUE_TYPES.map(type => [type, type === 'auto' ? `${inferred} (auto)` : type])} />
    </select>
  )
}

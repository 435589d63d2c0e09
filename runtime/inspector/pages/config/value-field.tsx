import { useLayoutEffect, useRef, useState } from 'preact/hooks'
import { type TypedText, typedTextOf, VALUE_TYPES, type ValueType, parseTypedText } from './typed-value.ts'
import { Options } from '../../parts/inputs.tsx'

/** Longer text scrolls. */
const ROWS_MAX = 20

interface ValueFieldProps {
  readonly name: string
  readonly text: TypedText
  readonly isSecret: boolean
  readonly edit: (text: TypedText) => void
}

/**
 * The input for a value. A secret is masked until the user shows it. This is a textarea, because secrets such as keys
 * have several lines, which a password field does not accept. Autocomplete is off so that the browser does not restore
 * the text, and spell checking is off because some browsers do it remotely.
 */
export function ValueField({ name, text, isSecret, edit }: ValueFieldProps) {
  const [isShown, setShown] = useState(false)
  const isMasked = isSecret && !isShown
  const field = useRef<HTMLTextAreaElement>(null)
  // The button that opened this field is gone, so restore the keyboard focus.
  useLayoutEffect(() => field.current?.focus(), [])
  const read = parseTypedText(text)
  const isWrong = 'problem' in read
  return (
    <span>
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
      <textarea
        ref={field}
        aria-label={`Value of ${name}`}
        aria-invalid={isWrong}
        class={isMasked ? 'covered' : undefined}
        autocomplete="off"
        spellcheck={!isSecret}
        rows={Math.min(ROWS_MAX, Math.max(text.type === 'JSON' ? 6 : 1, text.text.split('\n').length))}
        value={text.text}
        onInput={event => edit({ ...text, text: event.currentTarget.value })}
      />
      {/* JSON parser errors quote the text. */}
      {isWrong && (
        <span class="wrong">{isMasked && text.type !== 'auto' ? `expected ${text.type}` : read.problem}</span>
      )}
    </span>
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

import { useEffect, useRef, useState } from 'preact/hooks'
import { type TypedText, VALUE_TYPES, type ValueType, valueOf } from './typed-value.ts'

/** A longer text is scrolled. */
const ROWS_MAX = 20

interface ValueFieldProps {
  readonly name: string
  readonly text: TypedText
  readonly isSecret: boolean
  readonly edit: (text: TypedText) => void
}

/**
 * Where a value is typed. A secret is covered until somebody wants to see it. It may have many lines, as keys do, which
 * no password field takes; and a browser neither keeps it for going back, nor checks its spelling, which some do elsewhere.
 */
export function ValueField({ name, text, isSecret, edit }: ValueFieldProps) {
  const [isShown, setShown] = useState(false)
  const isCovered = isSecret && !isShown
  const field = useRef<HTMLTextAreaElement>(null)
  // The button that opened it is gone, and with it the place of somebody who uses the keyboard.
  useEffect(() => field.current?.focus(), [])
  const read = valueOf(text)
  const isWrong = 'wrong' in read
  return (
    <span>
      <select
        aria-label={`Type of ${name}`}
        value={text.type}
        onChange={event => edit({ ...text, type: event.currentTarget.value as ValueType })}
      >
        {VALUE_TYPES.map(type => (
          <option key={type}>{type}</option>
        ))}
      </select>{' '}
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
        class={isCovered ? 'covered' : undefined}
        autocomplete="off"
        spellcheck={!isSecret}
        rows={Math.min(ROWS_MAX, Math.max(text.type === 'JSON' ? 6 : 1, text.text.split('\n').length))}
        value={text.text}
        onInput={event => edit({ ...text, text: event.currentTarget.value })}
      />
      {/* What the parser of JSON says has a part of the text in it. */}
      {isWrong && <span class="wrong">{isCovered ? `expected ${text.type}` : read.wrong}</span>}
    </span>
  )
}

import { useState } from 'preact/hooks'
import { type TypedText, typedTextOf, VALUE_TYPES, type ValueType, parseTypedText } from './typed-value.ts'
import { Options } from '../../parts/inputs.tsx'
import { syntaxOf } from './editor/syntax.ts'
import { TextInput } from './editor/text-input.tsx'

interface ValueFieldProps {
  readonly name: string
  readonly text: TypedText
  readonly isSecret: boolean
  readonly edit: (text: TypedText) => void
}

/** The input for a value. A secret is masked until the user shows it. */
export function ValueField({ name, text, isSecret, edit }: ValueFieldProps) {
  const [isShown, setShown] = useState(false)
  const isMasked = isSecret && !isShown
  const read = parseTypedText(text)
  const isWrong = 'problem' in read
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
        label={`Value of ${name}`}
        text={text.text}
        syntax={text.type === 'JSON' ? 'JSON' : syntaxOf(name)}
        isMasked={isMasked}
        isInvalid={isWrong}
        edit={next => edit({ ...text, text: next })}
      />
      {/* JSON parser errors quote the text. */}
      {isWrong && (
        <span class="wrong">{isMasked && text.type !== 'auto' ? `expected ${text.type}` : read.problem}</span>
      )}
    </div>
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

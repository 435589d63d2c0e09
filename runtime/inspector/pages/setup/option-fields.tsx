import { useRef, useState } from 'preact/hooks'
import { Lexer, parse as parseYaml } from 'yaml'
import { isLikelySecret } from '../../../core/manifest/detect-secrets.ts'
import { tryParseJson } from '../../../lib/text/try-parse-json.ts'
import { Field } from '../../parts/form.tsx'
import { ShowButton } from '../../parts/redacted.tsx'
import { type Option, optionValue } from './documents.ts'
import { findMisleadingSpace } from '../../../lib/text/no-break-spaces.ts'

/** Typed text by option name. */
export type TypedOptions = Readonly<Record<string, string>>

/** Policies list their most important options first. The rest are collapsed. */
const FIRST_OPTIONS = 4

interface OptionFieldsProps {
  readonly options: readonly Option[]
  readonly typed: Partial<TypedOptions>
  readonly change: (part: TypedOptions) => void
}

export function OptionFields({ options, typed, change }: OptionFieldsProps) {
  const fieldsOf = (some: readonly Option[]) => (
    <div class="form-row">
      {some.map(option => (
        <OptionField
          key={option.name}
          option={option}
          value={typed[option.name] ?? ''}
          set={text => change({ [option.name]: text })}
        />
      ))}
    </div>
  )
  return (
    <>
      {fieldsOf(options.slice(0, FIRST_OPTIONS))}
      {options.length > FIRST_OPTIONS && (
        <details open={options.slice(FIRST_OPTIONS).some(({ name }) => name in typed)}>
          <summary>More options</summary>
          {fieldsOf(options.slice(FIRST_OPTIONS))}
        </details>
      )}
    </>
  )
}

/** Parses the options that are filled in. Central validates them. */
export function parseOptions(options: readonly Option[], typed: Partial<TypedOptions>) {
  const given: Record<string, unknown> = {}
  let wrong: string | undefined
  for (const option of options) {
    const text = typed[option.name] ?? ''
    if (text.trim() === '') continue
    const parse = (one: string): unknown => {
      if (findMisleadingSpace(one, Lexer))
        wrong ??= `${option.name} has a no-break space: use an ordinary space, or quote the text`
      return parseYaml(one)
    }
    try {
      given[option.name] = optionValue(option, text, parse)
    } catch {
      wrong ??= `${option.name} is not valid YAML`
    }
  }
  return { given, wrong }
}

interface OptionFieldProps {
  readonly option: Option
  readonly value: string
  readonly set: (text: string) => void
}

function OptionField({ option: { name, about, choices, fallback }, value, set }: OptionFieldProps) {
  const [isShown, show] = useState(false)
  // A half-edited secret may no longer look like one.
  const isSecret = useRef(false)
  isSecret.current ||= choices === undefined && isLikelySecret(name, tryParseJson(value) ?? value)
  // Descriptions mark code with backticks.
  const hint = about?.split('`').map((part, at) => (at % 2 === 0 ? part : <code key={at}>{part}</code>))
  const unset = ['', fallback === undefined ? 'not set' : `default: ${fallback}`] as const
  return (
    <Field
      {...{ value, set }}
      hint={
        isSecret.current ? (
          <>
            {hint} <ShowButton {...{ name, isShown, show }} />
          </>
        ) : (
          hint
        )
      }
      isMasked={isSecret.current && !isShown}
      label={name}
      example={fallback}
      choices={choices && [unset, ...choices]}
    />
  )
}

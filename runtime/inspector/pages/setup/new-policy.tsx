import { useEffect, useState } from 'preact/hooks'
import type { PolicyView } from '../../../core/contract/views.ts'
import { isLikelySecret } from '../../../core/manifest/detect-secrets.ts'
import { useAll } from '../../app/list.ts'
import { useStoredDraft } from '../../data/stored-drafts.ts'
import { Field } from '../../parts/form.tsx'
import { Loaded } from '../../parts/panel.tsx'
import { Declare } from './declare.tsx'
import { documentOf, type Option, optionsOf, optionValue } from './documents.ts'

interface Draft {
  readonly name: string
  readonly uses: string
  /** Typed text by option name. Options of other policies are retained, in case the user switches back. */
  readonly typed: Readonly<Record<string, string>>
}

const EMPTY: Draft = { name: '', uses: 'gradual', typed: {} }
/** Policies list their most important options first. The rest are collapsed. */
const FIRST_OPTIONS = 4

export function NewPolicy() {
  const policies = useAll<PolicyView>('/policies')
  return (
    <Loaded of={policies}>{({ items }) => <PolicyForm builtIn={items.filter(one => one.builtIn)} />}</Loaded>
  )
}

function PolicyForm({ builtIn }: { readonly builtIn: readonly PolicyView[] }) {
  const [draft = EMPTY, keep] = useStoredDraft<Draft>('new/policy')
  const change = (part: Partial<Draft>): void => {
    const next = { ...draft, ...part }
    const typed = Object.fromEntries(
      Object.entries(next.typed).filter(([key, text]) => !isLikelySecret(key, text)),
    )
    keep(next, { ...next, typed })
  }
  const { uses, typed } = draft
  const name = draft.name.trim()
  const base = builtIn.find(one => one.name === uses)
  const options = optionsOf(base?.options ?? {}, base?.with ?? {})
  const { given, wrong } = useValues(options, typed)
  const fieldsOf = (some: readonly Option[]) => (
    <div class="form-row">
      {some.map(option => (
        <OptionField
          key={option.name}
          option={option}
          value={typed[option.name] ?? ''}
          set={text => change({ typed: { ...typed, [option.name]: text } })}
        />
      ))}
    </div>
  )
  return (
    <Declare
      document={documentOf(
        'Policy',
        { name },
        { uses, ...(Object.keys(given).length > 0 && { with: given }) },
      )}
      href={`/policies/${encodeURIComponent(name)}`}
      lacks={name === '' ? 'enter a name' : wrong}
      effect={`This creates the policy ${name}. It has no effect until a group uses it.`}
      done={() => keep(undefined)}
    >
      <Field label="Name" hint="Example: careful" value={draft.name} set={text => change({ name: text })} />
      <fieldset>
        <legend>Based on</legend>
        {builtIn.map(one => (
          <label class="form-choice" key={one.name}>
            <input
              type="radio"
              name="uses"
              checked={one.name === uses}
              onChange={() => change({ uses: one.name })}
            />
            <span>
              {one.name} <small>{one.summary}</small>
            </span>
          </label>
        ))}
      </fieldset>
      {fieldsOf(options.slice(0, FIRST_OPTIONS))}
      {options.length > FIRST_OPTIONS && (
        <details>
          <summary>More options</summary>
          {fieldsOf(options.slice(FIRST_OPTIONS))}
        </details>
      )}
    </Declare>
  )
}

/** Parses the options that are filled in. Central validates them. */
function useValues(options: readonly Option[], typed: Draft['typed']) {
  const [yaml, setYaml] = useState<{ parse(text: string): unknown }>()
  useEffect(() => void import('yaml').then(setYaml, () => undefined), [])
  const given: Record<string, unknown> = {}
  let wrong: string | undefined
  for (const option of options) {
    const text = typed[option.name] ?? ''
    if (text.trim() === '') continue
    try {
      given[option.name] = optionValue(option, text, one => (yaml ?? JSON).parse(one))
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
  // Descriptions mark code with backticks.
  const hint = about?.split('`').map((part, at) => (at % 2 === 0 ? part : <code key={at}>{part}</code>))
  const unset = ['', fallback === undefined ? 'not set' : `default: ${fallback}`] as const
  return (
    <Field
      {...{ hint, value, set }}
      label={name}
      example={fallback}
      choices={choices && [unset, ...choices]}
    />
  )
}

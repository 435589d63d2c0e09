import { PRESET_NAMES } from '../../../../actors/domain/policy-presets.ts'
import type { PolicyView } from '../../../core/contract/views.ts'
import { isLikelySecret } from '../../../core/manifest/detect-secrets.ts'
import { useAll } from '../../app/list.ts'
import { useStoredDraft } from '../../data/stored-drafts.ts'
import { Field } from '../../parts/form.tsx'
import { Loaded } from '../../parts/panel.tsx'
import { ResourceForm } from './resource-form.tsx'
import { documentOf, optionsOf } from './documents.ts'
import { OptionFields, parseOptions } from './option-fields.tsx'

interface Draft {
  readonly name: string
  readonly uses: string
  /** Typed text by option name. Options of other policies are retained, in case the user switches back. */
  readonly typed: Readonly<Record<string, string>>
}

export function NewPolicy() {
  const policies = useAll<PolicyView>('/policies')
  return (
    <Loaded of={policies}>{({ items }) => <PolicyForm builtIn={items.filter(one => one.builtIn)} />}</Loaded>
  )
}

function PolicyForm({ builtIn }: { readonly builtIn: readonly PolicyView[] }) {
  // A stored Policy with the name of a preset hides the built-in one.
  const recommended = PRESET_NAMES.find(name => builtIn.some(one => one.name === name)) ?? 'gradual'
  const [draft = { name: '', uses: recommended, typed: {} }, keep] = useStoredDraft<Draft>('new/policy')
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
  const { given, wrong } = parseOptions(options, typed)
  return (
    <ResourceForm
      document={documentOf(
        'Policy',
        { name },
        { uses, ...(Object.keys(given).length > 0 && { with: given }) },
      )}
      href={`/policies/${encodeURIComponent(name)}`}
      missingInput={name === '' ? 'enter a name' : wrong}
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
              {one.name}
              {one.name === recommended && ' (recommended)'} <small>{one.summary}</small>
            </span>
          </label>
        ))}
      </fieldset>
      <OptionFields
        options={options}
        typed={typed}
        change={part => change({ typed: { ...typed, ...part } })}
      />
    </ResourceForm>
  )
}

import type { ComponentChildren } from 'preact'
import { useId } from 'preact/hooks'
import type { DeploymentView } from '../../../core/contract/deployment-views.ts'
import type { GroupView } from '../../../core/contract/views.ts'
import { useAll } from '../../app/list.ts'
import { valueText } from '../../parts/format-text.ts'
import { type Field, formatFieldValue } from './form-fields.ts'
import { Options } from '../../parts/inputs.tsx'

interface AriaProps {
  readonly id: string
  readonly 'aria-describedby': string
  readonly 'aria-invalid': boolean
  readonly 'aria-required': boolean
}

interface LabelledProps {
  readonly title: string
  readonly about?: ComponentChildren
  readonly isRequired?: boolean
  /** Shown next to the label. */
  readonly aside?: ComponentChildren
  readonly fieldErrors: readonly string[]
  readonly children: (aria: AriaProps) => ComponentChildren
}

/** A control with its label, description and errors, linked by ARIA attributes. */
export function Labelled({ title, about, isRequired = false, aside, fieldErrors, children }: LabelledProps) {
  const id = useId()
  return (
    <div class="field">
      <span>
        <label for={id}>{title}</label> {isRequired && <span class="quiet">required</span>}
        {aside}
      </span>
      {children({
        id,
        'aria-describedby': `${id}-about`,
        'aria-invalid': fieldErrors.length > 0,
        'aria-required': isRequired,
      })}
      <div id={`${id}-about`}>
        {fieldErrors.map(fieldError => (
          <p class="bad" key={fieldError}>
            {fieldError}
          </p>
        ))}
        {about !== undefined && <p class="quiet">{about}</p>}
      </div>
    </div>
  )
}

interface FieldInputProps {
  readonly field: Field
  readonly text: string
  readonly fieldErrors: readonly string[]
  readonly edit: (text: string) => void
  /** Switches between a value and a reference. Omitted if the field accepts no reference. */
  readonly refer?: (isReferring: boolean) => void
}

const INPUT_HINTS = {
  JSON: 'Enter JSON.',
  reference: 'Enter a deployment path and an output name, such as /platform/network#id.',
} as const

export function FieldInput({ field, text, fieldErrors, edit, refer }: FieldInputProps) {
  const { title, kind, choices, isRequired, fallback } = field
  const how = kind === 'JSON' || kind === 'reference' ? INPUT_HINTS[kind] : undefined
  const about = how === undefined ? field.about : `${field.about ?? ''} ${how}`
  const other = kind === 'reference' ? 'Enter a value' : 'Use a deployment output'
  const aside = refer && (
    <button
      type="button"
      class="other-way"
      aria-label={`${other}: ${title}`}
      onClick={() => refer(kind !== 'reference')}
    >
      {other}
    </button>
  )
  const placeholder = fallback === undefined ? undefined : `default: ${valueText(fallback)}`
  const onInput = ({ currentTarget }: { readonly currentTarget: { readonly value: string } }): void =>
    edit(currentTarget.value)
  const typed = { value: text, placeholder, onInput, autocomplete: 'off', spellcheck: false }
  return (
    <Labelled {...{ title, about, isRequired, aside, fieldErrors }}>
      {aria => {
        if (kind === 'JSON') return <textarea {...aria} {...typed} rows={3} />
        if (kind !== 'choice')
          return (
            <>
              <input
                {...aria}
                {...typed}
                autocapitalize="off"
                class={kind === 'number' ? 'short' : undefined}
                list={kind === 'reference' ? `${aria.id}-outputs` : undefined}
              />
              {kind === 'reference' && <OutputList id={`${aria.id}-outputs`} />}
            </>
          )
        return (
          <select {...aria} value={text} onInput={onInput}>
            <option value="">{placeholder ?? 'not set'}</option>
            <Options of={choices.map(choice => [formatFieldValue(field, choice), valueText(choice)])} />
          </select>
        )
      }}
    </Labelled>
  )
}

/** Suggests the outputs of the user's own deployments, and of those shared with the user's teams. */
function OutputList({ id }: { readonly id: string }) {
  const lists = [useAll<DeploymentView>('/deployments'), useAll<DeploymentView>('/deployments?shared=true')]
  const outputs = lists
    .flatMap(({ data }) => data?.items ?? [])
    .flatMap(({ path, outputs, shared }) =>
      [...Object.keys(outputs), ...(shared?.sealed ?? [])].map(name => `${path}#${name}`),
    )
  return (
    <datalist id={id}>
      {outputs.map(output => (
        <option key={output} value={output} />
      ))}
    </datalist>
  )
}

interface GroupsInputProps {
  readonly chosen: readonly string[]
  readonly fieldErrors: readonly string[]
  readonly choose: (groups: readonly string[]) => void
}

export function GroupsInput({ chosen, fieldErrors, choose }: GroupsInputProps) {
  const groups = useAll<GroupView>('/groups')
  const names = [...new Set([...(groups.data?.items ?? []).map(({ name }) => name), ...chosen])]
  return (
    <fieldset class="field">
      <legend>
        Groups{' '}
        <span class="quiet">
          {chosen.length} of {names.length} selected
        </span>
      </legend>
      <div class="choices">
        {names.map(name => (
          <label key={name}>
            <input
              type="checkbox"
              checked={chosen.includes(name)}
              onChange={({ currentTarget: { checked } }) =>
                choose(checked ? [...chosen, name] : chosen.filter(one => one !== name))
              }
            />
            {name}
          </label>
        ))}
      </div>
      <div>
        {fieldErrors.map(fieldError => (
          <p class="bad" key={fieldError}>
            {fieldError}
          </p>
        ))}
        <p class="quiet">
          {groups.problem?.message ??
            (groups.data?.items.length === 0
              ? 'No groups exist yet to receive the outputs.'
              : 'Processes in the selected groups receive the deployment’s outputs.')}
        </p>
      </div>
    </fieldset>
  )
}

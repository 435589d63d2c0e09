import { useLayoutEffect, useRef, useState } from 'preact/hooks'
import type { DeploymentView, OfferView } from '../../../core/contract/deployment-views.ts'
import type { Problem } from '../../data/api.ts'
import { useStoredDraft } from '../../data/stored-drafts.ts'
import { useUnsavedInput } from '../../data/unsaved-input.ts'
import { ProblemNotice } from '../../parts/panel.tsx'
import { type Field, fieldsOf, extraValuesOf, referenceTo } from './form-fields.ts'
import { FieldInput, GroupsInput, Labelled } from './inputs.tsx'
import { OrderReview } from './order-review.tsx'
import {
  type Draft,
  draftOf,
  VALUES_POINTER,
  orderCommand,
  orderOf,
  fieldPointerOf,
  pointerTo,
} from './order.ts'

const PATH = '/metadata/path'
const GROUPS = '/spec/for'
const PREFIX = '/spec/prefix'
/** Shared defaults for the built-in fields, which are not part of the offer's form. */
const BUILT_IN_FIELD = {
  name: '',
  kind: 'text',
  choices: [],
  isRequired: false,
  fallback: undefined,
} as const

interface OrderFormProps {
  readonly offer: OfferView
  /** The deployment being edited, as it was when the form opened. */
  readonly before?: DeploymentView
}

interface Unsent {
  readonly draft: Draft
  /** A field's initial value determines its kind. */
  readonly samples: Readonly<Record<string, unknown>>
}

/** An offer's form: empty for a new deployment, and prefilled for an update. */
export function OrderForm({ offer: newest, before }: OrderFormProps) {
  // Freeze the offer, so that fields do not change while the user types.
  const [offer] = useState(newest)
  // The input may have secrets, so it stays in memory. It is void after a change of the offer or the deployment.
  const [unsent, keep] = useStoredDraft<Unsent>(
    ['order', offer.name, offer.version, before?.path, before?.updatedAt].join(' '),
  )
  const samples = unsent?.samples ?? before?.with ?? {}
  const fields = fieldsOf(offer.form, samples)
  const extraValues = extraValuesOf(offer.form, before?.with ?? {})
  const draft = unsent?.draft ?? draftOf(offer.form, fields, before)
  const [refusal, setRefusal] = useState<Problem>()
  useUnsavedInput(unsent !== undefined)
  const form = useRef<HTMLDivElement>(null)
  useLayoutEffect(() => form.current?.querySelector<HTMLElement>('[aria-invalid=true]')?.focus(), [refusal])

  const { order, unreadable } = orderOf(offer.name, fields, draft, before)
  const isReadable = unreadable.length === 0
  const command = isReadable ? orderCommand(order, fields, before) : undefined
  const places = [
    ...fields.map(({ name }) => pointerTo(name)),
    ...(extraValues === undefined ? [] : [VALUES_POINTER]),
    ...(before === undefined ? [PATH] : []),
    GROUPS,
    PREFIX,
  ]
  const fieldErrors = [...unreadable, ...(refusal?.fieldErrors ?? [])]
  const fieldErrorsAt = (place: string): readonly string[] =>
    fieldErrors
      .filter(fieldError => fieldPointerOf(fieldError, places) === place)
      .map(({ message }) => message)
  const change = (part: Partial<Draft>): void => keep({ samples, draft: { ...draft, ...part } })
  const refer = (name: string, isReferring: boolean): void =>
    keep({
      samples: { ...samples, [name]: isReferring ? referenceTo('') : undefined },
      draft: { ...draft, texts: new Map(draft.texts).set(name, '') },
    })
  const discard = (): void => keep(undefined)
  return (
    <div class="columns">
      <div class="order" ref={form} role="form" aria-label={`Deploy ${offer.name}`}>
        {newest.version !== offer.version && (
          <p class="note warn" role="status">
            This form is for version {offer.version}, but the offer is now at version {newest.version}. Reload
            the page to get the new form.
          </p>
        )}
        <Inputs
          {...{ offer, before, fields, draft, fieldErrorsAt, change, refer }}
          hasExtraValues={extraValues !== undefined}
        />
        {unsent !== undefined && (
          <p>
            <button type="button" onClick={discard}>
              Reset the form
            </button>
          </p>
        )}
      </div>
      <OrderReview {...{ order, command, before, isReadable }} refuse={setRefusal} onSubmitted={discard}>
        {refusal !== undefined && <SubmitError problem={refusal} places={places} />}
      </OrderReview>
    </div>
  )
}

interface InputsProps {
  readonly offer: OfferView
  readonly before: DeploymentView | undefined
  readonly fields: readonly Field[]
  readonly hasExtraValues: boolean
  readonly draft: Draft
  readonly fieldErrorsAt: (place: string) => readonly string[]
  readonly change: (part: Partial<Draft>) => void
  readonly refer: (name: string, isReferring: boolean) => void
}

function Inputs({ offer, before, fields, hasExtraValues, draft, fieldErrorsAt, change, refer }: InputsProps) {
  return (
    <>
      {before === undefined && (
        <FieldInput
          field={{
            ...BUILT_IN_FIELD,
            title: 'Path',
            isRequired: true,
            about: `For example, /shop/staging/${offer.name}. The path names the deployment and the ConfigSet that holds its outputs.`,
          }}
          text={draft.path}
          fieldErrors={fieldErrorsAt(PATH)}
          edit={path => change({ path })}
        />
      )}
      {before !== undefined && before.version !== offer.version && (
        <VersionInput {...{ offer, before, draft, change }} />
      )}
      {fields.map(field => (
        <FieldInput
          key={field.name}
          field={field}
          text={draft.texts.get(field.name) ?? ''}
          fieldErrors={fieldErrorsAt(pointerTo(field.name))}
          edit={text => change({ texts: new Map(draft.texts).set(field.name, text) })}
          refer={isReferring => refer(field.name, isReferring)}
        />
      ))}
      {hasExtraValues && (
        <FieldInput
          field={{
            ...BUILT_IN_FIELD,
            kind: 'JSON',
            title: 'Additional values',
            about: 'An object with the values that have no field above.',
          }}
          text={draft.extraValues}
          fieldErrors={fieldErrorsAt(VALUES_POINTER)}
          edit={extraValues => change({ extraValues })}
        />
      )}
      <GroupsInput
        chosen={draft.groups}
        fieldErrors={fieldErrorsAt(GROUPS)}
        choose={groups => change({ groups })}
      />
      <FieldInput
        field={{
          ...BUILT_IN_FIELD,
          title: 'Prefix',
          about: 'Added to the start of each output name. Use it when a group has two deployments.',
        }}
        text={draft.prefix}
        fieldErrors={fieldErrorsAt(PREFIX)}
        edit={prefix => change({ prefix })}
      />
    </>
  )
}

type VersionInputProps = Pick<InputsProps, 'offer' | 'draft' | 'change'> & { readonly before: DeploymentView }

function VersionInput({ offer, before, draft, change }: VersionInputProps) {
  return (
    <Labelled
      title="Offer version"
      fieldErrors={[]}
      about={`The fields below are from version ${offer.version}.`}
    >
      {aria => (
        <select
          {...aria}
          value={draft.version}
          onInput={event => change({ version: Number(event.currentTarget.value) })}
        >
          <option value={before.version}>keep version {before.version}</option>
          <option value={offer.version}>change to version {offer.version}</option>
        </select>
      )}
    </Labelled>
  )
}

/** Omits errors that are already shown at their field. */
function SubmitError({ problem, places }: { readonly problem: Problem; readonly places: readonly string[] }) {
  const others = problem.fieldErrors.filter(fieldError => fieldPointerOf(fieldError, places) === undefined)
  const isAtFields = others.length < problem.fieldErrors.length
  const message = isAtFields
    ? 'Central rejected this deployment. Correct the marked fields.'
    : problem.message
  const errors = others
    .filter(fieldError => !message.includes(fieldError.message))
    .map(fieldError => `${fieldError.pointer ?? ''} ${fieldError.message}`)
  return <ProblemNotice problem={{ message, errors }} />
}

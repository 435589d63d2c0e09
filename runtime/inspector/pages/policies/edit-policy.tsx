import type { FromSource } from '../../../core/contract/document-views.ts'
import type { PolicyView } from '../../../core/contract/views.ts'
import { useResource } from '../../data/resource.ts'
import { Heading, Loaded } from '../../parts/panel.tsx'
import { ResourceForm } from '../setup/resource-form.tsx'
import { type Option, optionsOf, optionText } from '../setup/documents.ts'
import { OptionFields, type TypedOptions, parseOptions } from '../setup/option-fields.tsx'
import { useEdit } from '../setup/use-edit.tsx'
import { manifestOf } from './draft-text.ts'

export function policyHref(name: string): string {
  return `/policies/${encodeURIComponent(name)}`
}

export function editEffect(name: string): string {
  return `This changes the policy ${name} for the next rollout of each group that uses it. Rollouts in progress keep the previous version.`
}

export function ManagedBy({ source: { name, file } }: { readonly source: FromSource }) {
  return (
    <p class="note">
      The source <a href={`/sources/${encodeURIComponent(name)}`}>{name}</a> manages this policy. To change
      it, edit <code>{file}</code> there.
    </p>
  )
}

export function EditPolicyPage({ name }: { readonly name: string }) {
  const policy = useResource<PolicyView>(policyHref(name))
  return (
    <>
      <Heading
        title={`Edit ${name}`}
        kind="policy"
        aside={<a href={policyHref(name)}>Back to the policy</a>}
      />
      <Loaded of={policy}>{found => <EditPolicy policy={found} />}</Loaded>
    </>
  )
}

function EditPolicy({ policy }: { readonly policy: PolicyView }) {
  const isCustom = policy.uses === 'machine'
  const builtIn = useResource<PolicyView>(isCustom ? undefined : policyHref(policy.uses))
  if (policy.source !== undefined) return <ManagedBy source={policy.source} />
  if (policy.builtIn)
    return (
      <p>
        A built-in policy cannot be changed. <a href="/begin/policy">Create a policy</a> that is based on it.
      </p>
    )
  if (isCustom) return <OptionsForm policy={policy} options={customOptions(policy)} />
  return (
    <Loaded of={builtIn}>
      {base => <OptionsForm policy={policy} options={optionsOf(base.options ?? {}, base.with)} />}
    </Loaded>
  )
}

/** A custom statechart has no schema, so the form offers the options that it has now. */
function customOptions(policy: PolicyView): readonly Option[] {
  const properties = Object.entries(policy.with).map(([name, value]) => [
    name,
    Array.isArray(value) ? { type: 'array' } : {},
  ])
  return optionsOf({ properties: Object.fromEntries(properties) }, {})
}

function OptionsForm({
  policy,
  options,
}: {
  readonly policy: PolicyView
  readonly options: readonly Option[]
}) {
  const { name, specDigest } = policy
  const edit = useEdit<TypedOptions>(
    `policy/${name}`,
    { document: manifestOf(policy), specDigest },
    ({ spec }) => spec['with'] ?? {},
  )
  const { document } = edit.base
  const kept = Object.entries(document.spec['with'] ?? {}).filter(
    ([key]) => !Object.hasOwn(edit.changed, key),
  )
  const typed = {
    ...Object.fromEntries(kept.map(([key, value]) => [key, optionText(value)])),
    ...edit.changed,
  }
  const { given, wrong } = parseOptions(options, edit.changed)
  if (options.length === 0) return <p>This policy has no options.</p>
  return (
    <ResourceForm
      document={{ ...document, spec: { ...document.spec, with: { ...Object.fromEntries(kept), ...given } } }}
      base={edit.base}
      href={policyHref(name)}
      missingInput={wrong}
      effect={editEffect(name)}
      done={edit.discard}
    >
      <OptionFields options={options} typed={typed} change={edit.change} />
      {edit.conflict}
    </ResourceForm>
  )
}

import { RECOMMENDED_POLICY } from '../../../../actors/domain/policy-presets.ts'
import { useList } from '../../app/list.ts'
import { useStoredDraft } from '../../data/stored-drafts.ts'
import { Field } from '../../parts/form.tsx'
import { Loaded } from '../../parts/panel.tsx'
import { groupHref } from '../../parts/format-text.ts'
import { ResourceForm } from './resource-form.tsx'
import { documentOf } from './documents.ts'
import { GroupForm } from './group-form.tsx'
import { type GroupFields, groupFieldsOf, groupProblem, withGroupFields } from './group-manifest.ts'

interface Draft extends GroupFields {
  readonly name: string
}

const EMPTY: Draft = {
  name: '',
  ...groupFieldsOf(documentOf('Group', { name: '' }, { sets: [], policy: RECOMMENDED_POLICY })),
}

export function NewGroup() {
  const sets = useList('/config/', {}, 1)
  return (
    <Loaded of={sets}>
      {({ items }) =>
        items.length === 0 ? (
          <p>
            A group needs a ConfigSet, and none exists yet. <a href="/begin/config">Create a ConfigSet</a>{' '}
            first.
          </p>
        ) : (
          <NewGroupForm />
        )
      }
    </Loaded>
  )
}

function NewGroupForm() {
  const [stored, keep] = useStoredDraft<Draft>('new/group')
  const draft = { ...EMPTY, ...stored }
  const change = (part: Partial<Draft>): void => keep({ ...draft, ...part }, { ...draft, ...part })
  const name = draft.name.trim()
  return (
    <ResourceForm
      document={withGroupFields(documentOf('Group', { name }, {}), draft)}
      href={groupHref(name)}
      missingInput={name === '' ? 'enter a name' : groupProblem(draft)}
      effect={`This creates the group ${name} with policy ${draft.policy}. The group starts without nodes.`}
      done={() => keep(undefined)}
    >
      <Field label="Name" hint="Example: shop-prod" value={draft.name} set={text => change({ name: text })} />
      <GroupForm name={name} fields={draft} change={change} />
    </ResourceForm>
  )
}

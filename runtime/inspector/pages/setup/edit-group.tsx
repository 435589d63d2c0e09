import type { GroupView } from '../../../core/contract/views.ts'
import { useResource } from '../../data/resource.ts'
import { groupHref } from '../../parts/format-text.ts'
import { Heading, Loaded } from '../../parts/panel.tsx'
import { ResourceForm } from './resource-form.tsx'
import { GroupForm } from './group-form.tsx'
import {
  type GroupFields,
  groupFieldsOf,
  groupManifest,
  groupProblem,
  withGroupFields,
} from './group-manifest.ts'
import { useEdit } from './use-edit.tsx'

export function EditGroupPage({ name }: { readonly name: string }) {
  const group = useResource<GroupView>(groupHref(name))
  return (
    <>
      <Heading title={`Edit ${name}`} kind="group" aside={<a href={groupHref(name)}>Back to the group</a>} />
      <Loaded of={group}>{found => <EditGroup group={found} />}</Loaded>
    </>
  )
}

function EditGroup({ group }: { readonly group: GroupView }) {
  const { name, specDigest } = group
  const edit = useEdit<GroupFields>(
    `group/${name}`,
    { document: groupManifest(group), specDigest },
    groupFieldsOf,
  )
  const fields = { ...groupFieldsOf(edit.base.document), ...edit.changed }
  return (
    <ResourceForm
      document={withGroupFields(edit.base.document, fields)}
      base={edit.base}
      href={groupHref(name)}
      missingInput={groupProblem(fields)}
      effect={`This changes the group ${name}. Only a change of its ConfigSets or overrides starts a rollout.`}
      done={edit.discard}
    >
      <GroupForm name={name} fields={fields} change={edit.change} />
      {edit.conflict}
    </ResourceForm>
  )
}

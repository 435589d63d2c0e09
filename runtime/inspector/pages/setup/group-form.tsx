import type { ComponentChildren } from 'preact'
import type { GroupView, PolicyView } from '../../../core/contract/views.ts'
import { useAll } from '../../app/list.ts'
import { Field } from '../../parts/form.tsx'
import { capitalize } from '../../parts/format-text.ts'
import { type GroupFields, textFields } from './group-manifest.ts'

interface GroupFormProps {
  readonly name: string
  readonly fields: GroupFields
  readonly change: (part: Partial<GroupFields>) => void
}

/** The fields that a new group and an edited group share. */
export function GroupForm(props: GroupFormProps) {
  const { name, fields, change } = props
  const { after, policy } = fields
  const groups = useAll<GroupView>('/groups').data?.items.map(one => one.name) ?? []
  const policies = useAll<PolicyView>('/policies').data?.items ?? []
  const chosen = policies.find(one => one.name === policy)
  const summary = policies.find(one => one.name === chosen?.uses)?.summary
  return (
    <>
      <Layers {...props} />
      <Field
        label="Upstream groups"
        hint="Optional. These groups must run a change before this group receives it."
        value=""
        set={group => group !== '' && change({ after: [...after, group] })}
        choices={[['', 'add a group'], ...groups.filter(one => one !== name && !after.includes(one))]}
      />
      <SelectedItems
        label="Selected upstream groups"
        items={after}
        nameOf={String}
        set={next => change({ after: next })}
      />
      {after.length > 0 && (
        <Field
          label="Soak"
          hint="How long the upstream groups must run a change, such as 30m."
          example="0s"
          value={fields.soak}
          set={soak => change({ soak })}
        />
      )}
      <Field
        label="Policy"
        hint={
          <>
            {summary !== undefined && `${capitalize(summary).replace(/\.?$/, '.')} `}
            You can <a href="/begin/policy">create a policy</a> without losing this form.
          </>
        }
        value={policy}
        set={text => change({ policy: text })}
        choices={[...new Set([...policies.map(one => one.name), policy])]}
      />
      {textFields.map(([key, { label, hint }]) => (
        <Field
          key={key}
          label={label}
          hint={hint}
          value={fields[key]}
          set={text => change({ [key]: text })}
        />
      ))}
      <Field
        label="Labels"
        hint="Optional. Example: env=prod, team=shop"
        value={fields.labels}
        set={labels => change({ labels })}
      />
    </>
  )
}

function Layers({ fields: { sets, overrides }, change }: GroupFormProps) {
  const paths = useAll<{ readonly path: string }>('/config/').data?.items.map(({ path }) => path) ?? []
  const free = paths.filter(path => !sets.includes(path))
  return (
    <>
      <Field
        label="ConfigSets"
        hint="If several ConfigSets have the same key, the last one wins."
        value=""
        set={path => path !== '' && change({ sets: [...sets, path] })}
        choices={[['', 'add a ConfigSet'], ...free]}
      />
      <SelectedItems
        label="Selected ConfigSets"
        isOrdered
        items={sets}
        nameOf={String}
        set={next => change({ sets: next })}
      />
      <Field
        label="Overrides"
        hint="Optional. An override is a further layer, only for nodes with certain token labels."
        value=""
        set={set => set !== '' && change({ overrides: [...overrides, { set, where: '' }] })}
        choices={[['', 'add a ConfigSet'], ...free]}
      />
      <SelectedItems
        label="Selected overrides"
        isOrdered
        items={overrides}
        nameOf={({ set }) => set}
        set={next => change({ overrides: next })}
      >
        {({ set, where }, at) => (
          <input
            aria-label={`Node labels for ${set}`}
            placeholder="label=value"
            autocapitalize="off"
            spellcheck={false}
            value={where}
            onInput={event =>
              change({ overrides: overrides.with(at, { set, where: event.currentTarget.value }) })
            }
          />
        )}
      </SelectedItems>
    </>
  )
}

interface SelectedItemsProps<Item> {
  readonly label: string
  readonly items: readonly Item[]
  readonly nameOf: (item: Item) => string
  readonly set: (items: readonly Item[]) => void
  /** Whether the user can reorder the items. */
  readonly isOrdered?: boolean
  readonly children?: (item: Item, at: number) => ComponentChildren
}

function SelectedItems<Item>({
  label,
  items,
  nameOf,
  set,
  isOrdered = false,
  children,
}: SelectedItemsProps<Item>) {
  if (items.length === 0) return null
  return (
    <ol class="form-layers" aria-label={label}>
      {items.map((item, at) => (
        <li key={at}>
          <code>{nameOf(item)}</code>
          {children?.(item, at)}
          {isOrdered && at > 0 && (
            <button
              type="button"
              aria-label={`Move up ${nameOf(item)}`}
              onClick={() => set(items.toSpliced(at, 1).toSpliced(at - 1, 0, item))}
            >
              Move up
            </button>
          )}
          <button
            type="button"
            aria-label={`Remove ${nameOf(item)}`}
            onClick={() => set(items.toSpliced(at, 1))}
          >
            Remove
          </button>
        </li>
      ))}
    </ol>
  )
}

import type { PolicyView } from '../../../core/contract/views.ts'
import { useAll } from '../../app/list.ts'
import { useStoredDraft } from '../../data/stored-drafts.ts'
import { Field, wordsIn } from '../../parts/form.tsx'
import { Loaded } from '../../parts/panel.tsx'
import { capital, groupHref } from '../../parts/format-text.ts'
import { Declare } from './declare.tsx'
import { documentOf } from './documents.ts'

interface Draft {
  readonly name: string
  readonly sets: readonly string[]
  readonly policy: string
  readonly processes: string
}

const EMPTY: Draft = { name: '', sets: [], policy: 'eventual', processes: '' }

export function NewGroup() {
  const sets = useAll<{ readonly path: string }>('/config/')
  return (
    <Loaded of={sets}>
      {({ items }) =>
        items.length === 0 ? (
          <p>
            A group needs a ConfigSet, and none exists yet. <a href="/begin/config">Create a ConfigSet</a>{' '}
            first.
          </p>
        ) : (
          <GroupForm paths={items.map(({ path }) => path)} />
        )
      }
    </Loaded>
  )
}

function GroupForm({ paths }: { readonly paths: readonly string[] }) {
  const [draft = EMPTY, keep] = useStoredDraft<Draft>('new/group')
  const change = (part: Partial<Draft>): void => keep({ ...draft, ...part }, { ...draft, ...part })
  const policies = useAll<PolicyView>('/policies').data?.items ?? []
  const { sets, policy } = draft
  const name = draft.name.trim()
  const processes = wordsIn(draft.processes)
  const chosen = policies.find(one => one.name === policy)
  const summary = policies.find(one => one.name === chosen?.uses)?.summary
  const free = paths.filter(path => !sets.includes(path))
  return (
    <Declare
      document={documentOf('Group', { name }, { sets, policy, ...(processes.length > 0 && { processes }) })}
      href={groupHref(name)}
      lacks={name === '' ? 'enter a name' : sets.length === 0 ? 'add at least one ConfigSet' : undefined}
      effect={`This creates the group ${name} with policy ${policy}. The group starts without nodes.`}
      done={() => keep(undefined)}
    >
      <Field label="Name" hint="Example: shop-prod" value={draft.name} set={text => change({ name: text })} />
      <Field
        label="ConfigSets"
        hint="If several ConfigSets have the same key, the last one wins."
        value=""
        set={path => path !== '' && change({ sets: [...sets, path] })}
        choices={[['', free.length === 0 ? 'all ConfigSets are added' : 'add a ConfigSet'], ...free]}
      />
      {sets.length > 0 && (
        <ol class="form-layers" aria-label="Selected ConfigSets">
          {sets.map(path => (
            <li key={path}>
              <code>{path}</code>{' '}
              <button
                type="button"
                aria-label={`Remove ${path}`}
                onClick={() => change({ sets: sets.filter(one => one !== path) })}
              >
                Remove
              </button>
            </li>
          ))}
        </ol>
      )}
      <Field
        label="Policy"
        hint={
          <>
            {summary !== undefined && `${capital(summary).replace(/\.?$/, '.')} `}
            You can <a href="/begin/policy">create a policy</a> without losing this form.
          </>
        }
        value={policy}
        set={text => change({ policy: text })}
        choices={policies.map(one => one.name)}
      />
      <Field
        label="Processes"
        hint="Optional. The processes that each node must run. A node that lacks one does not count as applied."
        value={draft.processes}
        set={text => change({ processes: text })}
      />
    </Declare>
  )
}

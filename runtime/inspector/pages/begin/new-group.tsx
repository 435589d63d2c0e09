import type { PolicyView } from '../../../control/views.ts'
import { useAll } from '../../app/list.ts'
import { useKept } from '../../data/kept.ts'
import { Field, wordsIn } from '../../parts/form.tsx'
import { Loaded } from '../../parts/panel.tsx'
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
            There is no ConfigSet to layer yet. <a href="/begin/config">Declare a ConfigSet</a> first.
          </p>
        ) : (
          <GroupForm paths={items.map(({ path }) => path)} />
        )
      }
    </Loaded>
  )
}

function GroupForm({ paths }: { readonly paths: readonly string[] }) {
  const [draft = EMPTY, keep] = useKept<Draft>('new/group')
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
      href={`/groups/${encodeURIComponent(name)}`}
      lacks={name === '' ? 'it needs a name' : sets.length === 0 ? 'it needs a ConfigSet' : undefined}
      effect={`It declares the group ${name}, whose changes go out by ${policy}. It has no nodes until you add a machine.`}
      done={() => keep(undefined)}
    >
      <Field label="Name" hint="As in shop-prod." value={draft.name} set={text => change({ name: text })} />
      <Field
        label="ConfigSets"
        hint="Where several have the same key, the later one wins."
        value=""
        set={path => path !== '' && change({ sets: [...sets, path] })}
        choices={[
          ['', free.length === 0 ? 'all are chosen' : 'add one'],
          ...free.map(path => [path, path] as const),
        ]}
      />
      {sets.length > 0 && (
        <ol class="form-layers" aria-label="Chosen ConfigSets">
          {sets.map(path => (
            <li key={path}>
              <code>{path}</code>{' '}
              <button
                type="button"
                aria-label={`remove ${path}`}
                onClick={() => change({ sets: sets.filter(one => one !== path) })}
              >
                remove
              </button>
            </li>
          ))}
        </ol>
      )}
      <Field
        label="Policy"
        hint={
          <>
            {summary !== undefined && `It ${summary}. `}
            <a href="/begin/policy">Make your own</a>; what you typed here stays.
          </>
        }
        value={policy}
        set={text => change({ policy: text })}
        choices={policies.map(one => [one.name, one.name] as const)}
      />
      <Field
        label="Programs"
        hint="Optional: the programs that each node should run. A node without one of them has not applied."
        value={draft.processes}
        set={text => change({ processes: text })}
      />
    </Declare>
  )
}

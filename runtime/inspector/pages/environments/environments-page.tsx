import { useMemo, useState } from 'preact/hooks'
import { SIDES_MAX } from '../../../core/contract/rest-terms.ts'
import type { GroupView } from '../../../core/contract/views.ts'
import { useAll } from '../../app/list.ts'
import { navigate, useRoute, withQuery } from '../../app/route.ts'
import { Heading, Loaded } from '../../parts/panel.tsx'
import { Status } from '../../parts/status.tsx'
import { chainsOf, inRolloutOrder } from './chains.ts'
import { Comparison } from './comparison.tsx'
import { GroupLink } from '../../parts/links.tsx'
import { Options } from '../../parts/inputs.tsx'

/** Maximum chains offered as links. The user can add the groups of any other chain by name. */
const CHAINS_MAX = 20

/** Compares groups key by key. `?groups=` names the columns, and defaults to the first chain. */
export function EnvironmentsPage() {
  const groups = useAll<GroupView>('/groups')
  return (
    <>
      <Heading title="Environments" />
      <Loaded of={groups}>{({ items }) => <Environments groups={items} />}</Loaded>
    </>
  )
}

function Environments({ groups }: { readonly groups: readonly GroupView[] }) {
  const route = useRoute()
  const chains = useMemo(() => chainsOf(groups), [groups])
  const wanted = route.query.get('groups')?.split(',') ?? chains[0] ?? []
  const ordered = inRolloutOrder([...new Set(wanted.filter(name => name !== ''))], groups)
  const known = ordered.flatMap(name => groups.find(group => group.name === name) ?? [])
  const shown = known.slice(0, SIDES_MAX)
  const names = shown.map(({ name }) => name)
  const unknown = ordered.filter(name => !known.some(group => group.name === name))
  // A comma means an empty choice, because a missing parameter selects the first chain.
  const hrefOf = (chosen: readonly string[]): string =>
    withQuery(route, { groups: chosen.join() || ',', page: null })
  return (
    <>
      {chains.length > 0 && (
        <div class="state-filter" role="group" aria-label="Rollout chains">
          {chains.slice(0, CHAINS_MAX).map(chain => (
            <a
              key={chain[0]}
              href={hrefOf(chain)}
              aria-current={chain.join() === ordered.join() || undefined}
            >
              {chainText(chain, groups)}
            </a>
          ))}
        </div>
      )}
      <div class="fields">
        {shown.map(({ name, state }) => (
          <span key={name} class="compared-group">
            <GroupLink name={name} /> <Status is={state} />
            <button
              type="button"
              aria-label={`Remove ${name}`}
              onClick={() => navigate(hrefOf(names.filter(one => one !== name)))}
            >
              ×
            </button>
          </span>
        ))}
        {shown.length < SIDES_MAX && (
          <AddGroup
            choices={groups.filter(group => !shown.includes(group))}
            add={name => navigate(hrefOf([...names, name]))}
          />
        )}
      </div>
      {unknown.length > 0 && (
        <p class="note warn">These groups do not exist, or you cannot view them: {unknown.join(', ')}.</p>
      )}
      {known.length > shown.length && (
        <p class="note warn">The page compares only the first {SIDES_MAX} groups.</p>
      )}
      {shown.length < 2 ? (
        <p class="quiet">
          Add at least two groups to compare their values. Groups that are linked by <code>after</code> appear
          here as a chain.
        </p>
      ) : (
        <Comparison key={names.join()} groups={shown} />
      )}
    </>
  )
}

/** Formats a chain such as `dev → staging → eu, us`. */
function chainText(chain: readonly string[], groups: readonly GroupView[]): string {
  const shown = chain.slice(0, SIDES_MAX)
  const upstreamOf = (name: string | undefined): string =>
    groups.find(one => one.name === name)?.after?.groups.join() ?? ''
  const separator = (at: number): string =>
    upstreamOf(shown[at]) === upstreamOf(shown[at - 1]) ? ', ' : ' → '
  const more = chain.length > shown.length ? ` and ${chain.length - shown.length} more` : ''
  return shown.map((name, at) => (at === 0 ? name : separator(at) + name)).join('') + more
}

function AddGroup({
  choices,
  add,
}: {
  readonly choices: readonly GroupView[]
  readonly add: (name: string) => void
}) {
  const [picked, setPicked] = useState('')
  const name = (choices.find(one => one.name === picked) ?? choices[0])?.name
  if (name === undefined) return null
  return (
    <span class="compared-group">
      <select aria-label="Group to add" value={name} onChange={event => setPicked(event.currentTarget.value)}>
        <Options of={choices.map(one => one.name)} />
      </select>
      <button type="button" onClick={() => add(name)}>
        Add group
      </button>
    </span>
  )
}

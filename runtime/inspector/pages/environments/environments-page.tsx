import { useMemo, useState } from 'preact/hooks'
import { SIDES_MAX } from '../../../core/contract/rest-terms.ts'
import type { GroupView } from '../../../core/contract/views.ts'
import { useAll } from '../../app/list.ts'
import { navigate, useRoute, withQuery } from '../../app/route.ts'
import { Heading, Loaded } from '../../parts/panel.tsx'
import { GroupPhases } from '../groups/group-phases.tsx'
import { Comparison } from './comparison.tsx'
import { GroupLink } from '../../parts/links.tsx'
import { KeywordFilter, Options } from '../../parts/inputs.tsx'
import { plural, byName } from '../../parts/format-text.ts'
import { labelsText } from '../../../../actors/domain/node-labels.ts'

/** Maximum chains offered as links. The user finds the others with the filter. */
const CHAINS_MAX = 6

/** The part of a group that determines its place in a chain. */
interface ChainMember {
  readonly name: string
  readonly after?: { readonly groups: readonly string[] }
}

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
      {chains.length > 0 && <Chains {...{ chains, groups, hrefOf }} current={ordered} />}
      <div class="fields">
        {shown.map(group => (
          <span key={group.name} class="compared-group">
            <GroupLink name={group.name} /> <GroupPhases group={group} />
            <button
              type="button"
              aria-label={`Remove ${group.name}`}
              onClick={() => navigate(hrefOf(names.filter(one => one !== group.name)))}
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

interface ChainsProps {
  readonly chains: readonly (readonly string[])[]
  readonly current: readonly string[]
  readonly groups: readonly GroupView[]
  readonly hrefOf: (chain: readonly string[]) => string
}

function Chains({ chains, current, groups, hrefOf }: ChainsProps) {
  const [text, setText] = useState('')
  const [isWhole, setWhole] = useState(false)
  const words = new Map(
    groups.map(({ name, labels }) => [name, `${name} ${labelsText({ labels })}`.toLowerCase()]),
  )
  const wanted = text.toLowerCase().split(/\s+/)
  const found = chains.filter(chain =>
    wanted.every(part => chain.some(name => words.get(name)?.includes(part))),
  )
  const isCurrent = (chain: readonly string[]): boolean => chain.join() === current.join()
  const shown = found.filter((chain, at) => isWhole || at < CHAINS_MAX || isCurrent(chain))
  return (
    <>
      {chains.length > CHAINS_MAX && (
        <p class="fields">
          <KeywordFilter of="Rollout chains" text={text} setText={setText} />
          <span class="quiet" role="status">
            Showing {shown.length} of {plural(chains.length, 'chain')}
          </span>
          {found.length > CHAINS_MAX && (
            <button type="button" onClick={() => setWhole(!isWhole)}>
              {isWhole ? 'Show fewer' : 'Show all'}
            </button>
          )}
        </p>
      )}
      <div class="state-filter" role="group" aria-label="Rollout chains">
        {shown.map(chain => (
          <a key={chain[0]} href={hrefOf(chain)} aria-current={isCurrent(chain) || undefined}>
            {chainText(chain, groups)}
          </a>
        ))}
      </div>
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

/** Returns each set of groups that `after` connects, in rollout order. */
function chainsOf(groups: readonly ChainMember[]): readonly (readonly string[])[] {
  const neighbors = new Map(groups.map(({ name }) => [name, [] as string[]]))
  for (const { name, after } of groups)
    for (const upstream of after?.groups.filter(one => neighbors.has(one)) ?? []) {
      neighbors.get(name)?.push(upstream)
      neighbors.get(upstream)?.push(name)
    }
  const depths = depthsOf(groups)
  const seen = new Set<string>()
  return [...neighbors.keys()].sort(byName).flatMap(first => {
    if (seen.has(first)) return []
    const chain = new Set([first])
    // Iterating a `Set` also visits the items that are added meanwhile.
    for (const name of chain) for (const other of neighbors.get(name) ?? []) chain.add(other)
    for (const name of chain) seen.add(name)
    return chain.size === 1 ? [] : [byDepth([...chain].sort(byName), depths)]
  })
}

/** Moves each group behind its upstream groups, and otherwise keeps the order. */
function inRolloutOrder(names: readonly string[], groups: readonly ChainMember[]): readonly string[] {
  return byDepth(names, depthsOf(groups))
}

function byDepth(names: readonly string[], depths: ReadonlyMap<string, number>): readonly string[] {
  return names.toSorted((a, b) => (depths.get(a) ?? 0) - (depths.get(b) ?? 0))
}

/** Returns the length of the longest path upstream from each group. */
function depthsOf(groups: readonly ChainMember[]): ReadonlyMap<string, number> {
  const upstream = new Map(groups.map(({ name, after }) => [name, after?.groups ?? []]))
  const depths = new Map<string, number>()
  const visit = (name: string): number => {
    if (!depths.has(name)) {
      // Pages of a list can come from different states and form a cycle. This entry ends the recursion.
      depths.set(name, 0)
      depths.set(name, Math.max(0, ...(upstream.get(name) ?? []).map(one => visit(one) + 1)))
    }
    return depths.get(name) ?? 0
  }
  for (const { name } of groups) visit(name)
  return depths
}

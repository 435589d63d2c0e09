import type { ApiKeyView } from '../../../core/contract/access-views.ts'
import {
  FOUND_KINDS,
  type FoundKind,
  type FoundView,
  type SearchView,
} from '../../../core/contract/overview-views.ts'
import { overallStatus } from '../../../core/contract/node-status.ts'
import type { RequestView } from '../../../core/contract/request-views.ts'
import type { StateReads } from '../../../core/contract/reads.ts'
import type { JobView } from '../../../core/contract/views.ts'

/** Maximum names searched per kind. */
const NAMES_MAX = 50_000
/** Only the newest jobs and requests are searched, because their views are large. */
export const NEWEST_MAX = 1_000
const DETAIL_LENGTH_MAX = 120

/** The inputs, already filtered by the reader's permissions. */
export interface SearchInput {
  readonly reads: StateReads
  readonly keys: readonly ApiKeyView[]
  readonly requests: { readonly items: readonly RequestView[]; readonly next: string | null }
}

interface Candidate extends Omit<FoundView, 'kind'> {
  /** Additional search terms. */
  readonly words?: readonly string[]
}

interface Found {
  readonly items: readonly FoundView[]
  readonly count: number
}

/**
 * Finds resources that match all words, ignoring case. Returns up to `limit` per kind, with exact name matches first.
 */
export async function search(searched: SearchInput, text: string, limit: number): Promise<SearchView> {
  const words = text.toLowerCase().split(/\s+/).filter(Boolean)
  if (words.length === 0) return { items: [], counts: {}, unseen: [] }
  const { reads } = searched
  const { candidates, unseen } = candidatesOf(searched)
  // Only the results get a status, because it is costly. No `await` comes first, so their nodes still exist.
  const nodes = best('node', candidates.node ?? [], words, limit)
  const nodeItems = nodes.items.map(one => ({ ...one, state: overallStatus(reads.node(one.name)) }))
  const keys = await reads.findKeys(words, limit)
  const deployments = await reads.deployments({ limit }, { search: text })
  const found: Partial<Record<FoundKind, Found>> = {
    node: { items: nodeItems, count: nodes.count },
    key: keys,
    deployment: {
      items: deployments.items.map(({ path, state, uses }) => ({
        kind: 'deployment',
        name: path,
        state,
        detail: uses,
      })),
      count: Object.values(deployments.counts).reduce((sum, count) => sum + count, 0),
    },
  }
  for (const kind of FOUND_KINDS) found[kind] ??= best(kind, candidates[kind] ?? [], words, limit)
  const kinds = FOUND_KINDS.filter(kind => (found[kind]?.count ?? 0) > 0)
  const exactMatchRank = ({ name }: FoundView): number => Number(rankOf(name, words) === 0)
  return {
    items: kinds
      .flatMap(kind => found[kind]?.items ?? [])
      .sort((one, other) => exactMatchRank(other) - exactMatchRank(one)),
    counts: Object.fromEntries(kinds.map(kind => [kind, found[kind]?.count])),
    unseen: [
      ...unseen,
      ...(keys.unsearched > 0 ? [`The keys of ${keys.unsearched} ConfigSets were not searched.`] : []),
    ],
  }
}

function candidatesOf({ reads, keys, requests }: SearchInput) {
  const page = { limit: NAMES_MAX }
  const lists = {
    groups: reads.groups(page),
    ConfigSets: reads.paths('/', page),
    offers: reads.catalog(page),
    policies: reads.policies(page),
    Sources: reads.documents('source', page),
    Teams: reads.documents('team', page),
    jobs: reads.jobs({ limit: NEWEST_MAX }),
    requests,
  }
  const candidates: Partial<Record<FoundKind, readonly Candidate[]>> = {
    group: lists.groups.items.map(({ name, state, labels }) => ({ name, state, words: pairs(labels) })),
    node: reads.nodeBriefs().map(({ name, labels }) => ({ name, detail: pairs(labels).join(' ') })),
    configset: lists.ConfigSets.items.map(({ path }) => ({ name: path })),
    offer: lists.offers.items.map(({ name, about }) => ({ name, detail: about })),
    policy: lists.policies.items.map(({ name }) => ({ name })),
    source: lists.Sources.items.map(({ name = '' }) => ({ name })),
    team: lists.Teams.items.map(({ name = '' }) => ({ name })),
    person: usersOf(keys, lists.jobs.items),
    request: requests.items.map(({ id, state, title, authors, base }) => ({
      name: id,
      state,
      detail: title === '' ? Object.keys(base).join(', ') : title,
      words: authors,
    })),
    job: lists.jobs.items.map(jobCandidate),
  }
  const unseen = Object.entries(lists)
    .filter(([, { next }]) => next !== null)
    .map(([name, { items }]) => {
      const which = name === 'jobs' || name === 'requests' ? 'newest' : 'first'
      return `Only the ${which} ${items.length} ${name} were searched.`
    })
  return { candidates, unseen }
}

function jobCandidate({ id, kind, state, by, message, groups, deployments = [] }: JobView): Candidate {
  const targets = [...groups.map(({ group }) => group), ...deployments.map(({ path }) => path)]
  const what = [kind, ...targets.slice(0, 2), `by ${by}`].join(' ')
  return { name: id, state, detail: message === undefined ? what : `${what}: ${message}`, words: targets }
}

/** Returns API keys, and signed-in users who made a recent change. */
function usersOf(keys: readonly ApiKeyView[], jobs: readonly JobView[]): readonly Candidate[] {
  const signedIn = new Set(jobs.map(({ by }) => by).filter(by => by.startsWith('person/')))
  return [
    ...keys.map(({ id, state, person, teams }) => ({
      name: `key/${id}`,
      detail: [...(person === undefined ? [] : [person]), ...teams].join(', '),
      ...(state !== 'active' && { state }),
    })),
    ...[...signedIn].map(name => ({ name })),
  ]
}

function best(kind: FoundKind, all: readonly Candidate[], words: readonly string[], limit: number): Found {
  const found = all.filter(({ name, detail = '', words: more = [] }) => {
    // Short words match many IDs by chance.
    const isId = kind === 'job' || kind === 'request'
    const text = [isId ? '' : name, detail, ...more].join(' ').toLowerCase()
    return words.every(word => text.includes(word) || (isId && name.startsWith(word) && word.length > 3))
  })
  const items = found
    .map(one => ({ one, rank: rankOf(one.name, words) }))
    .sort((a, b) => a.rank - b.rank)
    .slice(0, limit)
    .map(({ one: { name, state, detail = '' } }) => ({
      kind,
      name,
      ...(state !== undefined && { state }),
      ...(detail !== '' && { detail: detail.slice(0, DETAIL_LENGTH_MAX).toWellFormed() }),
    }))
  return { items, count: found.length }
}

/**
 * Returns 0 if the words equal the name or its last path segments, 1 if the name contains them all, and 2 otherwise.
 */
function rankOf(name: string, words: readonly string[]): number {
  const [own, text] = [name.toLowerCase(), words.join(' ')]
  if (own === text || own.endsWith(`/${text}`)) return 0
  return words.every(word => own.includes(word)) ? 1 : 2
}

function pairs(labels: Readonly<Record<string, string>>): readonly string[] {
  return Object.entries(labels).map(pair => pair.join('='))
}

import type { Amount, Reach } from '../../../actors/vocabulary/cohort.ts'
import { KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import { builtInPolicies } from '../../../policies/built-in.ts'
import type { ManifestDocument } from '../manifest/manifest-document.ts'
import {
  type GroupShape,
  type NodeShape,
  type PolicyShape,
  REHEARSAL_NODES_MAX,
  type RehearsalChange,
  type RehearsalTopology,
  shapesOf,
} from './rehearsal-spec.ts'
import { namedBy } from '../../../policies/resolve-policy.ts'

export interface OfflineOptions {
  readonly nodes: number
  /** Of each node in each group. */
  readonly processes: number
  /** Rolls out every group by this policy instead of the declared one. */
  readonly policy?: string
}

/** What a group is called that no manifest declares. */
const NAMELESS = 'rehearsed'
/** Values that made-up nodes have of a label that `perLabel` names: three zones. */
const LABEL_VALUES = 3

/**
 * A cluster made up from the manifests alone: their groups, all of whose nodes are well, as they are before
 * the change; and the change, which moves every path of the manifests (those of the groups when they hold no
 * ConfigSet).
 */
export function offlineTopology(
  documents: readonly ManifestDocument[],
  { nodes, processes, policy }: OfflineOptions,
): { readonly topology: RehearsalTopology; readonly change: RehearsalChange } {
  if (nodes > REHEARSAL_NODES_MAX)
    throw new KonorError(
      'KONOR_REHEARSAL_TOO_LARGE',
      `a rehearsal supports at most ${REHEARSAL_NODES_MAX} nodes`,
      {
        details: { bound: 'REHEARSAL_NODES_MAX', max: REHEARSAL_NODES_MAX },
      },
    )
  const declared = shapesOf(documents)
  const { policies } = declared
  const nameless: GroupShape = { name: NAMELESS, sets: declared.paths, policy: firstOf(policies) }
  const groups = declared.groups.length === 0 && declared.paths.length > 0 ? [nameless] : declared.groups
  if (groups.length === 0)
    throw new KonorError('KONOR_REHEARSAL_NOTHING', 'the manifests contain no ConfigSet or Group')
  const chosen = groups.map(group => ({ ...group, policy: policy ?? group.policy }))
  for (const group of chosen)
    if (!builtInPolicies.has(group.policy) && !policies.some(({ name }) => name === group.policy))
      throw new KonorError(
        'KONOR_CLI_USAGE',
        `the policy ${group.policy} is not in the manifests: add it, or choose one with --policy`,
      )
  const layered = new Set(chosen.flatMap(({ sets }) => sets))
  const moved = declared.paths.filter(path => layered.has(path))
  const reaches = policies.flatMap(shape => reachesIn([shape.with, shape.machine]))
  const membership = Object.fromEntries(chosen.map(({ name }) => [name, processes]))
  return {
    topology: {
      policies,
      groups: chosen,
      nodes: Array.from({ length: nodes }, (_, index) => ({
        name: `n${index + 1}`,
        liveness: 'alive' as const,
        groups: membership,
        ...(reaches.length === 0 ? {} : { labels: labelsAt(index, reaches) }),
      })),
    },
    change: { policies: [], groups: [], paths: moved.length === 0 ? [...layered] : moved },
  }
}

type Labels = NonNullable<NodeShape['labels']>

type ByLabels = Exclude<Reach, Amount>

/** Where a policy chooses nodes by labels: made-up nodes have no other labels than these ask for. */
function reachesIn(part: unknown): readonly ByLabels[] {
  if (typeof part !== 'object' || part === null) return []
  return 'where' in part || 'perLabel' in part ? [part as ByLabels] : Object.values(part).flatMap(reachesIn)
}

function labelsAt(index: number, reaches: readonly ByLabels[]): Labels {
  const named = reaches.flatMap(to => ('where' in to ? [to.where] : []))
  const spread = reaches.flatMap(to => ('where' in to ? [] : [to.perLabel]))
  // Counted by rounds, so that the nodes which no `where` names have every value.
  const round = Math.floor(index / (named.length + 1))
  return {
    ...Object.fromEntries(spread.map(label => [label, `${label}-${(round % LABEL_VALUES) + 1}`])),
    // The last in turn has none, or a wave that goes by labels would reach everybody.
    ...named[index % (named.length + 1)],
  }
}

/** The policy of a made-up group: the declared one that no other hands over to, since somebody gave its file. */
function firstOf(policies: readonly PolicyShape[]): string {
  const followers = new Set(policies.flatMap(({ with: options }) => namedBy(options)))
  return policies.find(({ name }) => !followers.has(name))?.name ?? 'eventual'
}

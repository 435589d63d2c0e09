import type { Amount, WaveSize } from '../../../actors/domain/cohort.ts'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { builtInPolicies } from '../../../policies/built-in.ts'
import type { ManifestDocument } from '../manifest/manifest-document.ts'
import {
  type GroupShape,
  type NodeShape,
  type PolicyShape,
  REHEARSAL_NODES_MAX,
  type RehearsalChange,
  type RehearsalTopology,
  rehearsalChangeOf,
  restrictGroupOrder,
} from './rehearsal-spec.ts'
import { referencedPolicies } from '../../../policies/resolve-policy.ts'

export interface OfflineOptions {
  readonly nodes: number
  /** Processes per node and group. */
  readonly processes: number
  /** Overrides the declared policy of every group. */
  readonly policy?: string
}

/** Name of the group that is used when the manifests declare none. */
const DEFAULT_GROUP_NAME = 'rehearsed'
/** Number of distinct values, such as zones, that synthetic nodes have for a `perLabel` label. */
const LABEL_VALUES = 3

/**
 * Builds a synthetic cluster from manifests only, with healthy nodes in the state before the change. The change
 * modifies every ConfigSet in the manifests, or the groups' paths if there is none.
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
  const declared = rehearsalChangeOf(documents)
  const { policies } = declared
  const nameless: GroupShape = { name: DEFAULT_GROUP_NAME, sets: declared.paths, policy: firstOf(policies) }
  const groups = declared.groups.length === 0 && declared.paths.length > 0 ? [nameless] : declared.groups
  if (groups.length === 0)
    throw new KonorError('KONOR_REHEARSAL_NOTHING', 'the manifests contain no ConfigSet or Group')
  const byName = new Map(groups.map(group => [group.name, group]))
  const before = (name: string): readonly string[] => byName.get(name)?.after?.groups ?? []
  // Synthetic nodes have no token labels or named processes, so every ConfigSet applies to all of them.
  const chosen = restrictGroupOrder(groups, new Set(byName.keys()), before).map(group => {
    const { layering: _, processes: _names, ...plain } = group
    return { ...plain, policy: policy ?? group.policy }
  })
  for (const group of chosen)
    if (!builtInPolicies.has(group.policy) && !policies.some(({ name }) => name === group.policy))
      throw new KonorError(
        'KONOR_CLI_USAGE',
        `the policy ${group.policy} is not in the manifests: add it, or choose one with --policy`,
      )
  const layered = new Set(chosen.flatMap(({ sets }) => sets))
  const moved = declared.paths.filter(path => layered.has(path))
  const reaches = policies.flatMap(shape => labelSelectorsIn([shape.with, shape.machine]))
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

type ByLabels = Exclude<WaveSize, Amount>

/** Finds the label selectors in a policy. Synthetic nodes have only the labels that these use. */
function labelSelectorsIn(part: unknown): readonly ByLabels[] {
  if (typeof part !== 'object' || part === null) return []
  return 'where' in part || 'perLabel' in part || ('each' in part && typeof part.each === 'string')
    ? [part as ByLabels]
    : Object.values(part).flatMap(labelSelectorsIn)
}

function labelsAt(index: number, reaches: readonly ByLabels[]): Labels {
  const named = reaches.flatMap(to => ('where' in to ? [to.where] : []))
  const spread = reaches.flatMap(to => ('each' in to ? [to.each] : 'perLabel' in to ? [to.perLabel] : []))
  // Vary by round, so that the nodes that match no `where` cover every value.
  const round = Math.floor(index / (named.length + 1))
  return {
    ...Object.fromEntries(spread.map(label => [label, `${label}-${(round % LABEL_VALUES) + 1}`])),
    // The last node of each round matches no selector. Otherwise, a label-based wave would reach every node.
    ...named[index % (named.length + 1)],
  }
}

/** Chooses the policy for a synthetic group: the supplied policy that no other policy proceeds to. */
function firstOf(policies: readonly PolicyShape[]): string {
  const followers = new Set(policies.flatMap(({ with: options }) => referencedPolicies(options)))
  return policies.find(({ name }) => !followers.has(name))?.name ?? 'eventual'
}

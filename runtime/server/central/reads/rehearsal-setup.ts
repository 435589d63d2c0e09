import type { GroupContext } from '../../../../actors/group/context.ts'
import { policyAddress } from '../../../../actors/domain/addresses.ts'
import { KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import { type Layering, trustedLabels } from '../../../../actors/domain/layering.ts'
import type { ProcessReport } from '../../../../actors/domain/report.ts'
import { isAbsent, type SubscriptionContext } from '../../../../actors/subscription/statechart.ts'
import type { DiffView } from '../../../core/contract/views.ts'
import { freezeOf, groupNamed } from '../../../core/leader/state-queries.ts'
import { contextOf, isDone, isInState } from '../../../core/kernel/actor-record.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import type { ManifestDocument } from '../../../core/manifest/manifest-document.ts'
import {
  type GroupShape,
  groupShape,
  type NodeShape,
  type ProcessShape,
  type PolicyShape,
  policyShape,
  rehearsalChangeOf,
  restrictGroupOrder,
} from '../../../core/rehearsals/rehearsal-spec.ts'
import type { RehearsalSetup } from '../../../core/rehearsals/rehearsals.ts'
import { referencedPolicies } from '../../../../policies/resolve-policy.ts'
import { livenessOf } from './lookup.ts'

const ABSENT_NAMES_MAX = 10

/**
 * Returns the part of the cluster that a change affects, without values: the changed groups, their current policies
 * and their journaled nodes. `diff` must be the diff of `documents`. Throws `KONOR_REHEARSAL_NOTHING` if no node is
 * affected.
 */
export function rehearsalSetup(
  view: StateView,
  documents: readonly ManifestDocument[],
  diff: DiffView,
): RehearsalSetup {
  const moved = new Set(diff.groups.flatMap(({ group, changes }) => (changes.length > 0 ? [group] : [])))
  const contexts = view
    .list('group')
    .filter(record => !isDone(record))
    .map(record => ({ context: contextOf(record), isRolling: isInState(record, 'rolling') }))
    .filter(({ context }) => moved.has(context.name))
  const before = (name: string): readonly string[] => groupNamed(view, name)?.after?.groups ?? []
  const shapes = contexts.map(({ context }) => groupShape(context))
  const groups = restrictGroupOrder(shapes, new Set(shapes.map(({ name }) => name)), before)
  const definitions = [
    ...contexts.map(({ context }) => context),
    ...documents.filter(one => one.kind === 'Group'),
  ]
  const overridden = definitions.filter(({ layering }) => layering?.overrides !== undefined)
  const nodes = nodesOf(view, groups, overridden, 'following')
  const absent = nodesOf(
    view,
    groups.filter(({ name }) => overridden.some(one => one.name === name)),
    overridden,
    'absent',
  )
  if (nodes.length === 0)
    throw new KonorError('KONOR_REHEARSAL_NOTHING', 'the manifests do not change any group that has nodes')
  const declared = rehearsalChangeOf(documents)
  const layered = new Set(groups.flatMap(({ sets }) => sets))
  const changed = diff.sets.flatMap(({ path, changes }) => (changes.length > 0 ? [path] : []))
  const redeclared = new Map(declared.groups.map(group => [group.name, group.after?.groups ?? []]))
  const regrouped = restrictGroupOrder(
    declared.groups.filter(({ name }) => moved.has(name)),
    moved,
    name => redeclared.get(name) ?? before(name),
  )
  // A newly layered path counts as changed, even if it was already declared.
  const added = regrouped.flatMap(({ sets }) => sets).filter(path => !layered.has(path))
  const paths = changed.filter(path => layered.has(path))
  return {
    topology: { policies: policiesOf(view, groups), groups, nodes, ...(absent.length > 0 && { absent }) },
    change: {
      policies: declared.policies,
      groups: regrouped,
      paths: [...new Set([...paths, ...added])],
    },
    notes: notesOf(view, contexts),
  }
}

/** Returns the groups' policies and the policies that they hand over to. A referenced policy precedes its referrer. */
function policiesOf(view: StateView, groups: readonly { readonly policy: string }[]): readonly PolicyShape[] {
  const names = new Set(groups.map(({ policy }) => policy))
  const shapes: PolicyShape[] = []
  // Set iteration also visits names that are added during the loop.
  for (const name of names) {
    const record = view.get(policyAddress(name))
    if (record === undefined || isDone(record)) continue
    const shape = policyShape(contextOf(record))
    for (const next of referencedPolicies(shape.with)) names.add(next)
    shapes.unshift(shape)
  }
  return shapes
}

/** Returns the nodes whose subscriptions are in this state. A group counts only those that are `following`. */
function nodesOf(
  view: StateView,
  groups: readonly GroupShape[],
  overridden: readonly { readonly name: string; readonly layering?: Layering | undefined }[],
  state: 'following' | 'absent',
): readonly NodeShape[] {
  const subscriptions = new Map<string, readonly SubscriptionContext[]>()
  for (const record of groups.flatMap(({ name }) => view.listBelow(`sub/${name}/`))) {
    const one = contextOf(record)
    if (isInState(record, state)) subscriptions.set(one.node, [...(subscriptions.get(one.node) ?? []), one])
  }
  return view.list('node').flatMap(record => {
    const { name, labels, bound } = contextOf(record)
    const own = subscriptions.get(name)
    if (own === undefined || isDone(record)) return []
    const named = own.flatMap(({ group, known = [] }) =>
      known.length === 0 ? [] : [[group, known.map(processShape)] as const],
    )
    const trusted = overridden
      .filter(one => own.some(({ group }) => group === one.name))
      .flatMap(({ layering }) => Object.entries(trustedLabels(layering, bound)))
    return {
      name,
      liveness: livenessOf(record),
      groups: Object.fromEntries(own.map(({ group, processes }) => [group, processes])),
      ...(named.length > 0 && { processes: Object.fromEntries(named) }),
      ...(trusted.length > 0 && { tokenLabels: Object.fromEntries(trusted) }),
      ...(Object.keys(labels).length > 0 && { labels }),
    }
  })
}

function processShape(report: ProcessReport): ProcessShape {
  const { process, state, revision, unhealthy } = report
  if (isAbsent(report)) return { process, fault: 'missing' }
  if (state === 'refused' && revision === null) return { process, fault: 'failing' }
  return unhealthy ? { process, fault: 'unhealthy' } : { process }
}

function notesOf(
  view: StateView,
  groups: readonly { readonly context: GroupContext; readonly isRolling: boolean }[],
): readonly string[] {
  return [
    ...(freezeOf(view) !== null ? ['the cluster is frozen: an apply would wait for a thaw'] : []),
    ...groups.flatMap(({ context: { name }, isRolling }) =>
      isRolling
        ? [`${name} has a rollout in progress: the rehearsal starts from its committed revision`]
        : [],
    ),
    ...groups.flatMap(({ context }) => absenceNotes(view, context.name)),
  ]
}

function absenceNotes(view: StateView, group: string): readonly string[] {
  const absent = view.listBelow(`sub/${group}/`).filter(one => isInState(one, 'absent'))
  if (absent.length === 0) return []
  const names = absent.slice(0, ABSENT_NAMES_MAX).map(one => contextOf(one).node)
  const more = absent.length > names.length ? ` and ${absent.length - names.length} more` : ''
  return [`nodes that left or are absent do not count in ${group}: ${names.join(', ')}${more}`]
}

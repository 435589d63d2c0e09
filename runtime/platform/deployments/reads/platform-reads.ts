import type { DeploymentContext } from '../../../../actors/deployment/context.ts'
import { deploymentStateAddress } from '../../../../actors/domain/addresses.ts'
import type {
  DependenciesView,
  DependencyEdge,
  DependencyNode,
  QuotaView,
  Touched,
} from '../../../core/contract/platform-views.ts'
import type { PlatformReads } from '../../../core/contract/reads.ts'
import { hasDependents, neededPaths, needsOf, dependencyDepthsOf, dependentsOf } from '../dependencies.ts'
import type { PositionedState } from '../../../core/leader/leader.ts'
import { quotaAt, quotaUsageOf } from '../quotas.ts'
import { teamsIn } from '../../../core/governance/likely-mistakes.ts'
import { isAtLeast, namespacePaths } from '../../../core/governance/namespaces.ts'
import { EVERYONE, memberOf } from '../../../core/governance/user.ts'
import { rolesOf } from '../../../core/governance/reader.ts'
import { contextAt, contextOf } from '../../../core/kernel/actor-record.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { conditionOf } from './deployment-reads.ts'
import { notFound } from '../../../server/central/reads/lookup.ts'
import { pageOf } from '../../../server/central/reads/page-of.ts'
import { holdOf } from './deployment-hold.ts'
import { layeringGroups } from '../output-paths.ts'

type Visibility = NonNullable<Parameters<PlatformReads['dependencies']>[1]>

const ALL_VISIBLE: Visibility = { isShown: () => true, isOpen: () => true, isListed: () => true }

export function createPlatformReads(positioned: PositionedState): PlatformReads {
  const quotas: PlatformReads['quotas'] = (page, keep = () => true) => {
    const { view } = positioned
    const items = namespacePaths(view).filter(path => quotaAt(view, path) !== undefined && keep(path))
    return pageOf({ items, keyOf: path => path, view: path => quotaView(view, path) }, page)
  }
  return {
    dependencies: (path, visibility = ALL_VISIBLE) =>
      path === undefined
        ? wholeGraph(positioned.view, visibility)
        : graphAround(positioned.view, path, visibility),
    quotas,
    teamQuotas(team, page, keep = () => true) {
      const { view } = positioned
      refuseUnknownTeam(view, team)
      const own = rolesOf(view, memberOf(team), false).filter(({ role }) => isAtLeast(role, 'editor'))
      const appliesToTeam = (at: string): boolean => own.some(({ path }) => `${path}/`.startsWith(`${at}/`))
      return quotas(page, path => keep(path) && appliesToTeam(path))
    },
    teamRoles: (team, keep = () => true) =>
      rolesOf(positioned.view, memberOf(team), false).filter(({ path }) => keep(path)),
    quota(path) {
      if (namespacePaths(positioned.view).includes(path)) return quotaView(positioned.view, path)
      throw notFound('namespace', path, 'list the Namespaces that have a quota with konor get quotas')
    },
  }
}

export function refuseUnknownTeam(view: StateView, team: string): void {
  if (team !== EVERYONE && !teamsIn(view).includes(team))
    throw notFound('team', team, 'it has no Team resource and no API keys')
}

function quotaView(view: StateView, path: string): QuotaView {
  const limits = Object.entries(quotaAt(view, path) ?? {}).map(([of, max]) => ({
    of,
    max,
    used: quotaUsageOf(view, path, of),
  }))
  return { path, limits: limits.toSorted((one, other) => (one.of < other.of ? -1 : 1)) }
}

function wholeGraph(view: StateView, visibility: Visibility): DependenciesView {
  const all = view
    .list('stack')
    .map(record => contextOf(record))
    .filter(({ path }) => visibility.isShown(path))
  const some = all.filter(stack => needsOf(stack).length > 0 || hasDependents(view, stack.path))
  const { nodes, edges } = graphOf(
    view,
    some.map(({ path }) => path),
    visibility,
  )
  const linked = new Set(edges.flatMap(({ from, to }) => [from, to]))
  const shown = nodes.filter(({ path, needsOthers }) => linked.has(path) || needsOthers)
  return { nodes: shown, edges, unconnected: all.length - shown.length }
}

/** Returns a deployment, its dependencies, and all dependents that a change of its outputs would reach. */
function graphAround(view: StateView, path: string, visibility: Visibility): DependenciesView {
  if (view.get(deploymentStateAddress(path)) === undefined) throw notFound('deployment', path)
  const below = dependencyDepthsOf([path], one => shownNeeds(view, one, visibility)).steps.keys()
  const reached = new Set(
    dependencyDepthsOf([path], one => dependentsOf(view, one).map(user => user.path)).steps.keys(),
  )
  const { nodes, edges } = graphOf(
    view,
    [...below, ...reached].filter(one => visibility.isShown(one)),
    visibility,
  )
  const shown = nodes.filter(node => reached.has(node.path))
  const touches: Touched = {
    deployments: shown.map(node => node.path).filter(one => one !== path),
    groups: [...new Set(shown.flatMap(node => node.for))].sort(),
    hasOthers: shown.length < reached.size,
  }
  return { nodes, edges, unconnected: 0, touches }
}

function graphOf(view: StateView, paths: readonly string[], visibility: Visibility) {
  const among = new Set(paths)
  const needed = (path: string) => shownNeeds(view, path, visibility).filter(one => among.has(one))
  const inOrder = [...dependencyDepthsOf(among, needed).steps].sort(
    ([one, step], [other, otherStep]) => step - otherStep || (one < other ? -1 : 1),
  )
  const edges: DependencyEdge[] = []
  const nodes = inOrder.flatMap(([path, step]) => {
    const record = view.get(deploymentStateAddress(path))
    if (record === undefined) return []
    const stack = contextOf(record)
    const { uses, for: groups = [] } = stack.declared.spec
    const layering = layeringGroups(view, path, stack.declared.spec).filter(name => visibility.isListed(name))
    for (const to of needed(path)) edges.push({ from: path, to, outputs: outputsOf(stack, to) })
    const { state } = conditionOf(view, record)
    const isOpen = visibility.isOpen(path)
    const hold = holdOf(view, state, stack)
    // The groups may be hidden from the reader.
    const held = hold?.heldIn
      ? `processes lack the latest outputs: see konor describe deployment ${path}`
      : hold?.held
    const node: DependencyNode = {
      path,
      uses,
      state,
      step,
      for: isOpen ? [...groups, ...layering] : [],
      ...(held !== undefined && { held }),
      ...(isOpen && neededPaths(stack).some(one => !visibility.isShown(one)) && { needsOthers: true }),
    }
    return [node]
  })
  return { nodes, edges }
}

/** A deployment's references are part of its `order`, so they need the same access. */
function shownNeeds(view: StateView, path: string, visibility: Visibility): readonly string[] {
  const stack = visibility.isOpen(path) ? contextAt(view, deploymentStateAddress(path)) : undefined
  return stack === undefined ? [] : neededPaths(stack).filter(one => visibility.isShown(one))
}

function outputsOf(stack: DeploymentContext, path: string): readonly string[] {
  return [...new Set(needsOf(stack).flatMap(need => (need.path === path ? need.output : [])))].sort()
}

import { join, relative } from 'node:path'
import { argoOf, type DeliveryOptions } from '../../../actors/domain/delivery.ts'
import { durationMs } from '../../../actors/domain/duration.ts'
import type { PlanNote } from '../../../actors/domain/engine-plan.ts'
import { pathSegments } from '../../../runtime/lib/git/commit-files.ts'
import type { Target } from '../../../runtime/network/links/runner-protocol.ts'
import type { EnginePlan, EngineContext } from '../engine.ts'
import { changeLines, commandRunnerFor, type ShownChange } from '../kubernetes/cluster-engine.ts'
import { Cluster } from '../kubernetes/cluster.ts'
import { type Owner, owns, refuseForeign } from '../kubernetes/compare.ts'
import { PATH_ANNOTATION } from '../kubernetes/kubernetes.ts'
import {
  failure,
  groupOf,
  idOf,
  type KubeObject,
  type Names,
  namesOf,
  refOf,
  ttlOf,
} from '../kubernetes/objects.ts'
import { sourcesOf } from '../kubernetes/outputs.ts'
import { resolveAwaitedObjects } from '../kubernetes/readiness.ts'
import { inspectCluster } from '../kubernetes/saved-apply.ts'
import { type Application, applicationOf, ARGO_NAMESPACE_DEFAULT, observedStatusOf } from './application.ts'
import { annotatedForArgo, EARLIER_ANNOTATORS } from './argo-annotations.ts'
import { commitMessage } from './commit-message.ts'
import { isSuspended, withHealthDetails } from './health.ts'
import { syncNotesOf } from './hooks.ts'
import { type ArgoPlan, planApplication, planRemoval } from './plan-application.ts'
import { planFiles } from './plan-files.ts'
import { readPermitted, refuseUnknownFields, uncheckedNotes } from './preflight.ts'
import { filesOf, type ManifestFile, type Render } from './render.ts'
import {
  branchOf,
  type DeliveryLocation,
  type HealthBasis,
  recordObserved,
  readJson,
  mapPaths,
  observedFileOf,
  type DeliveryState,
  type SavedDelivery,
  workFileOf,
  writeJson,
} from './saved-delivery.ts'

const TIMEOUT_DEFAULT = '10m'

export interface Tools {
  readonly kubectl: string
  readonly render: Render
}

/** Plans a delivery and saves it for the apply process. */
export async function planDelivery(
  engineContext: EngineContext,
  deliver: DeliveryOptions,
  isDestroy: boolean,
  tools: Tools,
) {
  const { path, target, options, stateFile } = engineContext
  if (target === undefined)
    throw failure({
      summary: `source ${deliver.git} no longer exists: declare it again`,
    })
  const state = await readJson<DeliveryState>(stateFile)
  const home = resolveDeliveryLocation(engineContext, deliver, target, isDestroy, state)
  const names = namesOf(path, home.namespace)
  const proposalBranch = proposalBranchOf(deliver, names, target)
  const location: DeliveryLocation = {
    delivery: { source: deliver.git, url: target.url, branch: target.branch, folder: home.folder },
    copyFolder: join(engineContext.cache, 'copy.git'),
    seenFile: observedFileOf(engineContext),
  }
  const cluster = new Cluster(tools.kubectl, commandRunnerFor(engineContext))
  const annotations = { [PATH_ANNOTATION]: path }
  const owner = { home: names.namespace, manager: `konor-${names.name}`, annotations, labels: {} }
  const rendered = isDestroy ? undefined : await tools.render(engineContext, names)
  const filesFor = (annotate?: typeof annotatedForArgo): ReadonlyMap<string, ManifestFile> =>
    rendered === undefined ? new Map() : filesOf(rendered, names, annotate)
  const wanted = filesFor(argoOf(deliver) && annotatedForArgo)
  const objects = [...wanted.values()].map(({ object }) => object)
  const { job } = target
  const isRepair = target.isRepair || engineContext.flags.forceConflicts === true
  const branch = branchOf(location, engineContext.stop)
  const unwanted = Object.entries(state?.files ?? {}).flatMap(([name, { object }]) =>
    wanted.has(name) ? [] : object,
  )
  const { notes: keptNotes, ...inGit } = await planFiles({
    location,
    branch,
    names,
    state,
    wanted,
    earlier: argoOf(deliver) ? EARLIER_ANNOTATORS.map(filesFor) : [],
    leaving: (await readPermitted(cluster, home.destination === '' ? unwanted : [])).found,
    isDestroy,
    isRepair,
  })
  const commit = inGit.commit ?? state?.commit
  const timeoutMs = durationMs(options.timeout ?? TIMEOUT_DEFAULT)
  const context = { cluster, owner, location, names, home, state, objects, isDestroy, isRepair }
  const {
    argo,
    live,
    notes: argoNotes,
  } = await planInArgo({ ...context, timeoutMs, stop: engineContext.stop }, deliver, inGit.commit)
  await recordObserved(
    location,
    commit,
    live && owns(owner, live) ? observedStatusOf(live, commit, Date.now()) : undefined,
    state?.proposal,
  )
  const work: SavedDelivery = {
    ...location,
    ...inGit,
    ...(isDestroy
      ? { awaited: [], sources: [] }
      : await resolveAwaited(cluster, engineContext, objects, names)),
    kubectl: tools.kubectl,
    timeoutMs,
    message: commitMessage(deliver.message, { ...names, ...target, path, isDestroy, changes: inGit.changes }),
    proposalBranch,
    conflicts: [...inGit.conflicts, ...(argo?.conflicts ?? [])],
    stateFile,
    owner,
    job,
    isDestroy,
    home,
    argo: argo && { ...argo, isAutomated: target.isAutomatic === true },
  }
  await writeJson(
    workFileOf(engineContext),
    mapPaths(work, file => relative(engineContext.module, file)),
  )
  const changes = [...inGit.changes, ...(argo?.changes ?? [])]
  const shown = await toEnginePlan(cluster, work, changes, argo?.waits ?? [])
  // A kill may have occurred between the push and its record in the state.
  const isEmpty =
    shown.isEmpty &&
    inGit.isRecorded &&
    commit === state?.commit &&
    !state?.isUnfinished &&
    !state?.proposal &&
    !isDestroy
  const notes = [...keptNotes, ...argoNotes]
  return { ...shown, isEmpty, notes, ...(!isDestroy && { outputNames: Object.keys(options.outputs ?? {}) }) }
}

interface ArgoContext {
  readonly cluster: Cluster
  readonly owner: Owner
  readonly location: DeliveryLocation
  readonly names: Names
  readonly home: DeliveryState['home']
  readonly state: DeliveryState | undefined
  readonly objects: readonly KubeObject[]
  readonly isDestroy: boolean
  readonly isRepair: boolean
  readonly timeoutMs: number
  readonly stop: AbortSignal
}

interface PlannedInArgo {
  readonly argo?: ArgoPlan
  readonly live?: Application | undefined
  readonly notes: readonly PlanNote[]
}

async function planInArgo(
  context: ArgoContext,
  deliver: DeliveryOptions,
  commit: string | undefined,
): Promise<PlannedInArgo> {
  const { cluster, owner, location, names, home, state, objects, isDestroy } = context
  const options = argoOf(deliver)
  if (options === undefined) return { notes: [] }
  const namespace = home.argoNamespace ?? ARGO_NAMESPACE_DEFAULT
  const application = applicationOf({ ...options, namespace }, location, names)
  const local = home.destination === '' ? objects : []
  const expiringJobs = objects.filter(one => ttlOf(one) !== undefined).map(refOf)
  const health: HealthBasis = {
    objects: local.filter(one => one.spec !== undefined).map(refOf),
    hasSuspended: objects.some(one => isSuspended(one) && one.kind !== 'CronJob'),
    expiringJobs: state?.isUnfinished ? [] : expiringJobs,
  }
  const [found]: Iterable<Application> = (await cluster.get([application])).values()
  const live = found && (await withHealthDetails(cluster, found, health))
  const planning = { ...context, application, live, commit, health }
  const {
    current = live,
    notes = [],
    ...planned
  } = isDestroy ? planRemoval(planning) : await planApplication(planning)
  const argo = { ...planned, health: { ...health, expiringJobs } }
  if (!argo.isSyncNeeded) return { argo, live: current, notes }
  const { found: present, denied } = await readPermitted(cluster, local)
  refuseForeign(owner, present)
  await refuseUnknownFields(cluster, owner, local)
  const delivered = Object.values(state?.files ?? {}).map(({ object }) => object)
  const existing = new Set([...delivered, ...present].map(idOf))
  const unchecked = (home.destination === '' ? denied : objects).filter(one => !existing.has(idOf(one)))
  return {
    argo: { ...argo, claimed: local.map(refOf) },
    live: current,
    notes: [
      ...uncheckedNotes(unchecked, names.namespace),
      ...syncNotesOf(objects, names.namespace, one => existing.has(idOf(one))),
    ],
  }
}

/**
 * Resolves where a deployment is delivered. A deletion uses the location in the state, even if the offer or source has
 * changed since.
 */
function resolveDeliveryLocation(
  { path, options }: EngineContext,
  deliver: DeliveryOptions,
  target: Target,
  isDestroy: boolean,
  state: DeliveryState | undefined,
): DeliveryState['home'] {
  const names = namesOf(path, options.namespace)
  const argo = argoOf(deliver)
  const home: DeliveryState['home'] = {
    folder: [...pathSegments(target.path), withNames(deliver.path, names)].join('/'),
    namespace: names.namespace,
    ...(argo && {
      argoNamespace: argo.namespace ?? ARGO_NAMESPACE_DEFAULT,
      destination: argo.destination ?? '',
    }),
  }
  if (state === undefined) return home
  if (isDestroy) return { ...home, ...state.home }
  const labels = {
    folder: 'folder',
    namespace: 'namespace',
    argoNamespace: 'Argo CD namespace',
    destination: 'destination',
  }
  for (const [field, label] of Object.entries(labels) as [keyof typeof labels, string][]) {
    const [before, now] = [state.home[field], home[field]].map(one => one && JSON.stringify(one))
    if (before !== undefined && before !== now)
      throw failure({
        summary: `cannot change the ${label} from ${before || 'the default'} to ${now || 'the default'}: delete the deployment first`,
      })
  }
  return home
}

function withNames(template: string, { name, namespace }: Names): string {
  return template.replaceAll('{name}', name).replaceAll('{namespace}', namespace)
}

function proposalBranchOf(deliver: DeliveryOptions, names: Names, target: Target): string | undefined {
  if (deliver.branch === undefined) return undefined
  const branch = withNames(deliver.branch, names)
  if (!`${branch}/`.startsWith(`${target.branch}/`)) return branch
  throw failure({
    summary: `deliver.branch ${branch} collides with the branch ${target.branch} of source ${deliver.git}: choose another name`,
  })
}

/** Resolves the offer's `ready` and `outputs`. Without them, no cluster is contacted. */
async function resolveAwaited(
  cluster: Cluster,
  { options }: EngineContext,
  all: readonly KubeObject[],
  names: Names,
) {
  const { ready = [], outputs = {} } = options
  const objects: KubeObject[] = []
  for (const one of ready.length + Object.keys(outputs).length > 0 ? all : []) {
    const isNamespaced = (await cluster.kindOf(one.kind, groupOf(one)))?.isNamespaced ?? true
    objects.push(isNamespaced ? one : { ...one, metadata: { name: one.metadata.name } })
  }
  // Argo CD assesses the health of all other objects.
  const named = resolveAwaitedObjects(objects, ready, names.name).filter(
    ({ conditions }) => conditions.length > 0,
  )
  return {
    awaited: named.map(one => ({ ...one, object: refOf(one.object) })),
    sources: await sourcesOf(cluster, outputs, objects, names),
  }
}

async function toEnginePlan(
  cluster: Cluster,
  work: SavedDelivery,
  changes: readonly ShownChange[],
  transientWaits: readonly string[],
) {
  const { source, branch, folder } = work.delivery
  const now = await inspectCluster(cluster, changes.length === 0 ? work : { ...work, awaited: [] })
  const waits = changes.length === 0 ? now.waits.map(({ address, why }) => `wait for ${address}: ${why}`) : []
  const lines = [...changes.flatMap(changeLines), ...transientWaits, ...waits]
  const via = work.proposalBranch === undefined ? '' : `, through a merge of ${work.proposalBranch}`
  const title = `in ${folder} on ${branch} of ${source}${via}${work.argo ? '' : ' (files only)'}:`
  return {
    changes: changes.map(({ address, action, why }) => ({ address, action, ...(why && { why }) })),
    isEmpty: lines.length === 0,
    text: lines.length === 0 ? '' : [title, ...lines].join('\n'),
    secrets: now.secrets,
    makesSecrets: false,
  } satisfies EnginePlan
}

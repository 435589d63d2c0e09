import { relative } from 'node:path'
import { digestOf, digestOfBytes } from '../../../actors/domain/canonical/digest.ts'
import type { PlanNote, ResourceChange } from '../../../actors/domain/engine-plan.ts'
import type { Engine } from '../engine.ts'
import { clusterEngine, type Planned, type Planning } from './cluster-engine.ts'
import type { LiveObjects } from './cluster.ts'
import {
  changedFields,
  dependentsText,
  findObsoleteObjects,
  type Owner,
  owns,
  withNamespaceAndOwner,
  refuseForeign,
  type Step,
} from './compare.ts'
import {
  adoptionNote,
  chooseRelease,
  isSameRelease,
  managerOf,
  refuseUnavailable,
  type ReleaseChoice,
} from './helm-adoption.ts'
import { eventsOf, hookNotes, hooksOf } from './helm-hooks.ts'
import { chartNamesIn, withReleaseName } from './helm-names.ts'
import {
  DEPLOYMENT_LABEL,
  isKept,
  objectsOf,
  type Release,
  releaseIn,
  renderUpgrade,
  type Revision,
  revisionsOf,
  revisionText,
  STEP_LABEL,
  storedObjects,
  renderTemplate,
} from './helm-release.ts'
import { filesIn } from './manifests.ts'
import { addressOf, idOf, isSecret, type KubeObject, refOf } from './objects.ts'
import {
  isInNamespaceOf,
  mergePlans,
  planNote,
  planDeletions,
  type PlannedSteps,
  planSteps,
  REQUESTED,
} from './plan-steps.ts'
import { resolveAwaitedObjects } from './readiness.ts'
import type { HelmWork } from './saved-apply.ts'

/** Must fit in a label value of 63 characters. */
const INPUTS_LENGTH = 40
const INCOMPLETE_INSTALL_REASON = 'its first install did not finish'

/** A deployment's release at plan time. */
interface FoundRelease extends Planning, ReleaseChoice {
  readonly helm: string
  readonly owner: Owner
  /** Newest first. */
  readonly revisions: readonly Revision[]
  readonly newest: Revision | undefined
  /** The revision that Helm compares an upgrade with. */
  readonly current: Revision | undefined
  /** The objects of that revision. */
  readonly before: readonly KubeObject[]
}

/** The release, with the requested chart and values. */
interface RequestedRelease extends FoundRelease {
  /** The digest of the chart and values. */
  readonly inputs: string
  readonly chartNames: readonly string[]
  readonly isRepair: boolean
}

/** Deploys a chart as one release. The deployment's inputs are the chart's values. */
export function helmEngine(helm: string, kubectl: string): Engine {
  return clusterEngine(kubectl, '10m', async planning => {
    const { cluster, names, isDestroy } = planning
    const choice = chooseRelease(planning)
    const { release, home } = choice
    const owner: Owner = {
      home,
      manager: 'helm',
      annotations: { 'meta.helm.sh/release-name': release, 'meta.helm.sh/release-namespace': home },
      labels: { 'app.kubernetes.io/managed-by': 'Helm' },
    }
    if (isDestroy && choice.isAdopting) {
      const notes = [planNote('forget', `release/${release}`, 'is kept: its adoption was never completed')]
      return { owner, steps: [], awaited: [], notes }
    }
    const revisions = await revisionsOf(cluster, release, home)
    refuseUnavailable(choice, names.name, revisions)
    const [newest] = revisions
    const current = revisions.find(({ status }) => status === 'deployed') ?? newest
    const before = await storedObjects(cluster, owner, current)
    planning.recordSecretsOf(before)
    const found = { ...planning, ...choice, helm, owner, revisions, newest, current, before }
    const planned = await (isDestroy ? planDeletion(found) : planRequestedRelease(found))
    return { ...planned, record: release === names.name ? {} : { release } }
  })
}

async function planDeletion(found: FoundRelease): Promise<Planned> {
  const { owner, newest, release } = found
  const { steps, notes, kept, unprotected } = await planRemovedObjects(
    found,
    [],
    'the deployment is deleted',
    true,
  )
  const isAllGone = newest !== undefined && steps.length === 0
  return {
    owner,
    steps,
    notes: [...notes, ...(await uninstallHooks(found))],
    awaited: [],
    others: isAllGone ? [{ address: `release/${release}`, action: 'destroy' }] : [],
    helm: { ...helmWork(found), first: newest === undefined ? 'nothing' : 'uninstall', kept, unprotected },
  }
}

async function planRequestedRelease(found: FoundRelease): Promise<Planned> {
  const { engineContext, newest, revisions, isAdopting, names } = found
  const files = await filesIn(engineContext.module)
  const digests = files.map(([name, bytes]) => [name, digestOfBytes(bytes)])
  const inputs = digestOf([digests, engineContext.values]).slice(0, INPUTS_LENGTH)
  const applied = revisions.find(one => one.inputs && ['deployed', 'superseded'].includes(one.status))
  const isRepair = !isAdopting && applied?.inputs === inputs
  const order = { ...found, inputs, isRepair, chartNames: chartNamesIn(files, engineContext.values) }
  const mayStay = newest?.status === 'deployed' && (engineContext.flags.replace ?? []).length === 0
  if (mayStay && newest.inputs === inputs && !isAdopting) return planStored(order)
  const next = await nextRevision(order)
  const stored = isAdopting && newest !== undefined ? releaseIn(newest) : undefined
  const hasSubcharts = files.some(([name]) => name.startsWith('charts/'))
  const stays = mayStay && stored !== undefined && isSameRelease(stored, next.release, hasSubcharts)
  const planned = await (stays ? planStored(order) : planUpgrade(order, next))
  const notes = [...(stored ? [adoptionNote(found, stored, next.release)] : []), ...planned.notes]
  if (!stays && files.some(([name]) => /(^|\/)crds\//.test(name)))
    notes.push({ kind: 'warning', text: "the chart's crds/ folder is not installed" })
  if (stored === undefined) return { ...planned, notes }
  const labels = {
    [DEPLOYMENT_LABEL]: names.name,
    ...(stays && { [STEP_LABEL]: `${newest.number}.${inputs}` }),
  }
  return { ...planned, notes, helm: { ...planned.helm, adoption: { labels, manager: managerOf(revisions) } } }
}

/**
 * A chart may render differently each time, so with unchanged inputs the plan compares against Helm's stored manifest.
 * Drift is also repaired from that manifest, because an upgrade would rerun hooks and finished Jobs.
 */
async function planStored(order: RequestedRelease): Promise<Planned & { readonly helm: HelmWork }> {
  const { owner, before, isRepair } = order
  const live = await fetchLiveObjects(order, before)
  const drift = await planSteps(order, {
    owner,
    wanted: before,
    live,
    previous: before,
    isRepair,
    replace: [],
  })
  const left = await planRemovedObjects(order, before, 'removed from the chart', false)
  return {
    ...mergePlans(drift, left),
    ...readinessAndOutputs(order, before),
    owner,
    helm: { ...helmWork(order), kept: left.kept, unprotected: left.unprotected },
  }
}

interface NextRevision {
  readonly release: Release
  readonly first: HelmWork['first']
  readonly upgrade: readonly string[]
  readonly isInstall: boolean
}

async function nextRevision(order: RequestedRelease): Promise<NextRevision> {
  const { engineContext, run, helm, home, names, newest, inputs } = order
  const first = preparatoryActionOf(order)
  const number = first === 'uninstall' ? 1 : (newest?.number ?? 0) + 1
  // Helm runs in the module. The plan saves these arguments, so their paths must survive a move of the data directory.
  const values = `--values=${relative(engineContext.module, engineContext.valuesFile)}`
  // CRDs in `crds/` affect the whole cluster, and no plan would show them.
  const chart = [order.release, '.', `--namespace=${home}`, values, '--skip-crds']
  const labels = `--labels=${DEPLOYMENT_LABEL}=${names.name},${STEP_LABEL}=${number}.${inputs}`
  const upgrade = ['upgrade', '--install', ...chart, '--reset-values', labels]
  const release = await (first === 'nothing'
    ? renderUpgrade(run, helm, upgrade)
    : renderTemplate(run, helm, chart, first === 'unlock'))
  return { release, first, upgrade, isInstall: number === 1 }
}

async function planUpgrade(
  order: RequestedRelease,
  next: NextRevision,
): Promise<Planned & { readonly helm: HelmWork }> {
  const { engineContext, cluster, owner, before, isRepair } = order
  const { release, first, upgrade, isInstall } = next
  const isReinstall = first === 'uninstall'
  const wanted = await withNamespaceAndOwner(cluster, owner, objectsOf(release))
  const live = await fetchLiveObjects(order, wanted)
  const left = await planRemovedObjects(order, wanted, 'removed from the chart', isReinstall)
  const uninstalled = isReinstall ? [...live.values()].filter(one => !isKept(one, true)) : []
  const replace = (engineContext.flags.replace ?? []).filter(
    address => address !== `release/${order.release}`,
  )
  const made = await planSteps(order, {
    owner,
    wanted,
    live,
    previous: before,
    isRepair,
    replace,
    rerunsJobs: true,
  })
  const steps = [
    ...wanted.flatMap(one => stepFor(order, one, live, uninstalled, made.steps) ?? []),
    ...left.steps,
  ]
  const replaced = new Set(uninstalled.map(idOf))
  const hooks = [
    ...(isReinstall ? await uninstallHooks(order) : []),
    ...(await hookNotes(order, owner, release, isInstall ? 'install' : 'upgrade')),
  ]
  return {
    ...mergePlans(made, left, { steps: [], notes: hooks }),
    ...readinessAndOutputs(order, wanted),
    owner,
    steps,
    contested: (made.contested ?? []).filter(({ object }) => !replaced.has(idOf(object))),
    hooks: hooksOf(release),
    others: releaseChanges(order, first, steps),
    helm: {
      ...helmWork(order),
      first,
      upgrade,
      kept: left.kept,
      unprotected: [...left.unprotected, ...uninstalled.map(refOf)],
    },
  }
}

async function fetchLiveObjects(
  { cluster, owner, recordSecretsOf }: FoundRelease,
  objects: readonly KubeObject[],
): Promise<LiveObjects> {
  const live = await cluster.get(objects)
  refuseForeign(owner, live.values())
  recordSecretsOf([...objects, ...live.values()])
  return live
}

function readinessAndOutputs(
  order: RequestedRelease,
  objects: readonly KubeObject[],
): Pick<Planned, 'awaited' | 'outputs'> {
  const { outputs, ready } = withReleaseName(
    order.engineContext.options,
    order.release,
    order.chartNames,
    objects,
  )
  return { outputs, awaited: resolveAwaitedObjects(objects, ready, order.release) }
}

/** An upgrade does not run install hooks, so an incomplete first install is uninstalled and repeated. */
function preparatoryActionOf(found: FoundRelease): HelmWork['first'] {
  const { newest, current } = found
  if (newest === undefined) return 'nothing'
  if (isReleaseReplaced(found) || ['pending-install', 'uninstalling', 'uninstalled'].includes(newest.status))
    return 'uninstall'
  const isInstallOnly = (hook: KubeObject): boolean =>
    eventsOf(hook, 'install').some(
      event => !eventsOf(hook, 'upgrade').includes(event.replace('install', 'upgrade')),
    )
  if (current?.status !== 'deployed' && hooksOf(releaseIn(newest)).some(isInstallOnly)) return 'uninstall'
  return newest.status.startsWith('pending-') ? 'unlock' : 'nothing'
}

function isReleaseReplaced({ engineContext, release }: FoundRelease): boolean {
  return (engineContext.flags.replace ?? []).includes(`release/${release}`)
}

function reinstallReason(found: FoundRelease): string {
  return isReleaseReplaced(found) ? REQUESTED : INCOMPLETE_INSTALL_REASON
}

function stepFor(
  found: FoundRelease,
  object: KubeObject,
  live: LiveObjects,
  uninstalled: readonly KubeObject[],
  made: readonly Step[],
): Step | undefined {
  const [step, there] = [made.find(one => one.object === object), live.get(idOf(object))]
  const uid = there?.metadata.uid
  if (there !== undefined && uninstalled.includes(there))
    return { action: 'replace', object, uid, why: reinstallReason(found) + dependentsText(there) }
  const old = found.before.find(one => idOf(one) === idOf(object))
  if (step !== undefined || old === undefined) return step
  // Helm 3 does not use server-side apply, so a server-side dry run retains fields that were removed from the chart.
  const fields = changedFields(old, object, !isSecret(object)).filter(field => field.endsWith(' is removed'))
  return fields.length === 0 ? undefined : { action: 'change', object, uid, fields }
}

/** Plans the objects that leave the release. Also finds those added by a failed upgrade, which Helm forgets. */
async function planRemovedObjects(
  found: FoundRelease,
  wanted: readonly KubeObject[],
  why: string,
  isUninstall: boolean,
): Promise<PlannedSteps & Required<Pick<HelmWork, 'kept' | 'unprotected'>>> {
  const { cluster, owner, state, before, newest, current } = found
  const attempted = newest === current ? [] : await storedObjects(cluster, owner, newest)
  const known = new Set([...before, ...state.objects].map(idOf))
  const all = await findObsoleteObjects(cluster, [...before, ...state.objects, ...attempted], wanted)
  const left = all.filter(one => known.has(idOf(one)) || owns(owner, one))
  const unprotected = left.filter(one => !isKept(one, isUninstall))
  const toDelete = left.filter(one => unprotected.includes(one) || isInNamespaceOf(one, unprotected))
  // Helm deletes by name, without checking the object's current owner.
  refuseForeign(owner, toDelete)
  const kept = left.filter(one => !toDelete.includes(one)).map(refOf)
  const notes = kept.map(one =>
    planNote('forget', addressOf(one, owner.home), 'is kept because of its resource policy'),
  )
  return {
    ...mergePlans(await planDeletions(found, owner, toDelete, why), { steps: [], notes }),
    kept,
    unprotected: unprotected.map(refOf),
  }
}

async function uninstallHooks(found: FoundRelease): Promise<readonly PlanNote[]> {
  const { newest, owner } = found
  if (newest === undefined || newest.status === 'uninstalled') return []
  return hookNotes(found, owner, releaseIn(newest), 'delete')
}

function releaseChanges(
  found: FoundRelease,
  first: HelmWork['first'],
  steps: readonly Step[],
): ResourceChange[] {
  const { newest, release, isAdopting } = found
  const address = `release/${release}`
  if (newest === undefined) return steps.length > 0 ? [] : [{ address, action: 'add' }]
  const { number, status, inputs } = newest
  if (first === 'uninstall') return [{ address, action: 'replace', why: reinstallReason(found) }]
  if (first === 'unlock')
    return [{ address, action: 'change', why: `revision ${number} was interrupted in status ${status}` }]
  const why =
    inputs === undefined && !isAdopting
      ? `revision ${number} was created outside Konorkestra`
      : status === 'deployed'
        ? 'its chart or values changed'
        : `revision ${number} is ${status}`
  return steps.length > 0 ? [] : [{ address, action: 'change', why }]
}

/** The work for a plan that does not run Helm. */
function helmWork({ helm, release, newest }: FoundRelease): HelmWork {
  return { file: helm, release, seen: revisionText(newest), first: 'nothing', upgrade: null }
}

import { digestOf, digestOfBytes } from '../../../actors/vocabulary/canonical/digest.ts'
import type { ResourceChange } from '../../../actors/vocabulary/engine-plan.ts'
import type { Engine } from '../engine.ts'
import { clusterEngine, type Planned, type Planning } from './cluster-engine.ts'
import { type Live, refusalOf } from './cluster.ts'
import {
  changedFields,
  destroying,
  leftOver,
  type Owner,
  placed,
  refuseForeign,
  type Step,
  stepsTo,
} from './compare.ts'
import {
  DEPLOYMENT_LABEL,
  flagsOf,
  objectsOf,
  type Release,
  releaseIn,
  rendered,
  type Revision,
  revisionsOf,
  revisionText,
  STEP_LABEL,
} from './helm-release.ts'
import { filesIn } from './manifests.ts'
import { addressOf, failure, idOf, isSecret, type KubeObject } from './objects.ts'
import { awaitedOf } from './readiness.ts'
import type { HelmWork } from './work.ts'

/** A label holds 63 characters. */
const INPUTS_LENGTH = 40
const CUT_OFF = 'its first install did not come to its end'

/** The release of a deployment as a plan finds it. */
interface Found extends Planning {
  readonly helm: string
  readonly owner: Owner
  readonly newest: Revision | undefined
  /** The revision that Helm compares an upgrade with. */
  readonly current: Revision | undefined
  /** The objects of that revision. */
  readonly before: readonly KubeObject[]
}

/** A chart as one release. The order is its values. */
export function helmEngine(helm: string, kubectl: string): Engine {
  return clusterEngine(kubectl, '10m', async planning => {
    const { cluster, names, state, isDestroy } = planning
    const home = state.namespace ?? names.namespace
    if (home !== names.namespace && !isDestroy)
      throw failure({
        summary: `its release is in ${home}, and cannot move to ${names.namespace}: delete it first`,
      })
    const owner: Owner = {
      home,
      manager: 'helm',
      annotations: { 'meta.helm.sh/release-name': names.name, 'meta.helm.sh/release-namespace': home },
      labels: { 'app.kubernetes.io/managed-by': 'Helm' },
    }
    const revisions = await revisionsOf(cluster, names.name, home)
    const [newest] = revisions
    if (newest !== undefined) refuseOthers(newest, names.name)
    const current = revisions.find(({ status }) => status === 'deployed') ?? newest
    const stored = current === undefined ? [] : objectsOf(releaseIn(current))
    const served = new Set((await cluster.served(stored)).map(idOf))
    const before = await placed(
      cluster,
      owner,
      stored.filter(one => served.has(idOf(one))),
    )
    planning.seen(before)
    const found = { ...planning, helm, owner, newest, current, before }
    return isDestroy ? planDeletion(found) : planUpgrade(found)
  })
}

function refuseOthers({ record, status, number, inputs }: Revision, name: string): void {
  const address = `release/${name}`
  if (record.metadata.labels?.[DEPLOYMENT_LABEL] !== name) {
    const detail = `Uninstall it, or hand it over with helm upgrade --labels ${DEPLOYMENT_LABEL}=${name}`
    throw failure({ address, summary: 'it exists, and does not belong to this deployment', detail })
  }
  if (status.startsWith('pending-') && inputs === undefined) {
    const summary = `revision ${number} is ${status}, and was begun by somebody else`
    throw failure({ address, summary, detail: 'Retry when that has ended, or was rolled back' })
  }
}

async function planDeletion(found: Found): Promise<Planned> {
  const { owner, newest, names } = found
  const { steps, notes } = await leaving(found, [], 'the deployment is deleted')
  const isAllGone = newest !== undefined && steps.length === 0
  return {
    owner,
    steps,
    notes,
    awaited: [],
    others: isAllGone ? [{ address: `release/${names.name}`, action: 'destroy' }] : [],
    helm: helmWork(found, newest === undefined ? 'nothing' : 'uninstall', null),
  }
}

async function planUpgrade(found: Found): Promise<Planned> {
  const { place, cluster, owner, names, newest, before, seen } = found
  const files = (await filesIn(place.module)).map(([name, bytes]) => [name, digestOfBytes(bytes)])
  const inputs = digestOf([files, place.values]).slice(0, INPUTS_LENGTH)
  const awaited = (objects: readonly KubeObject[]) =>
    awaitedOf(objects, place.options.ready ?? [], names.name)
  const liveOf = async (objects: readonly KubeObject[]): Promise<Live> => {
    const live = await cluster.get(objects)
    refuseForeign(owner, live.values())
    seen([...objects, ...live.values()])
    return live
  }
  // A chart may render differently each time, so the same order is compared with what it rendered then.
  if (newest?.status === 'deployed' && newest.inputs === inputs) {
    const drift = await stepsTo(cluster, owner, before, await liveOf(before))
    if (drift.length === 0 && (await leaving(found, before, '')).steps.length === 0)
      return { owner, steps: [], notes: [], awaited: awaited(before), helm: helmWork(found, 'nothing', null) }
  }
  const first = firstOf(found)
  const number = first === 'uninstall' ? 1 : (newest?.number ?? 0) + 1
  // The definitions in `crds/` serve the whole cluster, and no plan would show them.
  const chart = [
    names.name,
    place.module,
    `--namespace=${owner.home}`,
    `--values=${place.valuesFile}`,
    '--skip-crds',
  ]
  const labels = `--labels=${DEPLOYMENT_LABEL}=${names.name},${STEP_LABEL}=${number}.${inputs}`
  const upgrade = ['upgrade', '--install', ...chart, '--reset-values', labels]
  const release = await (first === 'nothing'
    ? rendered(found.run, found.helm, upgrade)
    : templated(found, chart, first))
  const wanted = await placed(cluster, owner, objectsOf(release))
  const live = await liveOf(wanted)
  const left = await leaving(found, wanted, 'the chart has it no more')
  const made = await stepsTo(cluster, owner, wanted, live)
  const steps = [...wanted.flatMap(one => stepFor(found, first, one, live, made) ?? []), ...left.steps]
  return {
    owner,
    steps,
    awaited: awaited(wanted),
    others: releaseChanges(found, first, steps),
    notes: [
      ...left.notes,
      ...hookNotes(release, number),
      ...(files.some(([name]) => /(^|\/)crds\//.test(name ?? ''))
        ? ['crds/ of the chart is not installed']
        : []),
    ],
    helm: helmWork(found, first, upgrade),
  }
}

/** An upgrade does not run the hooks of an install, so a first install that was left half done begins anew. */
function firstOf({ newest, current }: Found): HelmWork['first'] {
  if (newest === undefined) return 'nothing'
  if (['pending-install', 'uninstalling', 'uninstalled'].includes(newest.status)) return 'uninstall'
  const isInstallOnly = ({ events = [] }: { events?: string[] }): boolean =>
    ['pre', 'post'].some(when => events.includes(`${when}-install`) && !events.includes(`${when}-upgrade`))
  if (current?.status !== 'deployed' && releaseIn(newest).hooks?.some(isInstallOnly)) return 'uninstall'
  return newest.status.startsWith('pending-') ? 'unlock' : 'nothing'
}

/** Helm refuses even the dry run of an upgrade while a revision is pending. */
async function templated(
  { run, helm }: Found,
  chart: readonly string[],
  first: HelmWork['first'],
): Promise<Release> {
  const flags = [...(await flagsOf(run, helm)).template, `--is-upgrade=${first === 'unlock'}`]
  const ran = await run(helm, ['template', ...chart, '--dry-run=server', '--no-hooks', ...flags])
  if (ran.code !== 0) throw refusalOf('helm', ran)
  return { manifest: ran.stdout }
}

function stepFor(
  found: Found,
  first: HelmWork['first'],
  object: KubeObject,
  live: Live,
  made: readonly Step[],
): Step | undefined {
  const [step, there] = [made.find(one => one.object === object), live.get(idOf(object))]
  const uid = there?.metadata.uid
  if (there !== undefined && first === 'uninstall' && !isKept(there))
    return { action: 'replace', object, uid, why: CUT_OFF }
  const old = found.before.find(one => idOf(one) === idOf(object))
  if (step !== undefined || old === undefined) return step
  // Helm 3 does not apply on the server, and so a dry run there keeps the fields that have left the chart.
  const fields = changedFields(old, object, !isSecret(object)).filter(field => field.endsWith(' is removed'))
  return fields.length === 0 ? undefined : { action: 'change', object, uid, fields }
}

/** Helm forgets what a failed upgrade has added; the state does not. */
async function leaving(found: Found, wanted: readonly KubeObject[], why: string) {
  const { cluster, owner, state, before } = found
  const left = await leftOver(cluster, [...before, ...state.objects], wanted)
  const going = left.filter(one => !isKept(one))
  // Helm deletes by name, without a look at whose the object is now.
  refuseForeign(owner, going)
  return {
    steps: going.map(one => destroying(one, why)),
    notes: left.filter(isKept).map(one => `${addressOf(one, owner.home)} stays, as its resource policy says`),
  }
}

function isKept({ metadata }: KubeObject): boolean {
  return metadata.annotations?.['helm.sh/resource-policy'] === 'keep'
}

function releaseChanges(
  { newest, names }: Found,
  first: HelmWork['first'],
  steps: readonly Step[],
): ResourceChange[] {
  const address = `release/${names.name}`
  if (newest === undefined) return steps.length > 0 ? [] : [{ address, action: 'add' }]
  const { number, status, inputs } = newest
  if (first === 'uninstall') return [{ address, action: 'replace', why: CUT_OFF }]
  if (first === 'unlock')
    return [{ address, action: 'change', why: `revision ${number} was killed in ${status}` }]
  const why =
    inputs === undefined
      ? `revision ${number} was made by somebody else`
      : status === 'deployed'
        ? 'its chart or its values change'
        : `revision ${number} is ${status}`
  return steps.length > 0 ? [] : [{ address, action: 'change', why }]
}

function hookNotes({ hooks }: Release, revision: number): readonly string[] {
  const occasion = revision === 1 ? '-install' : '-upgrade'
  const running = (hooks ?? []).filter(({ events = [] }) => events.some(event => event.endsWith(occasion)))
  return running.map(({ kind, name }) => `Helm runs the hook ${kind}/${name}`)
}

function helmWork(
  { helm, names, newest }: Found,
  first: HelmWork['first'],
  upgrade: HelmWork['upgrade'],
): HelmWork {
  return { file: helm, release: names.name, seen: revisionText(newest), first, upgrade }
}

import type { ChangeAction } from '../../../actors/vocabulary/engine-plan.ts'
import { type Cluster, type Live, printed, type Ran, refusalOf } from './cluster.ts'
import { addressOf, distinct, failure, groupOf, idOf, isSecret, type KubeObject, refOf } from './objects.ts'
import { type Conflict, conflictsIn, immutableFieldsIn } from './refusals.ts'
import { deletesClaims } from './volume-claims.ts'

/** A longer value is not shown in a plan. It is not clipped either, since half a secret could not be covered. */
const SHOWN_LENGTH_MAX = 120
const NOT_COMPARED = /^\.(status|metadata\.(generation|resourceVersion|managedFields))$/
const TAKES_ALONG: Readonly<Record<string, string>> = {
  Namespace: ', which also deletes everything in it',
  CustomResourceDefinition: ', which also deletes all objects of its kind',
}

/** What is done to one object. */
export interface Step {
  readonly action: ChangeAction
  readonly object: KubeObject
  /** Of the object that the plan saw. */
  readonly uid?: string | undefined
  readonly why?: string
  readonly fields?: readonly string[]
  /** The replaced object is deleted without its dependents, and its successor adopts them. */
  readonly keepsDependents?: boolean
}

/** How the wanted objects differ from the live ones. */
export interface Differences {
  readonly steps: readonly Step[]
  /** The conflicts with other field managers, by `idOf`. */
  readonly conflicts: ReadonlyMap<string, readonly Conflict[]>
}

/** How the objects of one deployment are told from all others. */
export interface Owner {
  /** The deployment's namespace. */
  readonly home: string
  /** Its field manager. */
  readonly manager: string
  readonly annotations: Readonly<Record<string, string>>
  readonly labels: Readonly<Record<string, string>>
}

export function owns({ annotations }: Owner, { metadata }: KubeObject): boolean {
  return Object.entries(annotations).every(([name, value]) => metadata.annotations?.[name] === value)
}

/** It does not say whose the object is: the reader may be of a team that must not know. */
export function refuseForeign(owner: Owner, live: Iterable<KubeObject>): void {
  const foreign = [...live].filter(one => !owns(owner, one))
  const summary = 'it already exists and does not belong to this deployment'
  const diagnostics = foreign.map(one => {
    const { name, namespace } = one.metadata
    const target = `${[one.kind, groupOf(one)].filter(Boolean).join('.')}/${name}`
    const flags = `${namespace === undefined ? '' : ` --namespace=${namespace}`} --overwrite`
    const commands = Object.entries({ annotate: owner.annotations, label: owner.labels })
      .map(([verb, marks]) => [
        verb,
        Object.entries(marks)
          .map(pair => pair.join('='))
          .join(' '),
      ])
      .flatMap(([verb, marks]) => (marks ? [`kubectl ${verb} ${target}${flags} ${marks}`] : []))
    const detail = `Delete it, or transfer it to this deployment: ${commands.join(' && ')}`
    return { address: addressOf(one, owner.home), summary, detail }
  })
  if (diagnostics.length > 0) throw failure(...diagnostics)
}

export function conflictsOf({ manager }: Owner, { stderr }: Ran): readonly Conflict[] {
  return conflictsIn(stderr).filter(one => one.manager !== manager)
}

/** The objects as they are sent: in their namespace, and marked as the owner's. */
export async function placed(cluster: Cluster, owner: Owner, objects: readonly KubeObject[]) {
  const all = new Map<string, KubeObject>()
  for (const one of objects) {
    const address = addressOf(one, owner.home)
    const defined = objects.find(
      ({ spec }) => Object(spec?.['names']).kind === one.kind && spec?.['group'] === groupOf(one),
    )
    const known = await cluster.kindOf(one.kind, groupOf(one))
    if (known === undefined && defined === undefined)
      throw failure({ address, summary: `the cluster has no kind ${one.kind} in ${one.apiVersion}` })
    const isNamespaced = known?.isNamespaced ?? defined?.spec?.['scope'] === 'Namespaced'
    const metadata = {
      ...one.metadata,
      namespace: isNamespaced ? one.metadata.namespace || owner.home : undefined,
      labels: { ...one.metadata.labels, ...owner.labels },
      annotations: { ...one.metadata.annotations, ...owner.annotations },
    }
    const made = { ...one, metadata }
    if (all.has(idOf(made))) throw failure({ address, summary: 'the offer contains it twice' })
    all.set(idOf(made), made)
  }
  return [...all.values()]
}

/** What it takes to get from `live` to `wanted`, as the API server itself tells in a dry run. */
export async function stepsTo(
  cluster: Cluster,
  owner: Owner,
  wanted: readonly KubeObject[],
  live: Live,
): Promise<Differences> {
  const lacking = new Set<string | undefined>()
  const absent = wanted.filter(one => !live.has(idOf(one)))
  for (const name of new Set(absent.flatMap(({ metadata }) => metadata.namespace ?? [])))
    if (!(await cluster.hasNamespace(name))) lacking.add(name)
  const served = new Set((await cluster.served(wanted)).map(idOf))
  const askable = wanted.filter(one => served.has(idOf(one)) && !lacking.has(one.metadata.namespace))
  // Mostly all pass, and one call does for all.
  const together = askable.length > 0 ? await cluster.dryRun(askable, owner.manager) : undefined
  const results = new Map((together?.code === 0 ? printed(together) : []).map(one => [idOf(one), one]))
  const steps: Step[] = []
  const conflicts = new Map<string, readonly Conflict[]>()
  const alone = async (object: KubeObject, before: KubeObject | undefined): Promise<Step | undefined> => {
    const first = await cluster.dryRun([object], owner.manager)
    const isContested = conflictsIn(first.stderr).length > 0
    if (conflictsOf(owner, first).length > 0) conflicts.set(idOf(object), conflictsOf(owner, first))
    return stepAfter(
      isContested ? await cluster.dryRun([object], owner.manager, true) : first,
      owner,
      object,
      before,
    )
  }
  for (const object of wanted) {
    const [before, after] = [live.get(idOf(object)), results.get(idOf(object))]
    const step =
      after === undefined && askable.includes(object)
        ? await alone(object, before)
        : stepOf(object, before, after)
    // What a controller wrote between the look and the dry run is no change of ours.
    const hasMoved =
      after !== undefined && after.metadata.resourceVersion !== before?.metadata.resourceVersion
    const sure =
      step?.action === 'change' && hasMoved
        ? await alone(object, (await cluster.get([object])).get(idOf(object)))
        : step
    if (sure !== undefined) steps.push(sure)
  }
  return { steps, conflicts }
}

/** What the deployment once had, does not want any more, and is still there; the last made goes first. */
export async function leftOver(cluster: Cluster, had: readonly KubeObject[], wanted: readonly KubeObject[]) {
  const staying = new Set(wanted.map(idOf))
  const leaving = distinct(had).filter(one => !staying.has(idOf(one)))
  return [...(await cluster.get(await cluster.served(leaving))).values()].toReversed()
}

export function destroying(live: KubeObject, why: string): Step {
  return { action: 'destroy', object: refOf(live), uid: live.metadata.uid, why: why + dependentsText(live) }
}

/** What is lost together with a deleted object, as the end of a sentence. */
export function dependentsText(live: KubeObject): string {
  return deletesClaims(live) ? ', which also deletes its volume claims' : (TAKES_ALONG[live.kind] ?? '')
}

/** The step that the dry run of one object calls for. */
function stepAfter(
  ran: Ran,
  owner: Owner,
  object: KubeObject,
  before: KubeObject | undefined,
): Step | undefined {
  if (ran.code === 0) return stepOf(object, before, printed(ran)[0])
  const fixed = immutableFieldsIn(ran.stderr)
  if (before === undefined || fixed.length === 0)
    throw refusalOf('kubectl apply', ran, addressOf(object, owner.home))
  const why = `${fixed.join(', ')} cannot be changed in place${dependentsText(before)}`
  return { action: 'replace', object, uid: before.metadata.uid, why }
}

function stepOf(object: KubeObject, before?: KubeObject, after?: KubeObject): Step | undefined {
  if (before === undefined) return { action: 'add', object }
  const { uid, deletionTimestamp } = before.metadata
  if (deletionTimestamp !== undefined) return { action: 'replace', object, uid, why: 'it is being deleted' }
  const fields = changedFields(before, after, !isSecret(object))
  return fields.length === 0 ? undefined : { action: 'change', object, uid, fields }
}

/** A line for each field that differs. Old values are never shown: they may be secrets that nobody knows any more. */
export function changedFields(before: unknown, after: unknown, isShown: boolean, at = ''): readonly string[] {
  if (before === after || NOT_COMPARED.test(at)) return []
  if (after === undefined) return [`${at} is removed`]
  const text = JSON.stringify(after)
  if (typeof after !== 'object' || after === null)
    return [isShown && text.length <= SHOWN_LENGTH_MAX ? `${at} = ${text}` : `${at} changes`]
  const old = (typeof before === 'object' && before !== null ? before : {}) as Record<string, unknown>
  const keys = [...new Set([...Object.keys(after), ...Object.keys(old)])]
  if (keys.length === 0 && JSON.stringify(before) !== text) return [`${at} = ${text}`]
  return keys.flatMap(key =>
    changedFields(
      old[key],
      Reflect.get(after, key),
      isShown,
      at + (Array.isArray(after) ? `[${key}]` : `.${key}`),
    ),
  )
}

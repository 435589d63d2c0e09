import type { ChangeAction } from '../../../actors/domain/engine-plan.ts'
import {
  type Cluster,
  type LiveObjects,
  parseObjects,
  type CommandOutput,
  commandFailure,
} from './cluster.ts'
import { addressOf, distinct, failure, groupOf, idOf, isSecret, type KubeObject, refOf } from './objects.ts'
import { type Conflict, conflictsIn, immutableFieldsIn } from './api-errors.ts'
import { deletesClaims } from './volume-claims.ts'

/** A plan omits longer values instead of truncating them, because a partial secret could not be redacted. */
const SHOWN_LENGTH_MAX = 120
const NOT_COMPARED = /^\.(status|metadata\.(generation|resourceVersion|managedFields))$/
const CASCADE_WARNINGS: Readonly<Record<string, string>> = {
  Namespace: ', which also deletes everything in it',
  CustomResourceDefinition: ', which also deletes all objects of its kind',
}

/** The planned action for one object. */
export interface Step {
  readonly action: ChangeAction
  readonly object: KubeObject
  /** The UID of the object that the plan saw. */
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

/** Identifies the objects that belong to one deployment. */
export interface Owner {
  /** The deployment's namespace. */
  readonly home: string
  /** The deployment's field manager. */
  readonly manager: string
  readonly annotations: Readonly<Record<string, string>>
  readonly labels: Readonly<Record<string, string>>
}

export function owns({ annotations }: Owner, { metadata }: KubeObject): boolean {
  return Object.entries(annotations).every(([name, value]) => metadata.annotations?.[name] === value)
}

/** The error does not name the object's owner. The reader may be on a team that must not know it. */
export function refuseForeign(owner: Owner, live: Iterable<KubeObject>): void {
  const foreign = [...live].filter(one => !owns(owner, one))
  const summary = 'it already exists and does not belong to this deployment'
  const diagnostics = foreign.map(one => {
    const { name, namespace } = one.metadata
    const target = `${[one.kind, groupOf(one)].filter(Boolean).join('.')}/${name}`
    const flags = `${namespace === undefined ? '' : ` --namespace=${namespace}`} --overwrite`
    const commands = Object.entries({ annotate: owner.annotations, label: owner.labels })
      .map(([command, marks]) => [
        command,
        Object.entries(marks)
          .map(pair => pair.join('='))
          .join(' '),
      ])
      .flatMap(([command, marks]) => (marks ? [`kubectl ${command} ${target}${flags} ${marks}`] : []))
    const detail = `Delete it, or transfer it to this deployment: ${commands.join(' && ')}`
    return { address: addressOf(one, owner.home), summary, detail }
  })
  if (diagnostics.length > 0) throw failure(...diagnostics)
}

export function conflictsOf({ manager }: Owner, { stderr }: CommandOutput): readonly Conflict[] {
  return conflictsIn(stderr).filter(one => one.manager !== manager)
}

/** Returns the objects as they will be sent, with their namespace and ownership metadata. */
export async function withNamespaceAndOwner(cluster: Cluster, owner: Owner, objects: readonly KubeObject[]) {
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

/** Computes the steps from `live` to `wanted`, using a server-side dry run. */
export async function diffSteps(
  cluster: Cluster,
  owner: Owner,
  wanted: readonly KubeObject[],
  live: LiveObjects,
): Promise<Differences> {
  const missingNamespaces = new Set<string | undefined>()
  const absent = wanted.filter(one => !live.has(idOf(one)))
  for (const name of new Set(absent.flatMap(({ metadata }) => metadata.namespace ?? [])))
    if (!(await cluster.hasNamespace(name))) missingNamespaces.add(name)
  const served = new Set((await cluster.served(wanted)).map(idOf))
  const dryRunnable = wanted.filter(
    one => served.has(idOf(one)) && !missingNamespaces.has(one.metadata.namespace),
  )
  // Usually all objects pass, so try a single call first.
  const together = dryRunnable.length > 0 ? await cluster.dryRun(dryRunnable, owner.manager) : undefined
  const results = new Map((together?.code === 0 ? parseObjects(together) : []).map(one => [idOf(one), one]))
  const steps: Step[] = []
  const conflicts = new Map<string, readonly Conflict[]>()
  const planIndividually = async (
    object: KubeObject,
    before: KubeObject | undefined,
  ): Promise<Step | undefined> => {
    const first = await cluster.dryRun([object], owner.manager)
    const isContested = conflictsIn(first.stderr).length > 0
    if (conflictsOf(owner, first).length > 0) conflicts.set(idOf(object), conflictsOf(owner, first))
    return stepFromDryRun(
      isContested ? await cluster.dryRun([object], owner.manager, true) : first,
      owner,
      object,
      before,
    )
  }
  for (const object of wanted) {
    const [before, after] = [live.get(idOf(object)), results.get(idOf(object))]
    const step =
      after === undefined && dryRunnable.includes(object)
        ? await planIndividually(object, before)
        : stepOf(object, before, after)
    // A controller's write between the read and the dry run must not count as a planned change.
    const hasMoved =
      after !== undefined && after.metadata.resourceVersion !== before?.metadata.resourceVersion
    const confirmedStep =
      step?.action === 'change' && hasMoved
        ? await planIndividually(object, (await cluster.get([object])).get(idOf(object)))
        : step
    if (confirmedStep !== undefined) steps.push(confirmedStep)
  }
  return { steps, conflicts }
}

/** Returns live objects that the deployment created and no longer wants, in reverse creation order. */
export async function findObsoleteObjects(
  cluster: Cluster,
  previous: readonly KubeObject[],
  wanted: readonly KubeObject[],
) {
  const wantedIds = new Set(wanted.map(idOf))
  const leaving = distinct(previous).filter(one => !wantedIds.has(idOf(one)))
  return [...(await cluster.get(await cluster.served(leaving))).values()].toReversed()
}

export function destroyStep(live: KubeObject, why: string): Step {
  return { action: 'destroy', object: refOf(live), uid: live.metadata.uid, why: why + dependentsText(live) }
}

/** Describes what is deleted together with an object, as a sentence suffix. */
export function dependentsText(live: KubeObject): string {
  return deletesClaims(live) ? ', which also deletes its volume claims' : (CASCADE_WARNINGS[live.kind] ?? '')
}

/** Derives a step from the dry run of one object. */
function stepFromDryRun(
  ran: CommandOutput,
  owner: Owner,
  object: KubeObject,
  before: KubeObject | undefined,
): Step | undefined {
  if (ran.code === 0) return stepOf(object, before, parseObjects(ran)[0])
  const fixed = immutableFieldsIn(ran.stderr)
  if (before === undefined || fixed.length === 0)
    throw commandFailure('kubectl apply', ran, addressOf(object, owner.home))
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

/** Returns one line per changed field. Never shows old values, which may be secrets that the runner no longer knows. */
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

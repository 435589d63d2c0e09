import type { Cluster, LiveObjects } from './cluster.ts'
import { composedResourcesOf, lastRejectionOf } from './composites.ts'
import {
  addressOf,
  type Condition,
  failure,
  groupOf,
  idOf,
  type KubeObject,
  listText,
  ttlOf,
} from './objects.ts'
import { claimsOf, pendingExpansion } from './volume-claims.ts'

/** An object that must become ready, with the conditions that must be true. */
export interface AwaitedObject {
  readonly object: KubeObject
  readonly conditions: readonly string[]
  /** Its composed resources must also be ready. */
  readonly isComposite?: boolean
  /** A Job that Kubernetes deletes after it finishes. */
  readonly expires?: boolean
}

/** The reason why an object is not ready yet. */
export interface Wait {
  readonly address: string
  readonly why: string
  /** The controller has given up. */
  readonly isFinal?: boolean
  readonly isAbsent?: boolean
}

/** Resolves an offer's `ready` list. Each item is `CONDITION`, `KIND#CONDITION` or `KIND/NAME#CONDITION`. */
export function resolveAwaitedObjects(
  objects: readonly KubeObject[],
  ready: readonly string[],
  name: string,
): AwaitedObject[] {
  const requested = ready.map(entry => {
    const [condition = '', target] = entry.replaceAll('{name}', name).split('#').toReversed()
    const found = objects.filter(({ kind, metadata, spec }) =>
      target === undefined
        ? spec !== undefined && kind !== 'Service'
        : [kind, `${kind}/${metadata.name}`].includes(target),
    )
    if (found.length > 0) return { condition, found }
    const detail = `Its objects are: ${listText(objects.map(({ kind, metadata }) => `${kind}/${metadata.name}`))}`
    throw failure({ summary: `ready lists ${entry}, but the offer does not create that object`, detail })
  })
  return objects.map(object => ({
    object,
    conditions: requested.filter(({ found }) => found.includes(object)).map(({ condition }) => condition),
    ...(ttlOf(object) !== undefined && { expires: true }),
  }))
}

export async function pendingWaits(
  cluster: Cluster,
  awaited: readonly AwaitedObject[],
  live: LiveObjects,
  home: string,
) {
  const waits: Wait[] = []
  for (const { object, conditions, isComposite, expires } of awaited) {
    const found = live.get(idOf(object))
    if (found === undefined && expires === true) continue
    const own =
      found === undefined ? { why: 'it does not exist', isAbsent: true } : notReadyReason(found, conditions)
    const parts = found !== undefined && isComposite === true ? await composedResourcesOf(cluster, found) : []
    const child =
      (found && isComposite === true ? await firstUnsynced(cluster, [found, ...parts], home) : undefined) ??
      firstNotReady(parts, home) ??
      (own && innermostUnready(parts, home))
    const wait = child ?? (own && { address: addressOf(object, home), ...own })
    if (wait !== undefined) waits.push(wait)
    else if (found !== undefined)
      for (const { claim } of (await claimsOf(cluster, found)) ?? []) {
        const why = pendingExpansion(claim)
        if (why !== undefined) waits.push({ address: addressOf(claim, home), why })
      }
  }
  return waits
}

/** Returns what delays the deletion of an object. For a composite, that is its innermost remaining resource. */
export async function deletionWait(cluster: Cluster, object: KubeObject, home: string): Promise<Wait> {
  const blocker = (await composedResourcesOf(cluster, object).catch(() => [])).at(-1) ?? object
  const { finalizers } = blocker.metadata
  const unsynced = unmetCondition(blocker, 'Synced')
  const blocked = finalizers ? `, blocked by the finalizers ${finalizers.join(', ')}` : ''
  return {
    address: addressOf(blocker, home),
    why: `it still exists${blocked}${unsynced ? `: ${conditionText(unsynced)}` : ''}`,
  }
}

/**
 * Returns why an object is not ready. Only a status for the newest generation counts, because an older one describes
 * the previous operation.
 */
export function notReadyReason(
  object: KubeObject,
  conditions: readonly string[],
): Omit<Wait, 'address'> | undefined {
  const isOld = (seen: unknown): boolean => isBehind(object, seen)
  const behind = { why: behindText(object) }
  if (isOld(object.status?.['observedGeneration'])) return behind
  const all = conditionsOf(object)
  const fatal = all.find(one => isFatal(object, one) && !isOld(one.observedGeneration))
  if (fatal !== undefined) return { why: conditionText(fatal), isFinal: true }
  for (const type of conditions) {
    const found = all.find(one => one.type === type)
    if (found === undefined) return { why: `it has no condition ${type} yet` }
    if (isOld(found.observedGeneration)) return behind
    if (found.status !== 'True') return { why: conditionText(found) }
  }
  const why = whyStillRollingOut(object)
  return why === undefined ? undefined : { why }
}

function isBehind({ metadata }: KubeObject, observedGeneration: unknown): boolean {
  return typeof observedGeneration === 'number' && observedGeneration < (metadata.generation ?? 0)
}

function behindText({ metadata }: KubeObject): string {
  return `its controller has not observed generation ${metadata.generation} yet`
}

function isFatal({ kind }: KubeObject, { type, status, reason }: Condition): boolean {
  if (kind === 'Deployment' && reason === 'ProgressDeadlineExceeded') return true
  return status === 'True' && (type === 'Stalled' || (kind === 'Job' && type === 'Failed'))
}

/**
 * Checks the readiness of built-in kinds. `Available` is not enough for a Deployment, because its old pods keep it
 * true.
 */
function whyStillRollingOut(object: KubeObject): string | undefined {
  const { kind, spec = {}, status = {} } = object
  const count = (name: string): number => Number(status[name] ?? 0)
  const isTrue = (type: string) =>
    conditionsOf(object).some(one => one.type === type && one.status === 'True')
  const pods = (wanted: number, updated: number, ready: number, all: number): string | undefined => {
    if (status['observedGeneration'] === undefined) return 'its controller has not observed it yet'
    const strategy = Object(spec['updateStrategy'])
    const isManualUpdate = strategy.type === 'OnDelete' || strategy.rollingUpdate?.partition > 0
    if (updated < wanted && !isManualUpdate) return `${updated} of ${wanted} pods are up to date`
    const unavailable = count('unavailableReplicas')
    if (all > wanted && unavailable > 0) return `${unavailable} of ${all} pods are not available`
    if (all > wanted) return `${all - wanted} old pods still exist`
    return ready < wanted ? `${ready} of ${wanted} pods are available` : undefined
  }
  const daemons = count('desiredNumberScheduled')
  switch (`${groupOf(object)}/${kind}`) {
    case 'apps/Deployment':
    case 'apps/StatefulSet':
      return pods(
        Number(spec['replicas']),
        count('updatedReplicas'),
        count('availableReplicas'),
        count('replicas'),
      )
    case 'apps/DaemonSet':
      return pods(daemons, count('updatedNumberScheduled'), count('numberAvailable'), daemons)
    case '/PersistentVolumeClaim':
      return pendingExpansion(object)
    case 'batch/Job':
      return isTrue('Complete') || spec['suspend'] === true ? undefined : 'it has not completed'
    case 'apiextensions.k8s.io/CustomResourceDefinition':
      return isTrue('Established') ? undefined : 'it is not established'
    default:
      return undefined
  }
}

/**
 * A composite is Ready as soon as it has written its parts, so each provider must also have synced its part's change.
 * A composite precedes its parts, because their status describes an earlier change while it is not synced.
 */
async function firstUnsynced(
  cluster: Cluster,
  objects: readonly KubeObject[],
  home: string,
): Promise<Wait | undefined> {
  for (const object of objects) {
    const address = addressOf(object, home)
    const synced = conditionsOf(object).find(({ type }) => type === 'Synced')
    if (isBehind(object, synced?.observedGeneration ?? object.status?.['observedGeneration']))
      return { address, why: behindText(object) }
    if (synced === undefined || synced.status === 'True') continue
    const lacksCause = /^Unsynced resources|check events/.test(synced.message ?? '')
    const rejection = lacksCause ? await lastRejectionOf(cluster, object) : undefined
    return { address, why: conditionText(synced) + (rejection ? `; its last warning is: ${rejection}` : '') }
  }
  return undefined
}

/** A composite stays Ready while the old pods of a composed Deployment are available. */
function firstNotReady(parts: readonly KubeObject[], home: string): Wait | undefined {
  for (const part of parts) {
    // A failure is not final, because the composition may not have written the correction yet.
    const why = notReadyReason(part, [])?.why
    if (why !== undefined) return { address: addressOf(part, home), why }
  }
  return undefined
}

/** The status of a nested resource is more specific than that of its composite. */
function innermostUnready(parts: readonly KubeObject[], home: string): Wait | undefined {
  for (const part of parts.toReversed()) {
    const found = unmetCondition(part, 'Ready')
    if (found !== undefined) return { address: addressOf(part, home), why: conditionText(found) }
  }
  return undefined
}

/** Returns undefined for an object that lacks the condition, such as a Secret. */
function unmetCondition(object: KubeObject, type: string): Condition | undefined {
  return conditionsOf(object).find(one => one.type === type && one.status !== 'True')
}

function conditionsOf({ status }: KubeObject): readonly Condition[] {
  return Array.isArray(status?.conditions) ? status.conditions : []
}

function conditionText({ type, status, reason, message }: Condition): string {
  return [`${type} is ${status}`, reason, message].filter(Boolean).join(': ')
}

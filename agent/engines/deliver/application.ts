// The Argo CD Application of a deployment, and the meaning of its status.

import type { ArgoOptions, ArgoStatus } from '../../../actors/domain/delivery.ts'
import { describesOutage } from '../../../runtime/lib/git/remote-failure.ts'
import { PATH_ANNOTATION } from '../kubernetes/kubernetes.ts'
import { type KubeObject, listText, type Names } from '../kubernetes/objects.ts'
import type { Wait } from '../kubernetes/readiness.ts'
import { type DeliveryLocation, shortCommit } from './saved-delivery.ts'

export const ARGO_NAMESPACE_DEFAULT = 'argocd'
/** Argo CD removes this annotation after it has refreshed the Application. */
export const REFRESH_ANNOTATION = 'argocd.argoproj.io/refresh'
/** A newer timestamp prevents a refresh that started earlier from clearing the request. */
export const REFRESH_TIME_ANNOTATION = 'argocd.argoproj.io/refresh-timestamp'
/** With this finalizer, Argo CD deletes an Application's objects before the Application. */
export const FINALIZER = 'resources-finalizer.argocd.argoproj.io'
export const SYNC_OPTIONS_ANNOTATION = 'argocd.argoproj.io/sync-options'
export const PROJECT_DEFAULT = 'default'
export const OWN_CLUSTER = 'https://kubernetes.default.svc'
const STEP_INFO = 'konor-step'
/** `FailOnSharedResource` prevents a sync from taking over another Application's objects. */
const SYNC_OPTIONS = ['CreateNamespace=true', 'FailOnSharedResource=true']
/** The controller's message for a sync that waits for a sync window. */
const BLOCKED = 'Sync operation blocked by sync window'
/** The controller's message for an object with `Prune=false`. */
const NOT_PRUNED = 'ignored (no prune)'

export interface Operation {
  readonly info?: readonly { readonly name: string; readonly value: string }[]
  readonly sync?: {
    readonly revision?: string
    readonly dryRun?: boolean
    readonly resources?: readonly object[]
  }
}

export interface Resource {
  readonly kind: string
  readonly name: string
  readonly namespace?: string | undefined
  readonly requiresPruning?: boolean
  readonly status?: string
  readonly message?: string
  readonly hookPhase?: string
  readonly health?: { readonly status?: string; readonly message?: string }
}

export interface Application extends KubeObject {
  /** Present from the request of a sync until its end. */
  readonly operation?: Operation
  /** This field and the next three are added by `withHealthDetails`, not by Argo CD. */
  readonly unhealthy?: readonly Resource[]
  readonly expiredJobs?: readonly Resource[]
  /** Whether an object's health is neither in the status nor readable. */
  readonly hasUnknownHealth?: boolean
  readonly isSuspendedAsOrdered?: true
  readonly status?: NonNullable<KubeObject['status']> & {
    readonly sync?: { readonly status?: string; readonly revision?: string }
    readonly health?: Resource['health']
    readonly resources?: readonly Resource[]
    readonly reconciledAt?: string
    /** The successful syncs of all objects, oldest first. */
    readonly history?: readonly { readonly revision?: string }[]
    readonly operationState?: {
      readonly operation?: Operation
      readonly phase?: string
      readonly message?: string
      readonly syncResult?: { readonly revision?: string; readonly resources?: readonly Resource[] }
    }
  }
}

/** Builds the Application. It has no automated sync, so Argo CD never repairs drift on its own. */
export function applicationOf(
  options: ArgoOptions,
  { delivery }: DeliveryLocation,
  names: Names,
): KubeObject {
  const { namespace = ARGO_NAMESPACE_DEFAULT, project = PROJECT_DEFAULT, destination = OWN_CLUSTER } = options
  return {
    apiVersion: 'argoproj.io/v1alpha1',
    kind: 'Application',
    metadata: {
      name: names.name,
      namespace,
      annotations: { [PATH_ANNOTATION]: names.path },
      finalizers: [FINALIZER],
    },
    spec: {
      project,
      source: { repoURL: delivery.url, path: delivery.folder, directory: { include: '*.yaml' } },
      destination: {
        [destination.includes('://') ? 'server' : 'name']: destination,
        namespace: names.namespace,
      },
      syncPolicy: { syncOptions: SYNC_OPTIONS },
    },
  }
}

/** Pins the Application to a commit, so that a later push cannot bypass the approval gate. */
export function pinToCommit(application: KubeObject, commit: string): KubeObject {
  const { spec } = application
  return {
    ...application,
    spec: { ...spec, source: { ...Object(spec?.['source']), targetRevision: commit } },
  }
}

/** A sync window with `manualSync` blocks only automated syncs. */
export function syncOf(commit: string, step: string, isAutomated: boolean): object {
  return {
    initiatedBy: { username: 'konor', ...(isAutomated && { automated: true }) },
    info: [{ name: STEP_INFO, value: step }],
    sync: { revision: commit, prune: true, syncOptions: SYNC_OPTIONS },
  }
}

export function stepOf(operation: Operation | undefined): string | undefined {
  return operation?.info?.find(({ name }) => name === STEP_INFO)?.value
}

export function isBlockedByWindow({ status }: Application): boolean {
  return status?.operationState?.message?.startsWith(BLOCKED) === true
}

/** No controller has written to the Application, so none has created an object for it. */
function isUnprocessed({ status = {} }: Application): boolean {
  return [status.sync?.status, status.health?.status, status.operationState, status.conditions].every(
    one => !one,
  )
}

/** Argo CD has never accepted the Application, as with an unknown project, and so has created nothing for it. */
export function wasNeverAccepted(application: Application): boolean {
  const { conditions = [], resources, history, operationState } = application.status ?? {}
  const isEmpty = [resources, history, operationState?.syncResult?.resources].every(list => !list?.length)
  return isUnprocessed(application) || (isEmpty && conditions.some(({ type }) => type === 'InvalidSpecError'))
}

export function isRefreshPending({ metadata }: Application): boolean {
  return metadata.annotations?.[REFRESH_ANNOTATION] !== undefined
}

export function isSameResource(one: Resource, other: Resource): boolean {
  return (
    one.kind === other.kind &&
    one.name === other.name &&
    (!one.namespace || one.namespace === other.namespace)
  )
}

export interface UnsyncedReason extends Omit<Wait, 'address'> {
  /** Set if the Application is synced and only its pods are changing, which also happens in normal operation. */
  readonly isTransient?: boolean
  /** Set if an object differs from its manifest. */
  readonly hasDifference?: boolean
}

/** Returns why the Application is not synced to the commit and healthy, or `undefined` if it is. */
export function whyUnsynced(application: Application, commit: string): UnsyncedReason | undefined {
  return unfinishedSync(application, commit) ?? whyOutOfSync(application, commit) ?? whyUnhealthy(application)
}

/** Returns why no sync of the commit has succeeded. The result does not depend on a refresh. */
export function unfinishedSync(application: Application, commit: string): UnsyncedReason | undefined {
  const { operation, metadata, status = {} } = application
  const { operationState: last = {}, history = [] } = status
  if (metadata.deletionTimestamp !== undefined) return { why: deletionText(application) }
  if (operation !== undefined)
    return last.phase === 'Running' || last.phase === 'Terminating'
      ? withErrors(application, `its sync is ${last.phase}`, last.message)
      : withErrors(application, 'Argo CD has not started its sync yet', unprocessedText(application))
  if (isUnprocessed(application)) return withErrors(application, unprocessedText(application))
  const isOfCommit = (last.operation?.sync?.revision ?? last.syncResult?.revision) === commit
  if (isOfCommit && (last.phase === 'Failed' || last.phase === 'Error')) {
    const failed = (last.syncResult?.resources ?? []).filter(
      one => one.status === 'SyncFailed' || one.hookPhase === 'Failed',
    )
    return {
      ...withErrors(application, `its sync is ${last.phase}`, last.message, resourcesText(failed)),
      isFinal: true,
    }
  }
  // Argo CD does not compare hooks, so `Synced` does not prove that they ran.
  const { dryRun = false, resources = [] } = last.operation?.sync ?? {}
  const isComplete = isOfCommit && last.phase === 'Succeeded' && !dryRun && resources.length === 0
  return isComplete || history.at(-1)?.revision === commit
    ? undefined
    : withErrors(application, `Argo CD has not synced ${shortCommit(commit)}`)
}

/** Returns why the status shows nothing about the cluster, as during an outage of the repo server. */
export function failedComparison(application: Application): UnsyncedReason | undefined {
  const { status = 'Unknown' } = application.status?.sync ?? {}
  return status === 'Unknown'
    ? withErrors(application, 'Argo CD cannot compare it with the cluster')
    : undefined
}

/** Returns whether a message reports that Argo CD could not reach the Git host, or its own repo server. */
export function reportsOutage(message: string): boolean {
  const [cause] = /failed to generate manifest.*/is.exec(message) ?? []
  return cause !== undefined && describesOutage(cause)
}

function whyOutOfSync(application: Application, commit: string): UnsyncedReason | undefined {
  const { sync = {}, resources = [], conditions = [], operationState } = application.status ?? {}
  const failed = failedComparison(application)
  if (failed !== undefined) return failed
  if (sync.revision !== commit)
    return withErrors(
      application,
      `Argo CD reports ${sync.revision ? shortCommit(sync.revision) : 'no commit'} instead of ${shortCommit(commit)}`,
    )
  const excluded = conditions.flatMap(one =>
    one.type === 'ExcludedResourceWarning' ? (one.message ?? '') : [],
  )
  if (excluded.length > 0)
    return {
      why: `${listText(excluded)} of Argo CD: change its resource.exclusions, or remove the object from the offer`,
      isFinal: true,
    }
  if (sync.status === 'Synced') return undefined
  const kept = (operationState?.syncResult?.resources ?? []).filter(one => one.message === NOT_PRUNED)
  const expected = [...kept, ...(application.expiredJobs ?? [])]
  const differing = resources.filter(one => one.status === 'OutOfSync')
  const drifted = differing.filter(one => !expected.some(other => isSameResource(one, other)))
  if (differing.length > 0 && drifted.length === 0) return undefined
  const hasDifference = drifted.some(one => one.requiresPruning !== true)
  return { ...withErrors(application, `it is ${sync.status}`, resourcesText(drifted)), hasDifference }
}

function whyUnhealthy(application: Application): UnsyncedReason | undefined {
  const { expiredJobs = [], status: { health = {}, resources = [] } = {} } = application
  if (health.status === 'Healthy' || application.isSuspendedAsOrdered) return undefined
  const unhealthyResources =
    application.unhealthy ??
    resources.filter(one => (one.health?.status ?? 'Healthy') !== 'Healthy' && !expiredJobs.includes(one))
  if (health.status === 'Missing' && expiredJobs.length > 0 && unhealthyResources.length === 0)
    return undefined
  const unnamed =
    unhealthyResources.length === 0 && !health.message
      ? 'see the Argo CD UI for the affected object'
      : undefined
  const reason = withErrors(
    application,
    `it is ${health.status ?? 'Unknown'}`,
    health.message,
    resourcesText(unhealthyResources),
    unnamed,
  )
  return { ...reason, isTransient: health.status === 'Progressing' }
}

export function deletionText(application: Application): string {
  const isHeld = application.operation !== undefined && isBlockedByWindow(application)
  const held = isHeld ? ['Argo CD finishes its sync only when the sync window opens'] : []
  return ['it is being deleted', ...held, ...errorsOf(application)].join(': ')
}

function unprocessedText(application: Application): string | undefined {
  const { namespace } = application.metadata
  return isUnprocessed(application)
    ? `no controller has processed it. Check that Argo CD runs in the namespace ${namespace}, or lists it in application.namespaces`
    : undefined
}

/** The time is that of Argo CD's last comparison, because a stopped controller leaves its status in place. */
export function observedStatusOf(
  application: Application,
  commit: string | undefined,
  nowMs: number,
): ArgoStatus {
  const { metadata, status } = application
  const message = commit && whyUnsynced(application, commit)?.why
  return {
    application: `${metadata.namespace}/${metadata.name}`,
    sync: status?.sync?.status ?? 'Unknown',
    health: status?.health?.status ?? 'Unknown',
    ...(status?.sync?.revision && { revision: status.sync.revision }),
    ...(message && { message }),
    seenAtMs: Math.min(nowMs, Date.parse(status?.reconciledAt ?? '') || nowMs),
  }
}

/** Returns whether Argo CD may retain an object when it deletes the Application. */
export function isKeptByArgo({ kind, metadata: { annotations = {} } }: KubeObject): boolean {
  return (
    kind === 'CustomResourceDefinition' ||
    annotations['helm.sh/resource-policy'] === 'keep' ||
    /\bDelete=false\b/.test(annotations[SYNC_OPTIONS_ANNOTATION] ?? '') ||
    ['helm.sh/hook', 'argocd.argoproj.io/hook'].some(name => name in annotations)
  )
}

function withErrors(application: Application, ...parts: readonly (string | undefined)[]): UnsyncedReason {
  return { why: [...new Set([...parts, ...errorsOf(application)])].filter(Boolean).join(': ') }
}

function errorsOf({ status }: Application): readonly string[] {
  const errors = (status?.conditions ?? []).filter(({ type }) => type.endsWith('Error'))
  return errors.map(({ type, message }) => `${type}: ${message}`)
}

export function resourcesText(resources: readonly Resource[]): string {
  const named = resources.map(({ kind, name, health, message = health?.message }) =>
    message ? `${kind}/${name} (${message})` : `${kind}/${name}`,
  )
  return named.length === 0 ? '' : listText(named)
}

// The default namespace of Argo CD Applications.

import type { ArgoOptions, ArgoStatus } from '../../../actors/vocabulary/delivery.ts'
import { PATH_ANNOTATION } from '../kubernetes/kubernetes.ts'
import type { KubeObject, Names } from '../kubernetes/objects.ts'
import type { Wait } from '../kubernetes/readiness.ts'
import { type DeliveryLocation, short } from './work.ts'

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
const RESOURCES_NAMED_MAX = 5
/** The controller's message for a sync that waits for a sync window. */
const BLOCKED = 'Sync operation blocked by sync window'

export interface Operation {
  readonly info?: readonly { readonly name: string; readonly value: string }[]
  readonly sync?: { readonly revision?: string }
}

export interface Resource {
  readonly kind: string
  readonly name: string
  readonly status?: string
  readonly message?: string
  readonly hookPhase?: string
  readonly health?: { readonly status?: string; readonly message?: string }
}

export interface Application extends KubeObject {
  /** Present from the request of a sync until its end. */
  readonly operation?: Operation
  /** This field and the next are added by `withHealthDetails`, not by Argo CD. */
  readonly unhealthy?: readonly Resource[]
  readonly isSuspendedAsOrdered?: true
  readonly status?: NonNullable<KubeObject['status']> & {
    readonly sync?: { readonly status?: string; readonly revision?: string }
    readonly health?: Resource['health']
    readonly resources?: readonly Resource[]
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
export function pinnedTo(application: KubeObject, commit: string): KubeObject {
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
export function isUnprocessed({ status = {} }: Application): boolean {
  return [status.sync?.status, status.health?.status, status.operationState, status.conditions].every(
    one => !one,
  )
}

export interface Unsynced extends Omit<Wait, 'address'> {
  /** Set if the Application is synced and only its pods are changing, which also happens in normal operation. */
  readonly isTransient?: boolean
}

/** Returns why the Application is not synced to the commit and healthy, or `undefined` if it is. */
export function unsynced(application: Application, commit: string): Unsynced | undefined {
  const { operation, metadata, status = {} } = application
  const { sync = {}, health = {}, operationState: last = {}, resources = [] } = status
  const withErrors = (...parts: readonly (string | undefined)[]) => ({
    why: [...new Set([...parts, ...errorsOf(application)])].filter(Boolean).join(': '),
  })
  if (metadata.deletionTimestamp !== undefined) return { why: deletionText(application) }
  if (operation !== undefined)
    return last.phase === 'Running' || last.phase === 'Terminating'
      ? withErrors(`its sync is ${last.phase}`, last.message)
      : withErrors('Argo CD has not started its sync yet', unprocessedText(application))
  if (isUnprocessed(application)) return withErrors(unprocessedText(application))
  const isOfCommit = (last.operation?.sync?.revision ?? last.syncResult?.revision) === commit
  if (isOfCommit && (last.phase === 'Failed' || last.phase === 'Error')) {
    const failed = (last.syncResult?.resources ?? []).filter(
      one => one.status === 'SyncFailed' || one.hookPhase === 'Failed',
    )
    return { ...withErrors(`its sync is ${last.phase}`, last.message, namesOf(failed)), isFinal: true }
  }
  if (sync.revision !== commit)
    return withErrors(
      `Argo CD reports ${sync.revision ? short(sync.revision) : 'no commit'} instead of ${short(commit)}`,
    )
  if (sync.status !== 'Synced')
    return withErrors(
      `it is ${sync.status ?? 'Unknown'}`,
      namesOf(resources.filter(one => one.status === 'OutOfSync')),
    )
  if (health.status === 'Healthy' || application.isSuspendedAsOrdered) return undefined
  const unhealthyResources =
    application.unhealthy ?? resources.filter(one => (one.health?.status ?? 'Healthy') !== 'Healthy')
  const unnamed =
    unhealthyResources.length === 0 && !health.message
      ? 'see the Argo CD UI for the affected object'
      : undefined
  const reason = withErrors(
    `it is ${health.status ?? 'Unknown'}`,
    health.message,
    namesOf(unhealthyResources),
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

export function seenOf(application: Application, commit: string | undefined, seenAtMs: number): ArgoStatus {
  const { metadata, status } = application
  const message = commit && unsynced(application, commit)?.why
  return {
    application: `${metadata.namespace}/${metadata.name}`,
    sync: status?.sync?.status ?? 'Unknown',
    health: status?.health?.status ?? 'Unknown',
    ...(status?.sync?.revision && { revision: status.sync.revision }),
    ...(message && { message }),
    seenAtMs,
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

function errorsOf({ status }: Application): readonly string[] {
  const errors = (status?.conditions ?? []).filter(({ type }) => type.endsWith('Error'))
  return errors.map(({ type, message }) => `${type}: ${message}`)
}

function namesOf(resources: readonly Resource[]): string {
  const named = resources
    .slice(0, RESOURCES_NAMED_MAX)
    .map(({ kind, name, health, message = health?.message }) =>
      message ? `${kind}/${name} (${message})` : `${kind}/${name}`,
    )
  return named.join(', ')
}

// The Application of Argo CD: what one of ours looks like, and what its status means.

import type { ArgoOptions, ArgoSeen } from '../../../actors/vocabulary/delivery.ts'
import { PATH_ANNOTATION } from '../kubernetes/kubernetes.ts'
import type { KubeObject, Names } from '../kubernetes/objects.ts'
import type { Wait } from '../kubernetes/readiness.ts'
import { type Ground, short } from './work.ts'

export const ARGO_NAMESPACE_DEFAULT = 'argocd'
/** Argo CD takes it away when it has looked. */
export const REFRESH_ANNOTATION = 'argocd.argoproj.io/refresh'
/** With a newer one, a look that had begun before does not take the request away. */
export const REFRESH_TIME_ANNOTATION = 'argocd.argoproj.io/refresh-timestamp'
/** With it, an Application goes only after its objects. */
export const FINALIZER = 'resources-finalizer.argocd.argoproj.io'
export const SYNC_OPTIONS_ANNOTATION = 'argocd.argoproj.io/sync-options'
export const PROJECT_DEFAULT = 'default'
export const OWN_CLUSTER = 'https://kubernetes.default.svc'
const STEP_INFO = 'konor-step'
/** The second keeps a sync from taking the objects of another Application. */
const SYNC_OPTIONS = ['CreateNamespace=true', 'FailOnSharedResource=true']
const RESOURCES_NAMED_MAX = 5
/** The controller's message for a sync that it holds until a sync window allows it. */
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
  /** Is there from the request of a sync to its end. */
  readonly operation?: Operation
  /** This field and the next are not Argo CD's. `withHealthDetails` adds them. */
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

/** It has no automated sync: nothing is mended unasked. */
export function applicationOf(options: ArgoOptions, { delivery }: Ground, names: Names): KubeObject {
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

/** Pinned to a commit, so that no later push reaches the cluster past the gate. */
export function pinnedTo(application: KubeObject, commit: string): KubeObject {
  const { spec } = application
  return {
    ...application,
    spec: { ...spec, source: { ...Object(spec?.['source']), targetRevision: commit } },
  }
}

/** A sync window with `manualSync` holds only automated syncs. */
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
  /** It is synced, and pods come or go, as they also do by themselves. */
  readonly isPassing?: boolean
}

/** Why it is not synced at that commit and healthy; undefined when it is. */
export function unsynced(application: Application, commit: string): Unsynced | undefined {
  const { operation, metadata, status = {} } = application
  const { sync = {}, health = {}, operationState: last = {}, resources = [] } = status
  const saying = (...parts: readonly (string | undefined)[]) => ({
    why: [...new Set([...parts, ...errorsOf(application)])].filter(Boolean).join(': '),
  })
  if (metadata.deletionTimestamp !== undefined) return { why: deletionText(application) }
  if (operation !== undefined)
    return last.phase === 'Running' || last.phase === 'Terminating'
      ? saying(`its sync is ${last.phase}`, last.message)
      : saying('Argo CD has not started its sync yet', unprocessedText(application))
  if (isUnprocessed(application)) return saying(unprocessedText(application))
  const isOfCommit = (last.operation?.sync?.revision ?? last.syncResult?.revision) === commit
  if (isOfCommit && (last.phase === 'Failed' || last.phase === 'Error')) {
    const failed = (last.syncResult?.resources ?? []).filter(
      one => one.status === 'SyncFailed' || one.hookPhase === 'Failed',
    )
    return { ...saying(`its sync is ${last.phase}`, last.message, namesOf(failed)), isFinal: true }
  }
  if (sync.revision !== commit)
    return saying(
      `Argo CD reports ${sync.revision ? short(sync.revision) : 'no commit'} instead of ${short(commit)}`,
    )
  if (sync.status !== 'Synced')
    return saying(
      `it is ${sync.status ?? 'Unknown'}`,
      namesOf(resources.filter(one => one.status === 'OutOfSync')),
    )
  if (health.status === 'Healthy' || application.isSuspendedAsOrdered) return undefined
  const ailing =
    application.unhealthy ?? resources.filter(one => (one.health?.status ?? 'Healthy') !== 'Healthy')
  const unnamed =
    ailing.length === 0 && !health.message ? 'see the Argo CD UI for the affected object' : undefined
  const said = saying(`it is ${health.status ?? 'Unknown'}`, health.message, namesOf(ailing), unnamed)
  return { ...said, isPassing: health.status === 'Progressing' }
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

export function seenOf(application: Application, commit: string | undefined, seenAtMs: number): ArgoSeen {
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

/** Whether Argo CD may leave an object when it deletes the Application. */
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

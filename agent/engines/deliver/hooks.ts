// The objects that Argo CD runs, recreates or keeps because of their annotations. See `gitops-engine/pkg/sync/hook` and
// `sync_context.go`.

import type { PlanNote } from '../../../actors/domain/engine-plan.ts'
import { addressOf, groupOf, type KubeObject, ttlOf } from '../kubernetes/objects.ts'
import { SYNC_OPTIONS_ANNOTATION } from './application.ts'

/** Hook phases that Argo CD runs at every sync, even if no file changed. */
const ARGO_PHASES: ReadonlySet<string> = new Set(['PreSync', 'Sync', 'PostSync', 'SyncFail'])
const HELM_PHASES: Readonly<Record<string, string>> = {
  'pre-install': 'PreSync',
  'pre-upgrade': 'PreSync',
  'post-install': 'PostSync',
  'post-upgrade': 'PostSync',
}
/** Each delete policy in Argo CD's and Helm's spelling, with its effect. The first is the default. */
const DELETE_POLICIES = [
  ['BeforeHookCreation', 'before-hook-creation', 'deletes it and creates it again'],
  ['HookSucceeded', 'hook-succeeded', 'deletes it after a successful sync'],
  ['HookFailed', 'hook-failed', 'deletes it after a failed sync'],
] as const
/** Kinds that lose nothing when recreated from their manifest. Any other kind may hold data. */
const STATELESS =
  /^(\/(ConfigMap|Pod|Service|ServiceAccount)|apps\/(DaemonSet|Deployment)|argoproj\.io\/Workflow|bitnami\.com\/SealedSecret|external-secrets\.io\/ExternalSecret|(batch|policy|(admissionregistration|networking|rbac\.authorization)\.k8s\.io)\/\w+)$/

/** `exists` returns whether a sync may find the object in the cluster, and so may delete its data. */
export function syncNotesOf(
  objects: readonly KubeObject[],
  home: string,
  exists: (object: KubeObject) => boolean,
): readonly PlanNote[] {
  return objects.flatMap((object): PlanNote[] => {
    const effect = describeHookEffect(object)
    const address = addressOf(object, home)
    if (effect === undefined)
      return ttlOf(object) !== undefined && !isHook(object) && exists(object)
        ? [{ kind: 'warning', address, text: `${address} runs again if it has expired before the sync.` }]
        : []
    const note = { kind: 'hook', address, text: `${address} ${effect}.` } as const
    return mayLoseData(object) && exists(object)
      ? [{ ...note, text: `${note.text} Any data in it is lost.`, needsApproval: true }]
      : [note]
  })
}

/** Returns why an object stays in the cluster after it has left the offer. */
export function whyNotPruned(object: KubeObject): string | undefined {
  if (isHook(object)) return 'Argo CD does not prune hooks'
  return hasSyncOption(object, 'Prune=false') ? 'it has Prune=false' : undefined
}

/** Returns why an object is in the cluster after the deletion of its Application. */
export function whyNotDeleted(object: KubeObject): string | undefined {
  if (object.kind === 'CustomResourceDefinition') return 'Argo CD does not delete CRDs'
  if (hasKeepPolicy(object)) return 'its resource policy is keep'
  if (hasSyncOption(object, 'Delete=false')) return 'it has Delete=false'
  const has = (name: string, inArgo: string, inHelm: string): boolean =>
    annotationValues(object, `argocd.argoproj.io/${name}`).includes(inArgo) ||
    annotationValues(object, `helm.sh/${name}`).includes(inHelm)
  return has('hook', 'PostDelete', 'post-delete') &&
    !has('hook-delete-policy', 'HookSucceeded', 'hook-succeeded')
    ? 'Argo CD runs this hook after the deletion'
    : undefined
}

export function hasKeepPolicy(object: KubeObject): boolean {
  return annotationValues(object, 'helm.sh/resource-policy').includes('keep')
}

export function hasSyncOption(object: KubeObject, option: string): boolean {
  return annotationValues(object, SYNC_OPTIONS_ANNOTATION).includes(option)
}

function isHook(object: KubeObject): boolean {
  const own = annotationValues(object, 'argocd.argoproj.io/hook')
  return (own.length > 0 ? own : annotationValues(object, 'helm.sh/hook')).some(
    one => one !== 'Skip' && one !== 'crd-install',
  )
}

function mayLoseData(object: KubeObject): boolean {
  return describeHookEffect(object) !== undefined && !STATELESS.test(`${groupOf(object)}/${object.kind}`)
}

function describeHookEffect(object: KubeObject): string | undefined {
  const own = annotationValues(object, 'argocd.argoproj.io/hook')
  // Argo CD ignores Helm's hook annotation on an object that has an Argo CD one.
  const helm = own.length > 0 ? [] : annotationValues(object, 'helm.sh/hook')
  const phases = new Set([
    ...own.filter(one => ARGO_PHASES.has(one)),
    ...helm.flatMap(one => HELM_PHASES[one] ?? []),
  ])
  if (phases.size === 0) {
    const isRecreated = hasSyncOption(object, 'Replace=true') && hasSyncOption(object, 'Force=true')
    return isRecreated ? 'is deleted and created again at every sync (Replace=true, Force=true)' : undefined
  }
  const given = ['argocd.argoproj.io', 'helm.sh'].flatMap(of =>
    annotationValues(object, `${of}/hook-delete-policy`),
  )
  const policies = DELETE_POLICIES.filter(([argo, inHelm]) => given.includes(argo) || given.includes(inHelm))
  const deletions = (policies.length > 0 ? policies : [DELETE_POLICIES[0]]).map(([, , what]) => what)
  const isInstallOnly = helm.length > 0 && !helm.some(one => one.endsWith('-upgrade'))
  const when = `at every sync${isInstallOnly ? ', not only at the install' : ''}`
  return `is a ${[...phases].join(' and ')} hook: Argo CD runs it ${when}, and ${deletions.join(', and ')}`
}

function annotationValues({ metadata }: KubeObject, annotation: string): readonly string[] {
  // A rendered annotation has not been validated as a string.
  const value: unknown = metadata.annotations?.[annotation]
  return (typeof value === 'string' ? value : '').match(/[^,\s]+/g) ?? []
}

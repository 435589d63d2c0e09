import type { KubeObject } from '../engines/kubernetes/objects.ts'
import { notReadyReason } from '../engines/kubernetes/readiness.ts'
import {
  containersOf,
  failureOf,
  isLive,
  isReady,
  START_MS,
  waitsForCluster,
  whyUnready,
} from './pod-failures.ts'

/** A Deployment briefly keeps the exceeded deadline of its previous update, which must not reject the rollback. */
const STALE_CONDITION_MS = 10_000

/** Why a revision is not applied yet. */
export interface Blocker {
  readonly why: string
  /** Waiting longer does not help. */
  readonly isFinal: boolean
  /** Pods only start or stop, as when a workload scales. That is no health problem. */
  readonly isRoutine?: boolean
  /** The problem is no evidence against the values. The rollout waits, and does not roll back. */
  readonly isExternal?: boolean
  /** The workload was unavailable before a mitigation, which its controller now has. Nothing waits for its pods. */
  readonly isOldFault?: boolean
  /** It keeps changes from the pods, and shows no failure of a pod. On committed values, that is no outage. */
  readonly isHarmless?: boolean
}

export function worstBlocker(blockers: readonly Blocker[]): Blocker | undefined {
  return (
    blockers.find(({ isFinal }) => isFinal) ?? blockers.find(({ isExternal }) => !isExternal) ?? blockers[0]
  )
}

export function labelOf({ kind, metadata }: KubeObject): string {
  return `${kind} ${metadata.namespace}/${metadata.name}`
}

/** A Deployment's ReplicaSets have its name, followed by the hash of their template. */
export function isPodOf({ kind, metadata: { name } }: KubeObject, { metadata }: KubeObject): boolean {
  const [ownerKind, ownerName] =
    kind === 'Deployment' ? ['ReplicaSet', `${name}-${metadata.labels?.['pod-template-hash']}`] : [kind, name]
  return metadata.ownerReferences?.some(one => one.kind === ownerKind && one.name === ownerName) === true
}

/** Returns why Kubernetes starts no pod for a new template. Such a workload tests no new values. */
export function whyIdle(workload: KubeObject): string | undefined {
  const { replicas, updated, automatic } = countsOf(workload)
  if (replicas === 0) return `${labelOf(workload)} has no replicas`
  if (isPaused(workload)) return `${labelOf(workload)} is paused`
  return automatic <= 0 && updated < replicas
    ? `${labelOf(workload)} does not replace its pods automatically`
    : undefined
}

export function isPaused({ spec }: KubeObject): boolean {
  return spec?.['paused'] === true
}

/**
 * Returns whether a workload's pods run, or are about to run, the values. `empty`: it has no pod, and starts none.
 * `held`: it keeps pods with other values.
 */
export function reachOf(
  workload: KubeObject,
  pods: readonly KubeObject[],
  isCurrent: (pod: KubeObject) => boolean,
): 'running' | 'empty' | 'held' {
  if (whyIdle(workload) === undefined) return 'running'
  const live = pods.filter(pod => isPodOf(workload, pod) && isLive(pod))
  if (live.length === 0 || countsOf(workload).replicas === 0) return 'empty'
  return live.every(isCurrent) ? 'running' : 'held'
}

/** `automatic` is the number of pods that Kubernetes replaces for a new template. */
export function countsOf({
  spec = {},
  status = {},
}: KubeObject): Record<'replicas' | 'updated' | 'automatic', number> {
  const { type, rollingUpdate } = Object(spec['updateStrategy'])
  const replicas = Number(spec['replicas'] ?? status['desiredNumberScheduled'] ?? 0)
  const updated = Number(status['updatedReplicas'] ?? status['updatedNumberScheduled'] ?? 0)
  return {
    replicas,
    updated,
    automatic: type === 'OnDelete' ? 0 : replicas - (rollingUpdate?.partition ?? 0),
  }
}

/** Changes whenever the update of a workload advances. */
export function progressOf({ metadata, status = {} }: KubeObject): string {
  const counts = ['replicas', 'updatedReplicas', 'readyReplicas', 'availableReplicas'].map(
    name => status[name],
  )
  return JSON.stringify([metadata.generation, counts])
}

/** What earlier passes have shown about a workload. */
export interface WorkloadHistory {
  readonly isCurrent: (pod: KubeObject) => boolean
  /** The time since `progressOf` last changed. */
  readonly stalledMs: number
  readonly wasReady: (pod: KubeObject) => boolean
  /** Returns what other than the values may have caused the failure of a pod, or of the whole workload. */
  readonly otherCause: (pod?: KubeObject) => string | undefined
}

/** Judges a workload whose template is up to date, by its live pods. */
export function blockerOf(
  workload: KubeObject,
  pods: readonly KubeObject[],
  history: WorkloadHistory,
): Blocker | undefined {
  const { isCurrent, stalledMs, wasReady, otherCause } = history
  const current = pods.filter(isCurrent)
  const failures = current.flatMap(pod =>
    containersOf(pod)
      .flatMap(one => failureOf(one) ?? [])
      .map(why => failureBlocker(workload, why, otherCause(pod))),
  )
  if (failures.length > 0) return failures.find(({ isFinal }) => isFinal) ?? failures[0]
  // No update advances, so only the pods can show a problem.
  if (whyIdle(workload) !== undefined)
    return pods.length === 0 || pods.some(isReady)
      ? undefined
      : { why: `${whyIdle(workload)}, and none of its pods is ready`, isFinal: false, isExternal: true }
  const { updated, automatic } = countsOf(workload)
  const isBehind = updated < automatic || (current.length === 0 && pods.length > 0)
  const wait = notReadyReason(workload, []) ?? (isBehind ? BEHIND : undefined)
  if (wait === undefined) return undefined
  // The Deployment controller does not report every stalled update, so the deadline is also measured here.
  const deadlineMs = 1_000 * Number(workload.spec?.['progressDeadlineSeconds'] ?? Infinity)
  const isLate = stalledMs >= (wait.isFinal === true ? STALE_CONDITION_MS : deadlineMs)
  const { why, isExternal } = delayOf(workload, pods, history, wait.why)
  const isServing = current.some(isReady) && current.filter(wasReady).every(isReady)
  return {
    why: `${labelOf(workload)}${isLate ? ' exceeded its progress deadline' : ''}: ${why}`,
    isFinal: isLate && !isExternal,
    isRoutine: !isLate && stalledMs < START_MS && isServing,
    isExternal,
  }
}

export function failureBlocker(workload: KubeObject, why: string, otherCause: string | undefined): Blocker {
  const isExternal = otherCause !== undefined
  return { why: `${labelOf(workload)}: ${withCause(why, otherCause)}`, isFinal: !isExternal, isExternal }
}

function withCause(why: string, otherCause: string | undefined): string {
  return otherCause === undefined ? why : `${why}, but ${otherCause}`
}

/** Returns why an update has not finished. One unready pod without another cause is evidence against the values. */
function delayOf(
  workload: KubeObject,
  pods: readonly KubeObject[],
  { isCurrent, otherCause }: WorkloadHistory,
  progress: string,
): { readonly why: string; readonly isExternal: boolean } {
  const unready = pods.filter(pod => !isReady(pod))
  const delays = unready.filter(isCurrent).map(pod => ({
    why: withCause(whyUnready(pod) ?? progress, otherCause(pod)),
    isExternal: waitsForCluster(pod) || otherCause(pod) !== undefined,
  }))
  const delay = delays.find(({ isExternal }) => !isExternal) ?? delays[0]
  if (delay !== undefined) return delay
  const [stuck] = workload.kind === 'Deployment' ? [] : unready
  const cause = stuck
    ? `pod ${stuck.metadata.name} is unready with other values: delete it if it does not recover`
    : workload.status?.conditions?.find(({ type, status }) => type === 'ReplicaFailure' && status === 'True')
        ?.message
  // Every pod with the values is ready. Only `minReadySeconds` can hide one that keeps losing its readiness.
  const mayFlap = Number(workload.spec?.['minReadySeconds']) > 0 && pods.some(isCurrent) && !otherCause()
  return { why: cause ?? progress, isExternal: cause !== undefined || !mayFlap }
}

const BEHIND = { why: 'some pods still have other values', isFinal: false }

import type { KubeObject } from '../engines/kubernetes/objects.ts'
import { notReadyReason } from '../engines/kubernetes/readiness.ts'

/** A container that fails again after this many restarts is in a crash loop. */
const CRASH_LOOP_RESTARTS = 2
/** The default progress deadline of Kubernetes. It is also the time after which the kubelet forgets a failure. */
const START_MS = 600_000
/** A Deployment briefly keeps the exceeded deadline of its previous update, which must not reject the rollback. */
const STALE_CONDITION_MS = 10_000

/** Why a revision is not applied yet. */
export interface Blocker {
  readonly why: string
  /** Waiting longer does not help. */
  readonly isFinal: boolean
  /** Pods only start or stop, as when a workload scales. That is no health problem. */
  readonly isRoutine?: boolean
}

interface ContainerState {
  readonly waiting?: { readonly reason?: string; readonly message?: string }
  readonly terminated?: { readonly reason?: string; readonly exitCode: number; readonly finishedAt?: string }
  readonly running?: object
}

export interface Container {
  /** Names the pod and the container. */
  readonly label: string
  readonly name: string
  readonly ready?: boolean
  readonly restartCount: number
  readonly state?: ContainerState
  readonly lastState?: ContainerState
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

/** Returns why Kubernetes starts no pod for a new template. Such a workload is no evidence for a revision. */
export function whyIdle(workload: KubeObject): string | undefined {
  const { replicas, updated, automatic } = countsOf(workload)
  if (workload.spec?.['paused'] === true) return `${labelOf(workload)} is paused`
  if (replicas === 0) return `${labelOf(workload)} has no replicas`
  return automatic <= 0 && updated < replicas
    ? `${labelOf(workload)} does not replace its pods automatically`
    : undefined
}

/** `automatic` is the number of pods that Kubernetes replaces for a new template. */
function countsOf({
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

/** Judges a workload whose template is up to date. `stalledMs` is the time since `progressOf` last changed. */
export function blockerOf(
  workload: KubeObject,
  pods: readonly KubeObject[],
  isCurrent: (pod: KubeObject) => boolean,
  stalledMs: number,
  wasReady: (pod: KubeObject) => boolean,
): Blocker | undefined {
  const current = pods.filter(isCurrent)
  const failure = current.flatMap(containersOf).map(failureOf).find(Boolean)
  if (failure !== undefined) return { why: `${labelOf(workload)}: ${failure}`, isFinal: true }
  const { updated, automatic } = countsOf(workload)
  const isBehind = updated < automatic || (current.length === 0 && pods.length > 0)
  const wait = notReadyReason(workload, []) ?? (isBehind ? BEHIND : undefined)
  if (wait === undefined) return undefined
  // The Deployment controller does not report every stalled update, so the deadline is also measured here.
  const deadlineMs = 1_000 * Number(workload.spec?.['progressDeadlineSeconds'] ?? Infinity)
  const isFinal = stalledMs >= (wait.isFinal === true ? STALE_CONDITION_MS : deadlineMs)
  const stuck = pods.find(pod => workload.kind === 'StatefulSet' && !isCurrent(pod) && whyUnready(pod))
  const detail = stuck
    ? `pod ${stuck.metadata.name} is unready with other values: delete it if it does not recover`
    : current.map(whyUnready).find(Boolean)
  const isServing = current.some(isReady) && current.filter(wasReady).every(isReady)
  return {
    why: `${labelOf(workload)}${isFinal ? ' exceeded its progress deadline' : ''}: ${detail ?? wait.why}`,
    isFinal,
    isRoutine: !isFinal && stalledMs < START_MS && isServing,
  }
}

const BEHIND = { why: 'some pods still have other values', isFinal: false }

export function isReady({ status }: KubeObject): boolean {
  return status?.conditions?.find(({ type }) => type === 'Ready')?.status === 'True'
}

export function containersOf({ metadata, status = {} }: KubeObject): readonly Container[] {
  const all = [status['initContainerStatuses'] ?? [], status['containerStatuses'] ?? []].flat() as Container[]
  return all.map(one => ({ ...one, label: `container ${one.name} of pod ${metadata.name}` }))
}

/** Omits the termination message, because a program may print a secret. */
export function exitText({ label, state, lastState }: Container): string {
  const exit = state?.terminated ?? lastState?.terminated
  return `${label} ${exit ? `exited ${exit.exitCode} (${exit.reason ?? 'no reason'})` : 'restarted'}`
}

function failureOf(container: Container): string | undefined {
  const { label, restartCount, lastState, state: { waiting, terminated } = {} } = container
  if (waiting?.reason === 'CreateContainerConfigError' && waiting.message?.includes('find key') === true)
    return `${label} cannot start: ${waiting.message}`
  const betweenExitsMs =
    Date.parse(terminated?.finishedAt ?? '') - Date.parse(lastState?.terminated?.finishedAt ?? '')
  const isDown =
    waiting?.reason === 'CrashLoopBackOff' || (terminated?.exitCode !== 0 && betweenExitsMs < START_MS)
  return isDown && restartCount >= CRASH_LOOP_RESTARTS
    ? `CrashLoopBackOff: ${exitText(container)}`
    : undefined
}

function whyUnready(pod: KubeObject): string | undefined {
  const container = containersOf(pod).find(({ ready }) => ready !== true)
  if (container === undefined) {
    const unmet = pod.status?.conditions?.find(({ status }) => status === 'False')
    return unmet && `pod ${pod.metadata.name} is not ready: ${unmet.message ?? unmet.type}`
  }
  const { label, state: { waiting, running } = {} } = container
  if (running !== undefined) return `${label} has not passed its readiness probe`
  return waiting === undefined ? exitText(container) : `${label} is in ${waiting.reason}`
}

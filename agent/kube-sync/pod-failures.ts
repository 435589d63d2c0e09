// Reads from a pod's status why it does not work.

import type { KubeObject } from '../engines/kubernetes/objects.ts'

/** A container that fails again after this many restarts is in a crash loop. */
export const CRASH_LOOP_RESTARTS = 2
/** The default progress deadline of Kubernetes. It is also the time after which the kubelet forgets a failure. */
export const START_MS = 600_000
const IMAGE_PROBLEM = /^(ErrImage|ImagePull|ImageInspect|InvalidImageName|RegistryUnavailable)/
/** The kubelet's messages for a pod above its own limit, or above its own request on a node under pressure. */
const OWN_USAGE =
  /exceeds the (total )?limit|exceeded its local ephemeral storage limit|request (is|of) [1-9]/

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

export function failureOf(container: Container): string | undefined {
  const { label, state: { waiting } = {} } = container
  if (waiting?.reason === 'CreateContainerConfigError' && waiting.message?.includes('find key') === true)
    return `${label} cannot start: ${waiting.message}`
  return isCrashLooping(container) ? `CrashLoopBackOff: ${exitText(container)}` : undefined
}

export function isCrashLooping({
  restartCount,
  lastState,
  state: { waiting, terminated } = {},
}: Container): boolean {
  const betweenExitsMs =
    Date.parse(terminated?.finishedAt ?? '') - Date.parse(lastState?.terminated?.finishedAt ?? '')
  const isDown =
    waiting?.reason === 'CrashLoopBackOff' || (terminated?.exitCode !== 0 && betweenExitsMs < START_MS)
  return isDown && restartCount >= CRASH_LOOP_RESTARTS
}

export function whyUnready(pod: KubeObject): string | undefined {
  const container = containersOf(pod).find(({ ready }) => ready !== true)
  if (container === undefined) {
    const unmet = pod.status?.conditions?.find(({ status }) => status === 'False')
    return unmet && `pod ${pod.metadata.name} is not ready: ${unmet.message ?? unmet.type}`
  }
  const { label, state: { waiting, running } = {} } = container
  if (running !== undefined) return `${label} has not passed its readiness probe`
  return waiting === undefined ? exitText(container) : `${label} is in ${waiting.reason}`
}

export function isLive({ metadata, status }: KubeObject): boolean {
  return !metadata.deletionTimestamp && status?.['phase'] !== 'Failed' && status?.['phase'] !== 'Succeeded'
}

/** Whether an unready pod waits for its image, its scheduling or its node. No value can cause that. */
export function waitsForCluster(pod: KubeObject): boolean {
  const { conditions = [] } = pod.status ?? {}
  const statusOf = (type: string): string | undefined => conditions.find(one => one.type === type)?.status
  const containers = containersOf(pod)
  const hasLostNode = statusOf('ContainersReady') === 'True' && pod.spec?.['readinessGates'] === undefined
  return (
    hasLostNode ||
    statusOf('PodScheduled') === 'False' ||
    containers.some(({ state }) => IMAGE_PROBLEM.test(state?.waiting?.reason ?? ''))
  )
}

/** Describes an eviction for the pod's own usage, from its status or an event. A drain or a preemption is none. */
export function evictionText({ metadata }: KubeObject, source: unknown): string | undefined {
  const { reason, message = '' }: { readonly reason?: string; readonly message?: string } = Object(source)
  return reason === 'Evicted' && OWN_USAGE.test(message)
    ? `pod ${metadata.name} was evicted: ${message.trim()}`
    : undefined
}

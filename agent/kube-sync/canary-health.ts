import { durationText } from '../../actors/domain/duration.ts'
import type { KubeObject } from '../engines/kubernetes/objects.ts'
import {
  containersOf,
  evictionText,
  exitText,
  failureOf,
  isReady,
  START_MS,
  waitsForCluster,
  whyUnready,
} from './pod-failures.ts'
import type { Blocker } from './workloads.ts'

/** A running canary may be unready for this multiple of the time that another pod needed to start. */
const START_FACTOR = 3
const UNREADY_MS_MIN = 30_000

export interface CanarySighting {
  readonly pod: KubeObject
  readonly deployment: KubeObject
  /** The Deployment's own ready pods. */
  readonly ready: readonly KubeObject[]
  /** What else than the values could make the pod fail. */
  readonly otherCause: string | undefined
  readonly nowMs: number
}

/** Follows the crashes and the readiness of one canary pod. It makes no requests. */
export class CanaryHealth {
  /** For how long the pod has been ready without interruption. */
  upMs = 0
  readonly #forMs: number
  /** The total, so that a pod that keeps losing its readiness fails too. */
  #unreadyMs = 0
  #last: { readonly state: string; readonly atMs: number } | undefined

  constructor(forMs: number) {
    this.#forMs = forMs
  }

  /** Returns undefined while the pod is ready. */
  judge({ pod, deployment, ready, otherCause, nowMs }: CanarySighting): Blocker | undefined {
    const isRunning =
      !waitsForCluster(pod) && containersOf(pod).some(({ state }) => state?.running !== undefined)
    const state = `${isReady(pod)} ${isRunning} ${restartsOf(pod)}`
    const elapsedMs = this.#last?.state === state ? nowMs - this.#last.atMs : undefined
    this.#last = { state, atMs: nowMs }
    this.upMs = isReady(pod) && elapsedMs !== undefined ? this.upMs + elapsedMs : 0
    const failed = (why: string): Blocker =>
      otherCause === undefined
        ? { why, isFinal: true }
        : { why: `${why}, but ${otherCause}`, isFinal: false, isExternal: true }
    const crash = crashOf(pod, ready)
    if (crash !== undefined) return failed(crash)
    if (isReady(pod)) return undefined
    const why = whyUnready(pod) ?? `it has not started: ${Object(pod.status).message ?? 'it is pending'}`
    if (!isRunning) return { why, isFinal: false, isExternal: true }
    // After a shared outage, another pod may recover first. That time must not count against the canary then.
    if (otherCause !== undefined) return failed(why)
    this.#unreadyMs += elapsedMs ?? 0
    const limitMs = Math.min(
      1_000 * Number(deployment.spec?.['progressDeadlineSeconds'] ?? START_MS / 1_000),
      Math.max(UNREADY_MS_MIN, this.#forMs, START_FACTOR * Math.min(...ready.map(startMsOf))),
    )
    return this.#unreadyMs < limitMs
      ? { why, isFinal: false }
      : failed(`it was unready for ${durationText(limitMs)}: ${why}`)
  }
}

/** Some programs exit once at every start, until their proxy is up. The other pods have then restarted too. */
function crashOf(pod: KubeObject, ready: readonly KubeObject[]): string | undefined {
  const containers = containersOf(pod)
  const tolerated = ready.every(one => restartsOf(one) > 0) ? 1 : 0
  const crashed = containers.find(({ restartCount }) => restartCount > tolerated)
  return (
    evictionText(pod, pod.status) ?? containers.map(failureOf).find(Boolean) ?? (crashed && exitText(crashed))
  )
}

function restartsOf(pod: KubeObject): number {
  return containersOf(pod).reduce((sum, { restartCount }) => sum + restartCount, 0)
}

function startMsOf({ metadata, status }: KubeObject): number {
  const { lastTransitionTime } = Object(status?.conditions?.find(({ type }) => type === 'Ready'))
  return Date.parse(lastTransitionTime) - Date.parse(Object(metadata).creationTimestamp) || 0
}

import type { KubeObject } from '../engines/kubernetes/objects.ts'
import { Blame, type Originals } from './blame.ts'
import {
  containersOf,
  CRASH_LOOP_RESTARTS,
  evictionText,
  exitText,
  isLive,
  isReady,
  START_MS,
} from './pod-failures.ts'
import { type Blocker, blockerOf, countsOf, failureBlocker, labelOf, progressOf } from './workloads.ts'

/** How many lost pods of one workload wait for their events. */
const LOST_PODS_MAX = 100
/** A workload with an old fault has recovered when it is available, and no pod has crashed for this long. */
const RECOVERY_MS = 30_000
const NO_EVENTS: Blocker = {
  why: 'Kubernetes: cannot list the events that show why a pod was deleted',
  isFinal: false,
  isExternal: true,
  isHarmless: true,
}

/** A Kubernetes event. */
export interface KubeEvent extends KubeObject {
  readonly involvedObject?: { readonly uid?: string; readonly name?: string }
  readonly message?: string
}

/** One workload, as one pass has read it. */
export interface Sighting {
  readonly workload: KubeObject
  /** Also its failed and terminating pods. */
  readonly pods: readonly KubeObject[]
  /** Needed only if `hasLostPods`. Undefined if the list failed. */
  readonly evictions: readonly KubeEvent[] | undefined
  readonly isCurrent: (object: KubeObject) => boolean
  readonly activation: number
  readonly isMitigation?: boolean | undefined
  readonly nowMs: number
}

export interface WorkloadVerdict {
  readonly blocker?: Blocker | undefined
  /** A crash since the last pass that is evidence against the values. */
  readonly crash?: string | undefined
}

interface Crash {
  readonly pod: KubeObject
  readonly text: string
  readonly isEviction: boolean
}

type Uid = KubeObject['metadata']['uid']

/** Judges one workload from pass to pass. It makes no requests. */
export class WorkloadWatch {
  readonly blame: Blame
  #activation: number | undefined
  /** The pods of the last pass. Undefined before the first. */
  #pods: ReadonlyMap<Uid, KubeObject> | undefined
  /** The lost pods with these values whose events could not be read yet. */
  #unjudged: readonly KubeObject[] = []
  #readyPods = new Set<Uid>()
  #progress = { key: '', sinceMs: 0 }
  #stableSinceMs = 0
  #evictions = 0
  /** Whether the workload was unavailable when the current mitigation arrived, and has not recovered. */
  #hasOldFault = false
  /** A crash with another possible cause. It proves nothing, so the bake waits while that pod runs. */
  #unexplained: { readonly uid: Uid; readonly blocker: Blocker; readonly untilMs: number } | undefined

  /** @param isNew The workload did not exist in the last pass, so it has never worked. */
  constructor(originals: Originals, isNew: boolean) {
    this.blame = new Blame(originals)
    if (isNew) this.blame.markBaseline()
  }

  hasLostPods(pods: readonly KubeObject[]): boolean {
    return this.#lostPods(pods).length > 0
  }

  judge(sighting: Sighting): WorkloadVerdict {
    const { workload, isCurrent, nowMs } = sighting
    const pods = sighting.pods.filter(isLive)
    const crashes = this.#crashesIn(sighting).filter(({ pod }) => isCurrent(pod))
    const lacksEvents = sighting.evictions === undefined && workload.kind !== 'Deployment'
    this.#unjudged = lacksEvents
      ? this.#lostPods(sighting.pods).filter(isCurrent).slice(0, LOST_PODS_MAX)
      : []
    this.#remember(sighting, pods)
    if (!isCurrent(workload))
      return { blocker: { why: `${labelOf(workload)}: its update is starting`, isFinal: false } }
    if (countsOf(workload).replicas === 0) return {}
    const otherCause = (pod?: KubeObject): string | undefined => this.blame.otherCause(workload, pods, pod)
    const own = crashes.filter(({ pod }) => otherCause(pod) === undefined)
    for (const { pod, text } of crashes.filter(one => !own.includes(one)))
      this.#unexplained = {
        uid: pod.metadata.uid,
        blocker: failureBlocker(workload, text, otherCause(pod)),
        untilMs: nowMs + this.#stableAfterMs,
      }
    const evicted = own.filter(({ isEviction }) => isEviction)
    this.#evictions += evicted.length
    const loop = this.#evictions > CRASH_LOOP_RESTARTS ? evicted[0] : undefined
    const history = {
      isCurrent,
      otherCause,
      wasReady: this.#wasReady,
      stalledMs: nowMs - this.#progress.sinceMs,
    }
    const found = loop ? failureBlocker(workload, loop.text, undefined) : blockerOf(workload, pods, history)
    if (found !== undefined || crashes.length > 0) this.#stableSinceMs = nowMs
    const doubt = this.#unjudged.length > 0 ? NO_EVENTS : this.#unexplained?.blocker
    const blocker = found === undefined || found.isRoutine === true ? (doubt ?? found) : found
    const isObserved = workload.status?.['observedGeneration'] === workload.metadata.generation
    if (blocker === undefined || !this.#hasOldFault || !isObserved) return { blocker, crash: own[0]?.text }
    // Kubernetes stops an update while the new pods are unready, so the other pods keep their values.
    const why = `${pods.filter(isCurrent).length} of ${pods.length} pods have the values: ${blocker.why}`
    return { blocker: { why, isFinal: false, isOldFault: true } }
  }

  get #stableAfterMs(): number {
    return this.#hasOldFault ? RECOVERY_MS : START_MS
  }

  /** Pods that only start, or that fail with rejected values beside working ones, are no outage. */
  #isDown({ workload, isCurrent }: Sighting, live: readonly KubeObject[]): boolean {
    const ready = live.filter(isReady).length
    if (ready >= countsOf(workload).replicas) return false
    if (this.#pods !== undefined) return ready === 0 || this.blame.isFailing || this.#hasOldFault
    // After a restart of this process, only the pods with the earlier values can show that those values work.
    const earlier = live.filter(pod => !isCurrent(pod))
    return earlier.length === 0 || !earlier.every(isReady)
  }

  readonly #wasReady = (pod: KubeObject): boolean => isReady(pod) || this.#readyPods.has(pod.metadata.uid)

  #remember(sighting: Sighting, live: readonly KubeObject[]): void {
    const { workload, pods, isCurrent, activation, isMitigation = false, nowMs } = sighting
    this.#readyPods = new Set(live.filter(this.#wasReady).map(({ metadata }) => metadata.uid))
    this.blame.observe(workload, live, this.#wasReady)
    if (activation !== this.#activation || nowMs - this.#stableSinceMs >= this.#stableAfterMs) {
      this.#hasOldFault =
        isMitigation && (activation !== this.#activation || this.#hasOldFault) && this.#isDown(sighting, live)
      // After a restart of this process, an update that is under way shows nothing about the time before it.
      if (this.#pods !== undefined || !isCurrent(workload) || this.#hasOldFault)
        this.blame.markBaseline(this.#hasOldFault)
      this.#activation = activation
      this.#stableSinceMs = nowMs
      this.#evictions = 0
      this.#unexplained = undefined
    }
    this.#pods = new Map(pods.map(pod => [pod.metadata.uid, pod]))
    if (!this.#pods.has(this.#unexplained?.uid) || nowMs >= (this.#unexplained?.untilMs ?? 0))
      this.#unexplained = undefined
    const key = `${activation} ${progressOf(workload)}`
    if (key !== this.#progress.key) this.#progress = { key, sinceMs: nowMs }
  }

  #crashesIn({ pods, evictions }: Sighting): readonly Crash[] {
    const known = this.#pods
    if (known === undefined) return []
    const evicted = (pod: KubeObject, source: unknown): Crash | [] => {
      const text = evictionText(pod, source)
      return text === undefined ? [] : { pod, text, isEviction: true }
    }
    const seen = pods.flatMap(pod => {
      const before = known.get(pod.metadata.uid)
      if (!isLive(pod)) return before?.status?.['reason'] === 'Evicted' ? [] : evicted(pod, pod.status)
      const counts = new Map(containersOf(before ?? pod).map(one => [one.name, one.restartCount]))
      return containersOf(pod)
        .filter(({ name, restartCount }) => restartCount > (counts.get(name) ?? restartCount))
        .map(one => ({ pod, text: exitText(one), isEviction: false }))
    })
    const lost = this.#lostPods(pods).flatMap(pod =>
      evicted(
        pod,
        evictions?.find(({ involvedObject }) => involvedObject?.uid === pod.metadata.uid),
      ),
    )
    return [...seen, ...lost]
  }

  /** A StatefulSet or DaemonSet deletes an evicted pod at once, and only an event then has the cause. */
  #lostPods(pods: readonly KubeObject[]): readonly KubeObject[] {
    const present = new Set(pods.map(({ metadata }) => metadata.uid))
    return [...this.#unjudged, ...(this.#pods?.values() ?? [])].filter(
      pod => isLive(pod) && !present.has(pod.metadata.uid),
    )
  }
}

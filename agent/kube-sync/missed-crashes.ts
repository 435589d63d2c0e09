// Finds the crashes that happened while kube-sync was down.

import type { KubeObject } from '../engines/kubernetes/objects.ts'
import { containersOf, evictionText, exitText } from './pod-failures.ts'
import type { KubeEvent } from './workload-watch.ts'

const MISSED_MAX = 100
/** A pass counts simultaneous restarts as one crash, and this is the time between two passes. */
const SIMULTANEOUS_MS = 3_000

/** Restarts by `UID/CONTAINER`, and evictions by `UID`. */
export type CrashCounts = Readonly<Record<string, number>>

/** What an earlier process had seen, and when the API server stored that. */
export interface Counted {
  readonly counts: CrashCounts
  readonly at: string
}

export function crashCountsOf(pods: readonly KubeObject[]): CrashCounts {
  const counts = pods.flatMap((pod): [string, number][] => [
    [String(pod.metadata.uid), Number(evictionText(pod, pod.status) !== undefined)],
    ...containersOf(pod).map((one): [string, number] => [
      `${pod.metadata.uid}/${one.name}`,
      one.restartCount,
    ]),
  ])
  return Object.fromEntries(counts.filter(([, count]) => count > 0))
}

/** Returns the later evictions of pods that a StatefulSet or DaemonSet has already deleted. */
export function lostEvictions(
  { kind, metadata }: KubeObject,
  pods: readonly KubeObject[],
  events: readonly KubeEvent[],
  { at }: Counted,
): readonly KubeObject[] {
  if (kind === 'Deployment') return []
  const isOwn = (name: string): boolean =>
    kind === 'StatefulSet'
      ? name.replace(/-\d+$/, '') === metadata.name
      : name.slice(0, -5) === `${metadata.name}-`.slice(0, 58)
  return events.flatMap(event => {
    const { name = '', uid = '' } = event.involvedObject ?? {}
    const isLost = isOwn(name) && !pods.some(pod => pod.metadata.uid === uid)
    const status = { reason: 'Evicted', message: event.message }
    return isLost && Object(event.metadata).creationTimestamp > at
      ? { apiVersion: 'v1', kind: 'Pod', metadata: { name, uid }, status }
      : []
  })
}

export function missedCrashes(pods: readonly KubeObject[], { counts }: Counted): readonly string[] {
  const crashes = new Map<unknown, string>()
  for (const pod of pods) {
    const { uid = '' } = pod.metadata
    const eviction = evictionText(pod, pod.status)
    if (eviction !== undefined && counts[uid] === undefined) crashes.set(uid, eviction)
    // The kubelet adds a restart to the containers of a pod that it evicts.
    for (const one of pod.status?.['phase'] === 'Failed' ? [] : containersOf(pod)) {
      const added = Math.min(one.restartCount - (counts[`${uid}/${one.name}`] ?? 0), MISSED_MAX)
      // Only the last exit has a time.
      const time = Math.floor(Date.parse(one.lastState?.terminated?.finishedAt ?? '') / SIMULTANEOUS_MS)
      for (let index = 0; index < added; index++) crashes.set(index === 0 ? time : -index, exitText(one))
    }
  }
  return [...crashes.values()].slice(0, MISSED_MAX)
}

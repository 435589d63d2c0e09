// A StatefulSet does not replace an unready pod, so neither a rollback nor a fix reaches that pod.

import type { KubeObject } from '../engines/kubernetes/objects.ts'
import { containersOf, isCrashLooping, isLive, isReady } from './pod-failures.ts'
import type { Sighting } from './workload-watch.ts'

/** Returns the one pod to delete now. Any other unready pod may be a database in recovery, and stays. */
export function stuckPodOf(
  { workload, pods, isCurrent }: Pick<Sighting, 'workload' | 'pods' | 'isCurrent'>,
  cannotRecover: (pod: KubeObject) => boolean,
): KubeObject | undefined {
  const { kind, metadata, spec = {}, status = {} } = workload
  const { type, rollingUpdate } = Object(spec['updateStrategy'])
  // Until the controller has seen the new template, it would recreate the pod with the old one.
  const isObserved = isCurrent(workload) && status['observedGeneration'] === metadata.generation
  if (kind !== 'StatefulSet' || type === 'OnDelete' || !isObserved) return undefined
  if (pods.some(pod => !isLive(pod) || (isCurrent(pod) && !isReady(pod)))) return undefined
  const indexOf = (pod: KubeObject): number =>
    Number(pod.metadata.name.slice(metadata.name.length + 1)) - (Object(spec['ordinals']).start ?? 0)
  // The controller starts pods from the lowest ordinal. A gap is a deleted pod whose replacement has not started.
  return pods
    .toSorted((a, b) => indexOf(a) - indexOf(b))
    .filter(
      (pod, index) => indexOf(pod) === index && index >= (rollingUpdate?.partition ?? 0) && !isReady(pod),
    )
    .find(pod => containersOf(pod).some(isCrashLooping) || cannotRecover(pod))
}

// Derives the canary pod from a Deployment.

import { digestOf } from '../../actors/domain/canonical/digest.ts'
import type { KubeObject } from '../engines/kubernetes/objects.ts'
import { withoutKeys } from '../run/entries-as-environment.ts'
import type { Binding, Copy } from './copies.ts'
import { START_MS } from './pod-failures.ts'
import { holderAt, outdatedIn, targetOf } from './references.ts'

/** Its value identifies the binding. */
export const CANARY_LABEL = 'konorkestra/canary'
/** The prefixes of two annotations of a pod template. Each ends with the ID of a binding. */
export const HELD = 'konorkestra/held-'
export const DIRECT = 'konorkestra/direct-'
/** A host name has 63 characters, and the suffix has 18. */
const PREFIX_LENGTH_MAX = 45

export function canaryLabelOf({ configMap }: Binding): string {
  return digestOf(configMap).slice(0, 10)
}

export function hasCanary({ canary, namespace }: Binding, { kind, metadata }: KubeObject): boolean {
  return kind === 'Deployment' && metadata.namespace === namespace && metadata.name === canary?.deployment
}

/** The chart removes the right to delete pods together with `canary`, even while such a pod exists. */
export function leftoverWarnings(binding: Binding, pods: readonly KubeObject[]): readonly string[] {
  if (binding.canary !== undefined) return []
  const label = canaryLabelOf(binding)
  return pods
    .filter(({ metadata }) => metadata.labels?.[CANARY_LABEL] === label && !metadata.deletionTimestamp)
    .map(
      ({ metadata }) =>
        `a canary pod is left over: run kubectl --namespace ${binding.namespace} delete pod ${metadata.name}`,
    )
}

export function templateOf({ spec }: KubeObject): KubeObject {
  return Object(spec?.['template'])
}

export function markersOf(workload: KubeObject): readonly string[] {
  return Object.keys(templateOf(workload).metadata?.annotations ?? {}).filter(
    key => key.startsWith(HELD) || key.startsWith(DIRECT),
  )
}

/** Returns why an extra pod could harm the application. */
export function whyNoExtraPod(deployment: KubeObject): string | undefined {
  const { type, rollingUpdate } = Object(deployment.spec?.['strategy'])
  const volumes: readonly object[] = Object(templateOf(deployment).spec).volumes ?? []
  if (type === 'Recreate') return 'has the strategy Recreate'
  if (Number.parseInt(rollingUpdate?.maxSurge, 10) === 0) return 'has maxSurge: 0'
  return volumes.some(one => 'persistentVolumeClaim' in one) ? 'has a volume claim' : undefined
}

/** The name follows from the content, so a restarted kube-sync finds its pod, and a deploy replaces it. */
export function canaryPodOf(
  deployment: KubeObject,
  { copies, targets }: { readonly copies: readonly Copy[]; readonly targets: readonly Copy[] },
  { label, revision, forMs }: { readonly label: string; readonly revision: number; readonly forMs: number },
): KubeObject {
  const updated = structuredClone(deployment)
  for (const { path, copy } of outdatedIn(deployment, copies))
    holderAt(updated, path)[path.slice(path.lastIndexOf('/') + 1)] = targetOf(deployment, copy, targets)
  const { metadata, spec } = templateOf(updated)
  const { name, uid } = deployment.metadata
  const hash = digestOf(JSON.stringify([label, revision, uid, metadata, spec])).slice(0, 10)
  // No ReplicaSet adopts a pod that has a controller.
  const owner = { apiVersion: 'apps/v1', kind: 'Deployment', name, uid, controller: true }
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: {
      name: `${name.slice(0, PREFIX_LENGTH_MAX).replace(/\.$/, '')}-canary-${hash}`,
      labels: { ...metadata.labels, [CANARY_LABEL]: label },
      // With a marker, admission would give the pod the committed copies.
      annotations: withoutKeys(metadata.annotations ?? {}, markersOf(deployment)),
      ownerReferences: [owner],
    },
    spec: { ...spec, activeDeadlineSeconds: Math.ceil((forMs + START_MS) / 1_000) },
  }
}

import type { KubeObject } from '../engines/kubernetes/objects.ts'
import { MANAGER } from './kube-api.ts'
import { NamespaceApi, type SyncPorts } from './namespace-api.ts'

/** The limit of Kubernetes for the note of an Event is 1,024. */
const MESSAGE_LENGTH_MAX = 1_000

/** The text of one Event. */
export interface Notice {
  readonly reason: string
  readonly message: string
  readonly isWarning?: boolean
}

/** Creates an Event on an original ConfigMap. Never throws, because a missing right for Events must repeat no write. */
export async function notify(
  { api, clock, print }: SyncPorts,
  { metadata }: Pick<KubeObject, 'metadata'>,
  { reason, message, isWarning = false }: Notice,
): Promise<void> {
  const { name, namespace = '', uid, resourceVersion } = metadata
  const time = new Date(clock.wallMs()).toISOString()
  print(`${namespace}/${name}: ${reason}: ${message}`)
  await api('POST', new NamespaceApi(namespace, api).path('Event'), {
    metadata: { generateName: `${name}-` },
    involvedObject: { apiVersion: 'v1', kind: 'ConfigMap', namespace, name, uid, resourceVersion },
    type: isWarning ? 'Warning' : 'Normal',
    reason,
    message: message.slice(0, MESSAGE_LENGTH_MAX).toWellFormed(),
    source: { component: MANAGER },
    firstTimestamp: time,
    lastTimestamp: time,
    count: 1,
  }).catch(({ message: why }: Error) => print(`cannot create an Event: ${why}`))
}

// Chooses the canary's Deployment for the bindings that name none.

import { isKonorError } from '../../actors/domain/errors/konor-error.ts'
import type { KubeObject } from '../engines/kubernetes/objects.ts'
import { hasCanary, templateOf } from './canary-template.ts'
import type { Binding, CanarySettings } from './copies.ts'
import type { KubeApi } from './kube-api.ts'
import { NamespaceApi, type SyncPorts } from './namespace-api.ts'
import { notify } from './original-events.ts'
import { uses } from './references.ts'

/** A single replica may be a program that must not run twice. */
const REPLICAS_MIN = 2

/** Keeps `canary` up to date in the bindings of one group. */
export class DefaultCanaries {
  /** The same bindings. Their `canary` follows the choice, so read it in each pass. */
  readonly bindings: readonly Binding[]
  readonly #chosen = new Map<Binding, CanarySettings | undefined>()
  readonly #api: KubeApi

  constructor(bindings: readonly Binding[], api: KubeApi) {
    const chosen = this.#chosen
    this.#api = api
    this.bindings = bindings.map(binding => {
      if (binding.defaultCanary === undefined) return binding
      const resolved: Binding = {
        ...binding,
        get canary() {
          return chosen.get(resolved)
        },
      }
      return resolved
    })
  }

  /**
   * Never throws. A binding keeps its canary while the API fails, which its own pass reports.
   * @param isInTrial A scale-down must not release a change that its canary has not passed.
   */
  async choose(isInTrial: boolean): Promise<void> {
    for (const binding of this.bindings) {
      const { defaultCanary, canary } = binding
      if (defaultCanary === undefined || (isInTrial && canary !== undefined)) continue
      const name = await this.#deploymentFor(binding).catch(() => canary?.deployment)
      if (name === canary?.deployment) continue
      this.#chosen.set(binding, name === undefined ? undefined : { ...defaultCanary, deployment: name })
    }
  }

  async #deploymentFor(binding: Binding): Promise<string | undefined> {
    const namespace = new NamespaceApi(binding.namespace, this.#api)
    const [only, ...others] = (await namespace.list(['Deployment'])).filter(
      one => !one.metadata.deletionTimestamp && uses(one, { kind: 'ConfigMap', original: binding.configMap }),
    )
    if (only === undefined || others.length > 0 || Number(only.spec?.['replicas']) < REPLICAS_MIN) return
    // One canary pod gets the values of all the group's bindings.
    if (this.bindings.some(other => other !== binding && hasCanary(other, only))) return
    const hasService = await namespace.list(['Service']).then(
      services => services.some(service => selects(service, only)),
      // A passing error must not skip the canary. A Role that cannot list Services was written for no canary.
      (thrown: unknown) => !isKonorError(thrown) || thrown.details?.['status'] !== 403,
    )
    return hasService ? only.metadata.name : undefined
  }
}

export function isUnschedulable({ status }: KubeObject): boolean {
  return status?.conditions?.some(one => one.type === 'PodScheduled' && one.status === 'False') === true
}

/** Creates an Event on the original, and returns its message. Never throws. */
export async function reportSkip(
  { namespace, configMap: name }: Binding,
  ports: SyncPorts,
  why: string,
): Promise<string> {
  const message = `the change continues without its canary: ${why}`
  const path = new NamespaceApi(namespace, ports.api).path('ConfigMap', name)
  const original = await ports.api('GET', path).catch(() => undefined)
  const notice = { reason: 'CanarySkipped', message, isWarning: true }
  await notify(ports, original ?? { metadata: { name, namespace } }, notice)
  return message
}

function selects(service: KubeObject, deployment: KubeObject): boolean {
  const selector = Object.entries(service.spec?.['selector'] ?? {})
  const { labels = {} } = templateOf(deployment).metadata
  return selector.length > 0 && selector.every(([key, value]) => labels[key] === value)
}

import { type Cluster, printed } from '../kubernetes/cluster.ts'
import type { KubeObject } from '../kubernetes/objects.ts'
import { notReadyReason } from '../kubernetes/readiness.ts'
import type { Application, Resource } from './application.ts'
import type { HealthBasis } from './work.ts'

/**
 * Returns the objects that exist and that the runner may read. kubectl prints those even if access to others is
 * denied.
 */
export async function readableOf(
  cluster: Cluster,
  objects: readonly KubeObject[],
): Promise<readonly KubeObject[]> {
  const refs = await cluster.served(objects)
  return refs.length === 0
    ? []
    : printed(await cluster.exec(['get', '--ignore-not-found', '--output=json'], refs))
}

/**
 * Adds details that Argo CD does not record in the Application. Since 3.0, it stores per-object health elsewhere, so
 * this reads the objects from the cluster. The details explain Argo CD's verdict and never override it.
 */
export async function withHealthDetails(
  cluster: Cluster,
  application: Application,
  basis: HealthBasis | undefined,
): Promise<Application> {
  const { status = {} } = application
  const health = status.health?.status ?? 'Healthy'
  if (basis === undefined || health === 'Healthy') return application
  if (health === 'Suspended' && basis.hasSuspended) return { ...application, isSuspendedAsOrdered: true }
  if (status.resources?.some(one => one.health !== undefined) === true) return application
  const unhealthy = (await readableOf(cluster, basis.objects)).flatMap((object): Resource[] => {
    const message = problemOf(object)
    return message === undefined ? [] : [{ kind: object.kind, name: object.metadata.name, message }]
  })
  return { ...application, unhealthy }
}

export function isSuspended({ spec }: KubeObject): boolean {
  return spec?.['suspend'] === true || spec?.['paused'] === true
}

function problemOf(object: KubeObject): string | undefined {
  const { kind, spec, status } = object
  if (kind === 'CronJob') return undefined
  if (isSuspended(object)) return 'it is suspended'
  const phase = status?.['phase']
  if (typeof phase === 'string' && /^(Pending|Failed|Lost|Degraded|Paused)$/.test(phase))
    return `it is ${phase}`
  const needsAddress = kind === 'Ingress' || (kind === 'Service' && spec?.['type'] === 'LoadBalancer')
  if (needsAddress && Object(status?.['loadBalancer']).ingress === undefined) return 'it has no address yet'
  const types = Array.isArray(status?.conditions) ? status.conditions.map(({ type }) => type) : []
  return notReadyReason(object, types.includes('Ready') ? ['Ready'] : [])?.why
}

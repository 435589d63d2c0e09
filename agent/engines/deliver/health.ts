import type { Cluster } from '../kubernetes/cluster.ts'
import type { KubeObject } from '../kubernetes/objects.ts'
import { notReadyReason } from '../kubernetes/readiness.ts'
import { type Application, isSameResource, type Resource } from './application.ts'
import { readPermitted } from './preflight.ts'
import type { HealthBasis } from './saved-delivery.ts'

const WITHOUT_HEALTH = new Set(['Secret', 'ConfigMap', 'ServiceAccount', 'Role', 'RoleBinding', 'Namespace'])

/**
 * Adds details that Argo CD does not record in the Application. Since 3.0, it stores per-object health elsewhere, so
 * this reads the objects from the cluster.
 */
export async function withHealthDetails(
  cluster: Cluster,
  found: Application,
  basis: HealthBasis | undefined,
): Promise<Application> {
  if (basis === undefined) return found
  const application = { ...found, expiredJobs: await expiredJobsOf(cluster, found, basis) }
  const { status = {} } = application
  const health = status.health?.status ?? 'Healthy'
  if (health === 'Healthy') return application
  if (health === 'Suspended' && basis.hasSuspended) return { ...application, isSuspendedAsOrdered: true }
  if (status.resources?.some(one => one.health !== undefined) === true) return application
  const read = await readPermitted(cluster, basis.objects)
  const unhealthy = read.found.flatMap((object): Resource[] => {
    const message = problemOf(object)
    return message === undefined ? [] : [{ kind: object.kind, name: object.metadata.name, message }]
  })
  const unread = basis.objects.length === 0 ? (status.resources ?? []) : read.denied
  const withHealth = unread.filter(({ kind }) => !WITHOUT_HEALTH.has(kind ?? ''))
  const unreadJobs = unread.some(({ kind }) => kind === 'Job') ? application.expiredJobs.length : 0
  return { ...application, unhealthy, hasUnknownHealth: withHealth.length > unreadJobs }
}

/** Most of a Job is immutable, so one that differs counts as expired unless the runner finds it. */
async function expiredJobsOf(
  cluster: Cluster,
  { status }: Application,
  { objects, expiringJobs = [] }: HealthBasis,
): Promise<readonly Resource[]> {
  const names = (one: Resource, { kind, metadata }: KubeObject): boolean =>
    isSameResource(one, { kind, ...metadata })
  const differing = (status?.resources ?? []).filter(
    one => one.status === 'OutOfSync' && expiringJobs.some(job => names(one, job)),
  )
  const { found } = await readPermitted(
    cluster,
    objects.filter(job => differing.some(one => names(one, job))),
  )
  return differing.filter(one => !found.some(job => names(one, job) && !job.metadata.deletionTimestamp))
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

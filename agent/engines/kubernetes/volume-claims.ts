import { type Cluster, parseObjects, commandFailure } from './cluster.ts'
import { addressOf, failure, groupOf, type KubeObject, refOf } from './objects.ts'

/** Kubernetes cannot change these fields of an existing claim. */
const FIXED_FIELDS = ['storageClassName', 'accessModes', 'volumeMode']
const UNIT_PREFIXES = 'KMGTPE'

/** A volume claim of a StatefulSet that the apply expands. */
export interface Expansion {
  readonly claim: KubeObject
  readonly storage: string
}

/** An existing claim, with the entry of `volumeClaimTemplates` that it belongs to. */
export interface Claim {
  readonly claim: KubeObject
  readonly template: KubeObject
}

function isStatefulSet(object: KubeObject): boolean {
  return object.kind === 'StatefulSet' && groupOf(object) === 'apps'
}

export function templatesOf(object: KubeObject): readonly KubeObject[] {
  const templates = isStatefulSet(object) ? object.spec?.['volumeClaimTemplates'] : undefined
  return Array.isArray(templates) ? templates : []
}

/** Whether Kubernetes deletes the claims of this StatefulSet together with it. */
export function deletesClaims(live: KubeObject): boolean {
  const policy = Object(live.spec?.['persistentVolumeClaimRetentionPolicy'])
  return templatesOf(live).length > 0 && policy.whenDeleted === 'Delete'
}

/** The existing claims of a StatefulSet. Undefined if the runner is not allowed to list claims. */
export async function claimsOf(cluster: Cluster, set: KubeObject): Promise<readonly Claim[] | undefined> {
  const templates = templatesOf(set)
  if (templates.length === 0) return []
  const { name, namespace } = set.metadata
  const ran = await cluster.exec([
    'get',
    'persistentvolumeclaims',
    `--namespace=${namespace}`,
    '--output=json',
  ])
  if (ran.stderr.includes('(Forbidden)')) return undefined
  if (ran.code !== 0) throw commandFailure('kubectl get', ran)
  return parseObjects(ran).flatMap(claim => {
    const prefix = /^(.*)-\d+$/.exec(claim.metadata.name)?.[1]
    const template = templates.find(one => `${one.metadata?.name}-${name}` === prefix)
    return template === undefined ? [] : [{ claim, template }]
  })
}

/**
 * Returns the expansion that an existing claim needs to match its template, because a new StatefulSet reuses claims
 * unchanged. Throws if the claim cannot match. `before` is the StatefulSet that is replaced.
 */
export async function expansionOf(
  cluster: Cluster,
  home: string,
  { claim, template }: Claim,
  before: KubeObject | undefined,
): Promise<Expansion | undefined> {
  const refuse = (summary: string): never => {
    const detail =
      "Deploy with the claim's current value. To start with an empty volume instead, delete the StatefulSet and " +
      'the claim with kubectl, then retry'
    throw failure({ address: addressOf(claim, home), summary, detail })
  }
  const old = before && templatesOf(before).find(one => one.metadata.name === template.metadata.name)
  for (const field of FIXED_FIELDS) {
    const [wanted, actual, earlier] = [template, claim, old].map(one =>
      JSON.stringify(one?.spec?.[field] ?? null),
    )
    if (wanted !== 'null' && wanted !== actual && wanted !== earlier)
      refuse(`the ${field} of this volume claim is ${actual} and cannot change to ${wanted}`)
  }
  const storage = requestOf(template)
  if (!(bytesOf(storage) > bytesOf(requestOf(claim)))) return undefined
  const expansion = { claim: refOf(claim), storage }
  const ran = await cluster.patch(claim, expansionPatch(expansion), ['--dry-run=server'])
  const [reason] = ran.stderr.trim().split('\n')
  if (ran.code !== 0)
    refuse(`this volume claim cannot grow from ${requestOf(claim)} to ${storage}: ${reason}`)
  return expansion
}

export function expansionPatch({ storage }: Expansion): readonly object[] {
  return [{ op: 'replace', path: '/spec/resources/requests/storage', value: storage }]
}

/** Why a bound claim is smaller than it requests. A pending file system resize is left to the node that mounts it. */
export function pendingExpansion(claim: KubeObject): string | undefined {
  const capacity = String(Object(claim.status?.['capacity']).storage)
  const isVolumeExpanded = claim.status?.conditions?.some(({ type }) => type === 'FileSystemResizePending')
  if (isVolumeExpanded === true || !(bytesOf(capacity) < bytesOf(requestOf(claim)))) return undefined
  return `its volume has ${capacity} of the requested ${requestOf(claim)}`
}

export function requestOf({ spec }: KubeObject): string {
  return String(Object(spec?.['resources']).requests?.storage)
}

/** The value of a Kubernetes quantity such as `8Gi`, `500M` or `1e9`. NaN for other text. */
export function bytesOf(quantity: string): number {
  const [, digits, prefix, binary] = /^(.+?)(?:([mkKMGTPE])(i)?)?$/.exec(quantity) ?? []
  if (prefix === 'm') return Number(digits) / 1_000
  const power = prefix === undefined ? 0 : UNIT_PREFIXES.indexOf(prefix.toUpperCase()) + 1
  return Number(digits) * (binary === undefined ? 1_000 : 1_024) ** power
}

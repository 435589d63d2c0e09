import { gunzipSync, gzipSync } from 'node:zlib'
import { type Cluster, type RunCommand, commandFailure } from './cluster.ts'
import { type Owner, withNamespaceAndOwner } from './compare.ts'
import { parseDocuments, idOf, type KubeObject, objectsIn } from './objects.ts'

/** Identifies the deployment that owns a release. */
export const DEPLOYMENT_LABEL = 'konor-deployment'
/**
 * The value is `REVISION.INPUTS`. Helm copies labels to later revisions, so the value names the revision that it was
 * set on.
 */
export const STEP_LABEL = 'konor-step'
export const HOOK_ANNOTATION = 'helm.sh/hook'
const POLICY_ANNOTATION = 'helm.sh/resource-policy'

/** A release as Helm 3 and 4 store it and print it with `--output=json`. */
export interface Release {
  readonly manifest?: string
  readonly hooks?: readonly { readonly manifest?: string }[] | null
  readonly info?: object
  readonly chart?: Chart
  /** The values that override the chart's defaults. */
  readonly config?: object | null
  /** `ssa` if Helm 4 uses server-side apply for this release. */
  readonly apply_method?: string
}

interface Chart {
  readonly metadata?: { readonly name?: string }
  readonly lock?: { readonly digest?: string } | null
  readonly templates?: readonly ChartFile[] | null
  readonly files?: readonly ChartFile[] | null
  readonly values?: object | null
}

interface ChartFile {
  readonly name: string
  readonly data: string
}

/** One revision of a release. It is read from its Secret because `helm status` does not show labels. */
export interface Revision {
  readonly number: number
  readonly status: string
  /** The digest of the chart and values, if a runner created this revision. */
  readonly inputs: string | undefined
  readonly record: KubeObject
}

/** Returns the revisions of a release, newest first. */
export async function revisionsOf(cluster: Cluster, name: string, namespace: string): Promise<Revision[]> {
  const selector = `--selector=owner=helm,name=${name}`
  const records = await cluster.execOrThrow([
    'get',
    'secrets',
    `--namespace=${namespace}`,
    selector,
    '--output=json',
  ])
  const revisions = records.map(record => {
    const { version, status = 'unknown', [STEP_LABEL]: step = '' } = record.metadata.labels ?? {}
    const [number, inputs] = step.split('.')
    return { number: Number(version), status, inputs: number === version ? inputs : undefined, record }
  })
  return revisions.sort((one, other) => other.number - one.number)
}

export function revisionText(revision: Revision | undefined): string {
  return revision === undefined ? 'none' : `${revision.number} ${revision.status}`
}

export function releaseIn({ record }: Revision): Release {
  const packed = Buffer.from(Buffer.from(record.data?.['release'] ?? '', 'base64').toString(), 'base64')
  return JSON.parse(gunzipSync(packed).toString()) as Release
}

export function objectsOf({ manifest = '' }: Release): readonly KubeObject[] {
  return parseDocuments(manifest, 'the rendered chart').flatMap(one => objectsIn(one, 'the rendered chart'))
}

/** Returns the objects of a revision as Helm sends them, except for kinds that the cluster no longer serves. */
export async function storedObjects(
  cluster: Cluster,
  owner: Owner,
  revision: Revision | undefined,
): Promise<readonly KubeObject[]> {
  const stored = revision === undefined ? [] : objectsOf(releaseIn(revision))
  const served = new Set((await cluster.served(stored)).map(idOf))
  return withNamespaceAndOwner(
    cluster,
    owner,
    stored.filter(one => served.has(idOf(one))),
  )
}

/** Whether a live object's resource policy protects it. Helm ignores case and whitespace only in an uninstall. */
export function isKept({ metadata }: KubeObject, isUninstall: boolean): boolean {
  const policy = metadata.annotations?.[POLICY_ANNOTATION] ?? ''
  return (isUninstall ? policy.trim().toLowerCase() : policy) === 'keep'
}

/** The flags in which Helm 3 and Helm 4 differ. */
export async function flagsOf(
  run: RunCommand,
  helm: string,
): Promise<Record<'wait' | 'template', readonly string[]>> {
  const ran = await run(helm, ['version', '--template={{.Version}}'])
  if (ran.code !== 0) throw commandFailure('helm version', ran)
  // Without `--validate`, Helm 3 renders against a fake cluster. Helm 4's new wait races with the first status of a
  // custom resource. The offer's `ready` option waits for those instead.
  return ran.stdout.startsWith('v3.')
    ? { wait: ['--wait'], template: ['--validate'] }
    : { wait: ['--wait=legacy'], template: [] }
}

/** Returns the release that this upgrade would create, using a server-side dry run. */
export async function renderUpgrade(
  run: RunCommand,
  helm: string,
  upgrade: readonly string[],
): Promise<Release> {
  const ran = await run(helm, [...upgrade, '--dry-run=server', '--output=json'])
  if (ran.code !== 0) throw commandFailure('helm', ran)
  return JSON.parse(ran.stdout.slice(ran.stdout.indexOf('{"'))) as Release
}

/** Renders with `helm template`. Helm rejects even a dry-run upgrade while a revision is pending. */
export async function renderTemplate(
  run: RunCommand,
  helm: string,
  chart: readonly string[],
  isUpgrade: boolean,
): Promise<Release> {
  const flags = [...(await flagsOf(run, helm)).template, `--is-upgrade=${isUpgrade}`]
  const ran = await run(helm, ['template', ...chart, '--dry-run=server', ...flags])
  if (ran.code !== 0) throw commandFailure('helm', ran)
  const documents = parseDocuments(ran.stdout, 'the rendered chart')
  const hooks = documents.filter(one => Object(one).metadata?.annotations?.[HOOK_ANNOTATION] !== undefined)
  return {
    manifest: manifestOf(documents.filter(one => !hooks.includes(one))),
    hooks: hooks.map(one => ({ manifest: manifestOf([one]) })),
  }
}

function manifestOf(documents: readonly unknown[]): string {
  return documents.map(one => `---\n# Rendered by Helm\n${JSON.stringify(one)}\n`).join('')
}

/**
 * Makes `helm uninstall` keep every existing object of the revision whose `idOf` is not in `doomed`. An uninstall
 * ignores the resource policy of live objects, so this writes the policy into the stored manifest.
 */
export async function keepOtherObjects(
  cluster: Cluster,
  owner: Owner,
  revision: Revision,
  idsToDelete: ReadonlySet<string>,
): Promise<void> {
  const stored = await storedObjects(cluster, owner, revision)
  const objectsToKeep = await cluster.get(stored.filter(one => !idsToDelete.has(idOf(one))))
  if (objectsToKeep.size === 0) return
  const objects = stored.map(one => {
    const annotations = {
      ...one.metadata.annotations,
      ...(objectsToKeep.has(idOf(one)) && { [POLICY_ANNOTATION]: 'keep' }),
    }
    return { ...one, metadata: { ...one.metadata, annotations } }
  })
  await rewrite(cluster, revision, {}, { ...releaseIn(revision), manifest: manifestOf(objects) })
}

/**
 * Marks a pending revision as failed, as Helm does on SIGTERM, so that Helm accepts upgrades again. A rollback would
 * also work, but it restarts the old pods and deletes what the killed upgrade created.
 */
export async function unlock(cluster: Cluster, revision: Revision): Promise<void> {
  const release = releaseIn(revision)
  const info = { ...release.info, status: 'failed', description: 'Killed before it finished' }
  await rewrite(cluster, revision, { status: 'failed' }, { ...release, info })
}

/** Adds labels to the record of a revision, and replaces its content if `release` is set. */
export async function rewrite(
  cluster: Cluster,
  { record }: Revision,
  labels: Readonly<Record<string, string>>,
  release?: Release,
): Promise<void> {
  const packed = release && gzipSync(JSON.stringify(release)).toString('base64')
  const data = packed === undefined ? {} : { data: { release: Buffer.from(packed).toString('base64') } }
  const metadata = { ...record.metadata, labels: { ...record.metadata.labels, ...labels } }
  // The record has its resourceVersion, so this fails if Helm has written it meanwhile.
  await cluster.execOrThrow(['replace'], [{ ...record, metadata, ...data }])
}

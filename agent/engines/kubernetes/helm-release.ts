import { gunzipSync, gzipSync } from 'node:zlib'
import { type Cluster, type Run, refusalOf } from './cluster.ts'
import { documentsIn, type KubeObject, objectsIn } from './objects.ts'

/** The label that says which deployment a release belongs to. */
export const DEPLOYMENT_LABEL = 'konor-deployment'
/** `REVISION.INPUTS`. Helm hands labels on to later revisions, so the label names the one that it was given to. */
export const STEP_LABEL = 'konor-step'

/** A release as Helm 3 and 4 store it, and print it with `--output=json`. */
export interface Release {
  readonly manifest?: string
  readonly hooks?: readonly { readonly kind: string; readonly name: string; readonly events?: string[] }[]
  readonly info?: object
}

/** One revision of a release. `helm status` does not show labels, so it is read from its Secret. */
export interface Revision {
  readonly number: number
  readonly status: string
  /** The digest of chart and values, where a runner has made this revision. */
  readonly inputs: string | undefined
  readonly record: KubeObject
}

/** The newest first. */
export async function revisionsOf(cluster: Cluster, name: string, namespace: string): Promise<Revision[]> {
  const selector = `--selector=owner=helm,name=${name}`
  const records = await cluster.must([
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
  return documentsIn(manifest, 'the rendered chart').flatMap(one => objectsIn(one, 'the rendered chart'))
}

/** The flags in which Helm 3 and Helm 4 differ. */
export async function flagsOf(
  run: Run,
  helm: string,
): Promise<Record<'wait' | 'template', readonly string[]>> {
  const ran = await run(helm, ['version', '--template={{.Version}}'])
  if (ran.code !== 0) throw refusalOf('helm version', ran)
  // Without `--validate` Helm 3 renders for a cluster that it makes up. The new wait of Helm 4 races with the first
  // status of a custom resource; `ready` waits for those.
  return ran.stdout.startsWith('v3.')
    ? { wait: ['--wait', '--wait-for-jobs'], template: ['--validate'] }
    : { wait: ['--wait=legacy', '--wait-for-jobs'], template: [] }
}

/** What the upgrade with these arguments would make. */
export async function rendered(run: Run, helm: string, upgrade: readonly string[]): Promise<Release> {
  const ran = await run(helm, [...upgrade, '--dry-run=server', '--output=json'])
  if (ran.code !== 0) throw refusalOf('helm', ran)
  return JSON.parse(ran.stdout.slice(ran.stdout.indexOf('{"'))) as Release
}

/**
 * Notes a pending revision as failed, as Helm does itself on SIGTERM; it takes upgrades again then. A rollback would do
 * too, but it starts the old pods once more and deletes what the killed upgrade has made.
 */
export async function unlock(cluster: Cluster, revision: Revision): Promise<void> {
  const { record } = revision
  const release = releaseIn(revision)
  const info = { ...release.info, status: 'failed', description: 'Killed before it was through' }
  const packed = gzipSync(JSON.stringify({ ...release, info })).toString('base64')
  const metadata = { ...record.metadata, labels: { ...record.metadata.labels, status: 'failed' } }
  // The record has its resourceVersion, so this fails if Helm has written it meanwhile.
  await cluster.must(
    ['replace'],
    [{ ...record, metadata, data: { release: Buffer.from(packed).toString('base64') } }],
  )
}

import { parseAllDocuments } from 'yaml'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { messageHeaders, SETUP_MESSAGE } from '../../core/contract/change-message.ts'
import type { RequestView } from '../../core/contract/request-views.ts'
import { SOURCES_MEDIA_TYPE } from '../../core/contract/rest-terms.ts'
import type { JobView } from '../../core/contract/views.ts'
import type { ManifestSource } from '../../core/manifest/manifest-document.ts'
import { printWarnings } from '../cli-io.ts'
import { mergeQuery } from '../manifest-options.ts'
import { unlessRefused } from './refusals.ts'
import type { SetupPorts } from './keep-secret.ts'
import { invalidSetup, type PlannedBinding } from './setup-plan.ts'

/**
 * Applies as a pipeline does. It waits for no rollout and no review, because either can outlast Helm's timeout.
 * Resolves with `pending` if central has not declared the resources yet.
 */
export async function applyManifests(
  { client, print }: SetupPorts,
  sources: readonly ManifestSource[],
): Promise<'declared' | 'pending'> {
  if (sources.length === 0) return 'declared'
  const body = { type: SOURCES_MEDIA_TYPE, text: JSON.stringify({ sources }) }
  const query = { request: true, ...mergeQuery({}) }
  const headers = messageHeaders(SETUP_MESSAGE)
  const result = await client.write<JobView | RequestView>('POST', '/api/v1/apply', { body, query, headers })
  printWarnings({ note: print }, result)
  if ('approvals' in result) {
    const { id, state } = result
    const status = `the manifests need approval, and request/${id} is ${state}`
    if (state === 'rejected') throw invalidSetup(status, `Read the reason with: konor request show ${id}`)
    print(`not applied yet: ${status}. Review it with: konor request show ${id}`)
    return 'pending'
  }
  const { id, state, reason } = result
  if (state === 'failed') throw new KonorError('KONOR_API_JOB_FAILED', `job ${id} failed: ${reason}`)
  print(`submitted the manifests. Wait for their rollout with: konor wait job/${id} --for=committed`)
  return state === 'queued' ? 'pending' : 'declared'
}

/**
 * Returns a manifest for each followed ConfigSet that does not exist yet, so that a Group can name it. It has the
 * data of the ConfigMap, because an empty first revision would start the pods without values.
 */
export async function missingFollowedSets(
  { client, api }: SetupPorts,
  bindings: readonly PlannedBinding[],
  sources: readonly ManifestSource[],
): Promise<readonly ManifestSource[]> {
  const declared = declaredIn(sources, 'ConfigSet', 'path')
  const missing: ManifestSource[] = []
  for (const { follow: path, namespace, configMap } of bindings) {
    if (path === undefined) continue
    const file = `the ConfigMap ${namespace}/${configMap}`
    if (declared.includes(path))
      throw invalidSetup(
        `setup.manifests declares the ConfigSet ${path}, which follows ${file}: remove that manifest`,
      )
    if (await unlessRefused('KONOR_ENGINE_NOT_FOUND', client.get(`/api/v1/config${path}/`, { limit: 1 })))
      continue
    const original = await api('GET', `/api/v1/namespaces/${namespace}/configmaps/${configMap}`)
    const { data: entries = {} } = (original ?? {}) as { readonly data?: object }
    missing.push(manifestOf(file, 'ConfigSet', { path }, { entries }))
  }
  return missing
}

/** Returns the names or the paths of the resources of one kind. */
export function declaredIn(
  sources: readonly ManifestSource[],
  kind: string,
  field: 'name' | 'path',
): readonly unknown[] {
  return sources
    .flatMap(({ text }) => [...parseAllDocuments(text, { logLevel: 'silent' })])
    .filter(document => document.get('kind') === kind)
    .map(document => document.getIn(['metadata', field]))
}

export function manifestOf(file: string, kind: string, metadata: object, spec: object): ManifestSource {
  return { file, text: JSON.stringify({ apiVersion: 'konorkestra/v1', kind, metadata, spec }) }
}

import type { CborValue } from '../../../actors/domain/canonical/cbor-value.ts'
import { DOCUMENTS_MAX } from '../manifest/manifest-bounds.ts'
import type { ApplyOptions } from '../contract/writes.ts'
import { TestCore } from './core.test.kit.ts'
import { prepareEntriesSliced } from './prepare/prepare-apply.ts'

export const SHARED = '/shared'

export function setText(path: string, entries: object = { level: 'first' }): string {
  return documentText('ConfigSet', { path }, { entries })
}

export function groupText(name: string, sets: readonly string[] = [SHARED], policy = 'eventual'): string {
  return documentText('Group', { name }, { sets, policy })
}

export function documentText(kind: string, metadata: object, spec: object): string {
  return `---\n${JSON.stringify({ apiVersion: 'konorkestra/v1', kind, metadata, spec })}\n`
}

/** Returns the names g0, g1 and so on. */
export function groupNames(count: number): string[] {
  return Array.from({ length: count }, (_, at) => `g${at}`)
}

/** Starts a leader with this many groups that layer the shared ConfigSet. */
export async function startFleet(groups: number): Promise<TestCore> {
  const core = await TestCore.start()
  await core.apply(setText(SHARED))
  const texts = groupNames(groups).map(name => groupText(name))
  for (let from = 0; from < groups; from += DOCUMENTS_MAX)
    await core.apply(texts.slice(from, from + DOCUMENTS_MAX).join(''))
  return core
}

/** Sets one key, as `konor config set` does, and returns the job ID. */
export async function setLevel(
  core: TestCore,
  path: string,
  level: CborValue,
  options: ApplyOptions = {},
): Promise<string> {
  const request = core.request('config.set', options)
  const change = { path, set: { level }, remove: [] }
  await core.leader.submit(preparation => prepareEntriesSliced(preparation, request, change))
  return request.id
}

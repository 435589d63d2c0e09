import type { ExecutionContext } from 'ava'
import { manifests } from '../../../../simulations/kit/central.test.kit.ts'
import type { Caller } from '../../../core/contract/caller.ts'
import type { MergeOptions, RequestContent } from '../../../core/contract/writes.ts'
import { ROOT } from '../../../core/leader/core.test.kit.ts'
import { Pipeline } from '../../../core/leader/pipeline.test.kit.ts'
import type { Entries } from '../../../core/manifest/manifest-document.ts'
import { createReads } from '../reads/create-reads.ts'
import { readsOf } from './writes.test.kit.ts'

export const REVIEWER: Caller = { principal: 'key/reviewer', scopes: ['admin'], message: 'why' }

export function edit(set: Entries, seal: readonly string[] = []): RequestContent {
  return { changes: [{ path: '/base', set, remove: [], seal }], sources: [] }
}

export function files(entries: object, options: MergeOptions = {}, ...more: string[]): RequestContent {
  const text = manifests(`ConfigSet /base ${JSON.stringify({ entries })}`, ...more)
  return { changes: [], sources: [{ file: 'git.yaml', text }], ...options }
}

/** Starts a pipeline in which a request for `/base` needs one approval. The root key can still write there directly. */
export async function startReviews(t: ExecutionContext) {
  const pipeline = await Pipeline.start(t)
  const { core, writes } = pipeline
  const reads = createReads(readsOf(core))
  await writes.createApiKey({ name: 'reviewer', teams: [] }, ROOT)
  await core.apply(manifests('Namespace /prod { approvals: 1, roles: { publisher: [everyone] } }'), {}, ROOT)
  const approved = async (content: RequestContent): Promise<string> => {
    const { id } = await writes.createRequest(content, ROOT)
    await writes.stepRequest(id, 'submit', {}, ROOT)
    await writes.stepRequest(id, 'approve', {}, REVIEWER)
    return id
  }
  const publish = async (id: string, urgent = false): Promise<string> => {
    const { job = '' } = await writes.publishRequest(id, { urgent }, REVIEWER)
    await core.quiet()
    return job
  }
  const write = async ({ changes: [change], sources, ...options }: RequestContent): Promise<string> => {
    const { id } = await (change ? writes.changeEntries(change, ROOT) : writes.apply(sources, options, ROOT))
    await core.quiet()
    return id
  }
  return { pipeline, core, writes, reads, approved, publish, write }
}

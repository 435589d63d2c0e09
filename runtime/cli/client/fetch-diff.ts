import { RemoteError } from '../../client/remote-error.ts'
import type { DiffView } from '../../core/contract/views.ts'
import type { Query } from '../../client/requester.ts'
import type { Body, Client } from './client.ts'

/** An obstacle is the reason why no change request can hold the files. An older central sends it without the diff. */
export type FetchedDiff =
  | { readonly diff: DiffView; readonly obstacle?: RemoteError }
  | { readonly diff?: undefined; readonly obstacle: RemoteError }

/** Asks central what the manifests would change. Throws every error that is no obstacle. */
export async function fetchDiff(client: Client, body: Body, query: Query): Promise<FetchedDiff> {
  try {
    return { diff: await client.write<DiffView>('POST', '/api/v1/diff', { body, query }) }
  } catch (thrown) {
    if (!(thrown instanceof RemoteError)) throw thrown
    const { code, diff } = thrown.problem
    if (diff !== undefined) return { diff, obstacle: thrown }
    if (code === 'KONOR_ENGINE_NOT_POSSIBLE') return { obstacle: thrown }
    throw thrown
  }
}

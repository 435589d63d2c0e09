import { RemoteError } from '../../client/remote-error.ts'
import type { DiffView } from '../../core/contract/views.ts'
import type { Query } from '../../client/requester.ts'
import type { Body, Client } from './client.ts'

export interface FetchedDiff {
  readonly diff: DiffView
  /** Why no change request can hold the files. */
  readonly obstacle?: RemoteError
}

/** Asks central what the manifests would change. Throws every error that is no obstacle. */
export async function fetchDiff(client: Client, body: Body, query: Query): Promise<FetchedDiff> {
  try {
    return { diff: await client.write<DiffView>('POST', '/api/v1/diff', { body, query }) }
  } catch (thrown) {
    if (!(thrown instanceof RemoteError) || thrown.problem.diff === undefined) throw thrown
    return { diff: thrown.problem.diff, obstacle: thrown }
  }
}

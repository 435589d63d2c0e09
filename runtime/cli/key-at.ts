import { isPath } from '../../actors/vocabulary/names.ts'
import type { KeyView } from '../control/views.ts'
import type { Client } from './client/client.ts'
import { RemoteError } from './client/remote-error.ts'
import type { Query } from './client/requester.ts'
import { configRoute } from './things/config-sets.ts'

/** The address of one key, whatever is in its name. */
export function keyRoute(path: string, key: string): string {
  return `${configRoute(path)}${encodeURIComponent(key)}`
}

/**
 * The key that `PATH/KEY` names. Keys of existing files have slashes, too: then it is the one of the longest path that
 * has it. When there is none, it throws what central says of the longest path, or `noPath` where no part is a path.
 */
export async function keyAt(
  client: Client,
  named: string,
  query: Query,
  noPath: RemoteError,
): Promise<KeyView> {
  let absent: RemoteError | undefined
  for (let at = named.lastIndexOf('/', named.length - 2); at > 0; at = named.lastIndexOf('/', at - 1)) {
    const path = named.slice(0, at)
    if (!isPath(`/${path.replace(/^\//, '')}`)) continue
    try {
      return await client.get<KeyView>(keyRoute(path, named.slice(at + 1)), query)
    } catch (error) {
      if (!(error instanceof RemoteError && error.problem.status === 404)) throw error
      absent ??= error
    }
  }
  throw absent ?? noPath
}

import { nodeClock } from '../lib/ports/node/node-clock.ts'
import { nodeRandom } from '../lib/ports/node/node-random.ts'
import type { Client, ClientOptions } from './client.ts'
import { createClientOn } from './create-client.ts'

export type * from './api.generated.ts'
export { ClientError, isClientError } from './client-error.ts'
export type * from './client.ts'
export type { CallOptions, VersionedWriteOptions, WriteOptions } from './route.ts'
export type { WaitOptions } from './wait-for-job.ts'

/** Creates a client for a cluster. It connects on its first call and does not need to be closed. */
export function createClient(options: ClientOptions): Client {
  return createClientOn(nodeClock, nodeRandom, options)
}

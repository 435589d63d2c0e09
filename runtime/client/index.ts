import { nodeClock } from '../lib/ports/node/node-clock.ts'
import { nodeRandom } from '../lib/ports/node/node-random.ts'
import type { Client, ClientOptions } from './client.ts'
import { createClientOn } from './create-client.ts'

export type * from './api.generated.ts'
export { ClientError, isClientError } from './client-error.ts'
export type * from './client.ts'
export type { CallOptions, VersionedWriteOptions, WriteOptions } from './route.ts'
export type { WaitOptions } from './wait-for-job.ts'

/** A client of a cluster. It connects with its first call, and there is nothing to close. */
export function createClient(options: ClientOptions): Client {
  return createClientOn(nodeClock, nodeRandom, options)
}

import type { PublicKey } from '../../network/links/link.ts'
import type { DhtOptions } from '../../network/links/swarm/load-hyperswarm.ts'
import { openSwarmListener, topicOfCluster } from '../../network/links/swarm/swarm-listener.ts'
import type { Logger } from '../../lib/ports/logger.ts'

/** With `--swarm`, lets agents discover this central's links by the cluster key. Returns a function that stops this. */
export async function openSwarm(
  { swarm, logger }: { readonly swarm?: DhtOptions; readonly logger: Logger },
  key: PublicKey,
  link: string,
): Promise<() => Promise<void>> {
  if (swarm === undefined) return async () => {}
  const listener = openSwarmListener({ ...swarm, topic: topicOfCluster(key), link, logger })
  return () => listener.close()
}

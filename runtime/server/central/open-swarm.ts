import type { PublicKey } from '../../network/links/link.ts'
import type { DhtOptions } from '../../network/links/swarm/load-hyperswarm.ts'
import { openSwarmDoor, topicOfCluster } from '../../network/links/swarm/swarm-door.ts'
import type { Logger } from '../../lib/ports/logger.ts'

/** With `--swarm`, lets agents find this central's links by the key of its cluster. Answers how to stop that. */
export async function openSwarm(
  { swarm, logger }: { readonly swarm?: DhtOptions; readonly logger: Logger },
  key: PublicKey,
  link: string,
): Promise<() => Promise<void>> {
  if (swarm === undefined) return async () => {}
  const door = openSwarmDoor({ ...swarm, topic: topicOfCluster(key), link, logger })
  return () => door.close()
}

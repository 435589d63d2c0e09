import { pollUntil } from '../kit/poll-until.test.kit.ts'
import type { QueryResponse, OurCluster } from './our-cluster.ts'
import { INITIAL_KEY } from './member-protocol.ts'

/** Long enough for every member to receive a packet from every other: one probe each, plus some slack. */
const STEP_TIMEOUT_MS = 300_000
const LOAD_EVERY_MS = 200

export interface RotationOutcome {
  /** Packets rejected for an unknown key after all members started to use the new key. */
  readonly refusedAfterUse: number
  /** Packets that failed verification during the whole rotation. */
  readonly unsealed: number
}

/**
 * Runs the install, use and remove steps while every member broadcasts. The next step starts when every member has
 * seen the current one from all the peers that have contacted it since.
 */
export async function rotateKeys(cluster: OurCluster): Promise<RotationOutcome> {
  const before = await countersOf(cluster)
  cluster.command({ do: 'load', everyMs: LOAD_EVERY_MS })
  await step(cluster, 'install', 'second', 'sameKeys')
  const installed = await countersOf(cluster)
  await step(cluster, 'use', 'second', 'samePrimary')
  await step(cluster, 'remove', INITIAL_KEY, 'sameKeys')
  cluster.command({ do: 'load', everyMs: 0 })
  const after = await countersOf(cluster)
  return {
    refusedAfterUse: after.unknownKey - installed.unknownKey,
    unsealed: after.unsealed - before.unsealed,
  }
}

async function step(
  cluster: OurCluster,
  how: 'install' | 'use' | 'remove',
  key: string,
  count: 'sameKeys' | 'samePrimary',
): Promise<void> {
  cluster.command({ do: how, key })
  const beganMs = performance.now()
  const others = cluster.members.length - 1
  const isComplete = (answer: QueryResponse): boolean =>
    answer.type === 'ROTATION' && answer.rotation.peers === others && answer.rotation[count] === others
  await pollUntil(
    `the step ${how} is through everywhere`,
    async () =>
      (await cluster.query({ do: 'rotation', withinMs: performance.now() - beganMs })).every(isComplete),
    { timeoutMs: STEP_TIMEOUT_MS },
  )
}

async function countersOf(
  cluster: OurCluster,
): Promise<{ readonly unknownKey: number; readonly unsealed: number }> {
  const answers = await cluster.query({ do: 'stats' })
  const refused = answers.flatMap(answer => (answer.type === 'STATS' ? [answer.stats.channel.refused] : []))
  return {
    unknownKey: refused.reduce((sum, each) => sum + each['unknown-key'], 0),
    unsealed: refused.reduce((sum, each) => sum + each.unsealed, 0),
  }
}

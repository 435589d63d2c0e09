import { pollUntil } from '../../../../simulations/kit/poll-until.test.kit.ts'
import type { TeardownContext } from '../../../../simulations/kit/teardown-context.test.kit.ts'
import { nodeClock } from '../../../lib/ports/node/node-clock.ts'
import { nodeRandom } from '../../../lib/ports/node/node-random.ts'
import { SeededRandom } from '../../../lib/ports/seeded-random.ts'
import { type GossipConfig, PRESETS } from '../core/config.ts'
import type { MemberEvent } from '../core/step.ts'
import { createMember, type Member } from '../core/member.ts'
import { createKeyring } from '../wire/keyring.ts'
import { createMemberIdentity } from '../wire/member-identity.ts'
import { UdpHost } from './udp-host.ts'

export const CLUSTER = 'c-loopback'
export const GROUP_KEY = new SeededRandom('loopback').bytes(32)

/** The `fast` preset with shortened times, so that a death is detected within seconds. */
export const QUICK_CONFIG: GossipConfig = {
  ...PRESETS.fast,
  probeIntervalMs: 200,
  directTimeoutMinMs: 40,
  directTimeoutMaxMs: 100,
  gossipIntervalMs: 50,
  digestIntervalMs: 1_000,
}

export interface HostOptions {
  readonly name: string
  readonly config?: GossipConfig
  readonly groupKey?: Uint8Array
  readonly clusterId?: string
  readonly advertise?: string
  readonly bind?: string
  readonly epoch?: number
}

/** A host and all of its events. */
export interface Watched {
  readonly name: string
  readonly host: UdpHost<Member>
  readonly events: MemberEvent[]
}

export async function startHost(
  options: HostOptions,
  onEvent?: (event: MemberEvent) => void,
): Promise<Watched> {
  const identity = createMemberIdentity(new SeededRandom(`identity ${options.name}`).bytes(32))
  const events: MemberEvent[] = []
  const host = await UdpHost.start({
    bind: options.bind ?? '127.0.0.1:0',
    ...(options.advertise === undefined ? {} : { advertise: options.advertise }),
    clusterId: options.clusterId ?? CLUSTER,
    identity,
    keyring: createKeyring([options.groupKey ?? GROUP_KEY]),
    clock: nodeClock,
    random: nodeRandom,
    createMember: ({ id, address, nowMs, seal }) =>
      createMember({
        config: options.config ?? QUICK_CONFIG,
        self: { id, epoch: options.epoch ?? 1, address },
        random: nodeRandom,
        nowMs,
        seal,
      }),
    onEvent: event => {
      events.push(event)
      onEvent?.(event)
    },
  })
  return { name: options.name, host, events }
}

/** Starts hosts and waits until they know each other. They are closed when the test ends. */
export async function startCluster(
  t: TeardownContext,
  count: number,
  config: GossipConfig = QUICK_CONFIG,
): Promise<Watched[]> {
  const watched: Watched[] = []
  for (let index = 0; index < count; index++) {
    const one = await startHost({ name: `${index}`, config })
    t.teardown(() => one.host.close())
    watched.push(one)
    if (index > 0) one.host.join([watched[0]?.host.address ?? ''])
  }
  await pollUntil(
    'everyone knows everyone',
    () => watched.every(({ host }) => host.member.liveCount === count),
    {
      onTimeout: () =>
        watched.map(({ host }) => JSON.stringify([host.member.liveCount, host.stats])).join('\n'),
    },
  )
  return watched
}

/** Returns the IDs of the members for which `by` emitted an event of this type. */
export function membersWithEvent(by: Watched, type: MemberEvent['type']): string[] {
  return by.events.flatMap(event => (event.type === type && 'member' in event ? [event.member.id] : []))
}

import test, { type ExecutionContext } from 'ava'
import { pollUntil } from '../kit/poll-until.test.kit.ts'
import { testWithout } from '../kit/test-with.test.kit.ts'
import { QUICK_CONFIG } from './quick-config.ts'
import { findHostNetworks, type HostNetwork } from './host-network.ts'
import { untilAgreed } from './kill-rounds.ts'
import { OurCluster } from './our-cluster.ts'

const IS_FULL = process.env['KONOR_TEST'] === 'full'
const MEMBERS = 4
const PORT = 7_946
/** Longer than any normal step. It only limits a hang. */
const LONG_WAIT = { timeoutMs: IS_FULL ? 600_000 : 150_000 }
/** Number of indirect probes around a cut before the test considers the cut harmless. */
const INDIRECT_PROBES_MIN = 8
/** Number of probes that must lose their direct ack to packet loss. */
const ASSISTED_PROBES_MIN = IS_FULL ? 300 : 16
const networks = await findHostNetworks()
const testOnHosts = networks.create === undefined ? testWithout(networks.missing) : test

interface Site {
  readonly network: HostNetwork
  readonly pack: OurCluster
  readonly members: readonly string[]
}

async function startSite(t: ExecutionContext): Promise<Site> {
  if (networks.create === undefined) throw new Error(networks.missing)
  t.timeout(2 * LONG_WAIT.timeoutMs)
  const network = await networks.create(t, MEMBERS)
  const cluster = new OurCluster(t, { preset: 'fast', change: QUICK_CONFIG })
  for (const { namespace, address } of network.hosts)
    await cluster.add({ namespace, host: address, port: PORT })
  await untilAgreed(cluster)
  return { network, pack: cluster, members: cluster.members }
}

testOnHosts(
  'both sides detect a partition, and converge on one view after it heals',
  async (t: ExecutionContext) => {
    const { network, pack: cluster, members } = await startSite(t)
    const [left, right] = [members.slice(0, 2), members.slice(2)]
    await network.partition([0, 1], [2, 3])
    const isSplit = (): boolean =>
      cluster.observations.agree(left, left) && cluster.observations.agree(right, right)
    await pollUntil('each side sees itself alone', isSplit, {
      ...LONG_WAIT,
      onTimeout: () => cluster.describe(),
    })
    await network.heal()
    await untilAgreed(cluster)
    t.is(
      new Set(cluster.observations.falseDeaths.map(({ of }) => of)).size,
      MEMBERS,
      'each side had lost the other',
    )
  },
)

testOnHosts('a one-way cut between two members causes no false death', async (t: ExecutionContext) => {
  const { network, pack: cluster } = await startSite(t)
  await network.cut(0, 1)
  await pollUntil(
    'probes went around the cut',
    () => cluster.eventCount('PROBE_THROUGH_HELPER') >= INDIRECT_PROBES_MIN,
    LONG_WAIT,
  )
  await network.heal()
  t.deepEqual(cluster.observations.falseDeaths, [])
  t.true(cluster.observations.agreed)
})

testOnHosts(
  '30% packet loss causes no false deaths, and a real death is detected',
  async (t: ExecutionContext) => {
    const { network, pack: cluster, members } = await startSite(t)
    await network.loseEverywhere(0.3)
    const probes = (): number =>
      cluster.eventCount('PROBE_THROUGH_HELPER') + cluster.eventCount('PROBE_BY_STREAM')
    await pollUntil('many probes needed help', () => probes() >= ASSISTED_PROBES_MIN, LONG_WAIT)
    t.deepEqual(cluster.observations.falseDeaths, [])
    const victim = members[3] ?? ''
    await cluster.kill(victim)
    await pollUntil('every member considers it dead', () => cluster.observations.isSeenByNone(victim), {
      ...LONG_WAIT,
    })
    await network.heal()
    await untilAgreed(cluster)
  },
)

testOnHosts(
  'an unplugged member and its peers detect the loss, and it rejoins when plugged in',
  async (t: ExecutionContext) => {
    const { network, pack: cluster, members } = await startSite(t)
    const [unplugged = '', ...others] = members
    await network.plug(0, 'down')
    await pollUntil(
      'the others see themselves alone',
      () => cluster.observations.agree(others, others),
      LONG_WAIT,
    )
    await pollUntil(
      'it sees itself alone',
      () => cluster.observations.agree([unplugged], [unplugged]),
      LONG_WAIT,
    )
    await network.plug(0, 'up')
    await untilAgreed(cluster)
    for (const { by, of } of cluster.observations.falseDeaths) t.true(by === unplugged || of === unplugged)
  },
)

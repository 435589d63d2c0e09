import test from 'ava'
import { startMembers, killOnce } from './kill-rounds.ts'
import { OurCluster } from './our-cluster.ts'
import { pollUntil } from '../kit/poll-until.test.kit.ts'
import { rotateKeys } from './rotate-keys.ts'

const IS_FULL = process.env['KONOR_TEST'] === 'full'
const MEMBERS = IS_FULL ? 10 : 5
const KILLS = IS_FULL ? 20 : 2
/** Number of members that are suspended, and then kept busy. */
const STALLS = IS_FULL ? MEMBERS : 1
/** A suspicion timeout of 4 s instead of the 2 s of `fast`. This is not a benchmark, and the machine may be slow. */
const LONG_SUSPICION = { suspicionMinFactor: 8 }
/** A member may be suspended or busy for this long without being declared dead. */
const STALL_MS = 2_000

test('all processes detect killed members, and none declares a suspended or busy member dead', async t => {
  t.timeout(IS_FULL ? 15 * 60_000 : 3 * 60_000)
  const cluster = new OurCluster(t, { preset: 'fast', change: LONG_SUSPICION })
  await startMembers(cluster, MEMBERS)
  for (let round = 0; round < KILLS; round++) {
    const { firstMs, agreementMs, joinMs } = await killOnce(cluster, () => cluster.add())
    t.log(
      `dead after ${firstMs.toFixed(0)} ms, all within ${agreementMs.toFixed(0)} ms; joined in ${joinMs.toFixed(0)} ms`,
    )
  }
  for (const member of cluster.members.slice(-STALLS)) {
    await frozenFor(cluster, member, STALL_MS)
    await untilStallReported(cluster, member, () => cluster.signal(member, 'SIGCONT'))
    await untilStallReported(cluster, member, () => cluster.command({ do: 'block', ms: STALL_MS }, member))
  }
  t.deepEqual(await rotateKeys(cluster), { refusedAfterUse: 0, unsealed: 0 })
  t.true(cluster.observations.agreed, cluster.describe())
  t.deepEqual(cluster.observations.falseDeaths, [])
})

async function frozenFor(cluster: OurCluster, member: string, ms: number): Promise<void> {
  cluster.signal(member, 'SIGSTOP')
  const stoppedAtMs = performance.now()
  await pollUntil('it was paused for long enough', () => performance.now() - stoppedAtMs >= ms)
}

/**
 * Runs `act` and waits until the member reports its stall. By then, each member that suspected it has received its
 * refutation or decided.
 */
async function untilStallReported(cluster: OurCluster, member: string, act: () => void): Promise<void> {
  const before = cluster.eventCount('SELF_STALLED', member)
  act()
  await pollUntil('it detects its pause', () => cluster.eventCount('SELF_STALLED', member) > before)
}

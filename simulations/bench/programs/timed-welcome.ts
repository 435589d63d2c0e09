import { randomBytes } from 'node:crypto'
import { declare, TestCore } from '../../../runtime/core/leader/core.test.kit.ts'
import { silentLogger as logger } from '../../../runtime/lib/ports/logger.ts'
import { nodeRandom as random } from '../../../runtime/lib/ports/node/node-random.ts'
import { memberIdOf } from '../../../runtime/network/gossip/wire/member-identity.ts'
import { encodeCentralMessage } from '../../../runtime/network/links/link-codec.ts'
import { createKeyPair } from '../../../runtime/network/links/secret-stream.ts'
import { welcomeOf } from '../../../runtime/server/central/link-host/session-host.ts'
import { CentralMember } from '../../../runtime/server/central/membership/central-member.ts'
import { ClusterGossip } from '../../../runtime/server/central/membership/cluster-gossip.ts'
import { quantile } from '../../kit/statistics.test.kit.ts'
import { assumeMembers } from './assumed-members.ts'

// timed-welcome MEMBERS…
//
// For each size of the gossip member table, prints the median CPU time in µs to build and encode a welcome.

const ROUNDS = 15
const WELCOMES_PER_ROUND = 200

const addMember = assumeMembers()
const core = await TestCore.start()
await core.apply(declare('one'))
await core.join('web', 'a')
const timers: (() => number)[] = []
for (const members of process.argv.slice(2)) timers.push(await createTimer(Number(members)))
const rounds = Array.from({ length: ROUNDS }, () => timers.map(time => time()))
const medians = timers.map((_, index) =>
  quantile(
    rounds.flatMap(round => round[index] ?? []),
    0.5,
  ),
)
process.stdout.write(`${JSON.stringify(medians)}\n`)

async function createTimer(members: number): Promise<() => number> {
  const [{ leader, clock }, secret] = [core, randomBytes(32)]
  const member = await CentralMember.start({
    addresses: { bind: '127.0.0.1:0' },
    preset: 'lan',
    clusterId: 'bench',
    secretKey: createKeyPair().secretKey,
    keys: [secret],
    timeline: 1,
    epoch: 1,
    clock,
    random,
    logger,
  })
  while (member.host.member.liveCount < members) addMember(memberIdOf(randomBytes(32)))
  const membership = new ClusterGossip({ leader, member, secret, random, logger })
  if (membership.invitation().seeds.length === 1) throw new Error('the invitation lists no member')
  return () => {
    const before = process.cpuUsage()
    for (let count = 0; count < WELCOMES_PER_ROUND; count++)
      encodeCentralMessage(welcomeOf({ leader, membership, nextHeartbeatMs: () => 2_000 }, 'a', []))
    const { user, system } = process.cpuUsage(before)
    return (user + system) / WELCOMES_PER_ROUND
  }
}

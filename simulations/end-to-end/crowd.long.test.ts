import { readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import test, { type ExecutionContext } from 'ava'
import { CONNECTIONS_MAX } from '../../agent/socket/socket-limits.ts'
import { LINK_HANDSHAKES_MAX } from '../../runtime/network/links/tcp-limits.ts'
import { CrashCluster } from '../crash/crash-cluster.ts'
import type { Member } from '../crash/member.ts'
import { ChildProgram } from '../kit/child-program.test.kit.ts'

const CROWD_MAIN = fileURLToPath(new URL('crowd-process.js', import.meta.url))
/** Well above the connection limits. */
const CONNECTIONS =
  process.env['KONOR_TEST'] === 'full' ? 5_000 : 2 * Math.max(CONNECTIONS_MAX, LINK_HANDSHAKES_MAX)
/** Allowed growth of peak resident memory during the flood. Uncollected garbage stays below it. */
const RISE_BYTES_MAX = 192 * 1024 * 1024

interface Tally {
  readonly opened: number
  readonly refused: number
  readonly closed: number
}

test.serial('a connection flood at the link port does not affect linked agents', async t => {
  t.timeout(3 * 60_000)
  const cluster = await oneNode(t)
  const before = peakBytes(cluster.central)
  const crowd = startFlood(t, String(cluster.linkPort))
  await rollOutDuringFlood(t, cluster, crowd)
  await checkConnectionLimit(t, crowd, LINK_HANDSHAKES_MAX)
  t.true(peakBytes(cluster.central) - before < RISE_BYTES_MAX)
  // A new agent can join while the remaining flood connections are still open.
  await cluster.addAgent('n2')
  await cluster.joined(2)
})

test.serial('a connection flood at the agent socket does not affect its processes', async t => {
  t.timeout(3 * 60_000)
  const cluster = await oneNode(t)
  const [agent] = cluster.agents
  if (agent === undefined) throw new Error('there is no agent')
  const before = peakBytes(agent)
  const crowd = startFlood(t, cluster.socketOf('n1'))
  await rollOutDuringFlood(t, cluster, crowd)
  await checkConnectionLimit(t, crowd, CONNECTIONS_MAX)
  t.true(peakBytes(agent) - before < RISE_BYTES_MAX)
  await cluster.addReader('n1', 'late').member.program.waitForOutput(/READY/)
})

async function oneNode(t: ExecutionContext): Promise<CrashCluster> {
  const groups = [{ name: 'web', uses: 'eventual', with: { quorum: '100%' } }]
  return CrashCluster.start(t, { groups, nodes: 1, processesPerNode: 2 })
}

function startFlood(t: ExecutionContext, place: string): ChildProgram {
  return new ChildProgram(t, process.execPath, [CROWD_MAIN, place, String(CONNECTIONS), place])
}

/** Rolls out changes while the flood builds up, and once more at its peak. */
async function rollOutDuringFlood(
  t: ExecutionContext,
  cluster: CrashCluster,
  crowd: ChildProgram,
): Promise<void> {
  const isGathered = () => /^CROWD$/m.test(crowd.stdout)
  let value = 0
  do await rolls(t, cluster, ++value)
  while (!isGathered() && crowd.running)
  await rolls(t, cluster, ++value)
}

async function rolls(t: ExecutionContext, cluster: CrashCluster, value: number): Promise<void> {
  const job = await cluster.control.put('web/limit', value)
  if (job?.state !== 'succeeded') return t.fail(JSON.stringify(job))
  const { committed } = await cluster.control.group('web')
  for (const reader of cluster.readers) t.is(cluster.observationsOf(reader).at(-1)?.digest, committed?.digest)
}

/** Waits until at most `max` flood connections are open, and checks that all were attempted. */
async function checkConnectionLimit(t: ExecutionContext, crowd: ChildProgram, max: number): Promise<void> {
  const tally = await crowd.waitUntil(`at most ${max} strangers are connected`, () => {
    crowd.write('how many?\n')
    const [, text = '{}'] = [...crowd.stdout.matchAll(/^TALLY (.*)\n/gm)].at(-1) ?? []
    const { opened = Infinity, refused = 0, closed = 0 } = JSON.parse(text) as Partial<Tally>
    return opened - closed <= max ? { opened, refused, closed } : undefined
  })
  t.log(tally)
  t.is(tally.opened + tally.refused, CONNECTIONS)
}

/** Returns a process's peak resident memory from `/proc`. */
function peakBytes(member: Member): number {
  const status = readFileSync(`/proc/${member.program.pid}/status`, 'utf8')
  return Number(/^VmHWM:\s+(\d+) kB$/m.exec(status)?.[1] ?? Number.NaN) * 1024
}

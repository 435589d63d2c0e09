// Runs three centrals and three NATS servers, injects one fault, and prints the clients' calls as JSON.
// It adds packet filter rules, so start it only in a network namespace of its own: `partition-run.js NATS FAULT`.

import { execFileSync } from 'node:child_process'
import { networkInterfaces } from 'node:os'
import { setTimeout as sleep } from 'node:timers/promises'
import { startNats } from '../kit/nats-servers.test.kit.ts'
import { pollUntil } from '../kit/poll-until.test.kit.ts'
import { type Central, CentralsCluster } from './centrals-cluster.ts'
import type { Call } from './partition-history.ts'

/** Longer than the 20 s in which a new leader hands nothing over. */
const BEFORE_MS = 21_000
/** Longer than a failover plus the 20 s for which a write waits. */
const FAULT_MS = 30_000
const CALL_MS_MAX = 25_000
const BETWEEN_CALLS_MS = 300
const FIRST_GID = 61_000

interface Target {
  readonly leader: Central
  readonly follower: Central
  readonly natsPorts: readonly number[]
  gidOf(central: Central): string
}

const FAULTS = {
  'leader-unreachable'({ leader }) {
    drop('INPUT', '--dports', leader.ports)
    return leader
  },
  'follower-cut-from-leader'({ leader, follower, gidOf }) {
    drop('OUTPUT', '--dports', leader.ports, '-m', 'owner', '--gid-owner', gidOf(follower))
    return follower
  },
  'leader-cut-from-nats'({ leader, natsPorts, gidOf }) {
    drop('OUTPUT', '--dports', natsPorts, '-m', 'owner', '--gid-owner', gidOf(leader))
    return leader
  },
  'follower-cut-from-nats'({ follower, natsPorts, gidOf }) {
    drop('OUTPUT', '--dports', natsPorts, '-m', 'owner', '--gid-owner', gidOf(follower))
    return follower
  },
  'leader-paused'({ leader }) {
    leader.member.program.signal('SIGSTOP')
    return leader
  },
} satisfies Record<string, (target: Target) => Central>

export type PartitionFault = keyof typeof FAULTS

function drop(chain: string, side: string, ports: readonly number[], ...match: readonly string[]): void {
  execFileSync('iptables', [
    '-A',
    chain,
    '-p',
    'tcp',
    '-m',
    'multiport',
    side,
    ports.join(),
    ...match,
    '-j',
    'DROP',
  ])
}

async function call({ control }: Central, kind: Call['kind'], written: number) {
  const response = await fetch(
    `${control.url}/api/v1/config/register/v${kind === 'fresh-read' ? '?fresh=true' : ''}`,
    {
      headers: {
        'x-api-key': control.apiKey(),
        'content-type': 'application/json',
        accept: 'application/json',
      },
      signal: AbortSignal.timeout(CALL_MS_MAX),
      ...(kind === 'write' && { method: 'PUT', body: JSON.stringify({ value: written }) }),
    },
  )
  const { code, value = null } = (await response.json()) as {
    readonly code?: string
    readonly value?: number
  }
  const isDone = response.ok || (kind !== 'write' && response.status === 404)
  const outcome = isDone ? 'done' : code === 'KONOR_ENGINE_UNDECIDED' ? 'unknown' : 'refused'
  return {
    outcome,
    value: kind === 'write' ? written : value,
    isMarkedStale: response.headers.has('konor-stale'),
  } as const
}

async function run(cluster: CentralsCluster, fault: PartitionFault): Promise<readonly Call[]> {
  const { centrals, servers } = cluster
  await sleep(BEFORE_MS)
  const leader = await cluster.leader()
  const follower = centrals.find(one => one !== leader) ?? leader
  const calls: (Omit<Call, 'at'> & { readonly central: Central })[] = []
  let [isOver, written] = [false, 0]
  const clients = centrals.flatMap(central =>
    (['write', 'read', 'fresh-read'] as const).map(async kind => {
      while (!isOver) {
        const [fromMs, value] = [performance.now(), ++written]
        const unknown = { outcome: 'unknown', value, isMarkedStale: false } as const
        const result = await call(central, kind, value).catch(() => unknown)
        calls.push({ ...result, kind, central, fromMs, toMs: performance.now() })
        await sleep(BETWEEN_CALLS_MS)
      }
    }),
  )
  const untilAllWrite = (sinceMs: number) =>
    pollUntil(
      'every central accepts a write',
      () =>
        centrals.every(one =>
          calls.some(
            ({ central, kind, outcome, fromMs }) =>
              central === one && kind === 'write' && outcome === 'done' && fromMs > sinceMs,
          ),
        ),
      { timeoutMs: 90_000, onTimeout: () => cluster.describe() },
    )
  await untilAllWrite(0)
  const beganMs = performance.now()
  const gidOf = (one: Central): string => String(FIRST_GID + centrals.indexOf(one) + 1)
  const victim = FAULTS[fault]({ leader, follower, natsPorts: servers.map(({ port }) => port), gidOf })
  await sleep(FAULT_MS)
  execFileSync('iptables', ['-F'])
  victim.member.program.signal('SIGCONT')
  await untilAllWrite(performance.now()).finally(() => (isOver = true))
  await Promise.all(clients)
  return calls.map(({ central, fromMs, toMs, ...rest }) => ({
    ...rest,
    at: central === victim ? 'victim' : 'other',
    fromMs: fromMs - beganMs,
    toMs: toMs - beganMs,
  }))
}

if (Object.keys(networkInterfaces()).join() !== 'lo')
  throw new Error('this is not a network namespace of its own')
const [nats = '', fault] = process.argv.slice(2)
const teardowns: (() => void | Promise<void>)[] = []
const t = { teardown: (one: () => void | Promise<void>) => void teardowns.unshift(one) }
try {
  const cluster = await CentralsCluster.on(t, await startNats(t, nats, 3), {
    gidOf: number => FIRST_GID + number,
  })
  console.log(JSON.stringify({ faultMs: FAULT_MS, calls: await run(cluster, fault as PartitionFault) }))
} finally {
  for (const one of teardowns) await one()
}

import { performance } from 'node:perf_hooks'
import { quantile } from '../kit/statistics.test.kit.ts'
import { needSystemProgram } from '../kit/system-program.test.kit.ts'
import { type Central, CentralsCluster } from './centrals-cluster.ts'

/** Benchmarks a high availability cluster: write delay during a failover, and follower lag. */
const ENDS = 5
const WRITES = 200
const KEY = '/api/v1/config/web/counter'

async function write({ control }: Central, value: number): Promise<string> {
  const { status, headers, body } = await control.send('PUT', KEY, { value })
  if (status !== 202) throw new Error(`a write returned ${status}: ${JSON.stringify(body)}`)
  return headers.get('konor-index') ?? ''
}

async function timed(act: () => Promise<unknown>): Promise<number> {
  const beforeMs = performance.now()
  await act()
  return performance.now() - beforeMs
}

function print(what: string, timesMs: readonly number[]): void {
  const [p50, most] = [quantile(timesMs, 0.5), Math.max(...timesMs)].map(ms => Math.round(ms))
  console.log(`${what}: median ${p50} ms, max ${most} ms, ${timesMs.length} samples`)
}

const { path, missing } = needSystemProgram('nats-server')
if (path === undefined) throw new Error(missing)
const teardowns: (() => void | Promise<void>)[] = []
const cluster = await CentralsCluster.start({ teardown: end => void teardowns.push(end) }, path)
const follower = async (): Promise<Central> => {
  const leader = await cluster.leader()
  const other = cluster.centrals.find(central => central !== leader)
  if (other === undefined) throw new Error('expected three centrals')
  return other
}

const behindMs: number[] = []
for (let n = 0; n < WRITES; n++) {
  const index = await write(await cluster.leader(), n)
  const { control } = await follower()
  const readMs = await timed(() => control.send('GET', KEY))
  behindMs.push(Math.max(0, (await timed(() => control.send('GET', `${KEY}?index=${index}`))) - readMs))
}
print('follower lag after an acknowledged write', behindMs)

/** Returns the longest write latency at `central` from the start of `harm` until writes resume. */
async function longestWrite(central: Central, disrupt: () => Promise<unknown>): Promise<number> {
  const timesMs: number[] = []
  let isOver = false
  const writing = (async () => {
    while (!isOver) timesMs.push(await timed(() => write(central, timesMs.length)))
  })()
  await disrupt()
  await timed(() => write(central, -1))
  isOver = true
  await writing
  return Math.max(...timesMs)
}

async function withoutLeader(end: (leader: Central) => Promise<unknown>): Promise<readonly number[]> {
  const waitsMs: number[] = []
  for (let n = 0; n < ENDS; n++) {
    const [leader, other] = [await cluster.leader(), await follower()]
    waitsMs.push(await longestWrite(other, () => end(leader)))
    await cluster.restart(leader)
  }
  return waitsMs
}
print('write delay after the leader is killed', await withoutLeader(({ member }) => member.kill()))
print(
  'write delay after the leader shuts down gracefully',
  await withoutLeader(({ member }) => member.program.stop()),
)
for (const end of teardowns.toReversed()) await end()

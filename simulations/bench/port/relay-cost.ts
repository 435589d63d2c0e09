import { execFile } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { loadavg } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { freePort } from '../../kit/free-port.test.kit.ts'
import { peakResidentBytes, residentBytes, threadsMs } from '../../kit/resources.test.kit.ts'
import { quantile } from '../../kit/statistics.test.kit.ts'
import { tempDir } from '../../kit/temp-dir.test.kit.ts'
import type { BenchContext } from '../bench.ts'
import type { Figure } from '../figure.ts'
import { startCentralProgram } from '../programs/central.ts'
import { expectStatus } from '../programs/http-client.ts'
import { nginxCommand, pathOf, type Proxy, startNginxProxy, startNode, startRelay } from './proxies.ts'

const GROUP = 'cost'
const ROUNDS = 9
const CONNECTIONS = { cpu: 32, saturated: 256 }
const [TINY, LARGE] = ['/orders/7', '/catalog']
/** wrk's own report rounds its numbers. */
const REPORT = `done = function(summary, latency)
  local e = summary.errors
  print(summary.requests, latency:percentile(50), e.connect + e.read + e.write + e.status + e.timeout)
end`

type Load = (
  url: string,
  connections: number,
  seconds?: number,
) => Promise<{ requests: number; medianUs: number }>

/** Both proxies serve one nginx, in alternating rounds, so that other load on the machine affects them equally. */
export async function measureCost(context: BenchContext): Promise<Figure[]> {
  const [{ http }, folder, port] = [await startCentralProgram(context), tempDir(context), await freePort()]
  writeFileSync(join(folder, LARGE), randomBytes(1e6))
  const command = nginxCommand(
    folder,
    `server { listen 127.0.0.1:${port} backlog=1024; root .; sendfile on; location /orders { return 200 ok; } }`,
  )
  const relay = await startRelay(context, await startNode(context, http, GROUP), port, command, folder)
  const nginx = await startNginxProxy(context, port)
  const load = wrkIn(folder)
  const idle = { ours: await residentBytes(relay.program.pid), nginx: await residentBytes(nginx.program.pid) }
  await relay.program.waitUntil('it counts requests', async () => {
    await load(relay.url + TINY, CONNECTIONS.cpu)
    const view = JSON.stringify(expectStatus(await http.send('GET', `/api/v1/groups/${GROUP}`), 200))
    return view.includes('"state":"counted"')
  })

  const cpuUs = async ({ url, program }: Proxy, path: string): Promise<number> => {
    const beforeMs = threadsMs(program.pid)
    const { requests } = await load(url + path, CONNECTIONS.cpu)
    return ((threadsMs(program.pid) - beforeMs) * 1_000) / requests
  }
  const addedUs = async ({ url }: Proxy): Promise<number> =>
    (await load(url + TINY, 1)).medianUs - (await load(`http://127.0.0.1:${port}${TINY}`, 1)).medianUs
  const compare = async (name: string, atMost: number, measure: (proxy: Proxy) => Promise<number>) => {
    const [ours, theirs]: [number[], number[]] = [[], []]
    context.log(name)
    for (let round = 0; round < ROUNDS; round++) {
      ours.push(await measure(relay))
      theirs.push(await measure(nginx))
    }
    return {
      name,
      unit: 'µs',
      ours: { value: quantile(ours, 0.5) },
      beside: { name: 'nginx', value: quantile(theirs, 0.5) },
      goals: [{ of: 'ratio', atMost }],
      note: `rounds: ${rangeOf(ours)}, nginx ${rangeOf(theirs)}; load average ${loadavg()[0]?.toFixed(1)}`,
    } as const
  }
  const addedMegabytes = async ({ url, program }: Proxy, idleBytes = NaN) => {
    for (const path of [TINY, LARGE]) await load(url + path, CONNECTIONS.saturated, 3)
    return { value: ((await peakResidentBytes(program.pid)) - idleBytes) / 1e6 }
  }
  return [
    await compare('CPU time per request: a tiny response', 2.5, proxy => cpuUs(proxy, TINY)),
    await compare('CPU time per request: 1 MB', 2, proxy => cpuUs(proxy, LARGE)),
    await compare('added median latency of a tiny response', 2, addedUs),
    {
      name: 'added memory when saturated',
      unit: 'MB',
      ours: await addedMegabytes(relay, idle.ours),
      beside: { name: 'nginx', ...(await addedMegabytes(nginx, idle.nginx)) },
      goals: [{ of: 'value', atMost: 60 }],
      note: `peak resident memory with ${CONNECTIONS.saturated} connections, minus that before the load`,
    },
  ]
}

/** The returned function throws if a request fails. */
function wrkIn(folder: string): Load {
  const script = join(folder, 'report.lua')
  writeFileSync(script, REPORT)
  return async (url, connections, seconds = 1) => {
    const args = ['-t1', `-c${connections}`, `-d${seconds}s`, '--timeout=10s', '-s', script, url]
    const { stdout } = await promisify(execFile)(pathOf('wrk'), args)
    const [requests = 0, medianUs = NaN, errors] = stdout.trim().split(/\s/).slice(-3).map(Number)
    if (requests === 0 || errors !== 0) throw new Error(`requests failed: ${stdout}`)
    return { requests, medianUs }
  }
}

function rangeOf(values: readonly number[]): string {
  return `${Math.round(Math.min(...values))} to ${Math.round(Math.max(...values))}`
}

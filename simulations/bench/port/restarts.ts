import { chmodSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { freePort } from '../../kit/free-port.test.kit.ts'
import { pollUntil } from '../../kit/poll-until.test.kit.ts'
import { tempDir } from '../../kit/temp-dir.test.kit.ts'
import type { BenchContext } from '../bench.ts'
import type { Figure } from '../figure.ts'
import { startCentralProgram } from '../programs/central.ts'
import { createHttpClient, expectStatus, type HttpClient } from '../programs/http-client.ts'
import { pathOf, type Proxy, startNginxProxy, startNode, startRelay } from './proxies.ts'
import { type Server, SERVERS } from './servers.ts'

const RESTARTS = 20
const REQUEST_EVERY_MS = 50
const TIMEOUT_MS = 40_000
const ORDERS = [
  ['GET', '/orders'],
  ['POST', '/orders'],
] as const

/** The servers run at the same time, each on its own node. */
export async function measureRestarts(context: BenchContext): Promise<Figure[]> {
  const { http } = await startCentralProgram(context)
  return (await Promise.all(SERVERS.map(server => measureServer(context, http, server)))).flat()
}

async function measureServer(context: BenchContext, http: HttpClient, server: Server): Promise<Figure[]> {
  const [group, folder, port] = [server.program ?? 'node', tempDir(context), await freePort()]
  // Apache's workers may run as another user.
  chmodSync(folder, 0o755)
  for (const [name, text] of Object.entries(server.files ?? {})) writeFileSync(join(folder, name), text)
  const run = await startNode(context, http, group)
  await change(http, group, '1000', 'succeeded')
  const program = server.program === undefined ? process.execPath : pathOf(server.program)
  const command = ['sh', '-c', `echo started; exec ${server.command}`, program, `${port}`]
  const relay = await startRelay(context, run, port, command, folder)
  const nginx = await startNginxProxy(context, port)
  const starts = (): number => relay.program.stdout.match(/^started$/gm)?.length ?? 0

  const during = async (what: string, startsMin: number, body: () => Promise<void>): Promise<Figure> => {
    const [before, loads] = [starts(), [startLoad(relay, server), startLoad(nginx, server)] as const]
    const finish = () => Promise.all([loads[0](), loads[1]()])
    context.teardown(async () => void (await finish()))
    await body()
    const [ours, theirs] = await finish()
    if (starts() - before < startsMin) throw new Error(`too few restarts: ${relay.program.describe()}`)
    context.log(`${server.name}: ${what}`)
    return {
      name: `failed requests ${what}: ${server.name}`,
      unit: '',
      ours: { value: ours.failed },
      beside: { name: 'nginx', value: theirs.failed },
      goals: [{ of: 'value', atMost: 0 }],
      note: `of ${ours.sent}; the longest took ${(ours.longestMs / 1_000).toFixed(1)} s`,
    }
  }
  return [
    await during(`in ${RESTARTS} restarts`, RESTARTS, async () => {
      for (let round = 1; round <= RESTARTS; round++)
        await change(http, group, `${1000 + round}`, 'succeeded')
    }),
    await during('for a crashing value', 2, async () => {
      await change(http, group, 'many', 'failed')
      await change(http, group, '1000', 'succeeded')
    }),
  ]
}

/** The write is urgent, so that it does not bake. */
async function change(http: HttpClient, group: string, value: string, expected: string): Promise<void> {
  const written = await http.send(
    'PUT',
    `/api/v1/config/${group}/key?urgent=true`,
    { value },
    { 'konor-message': 'A benchmark' },
  )
  const { id } = expectStatus(written, 202) as { readonly id: string }
  const { state, text } = await pollUntil(
    `the job of ${group} ends`,
    async () => {
      const { text } = await http.send('GET', `/api/v1/jobs/${id}`)
      const { state, finishedAt } = JSON.parse(text) as {
        readonly state: string
        readonly finishedAt?: unknown
      }
      return finishedAt !== undefined && { state, text }
    },
    { intervalMs: 100 },
  )
  if (state !== expected) throw new Error(`the job of ${group} has not ${expected}: ${text}`)
}

/** Sends requests at a fixed rate, with keep-alive and no retry. The returned function awaits the last answers. */
function startLoad({ url }: Proxy, { requests = ORDERS }: Server) {
  const client = createHttpClient(url, '', Infinity)
  const answers: Promise<boolean>[] = []
  let longestMs = 0
  const send = async ([method, path]: readonly [string, string]): Promise<boolean> => {
    const beganMs = performance.now()
    const answer = await Promise.race([
      client.send(method, path, method === 'POST' ? { item: 1 } : undefined).catch(() => undefined),
      setTimeout(TIMEOUT_MS, undefined, { ref: false }),
    ])
    longestMs = Math.max(longestMs, performance.now() - beganMs)
    return answer !== undefined && answer.status < 300
  }
  const timer = setInterval(() => answers.push(...requests.map(send)), REQUEST_EVERY_MS * requests.length)
  return async () => {
    clearInterval(timer)
    const failed = (await Promise.all(answers)).filter(isOk => !isOk).length
    client.close()
    return { sent: answers.length, failed, longestMs }
  }
}

import { fork } from 'node:child_process'
import { once } from 'node:events'
import { type AddressInfo, connect } from 'node:net'
import { serveCounting } from '../../../agent/socket/serve-groups.test.kit.ts'
import { quantile } from '../../kit/statistics.test.kit.ts'
import type { TeardownContext } from '../../kit/teardown-context.test.kit.ts'
import type { Bench } from '../bench.ts'
import type { Figure } from '../figure.ts'

const ROUNDS = 15
const WARM_UP_ROUNDS = 2
const CONNECTIONS = 20
const REQUESTS = 10_000
const REQUEST = 'GET /orders/7 HTTP/1.1\r\nHost: shop\r\nUser-Agent: bench\r\n\r\n'

export const requestCountingBench: Bench = {
  name: 'request-counting',
  about: 'the CPU time that counting adds to a request of a trivial Node.js server',
  async run() {
    const teardowns: (() => unknown)[] = []
    try {
      return [await measure(step => void teardowns.unshift(step))]
    } finally {
      for (const step of teardowns) await step()
    }
  },
}

/** One server alternates between both modes, so that other load on the machine affects them equally. */
async function measure(teardown: TeardownContext['teardown']): Promise<Figure> {
  const agent = await serveCounting({ teardown })
  const server = fork(new URL('../programs/counting-server.js', import.meta.url), [agent.path])
  teardown(() => void server.kill())
  const [{ port }] = (await once(server, 'message')) as [AddressInfo]
  const cpuUs = async (): Promise<number> => {
    server.send('cpu')
    return Number((await once(server, 'message'))[0])
  }
  const cpuPerRequestUs = async (): Promise<number> => {
    const beforeUs = await cpuUs()
    await Promise.all(Array.from({ length: CONNECTIONS }, () => sendRequests(port)))
    return ((await cpuUs()) - beforeUs) / REQUESTS
  }
  const [plain, counting]: [number[], number[]] = [[], []]
  for (let round = 0; round < WARM_UP_ROUNDS + ROUNDS; round++) {
    plain.push(await cpuPerRequestUs())
    await agent.ask({ routes: true, durations: true })
    counting.push(await cpuPerRequestUs())
    const counts = await agent.ask()
    if (counts === 'unreachable' || counts[0]?.total !== REQUESTS)
      throw new Error('the server missed requests')
    agent.stopCounting()
  }
  return {
    name: 'CPU time per request, with counting',
    unit: 'µs',
    ours: { value: quantile(counting.slice(WARM_UP_ROUNDS), 0.5) },
    beside: { name: 'without', value: quantile(plain.slice(WARM_UP_ROUNDS), 0.5) },
    goals: [{ of: 'ratio', atMost: 1.2 }],
    note: `median of ${ROUNDS} rounds of ${REQUESTS} requests on ${CONNECTIONS} connections`,
  }
}

async function sendRequests(port: number): Promise<void> {
  const socket = connect(port, '127.0.0.1')
  let left = REQUESTS / CONNECTIONS
  socket.on('data', () => (--left > 0 ? socket.write(REQUEST) : socket.end())).write(REQUEST)
  await once(socket, 'close')
}

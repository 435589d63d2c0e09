import { once } from 'node:events'
import { createServer, type IncomingMessage } from 'node:http'
import type { AddressInfo } from 'node:net'
import process from 'node:process'
import { Registry } from 'prom-client'
import { KonorError } from '../../actors/domain/errors/konor-error.ts'
import { formatLinkAddress, type LinkAddress, parseLinkAddress } from '../../runtime/network/links/link.ts'
import type { Clock } from '../../runtime/lib/ports/clock.ts'
import type { Logger } from '../../runtime/lib/ports/logger.ts'
import { droppedLines } from '../../runtime/lib/ports/node/daemon-output.ts'
import { diskSpace } from '../../runtime/lib/ports/node/node-disk.ts'
import type { RunningAgent } from '../agent.ts'
import { agentMetrics } from './agent-metrics.ts'

/** The port is unauthenticated, so it must not exhaust the file descriptors that processes need for the socket. */
export const CONNECTIONS_MAX = 32
/** An idle connection is closed after this time. */
export const IDLE_TIMEOUT_MS = 10_000

const PATHS = ['/metrics', '/health', '/health/ready']

export interface MetricsOptions {
  /** `HOST:PORT`. Port 0 selects a free port. */
  readonly address: string
  readonly dataDir: string
  readonly version: string
  readonly clock: Clock
  readonly logger: Logger
}

export interface MetricsServer {
  readonly url: string
  /** Attaches the running agent. Until then, scrapes return 503. */
  setAgent(agent: RunningAgent): void
}

/**
 * Serves `GET /metrics`, `/health` and `/health/ready` without keeping the process alive. It listens before the agent
 * starts, so that a wrong address does not consume a join token. Throws `KONOR_CLI_USAGE` or
 * `KONOR_API_LISTEN_FAILED`.
 */
export async function serveMetrics(options: MetricsOptions): Promise<MetricsServer> {
  const { address, logger } = options
  let agent: RunningAgent | undefined
  const server = createServer((request, response) => {
    const send = (status: number, text: string): void => {
      const type = status === 200 ? Registry.PROMETHEUS_CONTENT_TYPE : 'text/plain'
      response.writeHead(status, { 'content-type': type, connection: 'close' }).end(text)
    }
    handle(request, agent, options).then(
      ([status, text]) => send(status, text),
      (err: unknown) => {
        logger.error({ err }, 'cannot collect metrics')
        send(500, 'internal error: see the agent log\n')
      },
    )
  })
  server.maxConnections = CONNECTIONS_MAX
  server.setTimeout(IDLE_TIMEOUT_MS).unref()
  server.listen(addressIn(address))
  await once(server, 'listening').catch((cause: NodeJS.ErrnoException) => {
    throw new KonorError('KONOR_API_LISTEN_FAILED', `cannot serve metrics on ${address}: ${cause.code}`, {
      cause,
      help: 'Set --metrics to an address of this machine with a free port.',
    })
  })
  server.on('error', err => logger.warn({ err }, 'cannot accept a metrics connection'))
  const { address: host, port } = server.address() as AddressInfo
  return {
    url: `http://${formatLinkAddress({ host, port })}/metrics`,
    setAgent: running => void (agent = running),
  }
}

async function handle(
  { method, url = '' }: IncomingMessage,
  agent: RunningAgent | undefined,
  { dataDir, version, clock }: MetricsOptions,
): Promise<readonly [status: number, text: string]> {
  const [path = ''] = url.split('?', 1)
  if (!PATHS.includes(path) || (method !== 'GET' && method !== 'HEAD'))
    return [404, `not found: use GET ${PATHS.join(', ')}\n`]
  if (path === '/health') return [200, 'alive\n']
  if (agent === undefined) return [503, 'the agent is starting\n']
  if (path === '/health/ready') return readiness(agent)
  const machine = {
    version,
    wallMs: clock.wallMs(),
    startedAtMs: performance.timeOrigin,
    residentBytes: process.memoryUsage.rss(),
    droppedLines: droppedLines(),
    disk: diskSpace(dataDir),
  }
  return [200, await agentMetrics(agent, machine)]
}

/**
 * Ready means that a process that starts now gets values for every group. Central need not be reachable, because its
 * outage must not take pods out of service. A node that central does not know receives no changes, so it is not ready.
 */
function readiness(agent: RunningAgent): readonly [status: number, text: string] {
  const { groups, link } = agent
  if (agent.isUnknownToCentral) return [503, 'central does not know this node: rejoin with a new token\n']
  const served = [...groups.groups()].map(group => ({ group, state: groups.state(group) }))
  const lines = served.map(({ group, state }) =>
    state === undefined
      ? `group ${group}: nothing to serve yet\n`
      : `group ${group}: revision ${state.revision}${state.stale ? ', stale' : ''}\n`,
  )
  // With no groups, only central can confirm that there is none to wait for.
  const isReady = served.length === 0 ? link === 'up' : served.every(({ state }) => state !== undefined)
  return [isReady ? 200 : 503, `link: ${link}\n${lines.join('')}`]
}

function addressIn(text: string): LinkAddress {
  try {
    return parseLinkAddress(text)
  } catch (cause) {
    const expected = '--metrics: expected HOST:PORT, such as 127.0.0.1:7603'
    throw new KonorError('KONOR_CLI_USAGE', `${expected}, got ${JSON.stringify(text)}`, { cause })
  }
}

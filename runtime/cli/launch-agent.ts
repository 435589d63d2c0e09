// The start of an agent from its settings, which `konor agent` and `konor run --join` share.
import type { AgentHost } from '../../agent/agent-host.ts'
import type { AgentOptions, RunningAgent } from '../../agent/agent.ts'
import type { Clock } from '../lib/ports/clock.ts'
import type { Logger } from '../lib/ports/logger.ts'
import { readCloudMetadata } from '../lib/ports/node/cloud-metadata.ts'
import { platformFacts } from '../lib/ports/node/platform-facts.ts'
import { swarmSettings } from './daemon.ts'
import { programVersion } from './program-version.ts'
import { parseLabel, rereadTokenFiles, socketAccess, withTokensOf } from './settings/agent-settings.ts'
import type { Settings } from './settings/resolve-settings.ts'

/** The options that the command decides. */
export interface LaunchOptions extends Omit<AgentOptions, 'tokens' | 'transport' | 'version' | 'host'> {
  readonly host?: Partial<AgentHost>
  /** The tokens of `--token-file`, if the command has already read them. */
  readonly fileTokens?: readonly string[]
}

export interface LaunchedAgent {
  readonly agent: RunningAgent
  readonly metricsUrl: string | undefined
  /** Stops the agent and all that was started for it. */
  readonly stop: () => Promise<void>
}

/** Throws the errors of `startAgent`, and `KONOR_CLI_USAGE`. Nothing keeps the process alive after an error. */
export async function launchAgent(
  settings: Settings,
  note: (line: string) => void,
  { fileTokens, ...options }: LaunchOptions,
): Promise<LaunchedAgent> {
  const { clock, logger, dataDir } = options
  const node = nodeOptions(settings)
  const { startAgent } = await import('../../agent/agent.ts')
  const { nodeAgentHost } = await import('../../agent/agent-host.ts')
  const { unixSocketListener } = await import('../../agent/socket/unix-socket.ts')
  const host = { ...nodeAgentHost, listen: unixSocketListener(socketAccess(settings)), ...options.host }
  const platform = await cloudMetadata(settings, options)
  const { transport, leave } = await transportToCentral(settings, logger)
  const start = (tokens: readonly string[]): Promise<RunningAgent> =>
    startAgent({
      ...node,
      ...options,
      tokens: [...settings.list('token'), ...tokens],
      rereadTokens: () => [...settings.list('token'), ...rereadTokenFiles(settings.list('token-file'))],
      host,
      transport,
      platform,
      version: programVersion(),
    })
  try {
    const metrics = await servedMetrics(settings, dataDir, { clock, logger })
    const agent = await withTokensOf(settings.list('token-file'), note, start, fileTokens)
    metrics?.setAgent(agent)
    return { agent, metricsUrl: metrics?.url, stop: () => agent.stop().then(leave) }
  } catch (thrown) {
    await leave()
    throw thrown
  }
}

function nodeOptions(settings: Settings) {
  const name = settings.text('name')
  const sealKeyFile = settings.text('seal-key-file')
  const gossip = settings.text('gossip')
  const labels =
    settings.origin('label') === undefined ? undefined : settings.list('label').filter(label => label !== '')
  return {
    // An empty label removes all labels. Without `--label`, the agent retains its labels.
    ...(labels === undefined ? {} : { labels: Object.fromEntries(labels.map(parseLabel)) }),
    ...(name === undefined ? {} : { name }),
    ...(sealKeyFile === undefined ? {} : { sealKeyFile }),
    ...(gossip === undefined ? {} : { gossip }),
  }
}

/** Loads the HTTP server and the Prometheus client only if metrics are enabled. */
async function servedMetrics(settings: Settings, dataDir: string, ports: { clock: Clock; logger: Logger }) {
  const address = settings.text('metrics')
  if (address === undefined) return undefined
  const { serveMetrics } = await import('../../agent/metrics/serve-metrics.ts')
  return serveMetrics({ ...ports, address, dataDir, version: programVersion() })
}

/** Uses TCP to the token's addresses, or hyperswarm, whose packages are loaded only on demand. */
async function transportToCentral(settings: Settings, logger: Logger) {
  const swarm = swarmSettings(settings)
  if (swarm === undefined) {
    const { createTcpTransport } = await import('../network/links/tcp-link.ts')
    return { transport: createTcpTransport(), leave: async () => {} }
  }
  const { createSwarmTransport } = await import('../network/links/swarm/swarm-link.ts')
  const transport = createSwarmTransport({ ...swarm, logger })
  return { transport, leave: () => transport.close() }
}

/** Returns the region, zone and instance type if `--cloud-metadata` is set. */
async function cloudMetadata(
  settings: Settings,
  { clock, logger }: Pick<LaunchOptions, 'clock' | 'logger'>,
): Promise<Readonly<Record<string, string>>> {
  if (!settings.isOn('cloud-metadata')) return {}
  const { provider = '' } = platformFacts()
  return readCloudMetadata({ provider, clock, logger })
}

import { resolve } from 'node:path'
import process from 'node:process'
import type { Command } from 'commander'
import type { RunningAgent } from '../../../agent/agent.ts'
import { readCloudMetadata } from '../../lib/ports/node/cloud-metadata.ts'
import { platformFacts } from '../../lib/ports/node/platform-facts.ts'
import type { Clock } from '../../lib/ports/clock.ts'
import type { Logger } from '../../lib/ports/logger.ts'
import type { Reloads } from '../../lib/ports/reloads.ts'
import type { Printable } from '../output/print.ts'
import { programPorts, runUntilSignalled, swarmSettings } from '../daemon.ts'
import { programVersion } from '../program-version.ts'
import { parseLabel, socketAccess, withTokensOf } from '../settings/agent-settings.ts'
import { groupSocketsOf } from '../settings/group-sockets.ts'
import { openSession, sectionSettings } from '../session.ts'
import { writableDataDir } from '../settings/default-paths.ts'
import { startReloads, SignalledReloads } from '../settings/reloads.ts'
import { declareSettings, type Settings } from '../settings/resolve-settings.ts'
import { declareAgentInstall } from './agent-install.ts'
import type { CliCommand } from '../cli-command.ts'

export function declareAgent(program: CliCommand): void {
  const agentCommand = program
    .command('agent')
    .summary('run the agent on a node')
    .description(
      'Run the agent on a node. The agent receives configuration from central, stores it, and serves it to local processes. SIGHUP reloads the log level and the --apps file.',
    )
    .example('konor agent --token-file token', 'Join with a token. Later starts need no token')
    .example('konor agent --token-file token --name n7 --label zone=eu-1', 'Set the node name and a label')
    .example('konor agent --socket-group www-data', 'Let the Unix group www-data use the socket')
    .example(
      'konor agent --group-socket bank=/run/konor/bank.sock --group-socket-owner bank=bank-apps',
      'Serve the group bank only to the Unix group bank-apps',
    )
    .example('konor agent --apps /etc/konta/config.yaml', 'Also deploy Docker Compose applications from Git')
    .example('konor agent --engine terraform', 'Also act as a runner for Terraform deployments')
    .next('konor get nodes, then konor run --group GROUP -- COMMAND.')
    .action(async (_options: object, command: Command) => {
      const reloads = new SignalledReloads()
      const session = await openSession(command)
      const settings = await sectionSettings(command, 'agent')
      const options = agentOptions(settings)
      const { rootLogger, ...ports } = await programPorts('konor-agent', settings)
      const { startAgent } = await import('../../../agent/agent.ts')
      const { chosenSocketPath, thisSocketHost } =
        await import('../../../agent/socket/default-socket-path.ts')
      const socketPath = settings.text('socket') ?? chosenSocketPath(thisSocketHost())
      const sockets = await socketOptions(settings, socketPath, ports.logger)
      const metrics = await servedMetrics(settings, options.dataDir, ports)
      const { transport, leave } = await transportToCentral(settings, ports.logger)
      const platform = await cloudMetadata(settings, ports)
      const managed = await managedApps(settings, socketPath, ports.logger, reloads)
      const runner = await runnerOf(settings, options.dataDir, ports.logger)
      const start = (tokens: readonly string[]) =>
        startAgent({
          ...options,
          ...ports,
          tokens: [...settings.list('token'), ...tokens],
          ...sockets,
          transport,
          ...(managed === undefined ? {} : { apps: managed.apps }),
          ...(runner === undefined ? {} : { runner }),
          platform,
          version: programVersion(),
        })
      const agent = await withTokensOf(settings.list('token-file'), line => session.io.note(line), start)
      managed?.apps.start()
      metrics?.setAgent(agent)
      await session.print(startupSummary(agent, metrics?.url))
      const at = [undefined, 'fallback'].includes(settings.origin('socket'))
        ? ''
        : ` --socket ${agent.socketPath}`
      session.io.note(`next: konor run --group GROUP${at} -- COMMAND, or use an SDK`)
      const close = async (): Promise<void> => {
        await Promise.all([managed?.close(), runner?.stop()])
        await agent.stop()
        await leave()
      }
      const file = session.settings.text('config')
      startReloads({ section: 'agent', file, settings, logger: rootLogger, reloads }, () =>
        sectionSettings(command, 'agent'),
      )
      await runUntilSignalled({ logger: ports.logger, close, ended: agent.ended })
    })
  declareSettings(agentCommand, 'agent')
  declareAgentInstall(agentCommand)
}

function startupSummary({ node, socketPath }: RunningAgent, metricsUrl: string | undefined): Printable {
  const metricsLine = metricsUrl === undefined ? '' : `metrics  ${metricsUrl}\n`
  return {
    data: { node, socketPath, pid: process.pid, ...(metricsUrl === undefined ? {} : { metricsUrl }) },
    names: [`node/${node}`],
    text: () => `node     ${node}\nsocket   ${socketPath}\n${metricsLine}`,
  }
}

async function socketOptions(settings: Settings, socketPath: string, logger: Logger) {
  const { nodeAgentHost } = await import('../../../agent/agent-host.ts')
  const { unixSocketListener } = await import('../../../agent/socket/unix-socket.ts')
  const listen = unixSocketListener(socketAccess(settings))
  const groupSockets = groupSocketsOf(settings, socketPath).map(({ path, groups, ...access }) => {
    if (access.gid === undefined)
      logger.warn(
        { path, groups },
        "the socket has no --group-socket-owner, so the agent's Unix group can use it",
      )
    return { path, groups, listen: unixSocketListener(access) }
  })
  return { socketPath, groupSockets, host: { ...nodeAgentHost, listen } }
}

function agentOptions(settings: Settings) {
  const name = settings.text('name')
  const sealKeyFile = settings.text('seal-key-file')
  const gossip = settings.text('gossip')
  const labels =
    settings.origin('label') === undefined ? undefined : settings.list('label').filter(label => label !== '')
  return {
    dataDir: writableDataDir(settings.text('data'), process.env),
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
  const { serveMetrics } = await import('../../../agent/metrics/serve-metrics.ts')
  return serveMetrics({ ...ports, address, dataDir, version: programVersion() })
}

async function runnerOf(settings: Settings, dataDir: string, logger: Logger) {
  const names = settings.list('engine')
  if (names.length === 0) return undefined
  const { createEngines } = await import('../../../agent/create-engines.ts')
  const { Runner } = await import('../../../agent/engines/runner.ts')
  const engines = createEngines(names, settings.list('argocd-allow'))
  return new Runner({ folder: resolve(dataDir, 'engines'), engines, logger })
}

async function managedApps(settings: Settings, socket: string, logger: Logger, reloads: Reloads) {
  const file = settings.text('apps')
  if (file === undefined) return undefined
  const { openApps } = await import('../konta/open-apps.ts')
  const dataDir = writableDataDir(settings.text('apps-data') ?? '/var/lib/konta', process.env)
  return openApps({ file, dataDir, socket, env: process.env, logger, reloads })
}

/** Uses TCP to the token's addresses, or hyperswarm, whose packages are loaded only on demand. */
async function transportToCentral(settings: Settings, logger: Logger) {
  const swarm = swarmSettings(settings)
  if (swarm === undefined) {
    const { createTcpTransport } = await import('../../network/links/tcp-link.ts')
    return { transport: createTcpTransport(), leave: async () => {} }
  }
  const { createSwarmTransport } = await import('../../network/links/swarm/swarm-link.ts')
  const transport = createSwarmTransport({ ...swarm, logger })
  return { transport, leave: () => transport.close() }
}

/** Returns the region, zone and instance type if `--cloud-metadata` is set. */
async function cloudMetadata(
  settings: Settings,
  { clock, logger }: Pick<Awaited<ReturnType<typeof programPorts>>, 'clock' | 'logger'>,
): Promise<Readonly<Record<string, string>>> {
  if (!settings.isOn('cloud-metadata')) return {}
  const { provider = '' } = platformFacts()
  return readCloudMetadata({ provider, clock, logger })
}

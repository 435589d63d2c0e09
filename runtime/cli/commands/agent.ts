import { resolve } from 'node:path'
import process from 'node:process'
import type { Command } from 'commander'
import type { RunningAgent } from '../../../agent/agent.ts'
import type { Logger } from '../../lib/ports/logger.ts'
import type { Reloads } from '../../lib/ports/reloads.ts'
import type { Printable } from '../output/print.ts'
import { programPorts, runUntilSignalled } from '../daemon.ts'
import { launchAgent } from '../launch-agent.ts'
import { groupSocketsOf } from '../settings/group-sockets.ts'
import { refuseRedirectedRunner } from '../settings/agent-settings.ts'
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
      refuseRedirectedRunner(settings)
      const dataDir = writableDataDir(settings.text('data'), process.env)
      const { rootLogger, ...ports } = await programPorts('konor-agent', settings)
      const { chosenSocketPath, thisSocketHost } =
        await import('../../../agent/socket/default-socket-path.ts')
      const socketPath = settings.text('socket') ?? chosenSocketPath(thisSocketHost())
      const groupSockets = await groupSocketListeners(settings, socketPath, ports.logger)
      const managed = await managedApps(settings, socketPath, ports.logger, reloads)
      const runner = await runnerOf(settings, dataDir, ports.logger)
      const { agent, metricsUrl, stop } = await launchAgent(settings, line => session.io.note(line), {
        ...ports,
        dataDir,
        socketPath,
        groupSockets,
        ...(managed === undefined ? {} : { apps: managed.apps }),
        ...(runner === undefined ? {} : { runner }),
      })
      managed?.apps.start()
      await session.print(startupSummary(agent, metricsUrl))
      const at = [undefined, 'fallback'].includes(settings.origin('socket'))
        ? ''
        : ` --socket ${agent.socketPath}`
      session.io.note(`next: konor run --group GROUP${at} -- COMMAND, or use an SDK`)
      const close = async (): Promise<void> => {
        await Promise.all([managed?.close(), runner?.stop()])
        await stop()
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

async function groupSocketListeners(settings: Settings, socketPath: string, logger: Logger) {
  const { unixSocketListener } = await import('../../../agent/socket/unix-socket.ts')
  return groupSocketsOf(settings, socketPath).map(({ path, groups, ...access }) => {
    if (access.gid === undefined)
      logger.warn(
        { path, groups },
        "the socket has no --group-socket-owner, so the agent's Unix group can use it",
      )
    return { path, groups, listen: unixSocketListener(access) }
  })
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

import type { Command } from 'commander'
import { sectionSettings } from '../session.ts'
import { unsupportedSystem } from '../supported-system.ts'
import type { CliCommand } from '../cli-command.ts'

interface Options {
  readonly dryRun?: true
  readonly purge?: true
  readonly services?: string
}

/** Declares the subcommands of `konor agent`. They load lazily, so they do not slow the agent's startup. */
export function declareAgentInstall(agent: CliCommand): void {
  agent
    .command('install')
    .summary('install the agent as a systemd service and join the cluster')
    .description(
      'Install the agent as a systemd service and join the cluster. The command creates the user konor-agent, stores the token in /etc/konor/token, and starts the unit. It then waits 30s (or --timeout) for the node to join. Flags of konor agent are passed to the service. If you pass none, the service keeps its previous flags. You can safely run the command again.',
    )
    .option('--services <file>', 'also run this file of konor run --services, as the unit konor-services')
    .option('--dry-run', 'print the steps and files without changing anything')
    .example('konor agent install --token TOKEN', 'Join this machine to the cluster (as root)')
    .example('konor agent install --token-file token --name n7 --dry-run', 'Preview the installation')
    .example('konor agent install', 'Restart the service with this version after an upgrade')
    .next('konor run --group GROUP -- COMMAND.')
    .run(async (session, { dryRun, services }: Options, command: Command) => {
      // Load libsodium first, so that an unsupported system gets no service that keeps restarting.
      const { createKeyPair } = await import('../../network/links/secret-stream.ts')
      try {
        createKeyPair()
      } catch (thrown) {
        // Other failures, such as a `noexec` temporary directory, do not affect the service.
        if (unsupportedSystem(thrown) !== undefined) throw thrown
      }
      const { installAgent } = await import('../install/install-agent.ts')
      await installAgent(session, await sectionSettings(command, 'agent'), dryRun === true, services)
    })

  agent
    .command('uninstall')
    .summary('stop the service and remove its unit and token')
    .description(
      'Stop the service and remove its unit and token. The unit konor-services and its programs stop too. The executable, the user and /etc/konor/konor.yaml remain. The data remains unless you pass --purge.',
    )
    .option('--purge', "also remove the data and the node's key, so the node needs a new token to rejoin")
    .option('--dry-run', 'print the steps without changing anything')
    .example('konor agent uninstall --purge', 'Remove the agent and its data (as root)')
    .next('konor node remove NAME, on a machine that has an API key.')
    .run(async (session, { purge, dryRun }: Options) => {
      const { uninstallAgent } = await import('../install/install-agent.ts')
      await uninstallAgent(session, purge === true, dryRun === true)
    })

  agent
    .command('copy')
    .summary('copy the single-file executable and its folder konor-lib, for use in any Linux image')
    .argument('<path>', 'destination file or directory')
    .example('konor agent copy /shared/konor', 'Copy the executable in an init container that has no shell')
    .next('/shared/konor run --group GROUP -- COMMAND, in the application container.')
    .run(async (session, path: string) => {
      const { copyProgram } = await import('../install/install-agent.ts')
      copyProgram(session, path)
    })
}

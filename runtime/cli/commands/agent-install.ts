import type { Command } from 'commander'
import { openSession, sectionSettings } from '../session.ts'
import { addExamples } from '../command-help.ts'

interface Options {
  readonly dryRun?: true
  readonly purge?: true
  readonly services?: string
}

/** Declares the subcommands of `konor agent`. They load lazily, so they do not slow the agent's startup. */
export function declareAgentInstall(agent: Command): void {
  const install = agent
    .command('install')
    .summary('install the agent as a systemd service and join the cluster')
    .description(
      'Install the agent as a systemd service and join the cluster. The command creates the user konor-agent, stores the token in /etc/konor/token, and starts the unit. It then waits 30s (or --timeout) for the node to join. Flags of konor agent are passed to the service. If you pass none, the service keeps its previous flags. You can safely run the command again.',
    )
    .option('--services <file>', 'also run this file of konor run --services, as the unit konor-services')
    .option('--dry-run', 'print the steps and files without changing anything')
    .action(async ({ dryRun, services }: Options, command: Command) => {
      const { installAgent } = await import('../install/install-agent.ts')
      await installAgent(
        await openSession(command),
        await sectionSettings(command, 'agent'),
        dryRun === true,
        services,
      )
    })
  addExamples(install, {
    examples: [
      ['konor agent install --token TOKEN', 'Join this machine to the cluster (as root)'],
      ['konor agent install --token-file token --name n7 --dry-run', 'Preview the installation'],
      ['konor agent install', 'Restart the service with this version after an upgrade'],
    ],
    next: 'konor run --group GROUP -- COMMAND.',
  })

  const uninstall = agent
    .command('uninstall')
    .summary('stop the service and remove its unit and token')
    .description(
      'Stop the service and remove its unit and token. The unit konor-services and its programs stop too. The executable, the user and /etc/konor/konor.yaml remain. The data remains unless you pass --purge.',
    )
    .option('--purge', "also remove the data and the node's key, so the node needs a new token to rejoin")
    .option('--dry-run', 'print the steps without changing anything')
    .action(async ({ purge, dryRun }: Options, command: Command) => {
      const { uninstallAgent } = await import('../install/install-agent.ts')
      await uninstallAgent(await openSession(command), purge === true, dryRun === true)
    })
  addExamples(uninstall, {
    examples: [['konor agent uninstall --purge', 'Remove the agent and its data (as root)']],
    next: 'konor node remove NAME, on a machine that has an API key.',
  })

  const copy = agent
    .command('copy')
    .summary('copy the single-file executable, for example into a shared volume')
    .argument('<path>', 'destination file or directory')
    .action(async (path: string, _options: object, command: Command) => {
      const { copyProgram } = await import('../install/install-agent.ts')
      copyProgram(await openSession(command), path)
    })
  addExamples(copy, {
    examples: [
      ['konor agent copy /shared/konor', 'Copy the executable in an init container that has no shell'],
    ],
    next: '/shared/konor run --group GROUP -- COMMAND, in the application container.',
  })
}

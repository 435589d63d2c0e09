import type { Command } from 'commander'
import { openSession, sectionSettings } from '../session.ts'
import { teach } from '../verb.ts'

interface Options {
  readonly dryRun?: true
  readonly purge?: true
}

/** The verbs below `konor agent`. What they do is loaded when they run, so an agent starts no later for them. */
export function declareAgentInstall(agent: Command): void {
  const install = agent
    .command('install')
    .summary('make the agent a service of systemd, and join')
    .description(
      'Makes the user konor-agent, keeps the token in /etc/konor/token, writes and starts the unit, and waits until the node has joined: 30s, or --timeout. Flags of konor agent go to the service; without any, those of the run before stay. It may be run again.',
    )
    .option('--dry-run', 'show the steps and files, and change nothing')
    .action(async ({ dryRun }: Options, command: Command) => {
      const { installAgent } = await import('../install/install-agent.ts')
      await installAgent(await openSession(command), await sectionSettings(command, 'agent'), dryRun === true)
    })
  teach(install, {
    examples: [
      ['konor agent install --token TOKEN', 'as root: join this machine'],
      ['konor agent install --token-file token --name n7 --dry-run', 'what it would do'],
      ['konor agent install', 'after an upgrade: restart with this version'],
    ],
    next: 'konor run --group GROUP -- COMMAND.',
  })

  const uninstall = agent
    .command('uninstall')
    .summary('stop the service, and remove its unit and token')
    .description('The program, its user and /etc/konor/konor.yaml stay; the data stays unless --purge.')
    .option('--purge', 'also remove the data, with the key of the node: it then needs a new token')
    .option('--dry-run', 'show the steps, and change nothing')
    .action(async ({ purge, dryRun }: Options, command: Command) => {
      const { uninstallAgent } = await import('../install/install-agent.ts')
      await uninstallAgent(await openSession(command), purge === true, dryRun === true)
    })
  teach(uninstall, {
    examples: [['konor agent uninstall --purge', 'as root: this machine is no node any more']],
    next: 'konor node remove NAME where central is.',
  })

  const copy = agent
    .command('copy')
    .summary('copy the single file, as into a volume that containers share')
    .argument('<path>', 'the new file, or a folder for it')
    .action(async (path: string, _options: object, command: Command) => {
      const { copyProgram } = await import('../install/install-agent.ts')
      copyProgram(await openSession(command), path)
    })
  teach(copy, {
    examples: [['konor agent copy /shared/konor', 'in an init container, which needs no shell']],
    next: '/shared/konor run --group GROUP -- COMMAND in the container of the program.',
  })
}

import type { Command } from 'commander'
import { openSession } from '../session.ts'
import { addExamples } from '../command-help.ts'
import { programVersion } from '../program-version.ts'

export function declareVersion(program: Command): void {
  const subcommand = program
    .command('version')
    .summary('print the version')
    .description('Print the version of konor. This command does not contact central.')
    .action(async (_options: object, command: Command) => {
      const session = await openSession(command)
      const version = programVersion()
      await session.print({
        data: { version },
        names: [`version/${version}`],
        text: () => `konor ${version}\n`,
      })
    })
  addExamples(subcommand, {
    examples: [['konor version -o json', 'Print the version as JSON']],
    next: 'konor get nodes shows the version of each agent.',
  })
}

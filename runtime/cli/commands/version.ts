import type { Command } from 'commander'
import { openSession } from '../session.ts'
import { teach } from '../verb.ts'
import { programVersion } from '../program-version.ts'

export function declareVersion(program: Command): void {
  const verb = program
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
  teach(verb, {
    examples: [['konor version -o json', 'Print the version as JSON']],
    next: 'konor get nodes shows the version of each agent.',
  })
}

import { programVersion } from '../program-version.ts'
import type { CliCommand } from '../cli-command.ts'

export function declareVersion(program: CliCommand): void {
  program
    .command('version')
    .summary('print the version')
    .description('Print the version of konor. This command does not contact central.')
    .example('konor version -o json', 'Print the version as JSON')
    .next('konor get nodes shows the version of each agent.')
    .run(async session => {
      const version = programVersion()
      await session.print({
        data: { version },
        names: [`version/${version}`],
        text: () => `konor ${version}\n`,
      })
    })
}

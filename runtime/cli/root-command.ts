import { Command } from 'commander'
import { programVersion } from './program-version.ts'
import { declareSettings } from './settings/resolve-settings.ts'
import { refuseHelpOfUnknownCommands, suggestCommands } from './unknown-commands.ts'
import { descriptionOf } from './command-help.ts'
import { CliCommand } from './cli-command.ts'

const GLOBAL_OPTIONS = 'Run "konor --help" for the global options, such as --url, --timeout and -o.'

/**
 * Creates `konor` with its global flags and the given commands. Usage errors throw `CommanderError` instead of
 * exiting.
 */
export function createRootCommand(
  declareCommands: (program: CliCommand) => void,
  gettingStarted = 'To get started, run konor demo. To set up a cluster, run konor up.',
): CliCommand {
  const program = new CliCommand('konor')
    .description(
      'Roll out configuration to the processes on your nodes, and roll it back when they reject it.',
    )
    .version(programVersion(), '-V, --version', 'Print the version.')
    .showHelpAfterError('Run "konor COMMAND --help" for usage and examples.')
    .configureHelp({
      commandDescription: descriptionOf,
      // Omit the arguments, which would leave too little room for the summaries.
      subcommandTerm: command => [command.name(), ...command.aliases()].join('|'),
      sortSubcommands: false,
    })
    .addHelpText('after', `\n${gettingStarted}`)
    .addHelpText('afterAll', ({ command }) => (command.parent === null ? '' : `\n${GLOBAL_OPTIONS}`))
  declareSettings(program, 'client')
  declareCommands(program)
  throwUsageErrors(program)
  refuseHelpOfUnknownCommands(program)
  suggestCommands(program)
  return program
}

/** Commander copies settings to a subcommand only at declaration, so set the override on each one. */
function throwUsageErrors(command: Command): void {
  command.exitOverride()
  for (const subcommand of command.commands) throwUsageErrors(subcommand)
}

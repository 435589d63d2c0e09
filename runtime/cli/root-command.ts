import { type Command, Help } from 'commander'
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
      'Konorkestra rolls out configuration to the processes on your nodes, and rolls it back when they reject it.',
    )
    .version(programVersion(), '-V, --version', 'Print the version.')
    .configureHelp({
      commandDescription: descriptionOf,
      // Omit the arguments, which would leave too little room for the summaries.
      subcommandTerm: command => [command.name(), ...command.aliases()].join('|'),
      sortSubcommands: false,
      formatHelp,
    })
    .addHelpText('after', `\n${gettingStarted}`)
    .addHelpText('afterAll', ({ command }) => (command.parent === null ? '' : `\n${GLOBAL_OPTIONS}`))
  declareSettings(program, 'client')
  declareCommands(program)
  throwUsageErrors(program, 'konor')
  refuseHelpOfUnknownCommands(program)
  suggestCommands(program)
  return program
}

/** Commander copies settings to a subcommand only at declaration, so set the override on each one. */
function throwUsageErrors(command: Command, words: string): void {
  command.exitOverride().showHelpAfterError(`Run "${words} --help" for usage and examples.`)
  for (const subcommand of command.commands) throwUsageErrors(subcommand, `${words} ${subcommand.name()}`)
}

/** The help of `konor` itself starts with what the program is, and lists the commands before the global options. */
function formatHelp(command: Command, help: Help): string {
  const text = Help.prototype.formatHelp.call(help, command, help)
  if (command.parent !== null) return text
  const [usage, description, options, ...commands] = text.trimEnd().split('\n\n')
  return `${[description, usage, ...commands, options].join('\n\n')}\n`
}

import { Command } from 'commander'
import { programVersion } from './program-version.ts'
import { declareSettings } from './settings/resolve-settings.ts'
import { refuseHelpOfUnknownVerbs, suggestCommands } from './unknown-verbs.ts'
import { descriptionOf } from './verb.ts'

const GLOBAL_OPTIONS = 'Run "konor --help" for the global options, such as --url, --timeout and -o.'

/** `konor` with its global flags and the given verbs. Usage errors throw `CommanderError` and end no process. */
export function createRootCommand(
  declareVerbs: (program: Command) => void,
  beginning = 'To get started, run konor demo. To set up a cluster, run konor up.',
): Command {
  const program = new Command('konor')
    .description(
      'Roll out configuration to the processes on your nodes, and roll it back when they reject it.',
    )
    .version(programVersion(), '-V, --version', 'Print the version.')
    .showHelpAfterError('Run "konor COMMAND --help" for usage and examples.')
    .configureHelp({
      commandDescription: descriptionOf,
      // With their arguments, the names would leave too little room for the summaries.
      subcommandTerm: command => [command.name(), ...command.aliases()].join('|'),
      sortSubcommands: false,
    })
    .addHelpText('after', `\n${beginning}`)
    .addHelpText('afterAll', ({ command }) => (command.parent === null ? '' : `\n${GLOBAL_OPTIONS}`))
  declareSettings(program, 'client')
  declareVerbs(program)
  throwUsageErrors(program)
  refuseHelpOfUnknownVerbs(program)
  suggestCommands(program)
  return program
}

/** Commander copies its settings to verbs when they are declared, so each one is told. */
function throwUsageErrors(command: Command): void {
  command.exitOverride()
  for (const verb of command.commands) throwUsageErrors(verb)
}

import { Command } from 'commander'
import { programVersion } from './program-version.ts'
import { declareSettings } from './settings/resolve-settings.ts'
import { refuseHelpOfUnknownVerbs, suggestCommands } from './unknown-verbs.ts'

/** `konor` with its global flags and the given verbs. Usage errors throw `CommanderError` and end no process. */
export function createRootCommand(
  declareVerbs: (program: Command) => void,
  beginning = 'Begin with: konor up, then konor apply -f FILE, then konor token create GROUP.',
): Command {
  const program = new Command('konor')
    .description('Rolls configuration out to every process on every node, safely, and can show that it did.')
    .version(programVersion(), '-V, --version', 'the version of this program')
    .showHelpAfterError('(konor VERB --help shows arguments and an example)')
    .configureHelp({ showGlobalOptions: true, sortSubcommands: false })
    .addHelpText('after', `\n${beginning}`)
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

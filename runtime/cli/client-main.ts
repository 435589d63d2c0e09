// Entry point for one client command. The built `konor` runs it instead of `main.ts` when the first argument is in
// `CLIENT_COMMANDS`. Loading the full program would take longer than the command itself.
import process from 'node:process'
import { KINDS } from '../kinds.ts'
import { CLIENT_COMMANDS } from './client-commands.ts'
import { resourceTypesOf } from './resources/resource-types.ts'
import { createRootCommand } from './root-command.ts'
import { runProgram } from './run-program.ts'

async function main(verb = ''): Promise<void> {
  const declare = await CLIENT_COMMANDS[verb]?.()
  await runProgram(createRootCommand(root => declare?.(root, { resources: resourceTypesOf(KINDS) })))
}

await main(process.argv[2])

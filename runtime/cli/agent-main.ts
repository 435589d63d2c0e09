// `konor agent` without the other verbs; the built `konor` runs this in place of `main.ts` when its first word is
// `agent`. After a reboot the programs of a node wait for the agent, and the other verbs take long to load.
import { createRootCommand } from './root-command.ts'
import { runProgram } from './run-program.ts'
import { declareAgent } from './commands/agent.ts'

await runProgram(createRootCommand(declareAgent))

// Entry point for only `konor agent`. The built `konor` runs it instead of `main.ts` when the first argument is
// `agent`. After a reboot, a node's processes wait for the agent, and the other commands are slow to load.
import { createRootCommand } from './root-command.ts'
import { runProgram } from './run-program.ts'
import { declareAgent } from './commands/agent.ts'

await runProgram(createRootCommand(declareAgent))

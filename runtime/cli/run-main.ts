// Entry point for only `konor run`. The built `konor` runs it instead of `main.ts` when the first argument is `run`.
// Each wrapped program has its own `konor run`, and the other commands would more than double its memory.
import { createRootCommand } from './root-command.ts'
import { runProgram } from './run-program.ts'
import { declareRun } from './commands/run.ts'

await runProgram(createRootCommand(declareRun))

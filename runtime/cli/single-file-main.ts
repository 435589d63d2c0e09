// The `konor` of the single file: the verbs that a node needs, and nothing of central.
import { createRootCommand } from './root-command.ts'
import { runProgram } from './run-program.ts'
import { declareAgent } from './commands/agent.ts'
import { declareRead } from './commands/read.ts'
import { declareRun } from './commands/run.ts'
import { declareVersion } from './commands/version.ts'

const OTHER_VERBS =
  'This executable has only the node commands. For the others, such as up and get, install the konorkestra package.'

const program = createRootCommand(root => {
  for (const declare of [declareAgent, declareRun, declareRead, declareVersion]) declare(root)
}, `To get started, run konor agent install --token TOKEN. ${OTHER_VERBS}`)
await runProgram(program.showHelpAfterError(OTHER_VERBS))

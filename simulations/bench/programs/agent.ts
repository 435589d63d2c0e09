import { join } from 'node:path'
import type { ChildOptions, ChildProgram } from '../../kit/child-program.test.kit.ts'
import { spawnKonor } from '../../kit/spawn-konor.test.kit.ts'
import { tempDir } from '../../kit/temp-dir.test.kit.ts'
import type { BenchContext } from '../bench.ts'

/** Node processes these variables before any script. They would add the same cost to both sides and flatter a ratio. */
export const PLAIN_NODE = { NODE_EXTRA_CA_CERTS: undefined, NODE_OPTIONS: undefined }

export interface AgentProgram {
  readonly program: ChildProgram
  readonly socketPath: string
  readonly dataDir: string
}

/** Starts a real `konor agent` process with its own data directory. */
export function startAgentProgram(context: BenchContext, name: string, token: string): AgentProgram {
  const dataDir = tempDir(context)
  return { dataDir, ...restartAgentProgram(context, name, dataDir, ['--token', token]) }
}

/** Starts an agent on an existing data directory. */
export function restartAgentProgram(
  context: BenchContext,
  name: string,
  dataDir: string,
  more: readonly string[] = [],
  env: ChildOptions['env'] = {},
): Omit<AgentProgram, 'dataDir'> {
  const socketPath = join(dataDir, 'agent.sock')
  const program = spawnKonor(
    context,
    ['agent', '--data', dataDir, '--socket', socketPath, '--name', name, ...more],
    { env, logsToFile: true },
  )
  return { program, socketPath }
}

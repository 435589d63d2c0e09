import { join } from 'node:path'
import type { ExecutionContext } from 'ava'
import { runTool } from '../../simulations/kit/go-tool.test.kit.ts'
import { tempDir } from '../../simulations/kit/temp-dir.test.kit.ts'

/** Builds the program in a folder under `runtime/go` and returns the output folder. */
export async function buildProgram(t: ExecutionContext, folder: string): Promise<string> {
  const built = tempDir(t)
  await runTool(t, join('runtime/go', folder), 'go', 'build', '-o', `${built}/`, '.')
  return built
}

/** Returns variables that point a program at this cluster and override the ambient environment. */
export function variablesFor({ url, key, home }: { url: string; key: () => string; home: string }) {
  return { KONOR_URL: url, KONOR_API_KEY: key(), KONOR_CONTEXT: '', KONOR_TIMEOUT: '', XDG_CONFIG_HOME: home }
}

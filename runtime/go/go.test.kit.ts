import { join } from 'node:path'
import test, { type ExecutionContext } from 'ava'
import { ChildProgram } from '../../simulations/kit/child-program.test.kit.ts'
import { findProgram } from '../../simulations/kit/system-program.test.kit.ts'
import { tempDir } from '../../simulations/kit/temp-dir.test.kit.ts'
import { testWithout } from '../../simulations/kit/test-with.test.kit.ts'

/** The first build downloads and compiles the plugin framework. */
const GO_HANG_MS = 15 * 60_000

/** Declares tests that need these programs. They run serially, because each one saturates the machine. */
export function testNeeding(...programs: readonly string[]) {
  const missing = programs.filter(name => findProgram(name) === undefined)
  return missing.length === 0 ? test.serial : testWithout(`these tests need ${missing.join(' and ')}`)
}

/** Runs a Go tool and returns its stdout. Throws with its output if it fails. */
export async function runTool(t: ExecutionContext, cwd: string, tool: string, ...args: string[]) {
  t.timeout(GO_HANG_MS)
  const program = new ChildProgram(t, tool, args, { cwd })
  const { code } = await program.exited
  if (code !== 0) throw new Error(`${tool} ${args.join(' ')}:\n${program.stdout}${program.stderr}`)
  return program.stdout
}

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

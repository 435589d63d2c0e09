import test, { type ExecutionContext } from 'ava'
import { ChildProgram } from './child-program.test.kit.ts'
import { findProgram } from './system-program.test.kit.ts'
import { testWithout } from './test-with.test.kit.ts'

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

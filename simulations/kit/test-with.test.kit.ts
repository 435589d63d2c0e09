import test, { type ExecutionContext } from 'ava'
import { needSystemProgram, type SystemProgramName } from './system-program.test.kit.ts'

export type TestBody = (t: ExecutionContext, path: string) => void | Promise<void>

/**
 * Returns a function that declares tests that need a system program. Each body receives the program's path. If the
 * program is unavailable, the tests are skipped with the reason, or the file fails under `CI=true`.
 *
 *     const testWithPromtool = testWith('promtool')
 *     testWithPromtool('the metrics pass promtool', async (t, promtool) => { … })
 */
export function testWith(name: SystemProgramName): (title: string, body: TestBody) => void {
  const program = needSystemProgram(name)
  if (program.path === undefined) return testWithout(program.missing)
  const { path } = program
  return (title, body) => test(title, t => body(t, path))
}

/**
 * Returns a function that declares tests as skipped, with `missing` as the reason. Throws under `CI=true`, so that a
 * skipped test cannot appear to pass.
 */
export function testWithout(missing: string): (title: string, body: unknown) => void {
  if (process.env['CI'] === 'true') throw new Error(missing)
  return title => test.skip(`${title} [skipped: ${missing}]`, () => {})
}

/**
 * Declares a test of something that only Linux has. Other systems skip it, even under `CI=true`. A simulation of macOS
 * omits it, because the same CI run has it on Linux.
 */
export function testOnLinux(title: string, body: (t: ExecutionContext) => void | Promise<void>): void {
  if (process.platform === 'linux') test(title, body)
  else if (!process.env['KONOR_TEST_SIMULATES_MACOS'])
    test.skip(`${title} [skipped: it needs Linux]`, () => {})
}

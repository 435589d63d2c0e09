import test from 'ava'
import { ChildProgram } from '../../../../simulations/kit/child-program.test.kit.ts'
import { tempDir } from '../../../../simulations/kit/temp-dir.test.kit.ts'

const PROTECT = `(await import(${JSON.stringify(new URL('daemon-output.js', import.meta.url))})).protectOutput()`
const MARK_EXIT = `const fs = await import('node:fs'); process.once('exit', () => fs.writeFileSync('exiting', ''))`
const READ_AT_EXIT = '"$@" 2>&1 | { until [ -e exiting ]; do sleep 0.02; done; cat; }'

for (const end of [
  'console.error("last error"); process.exit(3)',
  'console.error("last error"); process.exitCode = 3',
  'process.once("exit", () => console.error("last error")); process.exit(3)',
])
  test(`a reader that is behind gets all output before the exit: ${end}`, async t => {
    const script = `${MARK_EXIT}; ${PROTECT}; process.stderr.write('line\\n'.repeat(30_000)); ${end}`
    const args = ['-c', READ_AT_EXIT, 'sh', process.execPath, '--input-type=module', '-e', script]
    const child = new ChildProgram(t, 'sh', args, { cwd: tempDir(t) })
    await child.exited
    t.true(child.stdout === `${'line\n'.repeat(30_000)}last error\n`)
  })

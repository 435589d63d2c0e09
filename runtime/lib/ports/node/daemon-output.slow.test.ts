import test from 'ava'
import { ChildProgram } from '../../../../simulations/kit/child-program.test.kit.ts'

const PROTECT = `(await import(${JSON.stringify(new URL('daemon-output.js', import.meta.url))})).protectOutput()`

for (const end of [
  'console.error("last error"); process.exit(3)',
  'console.error("last error"); process.exitCode = 3',
  'process.once("exit", () => console.error("last error")); process.exit(3)',
])
  test(`a reader that is behind gets all output before the exit: ${end}`, async t => {
    const script = `${PROTECT}; process.stderr.write('line\\n'.repeat(150_000)); ${end}`
    const child = new ChildProgram(t, process.execPath, ['--input-type=module', '-e', script])
    t.is((await child.exited).code, 3)
    t.true(child.stderr === `${'line\n'.repeat(150_000)}last error\n`)
  })

import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import test from 'ava'
import { findProgram } from '../../simulations/kit/system-program.test.kit.ts'
import { testWithout } from '../../simulations/kit/test-with.test.kit.ts'

const python = findProgram('python3')
const declare =
  python === undefined ? testWithout('The tests in Python do not run: there is no python3.') : test

declare('the Python unit tests pass', async t => {
  const run = promisify(execFile)(python ?? '', ['-B', '-m', 'unittest', 'discover', '-s', 'tests'], {
    cwd: 'agent/python',
    env: { ...process.env, PYTHONPATH: 'src' },
  })
  await t.notThrowsAsync(run)
})

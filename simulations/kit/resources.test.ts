import { ChildProgram } from './child-program.test.kit.ts'
import { processorMs, processTreeMs } from './resources.test.kit.ts'
import { testOnLinux } from './test-with.test.kit.ts'

const BURN_MS = 200
/** Each of the four counters of two children is rounded down to a tick. */
const ROUNDING_MS = 40
const BURN = `while (process.cpuUsage().user + process.cpuUsage().system < ${BURN_MS * 1_000});`
const PARENT = `
  const { spawn, spawnSync } = require('node:child_process')
  spawnSync(process.execPath, ['--eval', '${BURN}'])
  spawn(process.execPath, ['--eval', '${BURN} console.log("burned"); process.stdin.resume()'], { stdio: 'inherit' })`

testOnLinux('the CPU time of a process tree includes an ended child and a running one', async t => {
  const parent = new ChildProgram(t, process.execPath, ['--eval', PARENT])
  await parent.waitForOutput(/burned/)
  const ownMs = await processorMs(parent.pid)
  t.true((await processTreeMs(parent.pid)) - ownMs >= 2 * BURN_MS - ROUNDING_MS)
})

import { once } from 'node:events'
import { runProgram } from '../../../runtime/cli/run-program.ts'
import { createKonor } from '../../commands/konor.ts'

// load-and-wait KONOR_ARGUMENTS
//
// Preloads the modules of `konor up` or `konor agent`, and runs it when a line arrives on standard input. Loading
// takes an unpredictable number of seconds on a busy machine, which would make a fault last longer or shorter than
// rehearsed.

if (process.argv[2] === 'up') await import('../../../runtime/server/central/start-central.ts')
else await import('../../../agent/agent.ts')
const konor = createKonor()
console.log('loaded')
await once(process.stdin, 'data')
await runProgram(konor)

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import test from 'ava'
import { pollUntil } from '../../simulations/kit/poll-until.test.kit.ts'
import { FIRST_PROCESS } from './first-process.ts'

/** Says what it hears, and ends with 7 at the first SIGTERM. */
const PROGRAM = `
process.on('SIGUSR1', () => console.log('usr1'))
process.once('SIGTERM', () => { console.log('term'); setTimeout(() => process.exit(7), 50) })
process.stdin.once('data', text => console.log('read ' + text))
setTimeout(() => process.exit(3), 60_000)`

test('the shell in the first place passes input and signals on, each once, and ends with the code of the program', async t => {
  const shell = spawn('/bin/sh', ['-c', FIRST_PROCESS, 'sh', process.execPath, '-e', PROGRAM])
  const ended = once(shell, 'close')
  let said = ''
  shell.stdout.on('data', text => (said += String(text)))
  shell.stdin.write('x')
  await pollUntil('it reads', () => said === 'read x\n')
  shell.kill('SIGUSR1')
  await pollUntil('it hears', () => said.endsWith('usr1\n'))
  shell.kill('SIGTERM')
  t.deepEqual(await ended, [7, null])
  t.is(said, 'read x\nusr1\nterm\n')
})

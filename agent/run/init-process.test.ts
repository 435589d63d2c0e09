import { spawn } from 'node:child_process'
import { once } from 'node:events'
import test from 'ava'
import { pollUntil } from '../../simulations/kit/poll-until.test.kit.ts'
import { INIT_SCRIPT } from './init-process.ts'

/** Prints its input and signals, and exits with 7 on the first SIGTERM. */
const PROGRAM = `
process.on('SIGUSR1', () => console.log('usr1'))
process.once('SIGTERM', () => { console.log('term'); setTimeout(() => process.exit(7), 50) })
process.stdin.once('data', text => console.log('read ' + text))
setTimeout(() => process.exit(3), 60_000)`

test("the init shell forwards input and each signal once, and exits with the command's code", async t => {
  const shell = spawn('/bin/sh', ['-c', INIT_SCRIPT, 'sh', process.execPath, '-e', PROGRAM])
  const ended = once(shell, 'close')
  let output = ''
  shell.stdout.on('data', text => (output += String(text)))
  shell.stdin.write('x')
  await pollUntil('it reads', () => output === 'read x\n')
  shell.kill('SIGUSR1')
  await pollUntil('it receives the signal', () => output.endsWith('usr1\n'))
  shell.kill('SIGTERM')
  t.deepEqual(await ended, [7, null])
  t.is(output, 'read x\nusr1\nterm\n')
})

import { readFileSync } from 'node:fs'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import test, { type ExecutionContext } from 'ava'
import { nodeClock } from '../../runtime/lib/ports/node/node-clock.ts'
import { pollUntil } from '../../simulations/kit/poll-until.test.kit.ts'
import { testOnLinux } from '../../simulations/kit/test-with.test.kit.ts'
import { RunningCommand } from './running-command.ts'

/** A server that logs SIGTERM and exits cleanly shortly after the first one. */
const SERVER = `const log = line => require('node:fs').appendFileSync(process.env.OUT, line + '\\n')
process.on('SIGTERM', () => (log('told'), setTimeout(() => (log('finished'), process.exit()), 200)))
log('ready')
setInterval(() => {}, 1_000)`

async function startServer(t: ExecutionContext, script: string) {
  const folder = await mkdtemp(join(tmpdir(), 'konor-tree-'))
  t.teardown(() => rm(folder, { recursive: true, force: true }))
  const [out, server] = [join(folder, 'out'), join(folder, 'server.cjs')]
  await writeFile(out, '')
  await writeFile(server, SERVER)
  const environment = { PATH: process.env['PATH'], NODE: process.execPath, OUT: out, SERVER: server }
  const command = await RunningCommand.start(['sh', '-c', script], environment, nodeClock)
  const lines = (): string[] => readFileSync(out, 'utf8').split('\n').slice(0, -1)
  await pollUntil('the server is ready', () => lines().includes('ready'))
  return { command, lines }
}

const order = { clock: nodeClock, graceMs: 5_000 }

test('a server behind a shell is signaled once, and the shell runs to its last line', async t => {
  const { command, lines } = await startServer(t, '"$NODE" "$SERVER"; echo after >> "$OUT"')
  await command.stop(order)
  t.deepEqual(lines(), ['ready', 'told', 'finished', 'after'])
})

test('a server orphaned by its shell is signaled and waited for', async t => {
  const { command, lines } = await startServer(t, '"$NODE" "$SERVER" & sleep 0.1')
  await command.ended
  await command.stop(order)
  t.deepEqual(lines(), ['ready', 'told', 'finished'])
})

testOnLinux('a shell with a trap receives the signal instead of its child', async t => {
  const script = `trap 'echo trapped >> "$OUT"; kill -9 $!' TERM; "$NODE" "$SERVER" & wait`
  const { command, lines } = await startServer(t, script)
  await command.stop(order)
  t.deepEqual(lines(), ['ready', 'trapped'])
})

test('a shell that would restart its server is also stopped', async t => {
  const { command, lines } = await startServer(t, 'while :; do "$NODE" "$SERVER"; done')
  await command.stop(order)
  t.true(command.exit !== undefined)
  t.is(lines().filter(line => line === 'told').length, lines().filter(line => line === 'finished').length)
})

test('only the parent is signaled if it forwards the signal', async t => {
  const script = `trap 'kill "$server"' TERM; "$NODE" "$SERVER" & server=$!; wait "$server"; wait "$server"`
  const { command, lines } = await startServer(t, script)
  await command.stop(order)
  t.deepEqual(lines(), ['ready', 'told', 'finished'])
})

test('a signal that all processes already received is not sent again', async t => {
  const { command, lines } = await startServer(t, '"$NODE" "$SERVER"; exit 0')
  const stopped = command.stop({ ...order, hasSignal: true })
  command.signal('SIGTERM')
  await stopped
  t.deepEqual(lines(), ['ready', 'told', 'finished'])
})

test('a process that does not exit in time is killed with its descendants', async t => {
  const { command } = await startServer(t, `trap '' TERM; echo ready >> "$OUT"; while :; do sleep 0.05; done`)
  await command.stop({ clock: nodeClock, graceMs: 100 })
  t.is(command.exit?.signal, 'SIGKILL')
})

import { readFileSync } from 'node:fs'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import test, { type ExecutionContext } from 'ava'
import { nodeClock } from '../../runtime/lib/ports/node/node-clock.ts'
import { pollUntil } from '../../simulations/kit/poll-until.test.kit.ts'
import { RunningCommand } from './running-command.ts'

/** A server that says what it hears, and ends in peace a moment after the first signal. */
const SERVER = `trap 'echo told >> "$OUT"; sleep 0.2; echo finished >> "$OUT"; exit 0' TERM
echo ready >> "$OUT"
while :; do sleep 0.05; done`

async function begun(t: ExecutionContext, script: string) {
  const folder = await mkdtemp(join(tmpdir(), 'konor-tree-'))
  t.teardown(() => rm(folder, { recursive: true, force: true }))
  const [out, server] = [join(folder, 'out'), join(folder, 'server.sh')]
  await writeFile(out, '')
  await writeFile(server, SERVER)
  const environment = { PATH: process.env['PATH'], OUT: out, SERVER: server }
  const command = await RunningCommand.start(['sh', '-c', script], environment, nodeClock)
  const lines = (): string[] => readFileSync(out, 'utf8').split('\n').slice(0, -1)
  await pollUntil('the server is ready', () => lines().includes('ready'))
  return { command, lines }
}

const order = { clock: nodeClock, graceMs: 5_000 }

test('a server behind a shell hears of its end once, and the shell goes on to its last line', async t => {
  const { command, lines } = await begun(t, 'sh "$SERVER"; echo after >> "$OUT"')
  await command.stop(order)
  t.deepEqual(lines(), ['ready', 'told', 'finished', 'after'])
})

test('a server that its shell left behind is told, and waited for', async t => {
  const { command, lines } = await begun(t, 'sh "$SERVER" & sleep 0.1')
  await command.ended
  await command.stop(order)
  t.deepEqual(lines(), ['ready', 'told', 'finished'])
})

test('a shell that would start its server again is ended, too', async t => {
  const { command, lines } = await begun(t, 'while :; do sh "$SERVER"; done')
  await command.stop(order)
  t.true(command.exit !== undefined)
  t.is(lines().filter(line => line === 'told').length, lines().filter(line => line === 'finished').length)
})

test('who passes the order on is told alone', async t => {
  const script = `trap 'kill "$server"' TERM; sh "$SERVER" & server=$!; wait "$server"; wait "$server"`
  const { command, lines } = await begun(t, script)
  await command.stop(order)
  t.deepEqual(lines(), ['ready', 'told', 'finished'])
})

test('when everybody was told by others, nobody is told again', async t => {
  const { command, lines } = await begun(t, 'sh "$SERVER"; exit 0')
  const stopped = command.stop({ ...order, hasSignal: true })
  command.signal('SIGTERM')
  await stopped
  t.deepEqual(lines(), ['ready', 'told', 'finished'])
})

test('whoever does not end in time is killed with all below it', async t => {
  const { command } = await begun(t, `trap '' TERM; echo ready >> "$OUT"; while :; do sleep 0.05; done`)
  await command.stop({ clock: nodeClock, graceMs: 100 })
  t.is(command.exit?.signal, 'SIGKILL')
})

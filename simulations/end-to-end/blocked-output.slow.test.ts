import { execFileSync } from 'node:child_process'
import { closeSync, constants, existsSync, openSync, readSync, writeSync } from 'node:fs'
import { join } from 'node:path'
import test, { type ExecutionContext } from 'ava'
import { connect } from '../../agent/sdk/connect.ts'
import { ChildProgram } from '../kit/child-program.test.kit.ts'
import { startCluster } from '../kit/cluster.test.kit.ts'
import { freePort } from '../kit/free-port.test.kit.ts'
import { pollUntil } from '../kit/poll-until.test.kit.ts'
import { KONOR_MAIN } from '../kit/spawn-konor.test.kit.ts'
import { temporaryStateHome } from '../kit/state-home.test.kit.ts'
import { tempDir } from '../kit/temp-dir.test.kit.ts'
import { testWithout } from '../kit/test-with.test.kit.ts'

const testWithFullDevice = existsSync('/dev/full') ? test : testWithout('Only Linux has /dev/full.')

/** Starts central and an agent that log to `log`, and returns once a change has reached a process. */
async function deliverWithLog(t: ExecutionContext, log: string) {
  const { home, url, konor, call } = await startCluster(t)
  const start = (redirect: string, ...args: readonly string[]): ChildProgram =>
    new ChildProgram(t, 'sh', ['-c', `exec "$@" ${redirect}`, 'sh', process.execPath, KONOR_MAIN, ...args], {
      cwd: home,
      env: { LOG: log, KONOR_GOSSIP: '127.0.0.1:0', XDG_STATE_HOME: temporaryStateHome() },
    })
  const addresses = ['--http', new URL(url).host, '--link', `127.0.0.1:${await freePort()}`]
  const central = start('>"$LOG" 2>&1', 'up', '--data', 'central', ...addresses)
  await central.waitUntil('it is ready', async () => (await fetch(`${url}/health/ready`).catch(() => {}))?.ok)
  await konor(['apply', '-f', 'payments.yaml'])
  const token = (await konor(['token', 'create', 'payments'])).out.trim()
  const [socket, metrics] = [join(home, 'n1.sock'), `127.0.0.1:${await freePort()}`]
  const flags = ['--data', 'n1', '--socket', socket, '--token', token, '--metrics', metrics]
  const agent = start('>"$LOG" 2>&1', 'agent', ...flags)
  const client = await connect({ group: 'payments', process: 'web', socket, connectTimeoutMs: 60_000 })
  t.teardown(() => client.close())
  await agent.waitUntil('the process has its values', () => client.get('rate-limit', -1) === 1000)
  const setLimit = async (limit: number): Promise<void> => {
    const { code, err } = await konor(['config', 'set', '/teams/payments', `rate-limit=${limit}`, '--wait'])
    t.is(code, 0, err)
  }
  await setLimit(0)
  await agent.waitUntil('the change arrives', () => client.get('rate-limit', -1) === 0)
  const run = (script: string): ChildProgram =>
    start('2>"$LOG"', 'run', '--group', 'payments', '--socket', socket, '--', 'sh', '-c', script)
  return { central, agent, run, setLimit, call, agentUrl: `http://${metrics}` }
}

/** Returns a named pipe, and a function that opens it for a reader. */
function namedPipe(t: ExecutionContext) {
  const path = join(tempDir(t), 'log')
  execFileSync('mkfifo', [path])
  return { path, open: () => openSync(path, constants.O_RDWR | constants.O_NONBLOCK) }
}

function untilBlocked(step: () => void): void {
  try {
    for (;;) step()
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EAGAIN') throw error
  }
}

async function readUntil(pipe: number, pattern: RegExp): Promise<void> {
  const buffer = Buffer.alloc(65_536)
  let text = ''
  await pollUntil(`the log matches ${pattern}`, () => {
    untilBlocked(() => (text += buffer.toString('utf8', 0, readSync(pipe, buffer))))
    return pattern.test(text)
  })
}

testWithFullDevice('daemons that log to a full disk deliver a change, and count their lines', async t => {
  const { central, agent, run, agentUrl, setLimit, call } = await deliverWithLog(t, '/dev/full')
  t.regex(await (await call('/metrics')).text(), /^konor_log_lines_dropped_total [1-9]/m)
  t.regex(await (await fetch(`${agentUrl}/metrics`)).text(), /^konor_agent_log_lines_dropped_total [1-9]/m)
  const service = run('echo "limit $RATE_LIMIT"; exec sleep 600')
  await service.waitForOutput(/limit 0\n/)
  await setLimit(7)
  await service.waitForOutput(/limit 7\n/)
  t.is(service.stdout, 'limit 0\nlimit 7\n')
  t.deepEqual([(await agent.stop()).code, (await central.stop()).code], [0, 0])
})

test('daemons deliver a change and exit while their log collector is stalled or gone', async t => {
  const { path, open } = namedPipe(t)
  let pipe = open()
  t.teardown(() => closeSync(pipe))
  const fill = (): void => untilBlocked(() => writeSync(pipe, '\n'))
  fill()
  const { central, agent, setLimit } = await deliverWithLog(t, path)
  await readUntil(pipe, /group state changed/)
  closeSync(pipe)
  await setLimit(7)
  pipe = open()
  await readUntil(pipe, /^\{"level":40,.*"lines":\d+,"msg":"dropped log lines that could not be written"\}$/m)
  fill()
  t.deepEqual([(await agent.stop()).code, (await central.stop()).code], [0, 0])
})

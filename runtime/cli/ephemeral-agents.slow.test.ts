import { execFileSync } from 'node:child_process'
import { rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test, { type ExecutionContext } from 'ava'
import { freePort } from '../../simulations/kit/free-port.test.kit.ts'
import { pollUntil } from '../../simulations/kit/poll-until.test.kit.ts'
import { startCluster } from '../../simulations/kit/cluster.test.kit.ts'

const WELCOMED = /central welcomed this node/

async function prepare(t: ExecutionContext) {
  const cluster = await startCluster(t)
  await cluster.up()
  await cluster.konor(['apply', '-f', 'payments.yaml', '--wait'])
  const createToken = async (...flags: readonly string[]) => {
    const { out, err } = await cluster.konor(['token', 'create', 'payments', ...flags, '-o', 'json'])
    return { ...(JSON.parse(out) as { readonly id: string; readonly token: string }), err }
  }
  return { ...cluster, createToken }
}

test('an ephemeral agent exits when its current token is rejected, even if it used an earlier token', async t => {
  const { agent, konor, createToken } = await prepare(t)
  const [first, second] = [await createToken('--ephemeral'), await createToken('--ephemeral')]
  const before = await agent('n1', first.token)
  await before.stop()
  const current = await agent('n1', second.token)
  await konor(['token', 'revoke', second.id])
  await konor(['node', 'remove', 'n1'])
  t.not((await current.exited).code, 0)
  t.regex(current.stderr, new RegExp(`KONOR_AGENT_BAD_TOKEN.*rejected token ${second.id}.*revoked`))
  await agent('n1', (await createToken('--ephemeral')).token)
})

test('a removed ephemeral agent joins again with the renewed token in its file', async t => {
  const { agent, home, konor, createToken } = await prepare(t)
  const [first, second] = [await createToken('--ephemeral'), await createToken('--ephemeral')]
  const file = join(home, 'token')
  writeFileSync(file, first.token)
  const running = await agent('n1', undefined, ['--token-file', file])
  const untilWelcomed = (count: number) =>
    running.waitUntil(`welcome ${count}`, () => running.stderr.split(WELCOMED).length > count)
  await untilWelcomed(1)
  writeFileSync(file, second.token)
  await konor(['token', 'revoke', first.id])
  await konor(['node', 'remove', 'n1'])
  await untilWelcomed(2)

  writeFileSync(file, 'no token')
  await konor(['node', 'remove', 'n1'])
  await untilWelcomed(3)

  // A pipe without a writer blocks its reader.
  rmSync(file)
  execFileSync('mkfifo', [file])
  await konor(['node', 'remove', 'n1'])
  await untilWelcomed(4)
  t.true(running.running)
})

test('if the node name is taken, an ephemeral agent waits and an ordinary agent exits', async t => {
  const { agent, unlinkedAgent, konor, createToken } = await prepare(t)
  const { token } = await createToken('--ephemeral')
  const killed = await agent('pod-0', token)
  await killed.kill()
  const ordinary = await unlinkedAgent('other', (await createToken()).token, ['--name', 'pod-0'])
  t.not((await ordinary.exited).code, 0)
  const next = await unlinkedAgent('next', token, ['--name', 'pod-0'])
  await next.waitForOutput(/waiting until central removes that node/)
  await konor(['node', 'remove', 'pod-0'])
  await next.waitForOutput(WELCOMED)
  t.true(next.running)
})

test('an agent that is unknown to central is not ready', async t => {
  const { agent, unlinkedAgent, konor, createToken } = await prepare(t)
  const { token, err } = await createToken()
  t.regex(err, /warning: the token contains the address 127\.0\.0\.1:/)
  const metrics = `127.0.0.1:${await freePort()}`
  const readiness = () => fetch(`http://${metrics}/health/ready`)
  const first = await agent('n1', token, ['--metrics', metrics])
  await pollUntil('the agent is ready', async () => (await readiness()).ok)
  await first.stop()
  await konor(['node', 'remove', 'n1'])
  await (
    await unlinkedAgent('n1', token, ['--metrics', metrics])
  ).waitForOutput(/central does not know this node/)
  const answer = await readiness()
  t.is(answer.status, 503)
  t.regex(await answer.text(), /rejoin with a new token/)
})

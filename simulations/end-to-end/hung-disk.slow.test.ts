import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { connect } from '../../agent/sdk/connect.ts'
import { MANIFEST, startCluster } from '../kit/cluster.test.kit.ts'
import { hangingDisk, testWithHangingDisk } from '../kit/hanging-disk.test.kit.ts'
import { spawnKonor } from '../kit/spawn-konor.test.kit.ts'

const PATIENT = { timeoutMs: 90_000 }
const POLICY = `---
apiVersion: konorkestra/v1
kind: Policy
metadata: { name: baked }
spec: { uses: gradual, with: { waves: [1, '100%'], bake: 10m } }
`

testWithHangingDisk(
  'a central whose disk hangs is alive but not ready, until the write ends',
  async (t, gcc) => {
    const disk = hangingDisk(t, gcc)
    const { home, url, call, konor } = await startCluster(t)
    const args = ['up', '--data', 'central', '--http', new URL(url).host, '--link', '127.0.0.1:0']
    const central = spawnKonor(t, args, { cwd: home, env: disk.env })
    await central.waitForOutput(/^http /)
    const status = async () => [
      (await call('/health')).ok,
      (await call('/health/ready')).ok,
      /^konor_journal_writable (\d)/m.exec(await (await call('/metrics')).text())?.[1],
    ]
    disk.hang()
    const applied = konor(['apply', '-f', 'payments.yaml', '--timeout', '5m'])
    await central.waitForOutput(/a journal write has not ended for 15 s/, PATIENT)
    t.deepEqual(await status(), [true, false, '0'])
    disk.resume()
    t.is((await applied).code, 0)
    t.deepEqual(await status(), [true, true, '1'])
  },
)

testWithHangingDisk('an agent whose disk hangs raises the alert, also at a new leader', async (t, gcc) => {
  const disk = hangingDisk(t, gcc)
  const { home, up, konor } = await startCluster(t)
  const first = await up()
  await konor(['apply', '-f', 'payments.yaml'])
  const token = (await konor(['token', 'create', 'payments'])).out.trim()
  const socket = join(home, 'n1.sock')
  const args = ['agent', '--data', 'n1', '--socket', socket, '--token', token]
  const agent = spawnKonor(t, args, { cwd: home, env: disk.env })
  const client = await connect({ group: 'payments', process: 'web', socket, connectTimeoutMs: 60_000 })
  t.teardown(() => client.close())
  await agent.waitUntil('the process has its values', () => client.get('rate-limit', -1) === 1000)
  const hasAlert = async (): Promise<boolean> =>
    /^(?=.*"unwritable-disk").*"state":"raised"/m.test((await konor(['get', 'alerts', '-o', 'jsonl'])).out)
  disk.hang()
  await first.stop()
  await up()
  await konor(['config', 'set', '/teams/payments', 'rate-limit=0'])
  await agent.waitUntil('the alert is raised', hasAlert, { ...PATIENT, intervalMs: 1_000 })
  t.is(client.get('rate-limit', -1), 1000)
  disk.resume()
  await agent.waitUntil('the change arrives', () => client.get('rate-limit', -1) === 0)
  await agent.waitUntil('the alert has ended', async () => !(await hasAlert()), PATIENT)
})

testWithHangingDisk(
  '`konor run` starts on the committed values until the agent has recorded it',
  async (t, gcc) => {
    const disk = hangingDisk(t, gcc)
    const { home, up, konor } = await startCluster(t)
    await up()
    writeFileSync(join(home, 'baked.yaml'), MANIFEST.replace('eventual', 'baked') + POLICY)
    t.is((await konor(['apply', '-f', 'baked.yaml'])).code, 0)
    const token = (await konor(['token', 'create', 'payments'])).out.trim()
    const socket = join(home, 'n1.sock')
    const args = ['agent', '--data', 'n1', '--socket', socket, '--token', token]
    const agent = spawnKonor(t, args, { cwd: home, env: disk.env })
    await agent.waitForOutput(/"cause":"applied","revision":1/)
    const script = ['sh', '-c', 'echo "limit $RATE_LIMIT"; exec sleep 600']
    const run = (name: string) =>
      spawnKonor(t, ['run', '--group', 'payments', '--process', name, '--socket', socket, '--', ...script])
    await run('web').waitForOutput(/limit 1000\n/)
    await konor(['config', 'set', '/teams/payments', 'rate-limit=0'])
    await agent.waitForOutput(/"cause":"applied","revision":2/, PATIENT)
    disk.hang()
    const worker = run('worker')
    await worker.waitForOutput(/limit \d+\n/)
    t.is(worker.stdout, 'limit 1000\n')
    disk.resume()
    await worker.waitForOutput(/limit 0\n/)
  },
)

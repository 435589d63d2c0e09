import { join } from 'node:path'
import test from 'ava'
import { pollUntil } from '../../simulations/kit/poll-until.test.kit.ts'
import { spawnKonor } from '../../simulations/kit/spawn-konor.test.kit.ts'
import { startCluster } from '../../simulations/kit/cluster.test.kit.ts'

test('an agent exports revision, process and staleness metrics, and central exports disk and backup metrics', async t => {
  const { home, up, konor, agent, call } = await startCluster(t)
  const central = await up()
  await konor(['apply', '-f', 'payments.yaml', '--wait'])
  const token = (await konor(['token', 'create', 'payments', '-q'])).out.trim()
  const n1 = await agent('n1', token, ['--metrics', '127.0.0.1:0'])
  const { metricsUrl } = JSON.parse(n1.stdout) as { readonly metricsUrl: string }
  const shows = (...lines: readonly string[]) =>
    pollUntil(`the agent shows ${lines.join(', ')}`, async () => {
      const text = await (await fetch(metricsUrl)).text()
      return lines.every(line => text.includes(`\nkonor_agent_${line}\n`)) && text
    })
  await shows('link_up 1', 'group_revision{group="payments"} 1', 'group_stale_seconds{group="payments"} 0')
  const run = ['run', '--group', 'payments', '--socket', join(home, 'n1.sock'), '--', 'sleep', '600']
  spawnKonor(t, run, { cwd: home })
  await shows('programs{group="payments",program="sleep",state="running"} 1')
  t.is((await fetch(new URL('/', metricsUrl))).status, 404)
  const ready = await fetch(new URL('/health/ready', metricsUrl))
  t.deepEqual([ready.status, await ready.text()], [200, 'link: up\ngroup payments: revision 1\n'])

  const second = ['agent', '--data', 'n2', '--socket', join(home, 'n2.sock'), '--metrics']
  const taken = await konor([...second, new URL(metricsUrl).host])
  t.regex(taken.err, /cannot serve metrics on 127\.0\.0\.1:\d+: EADDRINUSE/)

  const ofCentral = async () => (await call('/metrics')).text()
  t.regex(await ofCentral(), /^konor_disk_free_bytes\{of="data"\} \d/m)
  t.notRegex(await ofCentral(), /^konor_(backup_age|certificate)/m)
  // A journal on a log service does not support this kind of backup.
  if (process.env['KONOR_TEST_JOURNAL'] === undefined) {
    await konor(['backup', 'first.backup', '--data', 'central'])
    t.regex(await ofCentral(), /^konor_backup_age_seconds\{of="journal"\} \d/m)
  }

  await central.stop()
  const disconnected = await shows(
    'link_up 0',
    'group_stale{group="payments"} 1',
    'group_revision{group="payments"} 1',
  )
  t.regex(disconnected, /^konor_agent_group_stale_seconds\{group="payments"\} \d/m)
})

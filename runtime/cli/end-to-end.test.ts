import { join } from 'node:path'
import test from 'ava'
import { pollUntil } from '../../simulations/kit/poll-until.test.kit.ts'
import { spawnKonor } from '../../simulations/kit/spawn-konor.test.kit.ts'
import type { GroupView } from '../core/contract/views.ts'
import { startCluster } from '../../simulations/kit/cluster.test.kit.ts'

test('a value that a process rejects is rolled back, with exit code 8 and the reason', async t => {
  const { home, up, agent, konor, call } = await startCluster(t)
  await up()
  await konor(['apply', '-f', 'payments.yaml', '--wait'])
  const { out: token } = await konor(['token', 'create', 'payments'])
  await agent('n1', token.trim())
  // Uses a shell, which exits well within the settle time even on a busy machine.
  const program = '[ "$RATE_LIMIT" = 0 ] && exit 3; echo "limit $RATE_LIMIT"; exec sleep 600'
  const how = ['--group', 'payments', '--socket', join(home, 'n1.sock'), '--settle', '3s']
  const running = spawnKonor(t, ['run', ...how, '--', 'sh', '-c', program], { cwd: home })
  await running.waitForOutput(/limit 1000/)
  await pollUntil('central knows the process', async () => {
    const { counts } = (await (await call('/api/v1/groups/payments')).json()) as GroupView
    return counts.programs === 1
  })
  const bad = await konor(['config', 'set', '/teams/payments', 'rate-limit=0', '--wait', '--timeout', '90s'])
  t.is(bad.code, 8, bad.err)
  t.regex(bad.err, /KONOR_CLI_JOB_FAILED/)
  const after = JSON.parse((await konor(['get', 'group', 'payments', '-o', 'json'])).out) as GroupView
  t.is(after.committed?.pins['/teams/payments']?.version, 1)
  t.is((await konor(['config', 'get', '/teams/payments/rate-limit'])).out, '0\n')
  const status = await konor(['rollout', 'status', 'payments'])
  t.is(status.code, 8, status.err)
  t.regex(status.err, /version 2 of \/teams\/payments was rolled back; nodes run version 1/)
  t.regex(status.err, /the latest change \(revision 2\) was rolled back: rejected: n1: /)

  // The rejected value is still the desired state. Applying it again changes nothing and fails.
  const manifest = 'apiVersion: konorkestra/v1\nkind: ConfigSet\nmetadata: { path: /teams/payments }\n'
  const input = `${manifest}spec: { entries: { rate-limit: 0, region: eu } }\n`
  const again = await konor(['apply', '-f', '-', '--wait'], { input })
  t.is(again.code, 8, again.err)
  t.regex(again.err, /payments does not run the applied configuration\n[^]*konor rollout retry payments/)

  const other = await konor(['apply', '-f', '-', '--wait'], { input: input.replace('eu', 'us') })
  t.is(other.code, 8, other.err)
  t.regex(other.err, /the files still have a rejected value[^]*\/teams\/payments: rate-limit/)
  t.like(await (await call('/api/v1/groups/payments/effective')).json(), {
    entries: { 'rate-limit': 1000, region: 'us' },
  })
})

import test from 'ava'
import { startCluster } from '../../simulations/kit/cluster.test.kit.ts'

test('a change reports its effect, and each blocker explains how to proceed', async t => {
  const { up, konor } = await startCluster(t)
  await up()
  await konor(['apply', '-f', 'payments.yaml', '--wait'])
  const limit = (value: number) => ['config', 'set', '/teams/payments', `rate-limit=${value}`]
  const set = await konor([...limit(2000), '--wait'])
  t.regex(set.err, /^rate-limit 1000 → 2000\n/)

  // An undone change stays rolled back, even if its manifest is applied again.
  await konor(['rollout', 'undo', 'payments', '--wait'])
  const manifest = 'apiVersion: konorkestra/v1\nkind: ConfigSet\nmetadata: { path: /teams/payments }\n'
  const input = `${manifest}spec: { entries: { rate-limit: 2000, region: eu } }\n`
  const again = await konor(['apply', '-f', '-', '--no-keep-edits'], { input })
  t.regex(again.err, /payments: version 2 of \S+ was rolled back; nodes run version 1 \(held\)\n/)
  t.regex(again.err, /konor rollout retry payments\n/)
  t.is((await konor(['apply', '-f', '-', '--no-keep-edits', '-q'], { input })).err, '')

  const plan = await konor(['plan', '-f', '-'], { input: input.replace('2000', '3000') })
  t.regex(plan.err, /^payments \(no nodes yet\):\n {2}rate-limit 1000 → 3000\n(warning: group .*\n){3}$/)

  await konor(['freeze'])
  const frozen = await konor(limit(4000))
  t.is(frozen.code, 0)
  t.regex(frozen.err, /is queued \(frozen since .* by key\/admin \(to continue, run konor thaw\)\)\n$/)
  const waiting = await konor(['rollout', 'retry', 'payments', '--wait', '--timeout', '1s'])
  t.is(waiting.code, 7)
  t.regex(waiting.err, /is still queued; .*frozen since .* \(to continue, run konor thaw\)\n/)
  await konor(['thaw'])

  const used = await konor(['delete', 'configset', '/teams/payments'])
  t.is(used.code, 4)
  t.regex(used.err, /listed by the group payments, whose processes would lose its keys\n/)
  t.is((await konor(['delete', 'configset', '/teams/payments', '--force', '--wait'])).code, 0)
})

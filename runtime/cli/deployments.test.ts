import test from 'ava'
import { DB, startOffering } from './deployments.test.kit.ts'

test('an order is followed until its outputs are rolled out, and a replacement waits at the gate', async t => {
  const { konor, order, startRunner, world } = await startOffering(t)
  await startRunner()
  const made = await konor(0, `${order} --for payments --prefix db- --wait`)
  t.regex(made, /the outputs of \S+: job \w+ succeeded, payments r2 committed/)
  const log = await konor(0, `job log ${/^(\w+) +deploy/m.exec(made)?.[1]} --follow`)
  t.regex(log, /== apply of \S+ on r1\nmaking \\u001b\[31mdb\n/)

  await konor(0, `${order} size=large`)
  const gate = await konor(1, `rollout status ${DB}`)
  t.regex(gate, /Would be lost\n {2}replace db \(size cannot be changed in place\)/)
  t.deepEqual(world.effects(), ['made'])
  await konor(0, `rollout promote ${DB} --plan ${/--plan (\w+)/.exec(gate)?.[1]} --wait`)
  const described = await konor(0, `describe deployment ${DB}`)
  t.regex(described, /db-host +"large.db.example"\n +db-password +sealed[^]*for: payments/)
})

import test from 'ava'
import { DB, startOffering } from './deployments.test.kit.ts'

test('a deploy is followed until its outputs roll out, and its log escapes control characters', async t => {
  const { konor, order, startRunner } = await startOffering(t)
  await startRunner()
  const made = await konor(0, `${order} --for payments --prefix db- --wait`)
  t.regex(made, /the outputs of \S+: job \w+ succeeded, payments revision 2 committed/)
  const log = await konor(0, `job log ${/^(\w+) +deploy/m.exec(made)?.[1]} --follow`)
  t.regex(log, /== apply of \S+ on r1\nmaking \\u001b\[31mdb\n/)
  const described = await konor(0, `describe deployment ${DB}`)
  t.regex(described, /db-host +"small.db.example"\n +db-password +sealed[^]*groups: payments/)
})

import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test from 'ava'
import { MODULES, PASSWORD, worldOf } from '../../agent/engines/modules.test.kit.ts'
import { startCluster } from './cluster.test.kit.ts'

const DB = '/shop/orders-db'
const OFFER = `apiVersion: konorkestra/v1
kind: Offer
metadata: { name: postgres }
spec:
  form: { properties: { world: { type: string }, size: { enum: [small, large] }, note: { enum: ["16"] } } }
  engines: [{ script: db, runners: payments }]
`

test('an order from the command line: failed, retried, compared, changed through the gate', async t => {
  t.timeout(5 * 60_000)
  const { home, up, agent, konor: run } = await startCluster(t)
  const world = worldOf(t)
  const konor = async (code: number, line: string, input = ''): Promise<string> => {
    const ran = await run(line.split(' '), { input })
    t.is(ran.code, code, `konor ${line}\n${ran.out}${ran.err}`)
    return ran.out + ran.err
  }
  mkdirSync(join(home, 'db'))
  for (const [name, text] of Object.entries(MODULES.script))
    writeFileSync(join(home, name), text.replace('making db', 'making \u001B[31mdb'))
  await up()
  await konor(0, 'apply -f payments.yaml -f -', OFFER)
  const order = `deploy postgres ${DB} world=${world.folder} note=16`
  t.regex(await konor(0, `${order} --dry-run`), /not planned.*\n {2}no agent with --engine script/)
  const { token } = JSON.parse((await run(['token', 'create', 'payments', '-o', 'json'])).out)
  await agent('r1', token, ['--engine', 'script'])

  world.set('fail')
  t.regex(await konor(8, `${order} --for payments --prefix db- --label env=test --wait`), /no room in eu-1/)
  world.unset('fail')
  const made = await konor(0, `rollout retry ${DB} --wait`)
  t.regex(made, /the outputs of \S+: job \w+ succeeded, payments r2 committed/)
  const log = await konor(0, `job log ${/^(\w+) +deploy/m.exec(made)?.[1]} --follow`)
  t.regex(log, /== apply of \S+ on r1\nmaking \\u001b\[31mdb\n/)
  const printed = await konor(0, 'get deployments -o yaml')
  t.regex(await konor(0, 'diff -f -', printed), /nothing differs/)

  await konor(0, `${order} size=large`)
  const gate = await konor(1, `rollout status ${DB}`)
  t.regex(gate, /Would be lost\n {2}replace db \(size cannot be changed in place\)/)
  await konor(4, `rollout promote ${DB} --plan 00000000`)
  await konor(0, `rollout promote ${DB} --plan ${/--plan (\w+)/.exec(gate)?.[1]} --wait`)
  world.set('tampered')
  t.regex(await konor(1, `diff deployment ${DB}`), /would change 1/)
  await konor(1, `wait deployment${DB} --for=ready`)
  const described = await konor(0, `describe deployment ${DB}`)
  t.regex(
    described,
    /drifted[^]*db-host +"large.db.example"\n +db-password +sealed[^]*for: payments[^]*env=test/,
  )
  t.false([log, printed, described].join('').includes(PASSWORD))
})

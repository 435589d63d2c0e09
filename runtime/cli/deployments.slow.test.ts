import test from 'ava'
import { DB, OFFER, startOffering } from './deployments.test.kit.ts'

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

test('held outputs fail deploy --wait and rollout status, but apply --wait only warns', async t => {
  const { cluster, konor, order, startRunner } = await startOffering(t)
  await startRunner()
  await konor(0, `${order} size=large --for payments --wait`)
  await konor(0, `${order} --unset size`)
  await konor(1, `rollout status ${DB}`)
  await konor(0, `rollout promote ${DB} --wait`)
  await konor(0, 'rollout undo payments --wait')
  const manifest = (await cluster.konor(`${order} -o yaml`.split(' '))).out
  t.regex(await konor(0, 'apply -f - --wait', manifest), /warning: \S+ is held/)
  t.regex(await konor(8, `${order} --wait`), /is held/)
  await konor(8, `rollout status ${DB}`)
})

test('deploy keeps an omitted input until it is unset, and a manifest replaces all inputs', async t => {
  const { cluster, konor, order, startRunner, world } = await startOffering(t)
  await startRunner()
  const inputs = async (): Promise<unknown> =>
    JSON.parse((await cluster.konor(['get', 'deployment', DB, '-o', 'json'])).out).with
  await konor(0, `${order} --wait`)
  const manifest = (await cluster.konor(`deploy postgres ${DB} -o yaml`.split(' '))).out
  await konor(0, `deploy postgres ${DB} size=small --wait`)
  t.deepEqual(await inputs(), { world: world.folder, note: '16', size: 'small' })
  await konor(0, 'apply -f - --wait', manifest)
  t.deepEqual(await inputs(), { world: world.folder, note: '16' })

  await konor(0, 'apply -f -', OFFER.replace(', note: { enum: ["16"] }', ''))
  const upgrade = `deploy postgres ${DB} --offer-version latest`
  for (const flag of ['--dry-run', '--wait'])
    t.regex(await konor(2, `${upgrade} ${flag}`), /add --unset note/)
  await konor(0, `${upgrade} --unset note --wait`)
  t.deepEqual(await inputs(), { world: world.folder })
})

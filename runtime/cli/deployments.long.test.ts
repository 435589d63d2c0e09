import test from 'ava'
import { spawnKonor } from '../../simulations/kit/spawn-konor.test.kit.ts'
import { DB, startOffering } from './deployments.test.kit.ts'

test('each command reports a deployment that fails, drifts, is held and is deleted', async t => {
  const { cluster, konor, order, startRunner, world } = await startOffering(t)
  t.regex(await konor(0, 'describe catalog postgres'), /size +small \| large/)
  t.regex(
    await konor(0, `${order} --dry-run`),
    /no engine plan.*\n {2}no eligible runner with --engine script/,
  )
  await startRunner()

  world.set('fail')
  const traits = '--for payments --share devs --prefix db- --label env=test --offer-version latest'
  t.regex(await konor(8, `${order} ${traits} --wait`), /no room in eu-1/)
  t.regex(await konor(8, `rollout status ${DB}`), /Engine errors[^]*no room in eu-1/)
  world.unset('fail')
  await konor(0, `rollout retry ${DB} --wait`)
  t.regex(await konor(0, `${order} --wait`), /rolled out earlier/)
  t.regex(await konor(0, `${order} -o yaml`), /env: test[^]*version: 1[^]*payments[^]*devs[^]*prefix: db-/)
  const printed = await konor(0, 'get deployments -o yaml')
  t.regex(await konor(0, 'diff -f -', printed), /no changes/)
  const { key } = JSON.parse(
    (await cluster.konor(['key', 'create', 'ci', '--operator', '--read-only', '-o', 'json'])).out,
  )
  const read = await cluster.konor(['diff', '-f', '-'], { input: printed, env: { KONOR_API_KEY: key } })
  t.is(read.code, 1)
  t.regex(read.out, /no engine plan/)

  world.set('tampered')
  t.regex(await konor(1, `diff deployment ${DB}`), /would change 1/)
  t.regex(await konor(1, `wait deployment${DB} --for=ready`), /drifted/)
  await konor(0, `rollout retry ${DB} --wait`)

  await konor(0, `${order} size=large`)
  await konor(0, `wait deployment${DB} --for=paused`)
  await konor(4, `rollout promote ${DB} --plan 00000000`)
  await konor(0, `rollout abort ${DB} --wait`)
  t.regex(await konor(1, `wait deployment${DB} --for=ready`), /the latest change was aborted/)
  await konor(0, `rollout undo ${DB} --wait`)

  await konor(0, `${order} size=large`)
  const gate = await konor(1, `rollout status ${DB}`)
  t.regex(gate, /Destructive changes\n {2}replace db \(size cannot be changed in place\)/)
  await konor(0, `rollout promote ${DB} --plan ${/--plan (\w+)/.exec(gate)?.[1]} --wait`)
  t.regex(await konor(0, `describe deployment ${DB}`), /db-host +"large.db.example"/)

  await konor(0, `delete deployment ${DB}`)
  t.regex(await konor(1, `rollout status ${DB}`), /Destructive changes\n {2}destroy/)
  await konor(0, `rollout promote ${DB} --wait`)
  await konor(0, `wait deployment${DB} --for=deleted`)
  t.is(world.effects().at(-1), 'destroyed')
})

test('a followed log survives a restart of central and prints each line once', async t => {
  const { cluster, central, konor, order, startRunner, world } = await startOffering(t)
  await startRunner()
  world.set('hold')
  const id = /^job\/(\w+)/.exec(await konor(0, `${order} -o name`))?.[1] ?? ''
  const connection = ['--url', cluster.url, '--api-key-file', 'central/admin.key']
  const reader = spawnKonor(t, ['job', 'log', id, '--follow', ...connection], { cwd: cluster.home })
  await reader.waitForOutput(/making/)
  await central.kill()
  await cluster.up()
  world.unset('hold')
  await reader.waitForOutput(/password is/)
  await konor(0, `wait deployment${DB} --for=ready`)
  t.is(reader.stdout, (await cluster.konor(['job', 'log', id])).out)
})

test('a reference set by a flag appears in lists, as text and as a diagram', async t => {
  const { konor, order, startRunner, world } = await startOffering(t)
  await startRunner()
  const quota = {
    apiVersion: 'konorkestra/v1',
    kind: 'Namespace',
    metadata: { path: '/shop' },
    spec: { approvals: 0, quota: { postgres: 3 } },
  }
  await konor(0, 'apply -f -', JSON.stringify(quota))
  t.regex(await konor(0, 'get dependencies'), /no dependencies found/)
  await konor(0, `${order} --wait`)
  const user = `deploy postgres /web/db world=${world.folder} --for payments --from`
  t.regex(await konor(2, `${user} note=${DB}`), /--from note: expected a deployment and its output/)
  t.regex(await konor(2, `${user} world=${DB}#host`), /world is specified twice/)
  await konor(0, `${user} note=${DB}#host`)

  t.regex(
    await konor(0, 'get dependencies'),
    /^0 +\/shop\/orders-db .*\n1 +\/web\/db .* \/shop\/orders-db#host$/m,
  )
  t.regex(await konor(0, `get dependencies ${DB}`), /may be planned again: \/web\/db\n.*to group: payments/)
  t.regex(await konor(0, 'get dependencies -o svg'), /^<svg [^]*>\/web\/db</)
  t.regex(await konor(0, `get quotas ${DB}`), /^\/shop +postgres +1 +3 +2$/m)
  t.regex(await konor(0, 'get quotas /web'), /no quota/)
  t.is(await konor(0, 'get deployments --below /shop --state ready,failed -o name'), `deployment${DB}\n`)
  t.regex(await konor(0, 'get deployments --behind'), /no matches found/)
  t.regex(await konor(2, 'get deployments --state broken'), /state: expected any of ready, /)
  t.regex(await konor(2, 'get groups --behind'), /konor get deployments/)
})

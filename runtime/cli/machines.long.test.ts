import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test from 'ava'
import { freePort } from '../../simulations/kit/free-port.test.kit.ts'
import { pollUntil } from '../../simulations/kit/poll-until.test.kit.ts'
import { manifests } from '../../simulations/kit/central.test.kit.ts'
import { startCluster } from '../../simulations/kit/cluster.test.kit.ts'

test('a machine joins with one command, gains and loses groups automatically, and follows a moved central', async t => {
  t.timeout(5 * 60_000)
  const { home, up, agent, konor } = await startCluster(t)
  const central = await up()
  const declare = async (name: string, role?: string) => {
    const group = `Group ${name} {sets: [/${name}], policy: eventual, ${role === undefined ? '' : `nodes: {role: ${role}}`}}`
    writeFileSync(join(home, 'group.yaml'), manifests(group))
    const diff = await konor(['diff', '-f', 'group.yaml'])
    if (/ 1 node/.test(diff.out))
      t.notRegex((await konor(['plan', '-f', 'group.yaml'])).err, /no values change for any process/)
    t.is((await konor(['apply', '-f', 'group.yaml', '--wait'])).code, 0)
    return diff.out
  }
  const read = (group: string) => konor(['read', group, '--socket', join(home, 'n1.sock'), '-o', 'json'])
  const serves = (group: string) =>
    pollUntil(`n1 serves ${group}`, async () => {
      const { stale, values } = JSON.parse((await read(group)).out)
      return stale === false && values.password === `of-${group}`
    })
  for (const name of ['shop', 'search', 'mail'])
    await konor(['config', 'set', `/${name}`, `password=of-${name}`, '--seal'])
  await declare('shop', 'web')

  const token = (await konor(['token', 'create', '--label', 'role=web', '--uses', '50'])).out.trim()
  const first = await agent('n1', token)
  await serves('shop')
  t.regex(await declare('search', 'web'), /group\/search gains 1 node: n1/)
  await serves('search')
  t.is(first.stderr.split('central welcomed this node').length, 2, 'on the link that it had')

  const moved = `127.0.0.1:${await freePort()}`
  await first.stop()
  t.regex((await konor(['centrals', 'announce', moved])).out, /not connected.*n1/)
  t.regex(await declare('shop'), /group\/shop immediately loses 1 node: n1/)
  const refusedName = async () =>
    JSON.parse((await konor(['get', 'node', 'n1', '-o', 'json'])).out).refusedName
  const misnamed = await agent('n1', undefined, ['--name', 'n2'])
  await pollUntil("it has received central's new address", () => misnamed.stderr.includes(moved))
  t.regex(misnamed.stderr, /ignoring --name n2/)
  t.is(await refusedName(), 'n2')
  await misnamed.stop()
  const beside = await agent('n1', (await konor(['token', 'create', 'search'])).out.trim(), ['--name', 'n3'])
  await pollUntil('a new token does not rename it', async () => (await refusedName()) === 'n3')
  t.regex(beside.stderr, /ignoring --name n3/)
  await serves('search')
  await beside.stop()

  const second = await agent('n1')
  await pollUntil('central shows no refused name', async () => (await refusedName()) === undefined)
  await pollUntil('shop is gone', async () => /is not subscribed/.test((await read('shop')).err))
  await second.stop()
  await declare('mail', 'web')
  await central.stop()
  await up('central', ['--link', moved])
  await agent('n1')
  await serves('mail')
  await serves('search')
})

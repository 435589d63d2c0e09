import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test from 'ava'
import { startCluster } from '../kit/cluster.test.kit.ts'
import { pollUntil } from '../kit/poll-until.test.kit.ts'
import { spawnKonor } from '../kit/spawn-konor.test.kit.ts'

test('a template sees token labels, also without central, and a hand edit is reported until it is undone', async t => {
  t.timeout(5 * 60_000)
  const { home, up, konor } = await startCluster(t)
  const central = await up()
  await konor(['apply', '-f', 'payments.yaml', '--wait'])
  const token = (await konor(['token', 'create', 'payments', '--label', 'zone=eu-1'])).out.trim()
  const place = { cwd: home, env: { KONOR_SOCKET: join(home, 'n1.sock') } }
  const flags = ['agent', '--data', 'n1', '--name', 'n1', '--gossip', '127.0.0.1:0']
  const agent = spawnKonor(t, [...flags, '--label', 'rack=r7', '--token', token], place)
  const template =
    '{{ node.name }} {{ node.labels.zone }} {{ node.labels.rack }} {{ values.rate-limit | json }}'
  writeFileSync(join(home, 'page.liquid'), template)
  const [page, expected] = [join(home, 'etc', 'page'), 'n1 eu-1 r7 1000']
  const run = spawnKonor(t, ['run', '--group', 'payments', '--template', `page.liquid=${page}`], place)
  await run.waitUntil('the file is written', () => run.stderr.includes('wrote revision'))
  t.is(readFileSync(page, 'utf8'), expected)

  const shows = async (text: string, ...args: string[]): Promise<boolean> =>
    (await konor(args)).out.includes(text)
  writeFileSync(page, 'edited')
  await pollUntil('the node shows the file', () => shows(page, 'describe', 'node', 'n1'))
  await pollUntil('the alert is raised', () => shows('drifted-file', 'get', 'alerts'))
  t.is(readFileSync(page, 'utf8'), 'edited')
  writeFileSync(page, expected)
  await pollUntil('the node is clean', async () => !(await shows(page, 'describe', 'node', 'n1')))
  await pollUntil('the alert clears', async () =>
    /drifted-file.*cleared|cleared.*drifted-file/.test((await konor(['get', 'alerts'])).out),
  )
  t.like(await run.stop(), { code: 0 })

  await central.stop()
  await agent.stop()
  spawnKonor(t, flags, place)
  const rendered = await pollUntil('the restarted agent serves the group', async () => {
    const render = spawnKonor(t, ['render', '--group', 'payments', '--template', 'page.liquid'], place)
    return (await render.exited).code === 0 && render.stdout
  })
  t.is(rendered, expected)
})

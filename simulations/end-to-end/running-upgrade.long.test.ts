import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test from 'ava'
import { manifests } from '../kit/central.test.kit.ts'
import { startCluster } from '../kit/cluster.test.kit.ts'
import { pollUntil } from '../kit/poll-until.test.kit.ts'
import { KONOR_MAIN, spawnKonor } from '../kit/spawn-konor.test.kit.ts'

/** `npm run test:release` passes the entry point of a release. Otherwise, this build also plays the old version. */
const [RELEASE = KONOR_MAIN] = process.argv.slice(2)
const NODES = ['a', 'b']
const GROUPS = ['shop', 'search', 'billing']
/** Records each start, with its values. */
const SERVICE = 'echo "$0 limit=$LIMIT checkout=$CHECKOUT" >> starts; exec sleep 600'

const files = (searchLimit: number): string =>
  manifests(
    'Policy slowly { uses: gradual, with: { waves: [1, 100%], bake: 1h } }',
    ...GROUPS.flatMap(name => [
      `ConfigSet /${name} { entries: { limit: ${name === 'search' ? searchLimit : 1}, checkout: true } }`,
      `Group ${name} { sets: [/${name}], nodes: { role: web }, policy: ${name === 'search' ? 'slowly' : 'eventual'} }`,
    ]),
  )

test('an upgrade keeps an open rollout, an edit and a pending request, and restarts no service', async t => {
  const cluster = await startCluster(t)
  const { home } = cluster
  let main = RELEASE
  const konor = async (line: string, key?: string): Promise<string> => {
    const env = key === undefined ? {} : { KONOR_API_KEY: key }
    const { code, out, err } = await cluster.konor(line.split(' '), { main, env })
    if (code !== 0) throw new Error(`konor ${line} exited with ${code}\n${out}${err}`)
    return out.trim()
  }
  const get = async (path: string) => JSON.parse(await (await cluster.call(`/api/v1/${path}`)).text())
  const starts = () => readFileSync(join(home, 'starts'), 'utf8').trim().split('\n').toSorted()
  const started = (pattern: RegExp, count: number) =>
    pollUntil(
      `${count} starts match ${pattern}`,
      () => starts().filter(one => pattern.test(one)).length === count,
      {
        timeoutMs: 90_000,
      },
    )
  const allConnected = () =>
    pollUntil(
      'each service is connected',
      async () => {
        const groups = await Promise.all(GROUPS.map(name => get(`groups/${name}/nodes`)))
        return groups.every(
          ({ items }) =>
            items.length === 2 &&
            items.every(
              (one: { processes: { state: string }[] }) =>
                one.processes.map(({ state }) => state).join() === 'running',
            ),
        )
      },
      { timeoutMs: 90_000 },
    )

  const central = await cluster.up('central', [], main)
  writeFileSync(join(home, 'config.yaml'), files(1))
  await konor('apply -f config.yaml --wait')
  const token = await konor('token create --label role=web --uses 2')
  const agents = await Promise.all(NODES.map(name => cluster.agent(name, token, [], main)))
  for (const node of NODES)
    for (const group of GROUPS) {
      const flags = ['--group', group, '--process', 'app', '--socket', `${node}.sock`]
      spawnKonor(t, ['run', ...flags, '--', 'sh', '-c', SERVICE, `${group}@${node}`], { cwd: home, main })
    }
  await started(/limit=1 checkout=true/, 6)
  await allConnected()

  await konor('config set /shop checkout=false --urgent --message incident --wait')
  writeFileSync(join(home, 'config.yaml'), files(2))
  const rollout = await konor('apply -f config.yaml --keep-edits --skip-rejected -o name')
  await started(/^search.* limit=2/, 1)
  await started(/^shop.* checkout=false/, 2)
  writeFileSync(
    join(home, 'team.yaml'),
    manifests('Namespace /billing { approvals: 1, roles: { editor: [devs], publisher: [leads] } }'),
  )
  await konor('apply -f team.yaml --wait')
  const [author, reviewer] = [
    await konor('key create ana --team devs'),
    await konor('key create bo --team leads'),
  ]
  const request = (await konor('request create /billing limit=3 --submit -o name', author)).replace(
    'request/',
    '',
  )
  await konor(`request approve ${request}`, reviewer)
  const before = starts()
  const { policy } = (await get('groups/search')).rollout

  main = KONOR_MAIN
  await central.stop()
  await cluster.up()
  for (const [index, name] of NODES.entries()) {
    await agents[index]?.stop()
    await cluster.agent(name)
  }
  await allConnected()
  // The pipeline has dropped its flags.
  await konor('apply -f config.yaml')

  t.deepEqual(starts(), before)
  t.is(await konor('config get /shop/checkout'), 'false')
  t.truthy(policy)
  t.deepEqual((await get('groups/search')).rollout.policy, policy)
  t.is((await get(`requests/${request}`)).state, 'approved')

  await konor(`request publish ${request} --wait`, reviewer)
  await konor('rollout promote search')
  await started(/^search.* limit=2/, 2)
  await pollUntil('the last wave bakes', () => konor('rollout promote search'))
  await konor(`wait ${rollout} --for=committed`)
  t.deepEqual(
    starts()
      .filter(one => !before.includes(one))
      .map(one => one.replace(/@./, '')),
    ['billing limit=3 checkout=true', 'billing limit=3 checkout=true', 'search limit=2 checkout=true'],
  )
  t.is(starts().length, before.length + 3)
})

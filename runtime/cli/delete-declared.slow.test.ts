import { existsSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test, { type ExecutionContext } from 'ava'
import { manifests } from '../../simulations/kit/central.test.kit.ts'
import { startCluster } from '../../simulations/kit/cluster.test.kit.ts'
import { pollUntil } from '../../simulations/kit/poll-until.test.kit.ts'
import { spawnKonor } from '../../simulations/kit/spawn-konor.test.kit.ts'

const SERVICE = [
  'Schema /shop/schema { schema: { type: object } }',
  'Team shop { members: [bo] }',
  'Namespace /shop { approvals: 0, schema: /shop/schema, roles: { admin: [shop] } }',
  'Policy first@/shop { uses: canary, with: { then: second } }',
  'Policy second@/shop { uses: eventual }',
  'ConfigSet /shop/base { entries: { a: 1 } }',
  'Group staging@/shop { sets: [/shop/base], policy: eventual }',
  'Group prod@/shop { sets: [/shop/base], policy: first, after: { groups: [staging] } }',
]

async function start(t: ExecutionContext) {
  t.timeout(180_000)
  const cluster = await startCluster(t)
  await cluster.up()
  const konor = (line: string) => cluster.konor(line.split(' '))
  const apply = async (file: string, ...lines: string[]) => {
    writeFileSync(join(cluster.home, file), manifests(...lines))
    const { code, err } = await konor(`apply -f ${file} --wait`)
    t.is(code, 0, err)
  }
  await apply('shop.yaml', ...SERVICE)
  const remaining = async () => (await konor('delete -f shop.yaml --dry-run -o name')).out.trim().split('\n')
  return { ...cluster, konor, apply, remaining, konorWith: cluster.konor }
}

test.serial('a service is deleted in one command once its processes have stopped', async t => {
  const { home, konor, apply, remaining } = await start(t)
  const token = (await konor('token create staging')).out.trim()
  const flags = ['--join', '--data', 'node', '--socket', 'node.sock']
  const service = spawnKonor(t, ['run', ...flags, '--', 'sleep', '600'], {
    cwd: home,
    env: { KONOR_TOKEN: token },
  })
  const attempt = () => konor('delete -f shop.yaml --dry-run')
  await pollUntil('the process is known', async () => (await attempt()).code !== 0)
  t.regex((await konor('delete -f shop.yaml')).err, /processes of the group staging run on/)
  const staging = 'Group staging@/shop { sets: [/shop/base], policy: guarded-strict, processes: [sleep] }'
  await apply('guarded.yaml', staging)
  for (const value of [2, 3]) await konor(`config set /shop/base a${value}=${value}`)
  await service.stop()
  await pollUntil('the process has stopped', async () => (await attempt()).code === 0)
  t.is((await remaining()).length, SERVICE.length)
  const { code, out, err } = await konor('delete -f shop.yaml')
  t.is(code, 0, err)
  t.regex(err, /cancelling job/)
  t.regex(out, /^group\/staging deleted[^]*^namespace\/shop deleted/m)
  t.like(await konor('delete -f shop.yaml'), { code: 0, out: '', err: 'nothing to delete\n' })
  t.true(existsSync(join(home, 'shop.yaml')))
})

test.serial('what another group uses stops the command, and a shared Namespace stays', async t => {
  const { konor, apply } = await start(t)
  for (const spec of [
    'sets: [/shop/base], policy: eventual',
    'sets: [/shop/other], policy: eventual, after: { groups: [staging] }',
  ]) {
    await apply('other.yaml', 'ConfigSet /shop/other { entries: { b: 1 } }', `Group other { ${spec} }`)
    t.regex((await konor('delete -f shop.yaml')).err, /the group other uses [^]*Nothing was deleted/)
  }
  t.like(await konor('get group prod'), { code: 0 })
  await konor('delete group other --wait')
  t.regex(
    (await konor('delete -f shop.yaml')).err,
    /keeping namespace\/shop, which also governs \/shop\/other/,
  )
  t.deepEqual([(await konor('get namespace /shop')).code, (await konor('get group prod')).code], [0, 3])
  t.like(await konor('get team shop'), { code: 0 })
})

test.serial("a team's key deletes its service, and leaves the Namespace to an operator", async t => {
  const { konor, konorWith, remaining } = await start(t)
  const env = { KONOR_API_KEY: (await konor('key create ana --team shop')).out.trim() }
  const { code, out, err } = await konorWith(['delete', '-f', 'shop.yaml'], { env })
  t.is(code, 0, err)
  t.regex(err, /keeping namespace\/shop, which only an operator deletes/)
  t.notRegex(out, /namespace|schema/)
  t.deepEqual(await remaining(), ['schema/shop/schema', 'namespace/shop', 'team/shop'])
})

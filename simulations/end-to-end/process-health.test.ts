import { rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test from 'ava'
import { RawClient } from '../../agent/socket/raw-client.test.kit.ts'
import { CrashCluster } from '../crash/crash-cluster.ts'
import { ChildProgram } from '../kit/child-program.test.kit.ts'
import { KONOR_MAIN } from '../kit/spawn-konor.test.kit.ts'
import { pollUntil } from '../kit/poll-until.test.kit.ts'
import { tempDir } from '../kit/temp-dir.test.kit.ts'

/** Registers `shop` on the socket of n1. The test decides what it acknowledges and how it ends. */
async function startShop(cluster: CrashCluster, instance: string): Promise<RawClient> {
  const client = await RawClient.open(cluster.socketOf('n1'))
  client.hello([{ group: 'web' }], { process: 'shop', instance })
  const { groups } = (await client.next()) as { groups: { web: { activation: number } } }
  await acknowledge(client, groups.web.activation)
  return client
}

/** The next frame that is not a ping. */
async function next(client: RawClient): ReturnType<RawClient['next']> {
  const frame = await client.next()
  return frame['event'] === 'ping' ? next(client) : frame
}

async function acknowledge(client: RawClient, activation: unknown): Promise<void> {
  client.send({ id: 2, op: 'ack', group: 'web', activation, phase: 'applied', outcome: 'ok' } as never)
  await client.next()
}

async function clusterWith(
  t: Parameters<typeof CrashCluster.start>[0],
  options: object,
): Promise<CrashCluster> {
  const groups = [
    { name: 'web', uses: 'gradual', with: { waves: ['100%'], watchRequests: false, ...options } },
  ]
  const cluster = await CrashCluster.start(t, { groups, nodes: 1, processesPerNode: 0 })
  await cluster.converged()
  return cluster
}

const change = ({ control }: CrashCluster) =>
  control.submit({ method: 'PUT', path: '/api/v1/config/web/limit', body: { value: 1 } })

const rolledBack = ({ control }: CrashCluster) =>
  pollUntil('the change is rolled back', async () => (await control.group('web')).rolledBack?.reason)

test('a process that hangs on a change rolls it back at the progress timeout', async t => {
  t.timeout(120_000)
  const cluster = await clusterWith(t, { progressTimeout: '2s' })
  const shop = await startShop(cluster, '1')
  await change(cluster)
  t.like(await next(shop), { event: 'change', revision: 2 })
  const restored = await next(shop)
  t.like(restored, { event: 'change', revision: 3 })
  await acknowledge(shop, restored['activation'])
  t.regex(await rolledBack(cluster), /did not acknowledge/)
  t.regex((await cluster.konor('rollout', 'status', 'web')).stderr, /may be hung.*Restart it/s)
  shop.socket.destroy()
})

test('a crash, and a second one together with the agent, add up and roll the change back', async t => {
  t.timeout(120_000)
  const cluster = await clusterWith(t, { bake: '1h' })
  const first = await startShop(cluster, '1')
  await change(cluster)
  await acknowledge(first, (await next(first))['activation'])
  first.socket.destroy()
  const waitsFor = (pattern: RegExp) =>
    pollUntil(String(pattern), async () =>
      pattern.test((await cluster.control.group('web')).rollout?.waitsFor ?? ''),
    )
  await waitsFor(/shop on n1 crashed after the change .*konor job undo /)
  const second = await startShop(cluster, '2')
  await waitsFor(/shop on n1 restarted once/)
  await cluster.agents[0]?.restart()
  second.socket.destroy()
  await pollUntil('the agent serves again', () => startShop(cluster, '3').catch(() => undefined))
  const { revision } = await pollUntil('the content is restored', async () => {
    const { committed } = await cluster.control.group('web')
    return committed?.kind === 'restore' && committed
  })
  t.is(revision, 3)
})

test('konor node forget lets a wave commit without a permanently stopped process', async t => {
  t.timeout(120_000)
  const cluster = await clusterWith(t, { bake: '3s' })
  const shop = await startShop(cluster, '1')
  await change(cluster)
  await next(shop)
  shop.send({ id: 3, op: 'bye' })
  const { control } = cluster
  await pollUntil('the wait is explained', async () =>
    (await control.group('web')).rollout?.waitsFor?.includes('forget'),
  )
  t.like(await cluster.konor('node', 'forget', 'n1', 'typo'), { code: 3 })
  t.like(await cluster.konor('node', 'forget', 'n1', 'shop', '--group', 'web'), { code: 0 })
  await pollUntil('it commits', async () => (await control.group('web')).committed?.revision === 2)
})

test('status shows the wave to promote, and promote reports the bake that it skips', async t => {
  t.timeout(120_000)
  const cluster = await clusterWith(t, { bake: '1h' })
  await change(cluster)
  await pollUntil('it bakes', async () => (await cluster.control.group('web')).rollout?.phase === 'baking')
  t.regex((await cluster.konor('rollout', 'status', 'web', '--no-follow')).stderr, /^wave 1\/1 /)
  const { stderr } = await cluster.konor('rollout', 'promote', 'web', '--wave', '1')
  t.regex(stderr, /promote skipped the rest of the bake of wave 1/)
})

test('promote --all delivers every wave of its revision without a bake, and no later one', async t => {
  t.timeout(120_000)
  const options = { waves: [1, 2, '100%'], bake: '1h' }
  const groups = [{ name: 'web', uses: 'guarded-strict', with: options }]
  const cluster = await CrashCluster.start(t, { groups, nodes: 3, processesPerNode: 1 })
  await cluster.converged()
  await change(cluster)
  await pollUntil('it starts', async () => (await cluster.control.group('web')).candidate?.revision === 2)
  const promote = (revision: string) =>
    cluster.konor('rollout', 'promote', 'web', '--all', '--revision', revision)
  t.like(await promote('1'), { code: 4 })
  const { code, stderr } = await promote('2')
  t.deepEqual(
    [code, stderr.match(/promoted wave \d/g)?.join()],
    [0, 'promoted wave 1,promoted wave 2,promoted wave 3'],
  )
  t.is((await cluster.control.group('web')).committed?.revision, 2)
})

test('--health rolls back a value that never passes, and one that stops passing during the bake', async t => {
  t.timeout(120_000)
  const cluster = await clusterWith(t, { bake: '1h', applyTimeout: '4s' })
  const { control } = cluster
  const [services, broken] = [join(tempDir(t), 'services.yaml'), join(tempDir(t), 'broken')]
  const health = `echo "limit is $LIMIT"; test "$LIMIT" != 1 && test ! -e ${broken}`
  const shop = { group: 'web', health, settle: '0s', command: ['sleep', '600'] }
  writeFileSync(services, JSON.stringify({ services: { shop } }))
  const flags = ['--services', services, '--socket', cluster.socketOf('n1')]
  const run = new ChildProgram(t, process.execPath, [KONOR_MAIN, 'run', ...flags])
  const untilShown = (pattern: RegExp, ...args: string[]) =>
    pollUntil(String(pattern), async () => pattern.test((await cluster.konor(...args)).stdout))
  await untilShown(/shop +running +1 /, 'describe', 'node', 'n1')

  await change(cluster)
  await pollUntil('it is starting', async () =>
    (await control.group('web')).rollout?.waitsFor?.endsWith(
      'shop on n1 is starting (if this lasts, run konor describe node n1)',
    ),
  )
  t.regex(await rolledBack(cluster), /shop did not become healthy in time: .* exited 1: limit is 1/)
  await control.submit({ method: 'PUT', path: '/api/v1/config/web/limit', body: { value: 2 } })
  await pollUntil('it bakes', async () => (await control.group('web')).rollout?.phase === 'baking')
  writeFileSync(broken, '')
  await pollUntil('the wait is explained', async () =>
    (await control.group('web')).rollout?.waitsFor?.includes('shop on n1 is unhealthy'),
  )
  await pollUntil('the node fails', async () => /did not recover.*limit is 2/.test(await rolledBack(cluster)))
  await untilShown(/shop +unhealthy /, 'describe', 'node', 'n1')
  rmSync(broken)
  await untilShown(/shop +running /, 'describe', 'node', 'n1')
  t.notRegex(run.stdout, /limit is/, "the probe's output stays out of the program's log")
})

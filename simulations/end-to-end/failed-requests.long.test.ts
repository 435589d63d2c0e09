import test from 'ava'
import { connect } from '../../agent/sdk/index.ts'
import { CrashCluster } from '../crash/crash-cluster.ts'
import { pollUntil } from '../kit/poll-until.test.kit.ts'

test('failed requests roll a change back from one node, although central is killed during the bake', async t => {
  t.timeout(240_000)
  const groups = [{ name: 'web', uses: 'guarded', with: { waves: [1, '100%'], bake: '10s' } }]
  const cluster = await CrashCluster.start(t, { groups, nodes: 2, processesPerNode: 0 })
  await cluster.converged()
  const reached = new Set<string>()
  let failures = 0
  for (const node of ['n1', 'n2']) {
    const konor = await connect({ group: 'web', process: 'shop', socket: cluster.socketOf(node) })
    const traffic = setInterval(() => {
      const isBad = konor.get('host', '') === 'typo'
      if (isBad) reached.add(node)
      failures += Number(isBad)
      konor.countRequest(!isBad)
    }, 100)
    t.teardown(() => {
      clearInterval(traffic)
      return konor.close()
    })
  }
  await cluster.control.submit({ method: 'PUT', path: '/api/v1/config/web/host', body: { value: 'typo' } })
  await pollUntil('the canary has failed requests', () => failures > 30, { timeoutMs: 60_000 })
  await cluster.central.kill()
  cluster.central.start()
  const reason = await pollUntil(
    'the change is rolled back',
    async () => (await cluster.control.group('web')).rolledBack?.reason,
    { timeoutMs: 150_000, intervalMs: 500 },
  )
  t.regex(reason, /shop failed 100% .* 0% on nodes without it/)
  t.is(reached.size, 1)
})

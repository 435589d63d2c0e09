import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test from 'ava'
import type { GroupView } from '../core/contract/views.ts'
import { pollUntil } from '../../simulations/kit/poll-until.test.kit.ts'
import { spawnKonor } from '../../simulations/kit/spawn-konor.test.kit.ts'
import { startCluster } from '../../simulations/kit/cluster.test.kit.ts'

const POLICY = `apiVersion: konorkestra/v1
kind: Policy
metadata: { name: measured }
spec:
  uses: canary
  with:
    cohort: 1
    control: 1
    bake: 8s
    checkEvery: 2s
    checks: [{ metric: errorRate, max: 0.01 }]
    onInconclusive: rollback
    then: eventual
`

/** Reports the error rate that its configuration sets. */
const PROGRAM = 'while :; do echo "errorRate=$ERROR_RATE" >> "$KONOR_REPORT"; sleep 0.2; done'

test('a canary that raises the error rate is rolled back, and a healthy one reaches all nodes', async t => {
  t.timeout(150_000)
  const cluster = await startCluster(t)
  const { home, konor, call } = cluster
  await cluster.up()
  const manifest = (errorRate: number): string => `${POLICY}---
apiVersion: konorkestra/v1
kind: ConfigSet
metadata: { path: /teams/web }
spec: { entries: { error-rate: ${errorRate} } }
---
apiVersion: konorkestra/v1
kind: Group
metadata: { name: web }
spec: { sets: [/teams/web], policy: measured }
`
  const apply = async (errorRate: number) => {
    writeFileSync(join(home, 'web.yaml'), manifest(errorRate))
    return konor(['apply', '-f', 'web.yaml', '--wait'])
  }
  const first = await apply(0.001)
  t.is(first.code, 0, first.err)
  for (const name of ['n1', 'n2', 'n3']) {
    const { out } = await konor(['token', 'create', 'web', '-o', 'json'])
    await cluster.agent(name, (JSON.parse(out) as { token: string }).token)
    const run = ['run', '--group', 'web', '--socket', join(home, `${name}.sock`), '--report']
    spawnKonor(t, [...run, '--', 'sh', '-c', PROGRAM])
  }
  const group = async () => (await (await call('/api/v1/groups/web')).json()) as GroupView
  await pollUntil('all nodes run it', async () => (await group()).counts.applied === 3)

  const good = await apply(0.002)
  t.is(good.code, 0, good.err)
  const { committed } = await group()
  const bad = await apply(0.5)
  t.is(bad.code, 8, bad.err)
  t.regex(bad.out + bad.err, /check-failed: errorRate 0\.5 is above 0\.01/)
  t.is((await group()).committed?.digest, committed?.digest)
})

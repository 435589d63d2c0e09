import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test from 'ava'
import { tempDir } from '../kit/temp-dir.test.kit.ts'
import { runKonor } from '../kit/spawn-konor.test.kit.ts'

const CHANGE = `apiVersion: konorkestra/v1
kind: ConfigSet
metadata: { path: /web }
spec: { entries: { port: 8080 } }
---
apiVersion: konorkestra/v1
kind: Group
metadata: { name: web }
spec: { sets: [/web], policy: eventual }
`

test('--inject can be repeated', async t => {
  const home = tempDir(t)
  const file = join(home, 'change.yaml')
  writeFileSync(file, CHANGE)
  const [lost, restart] = ['node-lost=n1,at=0s,for=2s', 'agent-restart=n2,at=0s,for=1s']
  const faults = ['--inject', lost, '--inject', restart]
  const run = await runKonor(home, ['rehearse', '-f', file, '--nodes', '2', '--seed', '1', ...faults])
  t.is(run.code, 0, run.err)
  t.true(run.out.includes(`faults=none inject=${lost} inject=${restart} `), run.out)
})

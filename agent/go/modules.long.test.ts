import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { CrashCluster } from '../../simulations/crash/crash-cluster.ts'
import { ChildProgram } from '../../simulations/kit/child-program.test.kit.ts'
import { runTool, testNeeding } from '../../simulations/kit/go-tool.test.kit.ts'
import { tempDir } from '../../simulations/kit/temp-dir.test.kit.ts'

const withGo = testNeeding('go')
const GROUP = 'payments-prod'

for (const module of ['agent/go', 'agent/go/openfeature'])
  withGo(`${module} is tidy, and its tests pass under the race detector`, async t => {
    await runTool(t, module, 'go', 'mod', 'tidy', '-diff')
    t.regex(await runTool(t, module, 'go', 'test', '-race', '-vet=off', './...'), /^ok/m)
  })

withGo("the Go guide's example applies and rejects changes from a real agent", async t => {
  const example = readFileSync('agent/go/examples/billing/main.go', 'utf8')
  t.true(readFileSync('docs/guides/develop/go.md', 'utf8').includes(example))
  const billing = join(tempDir(t), 'billing')
  await runTool(t, 'agent/go', 'go', 'build', '-race', '-o', billing, './examples/billing')
  const groups = [{ name: GROUP, uses: 'eventual', with: {} }]
  const cluster = await CrashCluster.start(t, { groups, nodes: 1, processesPerNode: 0 })
  const set = (value: number | string) => cluster.control.put(`${GROUP}/rate-limit`, value)
  await set(1000)
  const program = new ChildProgram(t, billing, [], { env: { KONOR_SOCKET: cluster.socketOf('n1') } })
  await program.waitForOutput(/with \{1000 2s\}/)

  t.is((await set(2000))?.state, 'succeeded')
  await program.waitForOutput(/now with \{2000 2s\}/)
  t.regex((await set(50_000))?.reason ?? '', /the database allows 10,000/)
  t.regex((await set('many'))?.reason ?? '', /rate-limit does not fit the type int/)
  t.regex((await set(666))?.reason ?? '', /cannot open the connection pool/)
  t.is((await set(2500))?.state, 'succeeded')
  process.kill(program.pid, 'SIGTERM')
  t.like(await program.exited, { code: 0 }, program.stderr)
})

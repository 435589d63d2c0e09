import { cpSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { ChildProgram } from '../../simulations/kit/child-program.test.kit.ts'
import { tempDir } from '../../simulations/kit/temp-dir.test.kit.ts'
import { startCluster } from '../../simulations/kit/cluster.test.kit.ts'
import { runTool, testNeeding } from '../../simulations/kit/go-tool.test.kit.ts'
import { buildProgram, variablesFor } from './go.test.kit.ts'

const withGo = testNeeding('go')
const CLIENT = 'runtime/go/client'

for (const module of [CLIENT, 'runtime/go/terraform-provider'])
  withGo(`${module} is tidy, and its tests pass`, async t => {
    await runTool(t, module, 'go', 'mod', 'tidy', '-diff')
    t.regex(await runTool(t, module, 'go', 'test', './...'), /^ok/m)
  })

withGo('the generated client matches openapi.json', async t => {
  const copy = tempDir(t)
  for (const path of [CLIENT, 'docs/reference/openapi.json'])
    cpSync(path, join(copy, path), { recursive: true, filter: file => !file.endsWith('.gen.go') })
  await runTool(t, join(copy, CLIENT), 'go', 'generate', './api')
  for (const name of ['api.gen.go', 'unrepeatable.gen.go']) {
    const file = join(CLIENT, 'api', name)
    const isSame = readFileSync(file).equals(readFileSync(join(copy, file)))
    t.true(isSame, `${file} is stale: npm run generate:go`)
  }
})

withGo("the guide's example runs", async t => {
  const example = readFileSync(`${CLIENT}/examples/set/main.go`, 'utf8')
  t.true(readFileSync('docs/guides/develop/api-clients.md', 'utf8').includes(example))
  const built = await buildProgram(t, 'client/examples/set')
  const cluster = await startCluster(t)
  await cluster.up()
  await cluster.konor(['apply', '-f', 'payments.yaml', '--wait'])
  const program = new ChildProgram(t, join(built, 'set'), [], { env: variablesFor(cluster) })
  t.like(await program.exited, { code: 0 }, program.stderr)
  t.is(program.stdout, 'payments steady\n')
  t.regex((await cluster.konor(['config', 'get', '/teams/payments/rate-limit'])).out, /2000/)
})

withGo('the event stream resumes after central is killed, and reports a restore as a reset', async t => {
  const built = await buildProgram(t, 'client/examples/follow')
  const cluster = await startCluster(t)
  const { up, konor, restore, journalOf } = cluster
  let central = await up()
  const follow = (after: string) =>
    new ChildProgram(t, join(built, 'follow'), [after], { env: variablesFor(cluster) })
  const set = async (path: string, ...readers: ChildProgram[]) => {
    await konor(['config', 'set', path, 'k=1', '--wait'])
    for (const reader of readers) await reader.waitForOutput(new RegExp(`configset${path}\n[^]*job.ended`))
  }
  const broken = follow('1-1.0')
  await set('/before', broken)
  await central.kill()
  await konor(['backup', 'backup.db', '--data', await journalOf()])
  central = await up()
  await set('/after', broken)
  const whole = follow('1-1.0')
  await set('/last', broken, whole)
  const told = ({ stdout }: ChildProgram) => stdout.slice(0, stdout.indexOf('configset/last'))
  t.is(told(broken), told(whole))
  t.regex(broken.stderr, /cannot reach central/)

  await central.kill()
  t.like(await restore('backup.db', 'restored'), { code: 0 })
  await up('restored')
  t.truthy(await broken.waitForOutput(/reset: some events were missed/))
})

import { readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import test from 'ava'
import { ChildProgram } from '../../simulations/kit/child-program.test.kit.ts'
import { pollUntil } from '../../simulations/kit/poll-until.test.kit.ts'
import type { TeardownContext } from '../../simulations/kit/teardown-context.test.kit.ts'
import { serveGroups } from '../socket/serve-groups.test.kit.ts'

// The repository root, relative to the compiled test.
const ROOT = fileURLToPath(new URL('../../../', import.meta.url))
const GUIDE = readFileSync(new URL('../../../docs/guides/develop/node.md', import.meta.url), 'utf8')
const [service = '', checker = '', unitTest = ''] = [...GUIDE.matchAll(/^```js\n(.*?)^```/gms)].map(
  ([, code]) => code,
)
const README = readFileSync(new URL('../../../README.md', import.meta.url), 'utf8')
const readmeService = /^```js\n(.*?)^```/ms.exec(README)?.[1] ?? ''
const GROUP = 'payments-prod'

test("the guide's service reads values, follows a change and exits cleanly", async t => {
  const { path, groups } = await serveGroups(t)
  groups.join(GROUP).activate(GROUP, { 'rate-limit': 7 })
  const program = programOf(t, service, path)
  await program.waitForOutput(/rate limit 7\s+listening/)
  await groups.until(() => groups.acknowledgements(GROUP).length === 1)
  groups.activate(GROUP, { 'rate-limit': 8 })
  await program.waitForOutput(/revision 2 rate-limit changed/)
  program.signal('SIGTERM')
  await pollUntil('the service ended', () => !program.running)
  t.is((await program.exited).code, 0)
  t.is(groups.count('bye'), 1)
})

// The README's handler left the server running, and the guide's turned Ctrl-C into a crash.
for (const [page, code] of Object.entries({ README: readmeService, guide: service }))
  for (const signal of ['SIGINT', 'SIGTERM'] as const)
    test(`the ${page}'s web service stops cleanly on ${signal}`, async t => {
      const { path, groups } = await serveGroups(t)
      groups.join(GROUP).activate(GROUP, { provider: 'acme', 'rate-limit': 7 })
      const program = programOf(t, code, path)
      const [, port] = await program.waitForOutput(/listening on port (\d+)/)
      t.is(await (await fetch(`http://127.0.0.1:${port}`)).text(), '7\n')
      program.signal(signal)
      await pollUntil('the service ended', () => !program.running)
      t.is((await program.exited).code, 0)
      await groups.until(() => groups.count('bye') === 1)
    })

test("the guide's validator rejects a candidate", async t => {
  const { path, groups } = await serveGroups(t)
  groups.join(GROUP).activate(GROUP, { 'rate-limit': 7 })
  const program = programOf(t, checker, path)
  await groups.until(() => groups.acknowledgements(GROUP).length === 1)
  groups.prepare(GROUP, { 'rate-limit': 20_000 })
  await groups.until(() => groups.acknowledgements(GROUP).length === 2)
  t.like(groups.acknowledgements(GROUP)[1], { phase: 'prepare', outcome: 'rejected' })
  program.signal('SIGTERM')
  t.is((await program.exited).code, 0)
})

test("the guide's unit test passes", async t => {
  const program = programOf(t, unitTest, '/nowhere')
  t.is((await program.exited).code, 0, program.stderr)
})

function programOf(t: TeardownContext, code: string, socket: string): ChildProgram {
  const args = ['--input-type=module', '-e', code]
  return new ChildProgram(t, process.execPath, args, { cwd: ROOT, env: { KONOR_SOCKET: socket, PORT: '0' } })
}

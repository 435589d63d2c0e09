import test from 'ava'
import { ChildProgram } from '../../simulations/kit/child-program.test.kit.ts'
import { freePort } from '../../simulations/kit/free-port.test.kit.ts'
import { pollUntil } from '../../simulations/kit/poll-until.test.kit.ts'
import { blockOfPage } from '../../simulations/kit/tutorial-shell.test.kit.ts'
import { serveGroups } from '../socket/serve-groups.test.kit.ts'

const [, SERVICE = ''] = blockOfPage('docs/tutorials/first-rollout.md', 'createServer').split(/END'?\n/)
const GROUP = 'shop-prod'

for (const signal of ['SIGINT', 'SIGTERM'] as const)
  test(`the tutorial's web service stops cleanly on ${signal}`, async t => {
    const { path, groups } = await serveGroups(t)
    groups.join(GROUP).activate(GROUP, { limit: 7, checkout: true, database: 'db.internal' })
    const port = await freePort()
    const env = { KONOR_SOCKET: path, GROUP, PORT: `${port}` }
    const program = new ChildProgram(t, process.execPath, ['--input-type=module', '-e', SERVICE], { env })
    const response = await program.waitUntil('it answers', () =>
      fetch(`http://127.0.0.1:${port}`).catch(() => undefined),
    )
    t.is(await response.text(), 'limit=7 checkout=true\n')
    program.signal(signal)
    await pollUntil('the service ended', () => !program.running)
    t.is((await program.exited).code, 0)
    await groups.until(() => groups.count('bye') === 1)
  })

test("the guide shows the tutorial's signal handler", t => {
  const handler = blockOfPage('docs/guides/develop/node.md', 'SIGTERM').replaceAll(/ \/\/.*/g, '')
  t.true(SERVICE.includes(handler))
})

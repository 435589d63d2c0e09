import test from 'ava'
import { TOKEN_RETRY_MS } from '../../../../agent/central-link/central-link.ts'
import { agentStarter } from '../../../../agent/central-link/linked-agent.test.kit.ts'
import { manifests, startTestCentral } from '../../../../simulations/kit/central.test.kit.ts'
import { pollUntil } from '../../../../simulations/kit/poll-until.test.kit.ts'
import type { Clock } from '../../../lib/ports/clock.ts'
import { nodeClock } from '../../../lib/ports/node/node-clock.ts'
import { createTcpTransport } from '../../../network/links/tcp-link.ts'

test('an agent that outlives a rejection keeps trying, and joins once its token is renewed', async t => {
  const { root } = await startTestCentral(t)
  const documents = ['ConfigSet /web { entries: { a: 1 } }', 'Group web { sets: [/web], policy: eventual }']
  await root('POST', 'apply', manifests(...documents), { prefer: 'wait=20' })
  const create = async () => (await root('POST', 'groups/web/tokens', { ephemeral: true })).body
  const [old, renewed] = [await create(), await create()]
  await root('DELETE', `tokens/${old.id}`)
  let retries = 0
  const clock: Clock = {
    ...nodeClock,
    startTimer: (delayMs, done) => nodeClock.startTimer(delayMs === TOKEN_RETRY_MS ? 10 : delayMs, done),
  }
  const rereadTokens = () => [++retries < 3 ? old.token : renewed.token]
  const agent = await agentStarter(t, createTcpTransport(), [old.token])({ clock, rereadTokens }, false)
  t.like(await agent.ended, { code: 'KONOR_AGENT_BAD_TOKEN' })
  await pollUntil('central welcomed it', () => agent.link === 'up')
})

import { once } from 'node:events'
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import test from 'ava'
import { freePort } from '../../simulations/kit/free-port.test.kit.ts'
import { pollUntil } from '../../simulations/kit/poll-until.test.kit.ts'
import { PASSWORD, startMailServer } from '../monitoring/notifications/alerts/mail-server.test.kit.ts'
import { MANIFEST, startCluster } from '../../simulations/kit/cluster.test.kit.ts'

const KEY = 'routingkey'.padEnd(32, '0')
const PATIENT = { timeoutMs: 120_000 }
const APPROVED = `${MANIFEST.replace('policy: eventual', 'policy: by-hand')}---
apiVersion: konorkestra/v1
kind: Policy
metadata: { name: by-hand }
spec: { uses: gradual, with: { waves: [1, 100%], bake: 0s, promote: manual } }
`

test("receivers get a change's notification and message once across kill -9, and no secret is stored", async t => {
  const { home, up, konor, agent } = await startCluster(t)
  const got: { readonly to: string; readonly body: string }[] = []
  const server = createServer((request, response) => {
    void text(request).then(body => {
      got.push({ to: request.url ?? '', body })
      return response.end()
    })
  }).listen(0, '127.0.0.1')
  await once(server, 'listening')
  t.teardown(() => void server.close().closeAllConnections())
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  const { port, mails } = await startMailServer(t, { disabledCommands: ['STARTTLS'] })
  const receivers = (teams: string) => `
chat: { type: slack, url: ${url}/hidden-slack }
team: { type: teams, url: ${teams}/hidden-teams }
pager: { type: pagerduty, routingKey: ${KEY}, url: ${url}/hidden-pager }
post: { type: mail, server: "127.0.0.1:${port}", tls: none, user: konor, password: ${PASSWORD}, from: konor@x.invalid, to: hidden-ops@x.invalid }`
  writeFileSync(join(home, 'receivers.yaml'), receivers(`http://127.0.0.1:${await freePort()}`))
  const flags = [
    '--alert-receivers',
    'receivers.yaml',
    '--label',
    'prod',
    '--public-url',
    'https://konor.invalid',
  ]
  const start = () => up('central', [...flags, '--gossip', '127.0.0.1:0', '--log-level', 'debug'])
  const first = await start()

  const tested = await konor(['alert', 'test'])
  t.log(tested.out, tested.err)
  t.not(tested.code, 0)
  t.regex(tested.out, /^ok +chat \(slack\): it returned 200\nFAILED +team \(teams\): .*ECONNREFUSED/)
  got.length = 0
  mails.length = 0

  await konor(['apply', '-f', 'payments.yaml', '--wait', '--message', 'the first values'])
  for (const node of ['n1', 'n2'])
    await agent(node, (await konor(['token', 'create', 'payments', '-q'])).out.trim(), [
      '--gossip',
      '127.0.0.1:0',
    ])
  await konor(['config', 'set', '/teams/payments', 'region=us', '--wait', '--message', 'closer to buyers'])
  writeFileSync(join(home, 'approved.yaml'), APPROVED.replace('1000', '2000'))
  t.is((await konor(['apply', '-f', 'approved.yaml', '--message', 'room for the sale'])).code, 0)
  for (const read of [
    ['config', 'history', '/teams/payments'],
    ['get', 'audit'],
  ]) {
    const { out } = await konor(read)
    t.log(out)
    for (const message of ['the first values', 'closer to buyers', 'room for the sale'])
      t.true(out.includes(message), out)
  }
  await pollUntil(
    'three receivers accepted it',
    () => first.stderr.split('alert notification delivered').length > 3,
    PATIENT,
  )
  // Once this later write is durable, the delivery results are too.
  await konor(['thaw'])
  await first.kill()

  writeFileSync(join(home, 'receivers.yaml'), receivers(url))
  const second = await start()
  await konor(['rollout', 'abort', 'payments'])
  await pollUntil(
    'all receivers were notified that it cleared',
    () => got.length >= 6 && mails.length >= 2,
    PATIENT,
  )
  t.log(...got.map(({ body }) => body), ...mails)
  for (const to of ['/hidden-slack', '/hidden-teams', '/hidden-pager']) {
    const [raised, over, ...more] = got.filter(one => one.to === to).map(({ body }) => body)
    t.regex(raised ?? '', /room for the sale.*konor.invalid\/groups\/payments/)
    t.regex(over ?? '', /Resolved: |"resolve"/)
    t.deepEqual(more, [])
  }
  t.regex(mails[0] ?? '', /^Subject: \[prod\] Warning: rollout needs manual action: payments/m)
  await second.stop()
  const files = readdirSync(join(home, 'central'), { withFileTypes: true }).filter(entry => entry.isFile())
  const stored = files.map(({ name }) => readFileSync(join(home, 'central', name), 'latin1'))
  for (const written of [first.stderr, second.stderr, tested.out, tested.err, ...stored])
    t.false(['hidden-', KEY, PASSWORD].some(secret => written.includes(secret)))
})

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test from 'ava'
import { privateKeyOf, publicBytesOf } from '../../actors/domain/raw-keys.ts'
import { decodeToken, encodeToken } from '../../actors/domain/token.ts'
import { connect } from '../../agent/sdk/connect.ts'
import { pollUntil } from '../../simulations/kit/poll-until.test.kit.ts'
import { spawnKonor, runKonor } from '../../simulations/kit/spawn-konor.test.kit.ts'
import { tempDir } from '../../simulations/kit/temp-dir.test.kit.ts'
import { startCluster } from '../../simulations/kit/cluster.test.kit.ts'

test('an agent that cannot join reports why to its processes and operator, and a valid token fixes it', async t => {
  const { home, up, agent, unlinkedAgent, konor } = await startCluster(t)
  await up()
  await konor(['apply', '-f', 'payments.yaml', '--wait'])
  const token = (await konor(['token', 'create', 'payments', '--uses', '1'])).out.trim()
  const publicKey = publicBytesOf(privateKeyOf('Ed25519', new Uint8Array(32)))
  const foreign = encodeToken({ ...decodeToken(token), cluster: 'elsewhere', key: publicKey })
  const socket = join(home, 'n1.sock')

  const mistaken = await unlinkedAgent('n1', foreign)
  await pollUntil('its log names the cause', () => mistaken.stderr.includes('belongs to another cluster'))
  const why = /the agent has not connected to central yet: the token is for cluster elsewhere/
  t.regex((await konor(['read', 'payments', '--socket', socket])).err, why)
  await pollUntil('the SDK reports the same', () =>
    connect({ group: 'payments', socket, connectTimeoutMs: 200 }).then(
      client => client.close(),
      (error: Error) => why.test(error.message),
    ),
  )
  const run = spawnKonor(t, ['run', '--group', 'payments', '--socket', socket, '--', 'true'])
  await pollUntil('konor run reports the same', () => why.test(run.stderr))
  await mistaken.stop()

  await agent('n1', `"${token.slice(0, 76)}\r\n${token.slice(76)}"`)

  const second = ['agent', '--data', 'n2', '--name', 'n2', '--socket', join(home, 'n2.sock')]
  const late = await konor(second, { env: { KONOR_TOKEN: `'${token}'` } })
  t.like(late, { code: 2 })
  t.regex(late.err, /the token is used up: one node already joined/)
  t.false(late.err.includes(decodeToken(token).secret))
  t.regex((await konor(second)).err, /no valid token left.*used up/)
})

test('without hyperswarm, an agent with --swarm exits and names the way out', async t => {
  const home = tempDir(t)
  // Simulates a platform on which the package does not load.
  const hidden = join(home, 'without-hyperswarm.cjs')
  writeFileSync(
    hidden,
    `const Module = require('node:module')
     const load = Module._load
     Module._load = (name, ...rest) => load(name === 'hyperswarm' ? 'hyperswarm-not-installed' : name, ...rest)`,
  )
  const fields = { address: '127.0.0.1:1', cluster: 'c', group: 'web', id: 'T', secret: 's' }
  const token = encodeToken({ ...fields, key: new Uint8Array(32) })
  const own = ['--data', 'n1', '--socket', join(home, 'n1.sock'), '--token', token]
  const swarm = ['--swarm', '--swarm-bootstrap', '127.0.0.1:1']
  const { code, err } = await runKonor(home, ['agent', ...own, ...swarm], {
    env: { NODE_OPTIONS: `--require ${hidden}` },
  })
  t.is(code, 20)
  t.regex(err, /KONOR_LINK_SWARM_MISSING[^]*start without --swarm/)
})

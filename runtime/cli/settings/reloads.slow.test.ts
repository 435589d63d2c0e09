import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { copyFileSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { connect } from 'node:tls'
import test from 'ava'
import type { ChildProgram } from '../../../simulations/kit/child-program.test.kit.ts'
import { selfSigned } from '../../../simulations/kit/self-signed.test.kit.ts'
import { spawnKonor } from '../../../simulations/kit/spawn-konor.test.kit.ts'
import { testWith } from '../../../simulations/kit/test-with.test.kit.ts'
import { startCluster } from '../../../simulations/kit/cluster.test.kit.ts'

const GROUP =
  '{ apiVersion: konorkestra/v1, kind: Group, metadata: { name: shop }, spec: { sets: [/shop], policy: eventual } }'

const testWithOpenssl = testWith('openssl')

/** Sends SIGHUP and returns the log output until the reload finishes. */
async function reload(program: ChildProgram): Promise<string> {
  const from = program.stderr.length
  program.signal('SIGHUP')
  await program.waitUntil('it has reloaded', () => /reloaded: .*\n/.test(program.stderr.slice(from)))
  return program.stderr.slice(from)
}

testWithOpenssl('SIGHUP applies valid changes, and reports and ignores invalid ones', async (t, openssl) => {
  const { home, url, up } = await startCluster(t)
  const at = (name: string): string => join(home, name)
  const [old, renewed] = [selfSigned(openssl, home, 'old'), selfSigned(openssl, home, 'renewed')]
  writeFileSync(at('hook.secret'), 'the first of two secrets')
  writeFileSync(at('konor.yaml'), 'up: { log-level: error }')
  const files = [
    '--tls-cert',
    old.certFile,
    '--tls-key',
    old.keyFile,
    '--alert-webhook-secret-file',
    'hook.secret',
  ]
  const central = await up('central', [...files, '--value-keys', at('values.keys')])
  const shown = async (): Promise<unknown> => {
    const socket = connect({ port: Number(new URL(url).port), host: '127.0.0.1', rejectUnauthorized: false })
    await once(socket, 'secureConnect')
    const { subject } = socket.getPeerCertificate()
    socket.destroy()
    return subject.CN
  }

  writeFileSync(at('konor.yaml'), 'up: { log-level: info, rate-limit: 7 }')
  t.regex(await reload(central), /at the next start: rate-limit".*updated the settings in konor\.yaml"/s)

  const ring = readFileSync(at('values.keys'))
  execFileSync(openssl, ['genpkey', '-algorithm', 'ed25519', '-out', old.keyFile])
  writeFileSync(at('hook.secret'), 'too-short')
  writeFileSync(at('values.keys'), 'not-a-key')
  writeFileSync(at('konor.yaml'), 'up:\n  prometheus: http://ana:a-password@host: [')
  const refused = await reload(central)
  for (const file of [old.keyFile, 'hook.secret', 'values.keys', 'konor.yaml'])
    t.true(
      refused.split('\n').some(line => line.includes('cannot reload') && line.includes(file)),
      refused,
    )
  t.notRegex(refused, /too-short|not-a-key|a-password/)
  t.is(await shown(), 'old')

  copyFileSync(renewed.certFile, old.certFile)
  copyFileSync(renewed.keyFile, old.keyFile)
  writeFileSync(at('hook.secret'), 'the second of two secrets')
  writeFileSync(at('values.keys'), ring)
  writeFileSync(at('konor.yaml'), '')
  t.regex(
    await reload(central),
    /updated the webhook secrets, the keys for sealed values, the API TLS certificate"/,
  )
  t.is(await shown(), 'renewed')
  t.is((await central.stop()).code, 0)
})

test('an agent reloads its log level on SIGHUP and keeps running, and `get nodes` shows its version', async t => {
  const { home, up, konor: run } = await startCluster(t)
  await up()
  const konor = async (...args: string[]): Promise<string> => (await run(args)).out
  await konor('config', 'set', '/shop', 'greeting=hello')
  await run(['apply', '-f', '-'], { input: GROUP })
  writeFileSync(join(home, 'token'), await konor('token', 'create', 'shop'))
  writeFileSync(join(home, 'konor.yaml'), 'agent: { log-level: silent }')
  const own = ['--data', 'agent', '--socket', join(home, 'socket'), '--name', 'n1', '--token-file', 'token']
  const agent = spawnKonor(t, ['agent', ...own], { cwd: home })
  await agent.waitForOutput(/socket +\S+/)

  writeFileSync(join(home, 'konor.yaml'), 'agent: { log-level: info }')
  t.regex(await reload(agent), /updated the settings/)
  const version = (await konor('version')).replace('konor ', '').trim()
  await agent.waitUntil('central shows its version', async () =>
    (await konor('get', 'nodes')).includes(` ${version} `),
  )
  t.is((await agent.stop()).code, 0)
})

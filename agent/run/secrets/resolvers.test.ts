import { once } from 'node:events'
import { createServer, type IncomingHttpHeaders, type ServerResponse } from 'node:http'
import { createServer as createTlsServer } from 'node:https'
import type { AddressInfo, Server } from 'node:net'
import test, { type ExecutionContext } from 'ava'
import { nodeClock } from '../../../runtime/lib/ports/node/node-clock.ts'
import { selfSigned } from '../../../simulations/kit/self-signed.test.kit.ts'
import { tempDir } from '../../../simulations/kit/temp-dir.test.kit.ts'
import { testWith } from '../../../simulations/kit/test-with.test.kit.ts'
import type { SecretResolver } from '../../sdk/konor-client.ts'
import { RESOLVE_TIMEOUT_MS, ResolvedSecrets } from '../../sdk/resolved-secrets.ts'
import { emptySnapshot, type Snapshot } from '../../sdk/snapshot.ts'
import { commandResolver } from './command-resolver.ts'
import { vaultResolver } from './vault-resolver.ts'

const testWithOpenssl = await testWith('openssl')
const { signal } = new AbortController()
const UNAVAILABLE = { code: 'KONOR_SECRET_UNAVAILABLE' }

async function listen(t: ExecutionContext, server: Server): Promise<number> {
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.teardown(() => void server.close())
  return (server.address() as AddressInfo).port
}

async function read(resolver: SecretResolver, reference = 'vault://kv/db#password'): Promise<string> {
  return resolver(reference, signal)
}

function snapshotOf(digest: string, values: Snapshot['values']): Snapshot {
  return { ...emptySnapshot('g'), digest, values }
}

test('the Vault resolver follows no redirect, waits under overload, and bounds a response', async t => {
  let redirected = 0
  const other = await listen(
    t,
    createServer((_, response) => response.end(String(++redirected))),
  )
  let respond: (response: ServerResponse) => unknown = response =>
    response.writeHead(307, { location: `http://127.0.0.1:${other}/` }).end()
  const port = await listen(
    t,
    createServer((_, response) => void respond(response)),
  )
  const resolver = vaultResolver({ VAULT_ADDR: `http://127.0.0.1:${port}`, VAULT_TOKEN: 'token' })
  await t.throwsAsync(read(resolver), { ...UNAVAILABLE, message: /redirect/ })
  t.is(redirected, 0)
  respond = response => response.writeHead(429).end()
  await t.throwsAsync(read(resolver), { ...UNAVAILABLE, message: /overloaded/ })
  respond = response => response.end('x'.repeat(3 * 1024 * 1024))
  await t.throwsAsync(read(resolver), { message: /larger than/ })
})

testWithOpenssl('the Vault resolver trusts VAULT_CACERT and sends the namespace', async (t, openssl) => {
  const { cert, key, certFile } = selfSigned(openssl, tempDir(t))
  const seen: IncomingHttpHeaders[] = []
  const server = createTlsServer({ cert, key }, (request, response) => {
    seen.push(request.headers)
    response.end(JSON.stringify({ data: { type: 'kv', path: 'kv/', password: 'value' } }))
  })
  const environment = { VAULT_ADDR: `https://127.0.0.1:${await listen(t, server)}`, VAULT_TOKEN: 'token' }
  await t.throwsAsync(read(vaultResolver(environment)), { ...UNAVAILABLE, message: /SELF_SIGNED/ })
  t.is(await read(vaultResolver({ ...environment, VAULT_CACERT: certFile, VAULT_NAMESPACE: 'a/b' })), 'value')
  t.deepEqual(
    seen.map(headers => headers['x-vault-namespace']),
    ['a/b', 'a/b'],
  )
})

test('a --resolve command receives the reference as text, and its output is bounded', async t => {
  const run = (script: string): Promise<string> => read(commandResolver(script, process.env), 'x:$(echo a) "')
  t.is(await run(String.raw`printf '%s\n\r\n' "$#$KONOR_SECRET_REF"`), '0x:$(echo a) "\n')
  await t.throwsAsync(run('true'), { message: /printed nothing/ })
  await t.throwsAsync(run(String.raw`printf '\377'`), { message: /UTF-8/ })
  await t.throwsAsync(run('yes 2>/dev/null'), { message: /larger than 256 KiB/ })
})

test('a --resolve command that hangs is retried', async t => {
  const clock = {
    ...nodeClock,
    startTimer: (delayMs: number, fire: () => void) =>
      nodeClock.startTimer(delayMs === RESOLVE_TIMEOUT_MS ? 0 : delayMs, fire),
  }
  const resolver = commandResolver('sleep 600 | cat', process.env)
  const secrets = new ResolvedSecrets({ resolver, clock, retriesTimeouts: true })
  const stop = new AbortController()
  const waiting = secrets.resolve(snapshotOf('a', { a: { $secret: 'x:a' } }), stop.signal, why =>
    stop.abort(new Error(why)),
  )
  await t.throwsAsync(waiting, { message: 'waiting for the secret a (x:a): no response within 10 s' })
})

test('too many secret references are refused before any is read', async t => {
  const secrets = new ResolvedSecrets({ resolver: () => t.fail(), clock: nodeClock })
  const list = Array.from({ length: 257 }, (_, at) => ({ $secret: `x:${at}` }))
  await t.throwsAsync(secrets.resolve(snapshotOf('a', { list }), signal), { message: /more than 256/ })
})

test('rejected revisions do not displace the secrets of the good one, and cut values are masked', async t => {
  let reads = 0
  const secrets = new ResolvedSecrets({ resolver: () => `long-secret-${++reads}`, clock: nodeClock })
  const serve = async (digest: string, isApplied: boolean): Promise<unknown> => {
    const { values } = await secrets.resolve(snapshotOf(digest, { a: { $secret: 'x:a' } }), signal)
    secrets.noteServed(digest)
    secrets.noteOutcome(digest, isApplied)
    return values['a']
  }
  await serve('good', true)
  for (let bad = 0; bad < 20; bad++) await serve(`bad-${bad}`, false)
  t.is(await serve('good', true), 'long-secret-1')
  t.is(secrets.mask('exited 1: …secret-1 is wrong'), 'exited 1: …••• is wrong')
})

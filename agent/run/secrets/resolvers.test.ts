import { once } from 'node:events'
import { createServer, type IncomingHttpHeaders, type ServerResponse } from 'node:http'
import { createServer as createTlsServer } from 'node:https'
import type { AddressInfo, Server } from 'node:net'
import test, { type ExecutionContext } from 'ava'
import { KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import { nodeClock } from '../../../runtime/lib/ports/node/node-clock.ts'
import { selfSigned } from '../../../simulations/kit/self-signed.test.kit.ts'
import { tempDir } from '../../../simulations/kit/temp-dir.test.kit.ts'
import { testWith } from '../../../simulations/kit/test-with.test.kit.ts'
import { type CachingResolver, RESOLVE_TIMEOUT_MS } from '../../sdk/read-references.ts'
import { ResolvedSecrets } from '../../sdk/resolved-secrets.ts'
import { emptySnapshot, type Snapshot } from '../../sdk/snapshot.ts'
import { QUOTING_FILTERS } from '../templates/quoting-filters.ts'
import { commandResolver } from './command-resolver.ts'
import { VaultApi } from './vault-api.ts'
import { vaultResolver } from './vault-resolver.ts'

const testWithOpenssl = await testWith('openssl')
const { signal } = new AbortController()
const UNAVAILABLE = { code: 'KONOR_SECRET_UNAVAILABLE' }

async function listen(t: ExecutionContext, server: Server): Promise<number> {
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.teardown(() => void server.close())
  return (server.address() as AddressInfo).port
}

async function read(resolver: CachingResolver, reference = 'vault://kv/db#password'): Promise<string> {
  return resolver(reference, signal, new Map())
}

function vaultAt(environment: NodeJS.ProcessEnv): CachingResolver {
  return vaultResolver(new VaultApi(environment))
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
  const resolver = vaultAt({ VAULT_ADDR: `http://127.0.0.1:${port}`, VAULT_TOKEN: 'token' })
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
  await t.throwsAsync(read(vaultAt(environment)), { ...UNAVAILABLE, message: /SELF_SIGNED/ })
  t.is(await read(vaultAt({ ...environment, VAULT_CACERT: certFile, VAULT_NAMESPACE: 'a/b' })), 'value')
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
  const secrets = new ResolvedSecrets({ resolver, clock, detectsOutages: true })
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

test('a new revision with an earlier digest asks the store, and uses memory only during an outage', async t => {
  let respond = (): string => 'first-secret'
  const secrets = new ResolvedSecrets({ resolver: () => respond(), clock: nodeClock, detectsOutages: true })
  const serve = async (revision: number): Promise<unknown> => {
    const { values } = await secrets.resolve(
      { ...snapshotOf('a', { a: { $secret: 'x:a' } }), revision },
      signal,
    )
    secrets.noteServed('a')
    return values['a']
  }
  await serve(1)
  respond = () => {
    throw new Error('revoked')
  }
  t.is(await serve(1), 'first-secret')
  await t.throwsAsync(serve(2), { message: /revoked/ })
  respond = () => {
    throw new KonorError('KONOR_SECRET_UNAVAILABLE', 'sealed')
  }
  t.is(await serve(3), 'first-secret')
})

test('a secret is masked after many revisions, and in the form of every quoting filter', async t => {
  const secret = `Qa'Qb"Qc\\Qd\u2028Qe\r\nQf'Qg`
  const secrets = new ResolvedSecrets({
    resolver: name => (name === 'x:0' ? secret : name),
    clock: nodeClock,
  })
  for (let at = 0; at < 20; at++)
    await secrets.resolve(snapshotOf(`${at}`, { a: { $secret: `x:${at}` } }), signal)
  for (const quote of Object.values(QUOTING_FILTERS))
    for (const text of [quote(secret), quote(QUOTING_FILTERS.json(secret))])
      for (const part of [text, ...text.split(/\r?\n/)]) t.notRegex(secrets.mask(part), /Q/, part)
})

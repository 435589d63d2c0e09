import { once } from 'node:events'
import { createServer, type IncomingHttpHeaders, type ServerResponse } from 'node:http'
import { createServer as createTlsServer } from 'node:https'
import type { AddressInfo, Server } from 'node:net'
import test, { type ExecutionContext } from 'ava'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { nodeClock } from '../../../runtime/lib/ports/node/node-clock.ts'
import { selfSigned } from '../../../simulations/kit/self-signed.test.kit.ts'
import { tempDir } from '../../../simulations/kit/temp-dir.test.kit.ts'
import { testWith } from '../../../simulations/kit/test-with.test.kit.ts'
import { type CachingResolver, RESOLVE_TIMEOUT_MS } from '../../sdk/read-references.ts'
import { ResolvedSecrets } from '../../sdk/resolved-secrets.ts'
import { emptySnapshot, type Snapshot } from '../../sdk/snapshot.ts'
import { QUOTING_FILTERS } from '../templates/quoting-filters.ts'
import { allowedReferences } from './allowed-references.ts'
import { commandResolver } from './command-resolver.ts'
import { jsonMembers } from './json-members.ts'
import { VaultApi } from './vault-api.ts'
import { vaultResolver } from './vault-resolver.ts'

const testWithOpenssl = testWith('openssl')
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

testWithOpenssl(
  "the Vault resolver uses Vault's TLS variables, and names those it ignores",
  async (t, openssl) => {
    const folder = tempDir(t)
    const { cert, key, certFile, keyFile } = selfSigned(openssl, folder)
    const server = createTlsServer({ cert, key, ca: cert, requestCert: true }, (_, response) =>
      response.end(JSON.stringify({ data: { type: 'kv', path: 'kv/', password: 'value' } })),
    )
    const base = {
      VAULT_ADDR: `https://127.0.0.1:${await listen(t, server)}`,
      VAULT_CLIENT_CERT: certFile,
      VAULT_CLIENT_KEY: keyFile,
    }
    for (const trust of [
      { VAULT_CAPATH: folder, VAULT_TLS_SERVER_NAME: 'localhost' },
      { VAULT_CACERT_BYTES: String(cert) },
      { SSL_CERT_FILE: certFile },
      { SSL_CERT_DIR: folder },
      { VAULT_SKIP_VERIFY: 'true' },
    ])
      t.is(await read(vaultAt({ ...base, ...trust })), 'value')
    await t.throwsAsync(read(vaultAt({ ...base, VAULT_SKIP_VERIFY: 'false' })), UNAVAILABLE)
    const misnamed = vaultAt({ ...base, VAULT_CAPATH: folder, VAULT_TLS_SERVER_NAME: 'other' })
    await t.throwsAsync(read(misnamed), { message: /ALTNAME/ })
    t.deepEqual(new VaultApi({ ...base, VAULT_MFA: 'x' }).connection.warnings, [
      '--resolve vault ignores VAULT_MFA',
    ])
  },
)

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
    secrets.recordServed(digest)
    secrets.recordOutcome(digest, isApplied)
    return values['a']
  }
  await serve('good', true)
  for (let bad = 0; bad < 20; bad++) await serve(`bad-${bad}`, false)
  t.is(await serve('good', true), 'long-secret-1')
  t.is(secrets.mask('exited 1: …secret-1 is wrong'), 'exited 1: …••• is wrong')
})

/** Every field of the store has the value `state.version`. `state.error` makes each read fail. */
function setupMemory() {
  const state: { version: string; error?: Error | undefined } = { version: 'v1' }
  const resolver = (): string => {
    if (state.error !== undefined) throw state.error
    return state.version
  }
  const secrets = new ResolvedSecrets({ resolver, clock: nodeClock, detectsOutages: true })
  let revision = 0
  const serve = async (digest: string, how: 'rollout' | 'rollback', fields = ['user']): Promise<string> => {
    const values = Object.fromEntries(fields.map(field => [field, { $secret: `x:db#${field}` }]))
    const snapshot = { ...snapshotOf(digest, values), revision: ++revision }
    const stop = new AbortController()
    if (how === 'rollout')
      await secrets.resolve(snapshot, stop.signal, why => stop.abort(new Error(why)), true)
    const resolved = await secrets.resolve(snapshot, signal)
    secrets.recordServed(digest)
    return resolved.values['user'] as string
  }
  return { state, secrets, serve }
}

test('a rollback restores the secret that worked, and an ordinary change reads the current one', async t => {
  const { state, secrets, serve } = setupMemory()
  await serve('a', 'rollout')
  state.version = 'bad'
  t.is(await serve('a', 'rollback'), 'v1', 'on a node that the change never reached')
  t.is(await serve('b', 'rollout'), 'bad')
  t.is(await serve('a', 'rollback'), 'v1')
  await serve('b', 'rollout')
  secrets.recordCondition(true, false)
  t.is(await serve('a', 'rollout'), 'v1', 'after a crash')
  t.is(await serve('a', 'rollout'), 'v1', 'after a local fallback')
  state.version = 'v3'
  await serve('b', 'rollout')
  t.is(await serve('a', 'rollout'), 'v3')
})

test('an outage blocks only a new reference, and a refusal rejects the revision', async t => {
  const { state, serve } = setupMemory()
  await serve('a', 'rollout')
  state.error = new KonorError('KONOR_SECRET_UNAVAILABLE', 'sealed')
  t.is(await serve('b', 'rollout'), 'v1')
  await t.throwsAsync(serve('c', 'rollout', ['user', 'password']), { message: /^waiting .* sealed/ })
  state.error = new Error('revoked')
  await t.throwsAsync(serve('d', 'rollout'), { message: /revoked/ })
})

test('a --resolve command may leave a process in the background', async t => {
  const pid = await read(commandResolver('sleep 600 2>/dev/null & echo $!', process.env))
  t.true(process.kill(Number(pid)))
})

test('an allowed prefix ends at a boundary', t => {
  const isAllowed = allowedReferences(['vault://kv/shop', 'op://a/'])
  for (const rest of ['/db#p', '#p', '?version=1#p']) t.true(isAllowed(`vault://kv/shop${rest}`), rest)
  for (const rest of ['ping#p', '/../bank#p', '/%2E./bank#p'])
    t.false(isAllowed(`vault://kv/shop${rest}`), rest)
  t.true(isAllowed('op://a/b'))
  t.throws(() => allowedReferences(['vault://kv/*']), { code: 'KONOR_RUN_USAGE' })
})

test('the members of a JSON object keep their digits', t => {
  const text = String.raw`{ "a": [1234567890123456789, {"b": "},\"\u003c"}], "": {}, "c": 1.10 }`
  t.deepEqual(Object.fromEntries(jsonMembers(text)), {
    a: String.raw`[1234567890123456789,{"b":"},\"<"}]`,
    '': '{}',
    c: '1.10',
  })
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

import { once } from 'node:events'
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import test, { type ExecutionContext } from 'ava'
import { encodeToken } from '../../actors/domain/token.ts'
import { runKonor } from '../../simulations/kit/spawn-konor.test.kit.ts'
import { tempDir } from '../../simulations/kit/temp-dir.test.kit.ts'

/** Starts a server that records the keys that it receives. */
async function recorder(t: ExecutionContext) {
  const keys: string[] = []
  const server = createServer(({ headers }, response) => {
    keys.push(/\w+-key/.exec(`${headers.authorization} ${String(headers['x-api-key'])}`)?.[0] ?? 'none')
    response.writeHead(200, { 'content-type': 'application/json' }).end('{"items":[],"next":null}')
  }).listen(0, '127.0.0.1')
  await once(server, 'listening')
  t.teardown(() => void server.close())
  const { port } = server.address() as AddressInfo
  // The mapped address reaches this server, but does not count as loopback.
  const host = `[::ffff:7f00:1]:${port}`
  return {
    local: `http://127.0.0.1:${port}`,
    remote: `http://${host}`,
    host,
    port,
    taken: () => keys.splice(0),
  }
}

/** A user whose current context is `prod`, in a cloned repository. */
async function laptop(t: ExecutionContext) {
  t.timeout(120_000)
  const home = tempDir(t)
  const cwd = join(home, 'clone')
  mkdirSync(cwd)
  const [prod, other] = [await recorder(t), await recorder(t)]
  for (const name of ['prod', 'own']) writeFileSync(join(home, `${name}.key`), `${name}-key\n`)
  const urls = `${prod.remote},${prod.local}`
  await runKonor(home, ['context', 'set', 'prod', '--url', urls, '--api-key-file', 'prod.key'])
  const konor = (file: string, line: string, env: Record<string, string> = {}) => {
    writeFileSync(join(cwd, 'konor.yaml'), file)
    return runKonor(home, line.split(' '), { cwd, env: { KONOR_DATA: join(home, 'data'), ...env } })
  }
  const refused = async (cause: RegExp, ...command: Parameters<typeof konor>): Promise<void> => {
    const { code, err } = await konor(...command)
    t.deepEqual([code, other.taken(), prod.taken()], [2, [], []], err)
    t.regex(err, /KONOR_CLI_KEY_WITHHELD/)
    t.regex(err, cause)
  }
  const sent = async (...command: Parameters<typeof konor>) => {
    const { code, err } = await konor(...command)
    t.is(code, 0, err)
    return { prod: prod.taken().join(), other: other.taken().join() }
  }
  return { home, cwd, prod, other, konor, refused, sent }
}

test.serial('the key of a context goes only to the URLs of that context', async t => {
  const { home, prod, other, konor, refused, sent } = await laptop(t)
  await refused(/konor\.yaml selects .* context prod[^]*--context prod/, `url: ${other.local}`, 'get groups')
  await refused(/konor\.yaml selects/, `url: ${other.remote}`, 'ui')
  await refused(/--url selects/, '', `get groups --context prod --url ${other.remote}`)
  await refused(/KONOR_URL selects/, '', 'get groups', { KONOR_URL: other.remote })
  await refused(/prod\.key/, `url: ${other.remote}\napi-key-file: ~/prod.key`, 'get groups')
  t.like(await sent(`url: ${other.local}\napi-key-file: ~/prod.key`, 'get groups'), { other: 'prod-key' })
  for (const url of [`${prod.remote}/`, `http://localhost:${prod.port}`, `${other.remote},${prod.local}`])
    t.deepEqual(await sent(`url: ${url}`, 'get groups'), { prod: 'prod-key', other: '' }, url)

  mkdirSync(join(home, 'data'))
  writeFileSync(join(home, 'data', 'admin.key'), 'admin-key\n')
  t.like(await sent(`url: ${other.local}`, 'get groups'), { other: 'admin-key' })
  await refused(/selects/, `url: ${other.local}`, 'get groups', { KONOR_API_KEY: '' })
  await refused(/selects/, `url: ${other.local},${other.remote}`, 'get groups')
  await konor('', `context set team --url ${other.remote} --api-key-file ../own.key`)
  t.like(await sent(`url: ${other.remote}`, 'get groups'), { other: 'own-key' })
})

test.serial('a found file sends no other key to its URL until the user confirms it', async t => {
  const { home, cwd, prod, other, konor, refused, sent } = await laptop(t)
  const file = `url: ${other.remote}\n`
  const env = { KONOR_API_KEY: 'variable-key' }
  await refused(/only found[^]*KONOR_API_KEY[^]*--config konor\.yaml/, file, 'get groups', env)
  await refused(/own\.key/, file, 'get groups', { KONOR_API_KEY_FILE: join(home, 'own.key') })
  await refused(/own\.key/, file, 'get groups --api-key-file ../own.key')
  symlinkSync(join(home, 'own.key'), join(cwd, 'link.key'))
  await refused(/link\.key/, `${file}api-key-file: link.key`, 'get groups')
  await refused(/sign-in token/, file, 'login --device')
  await refused(/as a context/, file, 'context set new --api-key-file ../own.key')

  for (const flag of ['--config konor.yaml', `--url ${other.remote}`])
    t.like(await sent(file, `get groups ${flag}`, env), { other: 'variable-key' })
  t.like(await sent(`url: ${other.local}`, 'get groups', env), { other: 'variable-key' })
  t.like(await sent(`url: ${prod.remote}`, 'get groups', env), { prod: 'variable-key' })
  writeFileSync(join(cwd, 'team.key'), 'team-key\n')
  t.like(await sent(`${file}api-key-file: team.key`, 'get groups'), { other: 'team-key' })

  await konor('', `context set keyless --url ${other.remote}`)
  await refused(/KONOR_API_KEY/, 'context: keyless', 'get groups', { ...env, KONOR_URL: prod.remote })
})

test.serial('a found file does not redirect the secrets of central or of a runner', async t => {
  const { other, refused } = await laptop(t)
  const up = 'up --http 127.0.0.1:0 --link 127.0.0.1:0'
  const nats = `up: { journal: "nats://${other.host}", nats-password-file: ~/own.key }`
  await refused(/nats-password-file to its own journal/, nats, up)
  const oidc = `up: { oidc-issuer: "https://${other.host}", oidc-client-id: konor }`
  await refused(/oidc-client-secret/, oidc, up, { KONOR_OIDC_CLIENT_SECRET: 'secret' })
  await refused(
    /otlp-headers-file/,
    `up: { otlp-endpoint: "${other.remote}" }`,
    `${up} --otlp-headers-file ../own.key`,
  )
  await refused(/publish .*own\.key/, 'up: { oidc-cli-client-secret-file: ~/own.key }', up)
  const token = encodeToken({
    address: other.host,
    cluster: 'other',
    key: new Uint8Array(32),
    group: 'runners',
    id: 'abcd1234',
    secret: 'a'.repeat(43),
  })
  await refused(/run engines/, `agent: { token: [${token}] }`, 'agent --engine terraform --socket agent.sock')
})

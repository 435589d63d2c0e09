// Tests services with their own Vault tokens, against a real central, a real agent and a real Vault.
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { ExecutionContext } from 'ava'
import { ChildProgram } from '../../../simulations/kit/child-program.test.kit.ts'
import { pollUntil } from '../../../simulations/kit/poll-until.test.kit.ts'
import { spawnKonor } from '../../../simulations/kit/spawn-konor.test.kit.ts'
import { testWith } from '../../../simulations/kit/test-with.test.kit.ts'
import { startVault } from '../../../simulations/kit/vault.test.kit.ts'
import { startCluster } from '../../../simulations/kit/cluster.test.kit.ts'

const testWithVault = testWith('vault')

async function setup(t: ExecutionContext, executable: string) {
  const { home, up, agent, konor } = await startCluster(t)
  const [vault] = await Promise.all([startVault(t, executable), up()])
  await konor(['apply', '-f', 'payments.yaml', '--wait'])
  const node = await agent('n1', (await konor(['token', 'create', 'payments'])).out.trim())
  await node.waitForOutput(/central welcomed this node/)
  const write = (name: string, text: string): void => writeFileSync(join(home, name), text)
  const read = (name: string): string =>
    existsSync(join(home, name)) ? readFileSync(join(home, name), 'utf8') : ''
  const apply = (entries: object) => {
    const set = { apiVersion: 'konorkestra/v1', kind: 'ConfigSet', metadata: { path: '/teams/payments' } }
    write('set.json', JSON.stringify({ ...set, spec: { entries } }))
    return konor(['apply', '-f', 'set.json', '--wait', '--timeout', '60s'])
  }
  const run = (service: object, env: NodeJS.ProcessEnv = vault.env) => {
    write(
      'services.yaml',
      JSON.stringify({ services: { shop: { group: 'payments', resolve: 'vault', ...service } } }),
    )
    return spawnKonor(t, ['run', '--services', 'services.yaml', '--socket', 'n1.sock'], { cwd: home, env })
  }
  await vault.put('shop/db', { password: 'zebra' })
  await vault.call('PUT', 'sys/policies/acl/shop', {
    policy: 'path "secret/data/shop/*" { capabilities = ["read"] }',
  })
  const token = async (fields: object = {}): Promise<string> => {
    const created = await vault.call('POST', 'auth/token/create', { policies: ['shop'], ...fields })
    return (created as { auth: { client_token: string } }).auth.client_token
  }
  await apply({ password: { $secret: 'vault://secret/shop/db#password' } })
  return { home, vault, konor, write, read, apply, run, token }
}

testWithVault(
  'a service has its own token, which is renewed, reported and replaced',
  async (t, executable) => {
    const { vault, konor, write, read, apply, run, token } = await setup(t, executable)
    await vault.put('bank/db', { password: 'hidden' })
    const revoked = await token()
    await vault.call('POST', 'auth/token/revoke', { token: revoked })
    write('token', revoked)
    const shop = run({ file: 'password=out', 'vault-token-file': 'token' })
    await shop.waitUntil('it waits', () => /waiting for the secret .* token has expired/.test(shop.stderr))
    const shown = async (): Promise<string> => (await konor(['describe', 'node', 'n1'])).out

    const renewable = await token({ ttl: '1h' })
    write('token', renewable)
    await shop.waitUntil('it has the secret', () => read('out') === 'zebra')
    t.regex(
      (await apply({ password: { $secret: 'vault://secret/bank/db#password' } })).err,
      /Vault denied access/,
    )
    await shop.stop()

    await vault.call('POST', 'auth/token/renew', { token: renewable, increment: '10m' })
    const again = run({ file: 'password=again', 'vault-token-file': 'token' })
    // Only a process that has read the secret can use it after the revocation.
    await again.waitUntil('it has the secret', () => read('again') === 'zebra')
    await apply({ password: { $secret: 'vault://secret/shop/db#password' }, n: 1 })
    await pollUntil('the token is renewed', async () => {
      const found = await vault.call('POST', 'auth/token/lookup', { token: renewable })
      return (found as { data: { ttl: number } }).data.ttl > 600
    })
    await vault.call('POST', 'auth/token/revoke', { token: renewable })
    const { code, err } = await apply({ password: { $secret: 'vault://secret/shop/db#password' }, n: 2 })
    t.is(code, 0, err)
    await again.waitForOutput(/uses secrets from memory/)
    await again.stop()

    run(
      { file: 'password=out' },
      { ...vault.env, VAULT_TOKEN: await token({ ttl: '15s', renewable: false }) },
    )
    await pollUntil('central shows the expiry', async () => /Vault token expires at/.test(await shown()))
  },
)

testWithVault('a proxy on a socket adds the token, and a rate limit only delays', async (t, executable) => {
  const { home, vault, write, read, apply, run, token } = await setup(t, executable)
  const names = Array.from({ length: 12 }, (_, at) => `key${at}`)
  for (const name of names) await vault.put(`shop/${name}`, { value: name })
  await apply(Object.fromEntries(names.map(name => [name, { $secret: `vault://secret/shop/${name}#value` }])))
  write('token', await token())
  const socket = join(home, 'vault.sock')
  write(
    'proxy.hcl',
    `auto_auth { method "token_file" { config = { token_file_path = "${join(home, 'token')}" } } }
    api_proxy { use_auto_auth_token = true }
    listener "unix" { address = "${socket}", tls_disable = true }`,
  )
  const env = { HOME: home, VAULT_ADDR: vault.env.VAULT_ADDR, VAULT_TOKEN: undefined, VAULT_MAX_RETRIES: '0' }
  const proxy = new ChildProgram(t, executable, ['proxy', '-config', join(home, 'proxy.hcl')], { env })
  await proxy.waitUntil('it has a token', () => /authentication successful/.test(proxy.stdout + proxy.stderr))
  await vault.call('POST', 'sys/quotas/rate-limit/slow', { path: 'secret/', rate: 4, interval: '2s' })
  const shop = run({ file: 'out.json' }, { VAULT_ADDR: `unix://${socket}`, VAULT_TOKEN: undefined })
  await shop.waitUntil('it has all secrets', () => read('out.json') !== '')
  t.deepEqual(JSON.parse(read('out.json')), Object.fromEntries(names.map(name => [name, name])))
})

testWithVault('a sealed value that a template transforms stays on the node', async (t, executable) => {
  const { konor, write, read, run } = await setup(t, executable)
  const set = (...args: string[]) => konor(['config', 'set', '/teams/payments', ...args, '--wait'])
  await set(`key=${btoa('amber-falcon')}`, '--seal')
  write('t.liquid', '{{ values.mode | default: "good" }} {{ values.key | base64_decode }}')
  const shop = run({ resolve: undefined, template: 't.liquid=out', check: '! grep bad "$KONOR_NEW_FILE"' })
  await shop.waitUntil('it has rendered', () => read('out') === 'good amber-falcon')
  await pollUntil('it has applied', async () =>
    (await konor(['describe', 'node', 'n1'])).out.includes('shop'),
  )
  const { err } = await set('mode=bad')
  t.regex(err, /only in the node's log/)
  t.notRegex(err, /amber/)
  await shop.waitUntil('the log has the line', () => (shop.stdout + shop.stderr).includes('bad amber-falcon'))
})

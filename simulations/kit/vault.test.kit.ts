import { randomUUID } from 'node:crypto'
import { join } from 'node:path'
import { ChildProgram } from './child-program.test.kit.ts'
import { freePort } from './free-port.test.kit.ts'
import type { TeardownContext } from './teardown-context.test.kit.ts'
import { tempDir } from './temp-dir.test.kit.ts'

/** A real Vault in dev mode on loopback. `secret/` is a KV engine of version 2. */
export interface TestVault {
  /** `VAULT_ADDR` and the root token as `VAULT_TOKEN`. */
  readonly env: { readonly VAULT_ADDR: string; readonly VAULT_TOKEN: string }
  readonly program: ChildProgram
  /** Calls the API as root. `path` follows `/v1/`. Throws unless the call succeeds. */
  call(method: string, path: string, body?: object): Promise<unknown>
  /** Writes the next version of `vault://secret/PATH`. */
  put(path: string, fields: object): Promise<void>
  /** Returns a new token that may only read these API paths. */
  tokenFor(...paths: string[]): Promise<string>
  seal(): Promise<void>
  unseal(): Promise<void>
}

/** Starts Vault until the test ends. `executable` comes from `testWith('vault')`. */
export async function startVault(t: TeardownContext, executable: string): Promise<TestVault> {
  const address = `127.0.0.1:${await freePort()}`
  const env = { VAULT_ADDR: `http://${address}`, VAULT_TOKEN: randomUUID() }
  const home = tempDir(t)
  const flags = [`-dev-listen-address=${address}`, `-dev-root-token-id=${env.VAULT_TOKEN}`]
  const program = new ChildProgram(t, executable, ['server', '-dev', '-dev-no-store-token', ...flags], {
    env: { HOME: home, VAULT_CONFIG_PATH: join(home, 'none'), VAULT_NAMESPACE: undefined, ...env },
  })
  const [, key] = await program.waitForOutput(/Unseal Key: (\S+)\s/)
  const call: TestVault['call'] = async (method, path, body) => {
    const response = await fetch(`${env.VAULT_ADDR}/v1/${path}`, {
      method,
      headers: { 'X-Vault-Token': env.VAULT_TOKEN },
      ...(body === undefined ? {} : { body: JSON.stringify(body) }),
    })
    const text = await response.text()
    if (!response.ok) throw new Error(`${method} ${path}: ${response.status} ${text}`)
    return text === '' ? undefined : (JSON.parse(text) as unknown)
  }
  // A KV engine of version 2 refuses requests for a moment after it is mounted.
  const ready = async (): Promise<void> =>
    void (await program.waitUntil('secret/ is ready', () => call('GET', 'secret/config').catch(() => false)))
  await ready()
  return {
    env,
    program,
    call,
    put: async (path, data) => void (await call('POST', `secret/data/${path}`, { data })),
    async tokenFor(...paths) {
      const name = randomUUID()
      const policy = paths.map(path => `path "${path}" { capabilities = ["read"] }`).join('\n')
      await call('PUT', `sys/policies/acl/${name}`, { policy })
      const created = await call('POST', 'auth/token/create', { policies: [name], no_default_policy: true })
      return (created as { auth: { client_token: string } }).auth.client_token
    },
    seal: async () => void (await call('PUT', 'sys/seal')),
    unseal: () => call('PUT', 'sys/unseal', { key }).then(ready),
  }
}

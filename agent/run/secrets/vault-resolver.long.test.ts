import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { isKonorError } from '../../../actors/domain/errors/konor-error.ts'
import { tempDir } from '../../../simulations/kit/temp-dir.test.kit.ts'
import { testWith } from '../../../simulations/kit/test-with.test.kit.ts'
import { startVault } from '../../../simulations/kit/vault.test.kit.ts'
import { VaultApi } from './vault-api.ts'
import { vaultResolver } from './vault-resolver.ts'

const testWithVault = testWith('vault')

testWithVault('a token that may only read its paths resolves both KV versions', async (t, executable) => {
  const vault = await startVault(t, executable)
  await vault.call('POST', 'sys/mounts/team/old', { type: 'kv', options: { version: '1' } })
  await vault.call('POST', 'team/old/app/db', { password: 'one', port: 5432 })
  await vault.put('app/db', { password: 'first' })
  await vault.put('app/db', { password: 'second' })
  await vault.put('other', { password: 'hidden' })
  const file = join(tempDir(t), 'token')
  const resolver = vaultResolver(new VaultApi({ VAULT_ADDR: vault.env.VAULT_ADDR, VAULT_TOKEN_FILE: file }))
  const read = (path: string): Promise<string> =>
    Promise.resolve(resolver(`vault://${path}`, new AbortController().signal, new Map())).catch(
      (thrown: Error) =>
        `${isKonorError(thrown, 'KONOR_SECRET_UNAVAILABLE') ? 'waits' : 'rejects'}: ${thrown.message}`,
    )

  t.is(await read('secret/app/db#password'), 'waits: cannot read VAULT_TOKEN_FILE (ENOENT)')
  writeFileSync(file, `\uFEFF${await vault.tokenFor('secret/data/app/db', 'team/old/app/db')}\r\n`)
  t.is(await read('secret/app/db#password'), 'second')
  t.is(await read('secret/app/db?version=1#password'), 'first')
  t.is(await read('team/old/app/db#password'), 'one')
  t.is(await read('team/old/app/db#port'), '5432')
  t.regex(await read('team/old/app/db?version=1#port'), /^rejects: \?version needs/)
  t.regex(await read('secret/app/db?version=3#password'), /^rejects: Vault has no such/)
  t.is(await read('secret/app/db#constructor'), 'rejects: the secret has no field constructor')
  t.regex(await read('secret/other#password'), /^rejects: Vault denied/)
  t.regex(await read('secret/data/app/db#password'), /^rejects: write the path without data\/.*denied/)

  // Even the root token reaches only KV engines.
  writeFileSync(file, vault.env.VAULT_TOKEN)
  t.is(await read('secret/other#password'), 'hidden')
  t.regex(await read('secret/data/other#password'), /^rejects: write the path without data\/.*no such/)
  await vault.put('data/other', { password: 'nested' })
  t.is(await read('secret/data/other#password'), 'nested')
  for (const path of ['auth/token/lookup-self#id', 'sys/mounts#data', 'cubbyhole/x#y'])
    t.is(await read(path), 'rejects: the path is not in a KV secrets engine')
  for (const path of ['..', '%2e%2E', '%252e%252e', 'a%2F..', 'a\\..', ''])
    t.regex(await read(`secret/${path}/sys/mounts#data`), /^rejects: a part of the path/)
  t.regex(await read('secret/other?list=true#keys'), /^rejects: expected vault:/)

  const [cache, { signal }] = [new Map(), new AbortController()]
  await vault.put('pair', { user: 'one', password: 'one' })
  t.is(await resolver('vault://secret/pair#user', signal, cache), 'one')
  await vault.put('pair', { user: 'two', password: 'two' })
  t.is(await resolver('vault://secret/pair#password', signal, cache), 'one', 'one revision sees one version')
  const headers = { 'X-Vault-Token': vault.env.VAULT_TOKEN }
  await fetch(`${vault.env.VAULT_ADDR}/v1/team/old/n`, {
    method: 'POST',
    headers,
    body: '{"n":1234567890123456789}',
  })
  t.is(await read('team/old/n#n'), '1234567890123456789')

  await vault.seal()
  t.regex(await read('secret/other#password'), /^waits: .* is sealed/)
  await vault.program.kill()
  t.regex(await read('secret/other#password'), /^waits: cannot reach Vault .*ECONNREFUSED/)
})

import { execFileSync } from 'node:child_process'
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test from 'ava'
import { tempDir } from '../../simulations/kit/temp-dir.test.kit.ts'
import { testWith } from '../../simulations/kit/test-with.test.kit.ts'
import { decryptSecrets } from './decrypt-secrets.ts'

const testWithAge = testWith('age')

testWithAge('decrypts an age file to its own name, in any folder', async (t, age) => {
  const folder = tempDir(t)
  const keyFile = join(tempDir(t), 'age.key')
  execFileSync(`${age}-keygen`, ['-o', keyFile], { stdio: 'ignore' })
  const recipient = execFileSync(`${age}-keygen`, ['-y', keyFile], { encoding: 'utf8' }).trim()
  mkdirSync(join(folder, 'site'))
  const target = join(folder, 'site', 'db.txt')
  execFileSync(age, ['-r', recipient, '-o', `${target}.age`], { input: 'top $ecret\n' })
  await t.throwsAsync(decryptSecrets(folder, undefined), {
    message: 'db.txt.age is encrypted: set secrets.age_key_file to its key',
  })
  await decryptSecrets(folder, keyFile)
  t.is(readFileSync(target, 'utf8'), 'top $ecret\n')
  t.false(existsSync(`${target}.age`))
})

test('detects SOPS files by their content and leaves other files unchanged', async t => {
  const folder = tempDir(t)
  const files = {
    'plain.yaml': 'mac: 00:1b:44:11:3a:b7\npassword: none\n',
    '.env': 'MAC=ENC\nA=1\n',
    'notes.txt': 'sops_mac=ENC[AES256_GCM,data:x]\n',
  }
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text)
  await decryptSecrets(folder, undefined)
  for (const [name, text] of Object.entries(files)) t.is(readFileSync(join(folder, name), 'utf8'), text)
  for (const text of [
    'a: ENC[AES256_GCM,data:x,type:str]\nsops:\n    mac: ENC[AES256_GCM,data:y,type:str]\n',
    'A=ENC[AES256_GCM,data:x,type:str]\nsops_mac=ENC[AES256_GCM,data:y,type:str]\n',
    '{ "a": "ENC[…]",\n"sops": {\n"mac": "ENC[AES256_GCM,data:y,type:str]" } }',
  ]) {
    writeFileSync(join(folder, 'secret.env'), text)
    await t.throwsAsync(decryptSecrets(folder, undefined), { message: /^secret.env is encrypted/ })
  }
})

test('never silently leaves a file encrypted because of its name or format', async t => {
  const mac = 'ENC[AES256_GCM,data:y,type:str]'
  const files = {
    'key.pem': `{"data":"ENC[AES256_GCM,data:x]","sops":{"mac":"${mac}"}}`,
    '.env.production': `A=ENC[AES256_GCM,data:x]\nsops_lastmodified=2026\nsops_mac=${mac}\n`,
    'db.txt': '\0GITCRYPT\0…',
  }
  for (const [name, text] of Object.entries(files)) {
    const folder = tempDir(t)
    writeFileSync(join(folder, name), text)
    await t.throwsAsync(decryptSecrets(folder, undefined), { message: new RegExp(`^${name} is encrypted`) })
  }
})

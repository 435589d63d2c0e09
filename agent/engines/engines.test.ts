import test from 'ava'
import { testWithout } from '../../simulations/kit/test-with.test.kit.ts'
import { engineConformance } from './conformance.test.kit.ts'
import { scriptEngine } from './script.ts'
import { Secrets } from './secrets.ts'
import { findTerraform, terraformEngine } from './terraform/terraform.ts'

const terraform = findTerraform()

engineConformance(test, 'script', scriptEngine)
engineConformance(
  terraform === undefined ? testWithout('the engine terraform needs tofu or terraform on the PATH') : test,
  'terraform',
  terraformEngine(terraform ?? ''),
)

test('a cloud key, a password in a URL and each line of a multi-line key are redacted', t => {
  const secrets = new Secrets({ AWS_SECRET_ACCESS_KEY: 'wJalrXUtnFEMI', AWS_REGION: 'eu-central-1' })
  secrets.add({ url: 'postgres://app:hunter22@db/app', key: 'first line\nsecond "line"' })
  t.is(
    secrets.redact('wJalrXUtnFEMI in eu-central-1: hunter22, second \\"line\\"'),
    '(sensitive) in eu-central-1: (sensitive), (sensitive)',
  )
})

test('after a failed apply, likely passwords are redacted and errors about them stay readable', t => {
  const lines = [
    'DB_PASSWORD=s3cr3t-pass',
    'at pg://app:hunter22@db',
    'password is required',
    'token: Expired',
  ]
  const secrets = new Secrets({})
  secrets.addLikelySecrets(lines)
  t.deepEqual(
    lines.map(line => secrets.redact(line)),
    ['DB_PASSWORD=(sensitive)', 'at pg://app:(sensitive)@db', 'password is required', 'token: Expired'],
  )
})

test('a secret is redacted in its Python, Go, shell and URL encodings', t => {
  const secrets = new Secrets({})
  secrets.add(String.raw`é'x"y\w<&/-tail`)
  const printed = [
    String.raw`é\'x"y\\w<&/-tail`,
    String.raw`\xc3\xa9\'x"y\\w<&/-tail`,
    '\\u00e9\'x\\"y\\\\w<&/-tail',
    'é\'x\\"y\\\\w\\u003c\\u0026/-tail',
    String.raw`é'"'"'x"y\w<&/-tail`,
    '%C3%A9%27x%22y%5Cw%3C%26/-tail',
  ]
  for (const text of printed) t.is(secrets.redact(text), '(sensitive)')
})

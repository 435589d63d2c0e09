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

test("a cloud's key, the password in an address and each line of a key are covered", t => {
  const secrets = new Secrets({ AWS_SECRET_ACCESS_KEY: 'wJalrXUtnFEMI', AWS_REGION: 'eu-central-1' })
  secrets.add({ url: 'postgres://app:hunter22@db/app', key: 'first line\nsecond "line"' })
  t.is(
    secrets.cover('wJalrXUtnFEMI in eu-central-1: hunter22, second \\"line\\"'),
    '(sensitive) in eu-central-1: (sensitive), (sensitive)',
  )
})

test('after a failed apply what is called a password is covered, and an error about one stays readable', t => {
  const lines = [
    'DB_PASSWORD=s3cr3t-pass',
    'at pg://app:hunter22@db',
    'password is required',
    'token: Expired',
  ]
  const secrets = new Secrets({})
  secrets.guessIn(lines)
  t.deepEqual(
    lines.map(line => secrets.cover(line)),
    ['DB_PASSWORD=(sensitive)', 'at pg://app:(sensitive)@db', 'password is required', 'token: Expired'],
  )
})

test('a secret is covered as Python, Go, a shell and a URL write it', t => {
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
  for (const text of printed) t.is(secrets.cover(text), '(sensitive)')
})

import { execFileSync } from 'node:child_process'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import process from 'node:process'
import test from 'ava'
import { findTerraform } from '../../agent/engines/terraform/terraform.ts'
import { startCluster } from '../kit/cluster.test.kit.ts'
import { testWithout } from '../kit/test-with.test.kit.ts'
import { filesWith } from './platform.test.kit.ts'

const binary = findTerraform()
const withTerraform = binary === undefined ? testWithout('this test needs tofu or terraform') : test
const DB = '/shop/db'
const SECRET = 'only-in-the-state-0123'
const MODULE = `terraform {
  backend "local" { path = "by-hand.tfstate" }
}
variable "size" { default = "small" }
resource "terraform_data" "db" { input = var.size }
resource "terraform_data" "cache" {}
output "id" { value = terraform_data.db.id }
output "password" {
  value     = join("-", ["only", "in", "the", "state", "0123"])
  sensitive = true
}
`

withTerraform('a Terraform state is adopted unchanged, edited by hand, and exported again', async t => {
  t.timeout(10 * 60_000)
  const cluster = await startCluster(t)
  const at = (name: string): string => join(cluster.home, name)
  const env = { ...process.env, CHECKPOINT_DISABLE: '1' }
  const byHand = (line: string): string =>
    execFileSync(binary ?? '', line.split(' '), { cwd: at('db'), env, encoding: 'utf8', stdio: 'pipe' })
  const konor = async (code: number, line: string, input = '') => {
    const ran = await cluster.konor(line.split(' '), { input })
    t.is(ran.code, code, `konor ${line}\n${ran.out}${ran.err}`)
    return ran
  }
  const pull = async () => writeFileSync(at('db/by-hand.tfstate'), (await konor(0, `state pull ${DB}`)).out)
  const view = async () => JSON.parse((await konor(0, `get deployment ${DB} -o json`)).out)
  mkdirSync(at('db'))
  writeFileSync(at('db/main.tf'), MODULE)
  for (const line of ['init', 'apply -auto-approve']) byHand(line)
  const id = byHand('output -raw id')
  writeFileSync(at('saved.tfstate'), `\uFEFF${byHand('state pull')}`, 'utf16le')
  await cluster.up()
  await konor(0, 'apply -f payments.yaml -f -', (await konor(0, 'offer init db --runners payments')).out)
  const answer = await cluster.call('/api/v1/groups/payments/tokens', { method: 'POST' })
  await cluster.runner('r1', ((await answer.json()) as { token: string }).token, 'terraform')

  t.regex((await konor(0, `deploy db ${DB} --dry-run`)).out, /add 2[^]*backend is ignored.*--state FILE/)
  t.regex((await konor(0, `deploy db ${DB} --state saved.tfstate --dry-run`)).out, /no resource changes/)
  await konor(0, `deploy db ${DB} --state saved.tfstate --wait`)
  t.like(await view(), { state: 'ready', plan: { add: 0, change: 0 }, outputs: { id } })
  await konor(0, `diff deployment ${DB}`)

  await pull()
  byHand('state rm terraform_data.cache')
  t.regex(
    (await konor(0, `state push ${DB} db/by-hand.tfstate`)).err,
    /next operation would add terraform_data\.cache/,
  )
  t.is((await konor(0, `state pull ${DB}`)).out, readFileSync(at('db/by-hand.tfstate'), 'utf8'))
  t.regex((await konor(1, `diff deployment ${DB}`)).out, /terraform_data\.cache will be created/)
  await konor(0, `rollout retry ${DB} --wait`)

  await konor(0, `deploy db ${DB} --replace terraform_data.db`)
  t.regex(
    (await konor(1, `rollout status ${DB}`)).out,
    /replace terraform_data\.db \(requested with --replace\)/,
  )
  await konor(0, `rollout promote ${DB} --wait`)
  t.not((await view()).outputs.id, id)

  await pull()
  await konor(0, `delete deployment ${DB} --forget --wait`)
  t.regex(byHand('plan -no-color -detailed-exitcode'), /No changes/)
  t.regex((await konor(0, 'get audit -o json')).out, /deployment\.pull-state/)
  t.deepEqual(filesWith(at('central'), SECRET), [])
})

import { execFileSync } from 'node:child_process'
import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import process from 'node:process'
import test, { type ExecutionContext } from 'ava'
import { decodeCanonical } from '../../../actors/domain/canonical/decode-cbor.ts'
import { noteText } from '../../../actors/domain/engine-plan.ts'
import type { Task } from '../../../runtime/network/links/runner-protocol.ts'
import { tempDir } from '../../../simulations/kit/temp-dir.test.kit.ts'
import { testWithout } from '../../../simulations/kit/test-with.test.kit.ts'
import { failureOf, runnerOf } from '../conformance.test.kit.ts'
import { findOnPath } from '../engine-process.ts'
import type { Report } from '../task-execution.ts'
import { terraformEngine } from './terraform.ts'

const DB = 'resource "terraform_data" "db" {}\n'

function outputsOf({ result }: Report) {
  return result?.is === 'done' ? (decodeCanonical(result.outputs) as Record<string, unknown>) : { result }
}

function notesOf({ result }: Report): string {
  return result?.is === 'planned' ? (result.notes ?? []).map(noteText).join('\n') : JSON.stringify(result)
}

for (const binary of ['terraform', 'tofu'] as const) {
  const file = findOnPath(binary)
  const env = { ...process.env, CHECKPOINT_DISABLE: '1' }
  const version = file && execFileSync(file, ['version'], { env, encoding: 'utf8', stdio: 'pipe' })
  const minor = Number(/ v1\.(\d+)/.exec(version ?? '')?.[1] ?? -1)
  const since = (needed: number) =>
    minor >= needed ? test.serial : testWithout(`this test needs ${binary} 1.${needed}`)
  const start = (t: ExecutionContext) => {
    const runner = runnerOf(t, 'terraform', terraformEngine(file ?? ''))
    const plan = (code: string, more: Partial<Task> = {}) =>
      runner.plan({}, { files: { 'db/main.tf': Buffer.from(code) }, values: {}, ...more })
    return { ...runner, plan }
  }

  since(7)(`${binary}: a plan lists moves, removals, failed checks and values without effect`, async t => {
    const { plan, apply } = start(t)
    await plan(`${DB}resource "terraform_data" "old" {}\noutput "gone" { value = 1 }`)
    await apply()
    const lifecycle = binary === 'tofu' && minor < 10 ? '' : 'lifecycle { destroy = false }'
    const code = `resource "terraform_data" "main" {}
moved {\n from = terraform_data.db\n to = terraform_data.main\n}
removed {\n from = terraform_data.old\n ${lifecycle}\n}
variable "size" { default = 1 }
check "large" {\n assert {\n condition = var.size > 5\n error_message = "Too small."\n }\n}
output "files" { value = fileset("\${path.module}/../policies", "*") }
output "nothing" { value = null }`
    const planned = await plan(code, { values: { a: 1, b: 2, c: 3 } })
    t.like(planned.result, { counts: { destroy: 0 }, outputNames: ['files'] })
    for (const expected of [
      /^forget \(needs approval\): terraform_data\.old is removed from the state/m,
      /^move: terraform_data\.db moves to terraform_data\.main/m,
      /^warning: .*Too small/m,
      /^warning: The module has no variable c,/m,
      /^warning: The module refers to \.\.\/policies/m,
    ])
      t.regex(notesOf(planned), expected)
  })

  since(5)(`${binary}: an ignored backend needs approval only at the first use of an offer`, async t => {
    const { plan, apply } = start(t)
    const code = `terraform {\n  backend "s3" { key = "db" }\n}\n${DB}`
    t.regex(
      notesOf(await plan(code.replace('key = "db"', ''), { isOfferUnused: true })),
      /^warning: The module's s3/,
    )
    t.regex(notesOf(await plan(code)), /^warning: The module's s3 backend is ignored/)
    t.regex(
      notesOf(await plan(code, { isOfferUnused: true })),
      /needs approval.*s3 backend is ignored.*--state FILE/,
    )
    await apply()
    t.regex(
      notesOf(await plan(code, { isOfferUnused: true })),
      /^warning: The module's s3 backend is ignored/,
    )
  })

  since(5)(`${binary}: --replace replaces a resource, and rejects an unknown address`, async t => {
    const { plan, apply } = start(t)
    await plan(DB)
    await apply()
    t.like(await plan(DB, { flags: { replace: ['terraform_data.db'] } }), {
      result: { counts: { replace: 1 } },
    })
    t.regex(
      failureOf(await plan(DB, { flags: { replace: ['terraform_data.bd'] } })),
      /resource .* not found.*has terraform_data\.db/,
    )
  })

  since(5)(
    `${binary}: only the key of an address is masked, and a port does not seal other outputs`,
    async t => {
      const { plan, apply } = start(t)
      const login = { user: 'app_admin', port: 5432, password: 'hunter' }
      const code = `variable "login" {}
resource "terraform_data" "app_admin" { for_each = toset([var.login.user]) }
output "port" { value = 5432 }
output "url" { value = "x:\${var.login.password}" }`
      const { result } = await plan(code, { values: { login }, secrets: [login] })
      t.like(result, { changes: [{ address: 'terraform_data.app_admin["(sensitive)"]' }] })
      t.truthy(result?.is === 'planned' && result.unmasked)
      const outputs = outputsOf(await apply())
      t.deepEqual([outputs['port'], typeof outputs['url']], [5432, 'object'])
    },
  )

  since(5)(
    `${binary}: a downloaded module has the same path on every runner, and follows its branch`,
    async t => {
      const { plan, apply, move } = start(t)
      const library = tempDir(t)
      writeFileSync(
        join(library, 'main.tf'),
        'resource "terraform_data" "f" { input = path.module }\noutput "at" { value = path.module }',
      )
      const commit = (): void => {
        for (const args of [
          ['init', '-q'],
          ['add', '.'],
          ['-c', 'user.name=t', '-c', 'user.email=t@example.com', 'commit', '-qm', 'x'],
        ])
          execFileSync('git', args, { cwd: library, stdio: 'ignore' })
      }
      commit()
      const code = `module "m" { source = "git::file://${library}" }\noutput "at" { value = module.m.at }`
      await plan(code)
      const applied = await apply()
      t.deepEqual(outputsOf(applied), { at: '.terraform/modules/m' })
      move()
      t.like(await plan(code, { state: applied.state ?? null }), { result: { changes: [] } })
      writeFileSync(join(library, 'more.tf'), DB)
      commit()
      t.like(await plan(code), { result: { counts: { add: 1 } } })
      rmSync(library, { recursive: true })
      t.like(await plan(code, { isDestroy: true }), { result: { counts: { destroy: 1 } } })
    },
  )

  since(binary === 'tofu' ? 11 : 10)(`${binary}: an ephemeral variable reaches the apply`, async t => {
    const { plan, apply } = start(t)
    await plan(
      `variable "ticket" {\n type = string\n ephemeral = true\n}\nvariable "pw" {\n default = null\n ephemeral = true\n}\n${DB}`,
      {
        values: { ticket: 'once', pw: 'twice' },
      },
    )
    t.like(await apply(), { result: { is: 'done' } })
  })

  if (binary === 'tofu')
    since(11)(
      'tofu: a passphrase among the values encrypts the state, and outputs stay readable',
      async t => {
        const { plan, apply, site } = start(t)
        const code = `${DB}output "host" { value = "db.example" }\n`
        // OpenTofu derives the key in each command, and accepts no fewer iterations.
        const iterations = 200_000
        const encrypted = (fallback: string) => `${code}variable "phrase" {}
terraform {\n encryption {
  key_provider "pbkdf2" "k" {\n passphrase = var.phrase\n iterations = ${iterations}\n }
  method "aes_gcm" "new" { keys = key_provider.pbkdf2.k }
  method "unencrypted" "old" {}
  plan { method = method.aes_gcm.new }
  state {\n method = method.aes_gcm.new\n ${fallback}\n }\n }\n}`
        await plan(code)
        await apply()
        for (const fallback of ['fallback { method = method.unencrypted.old }', '']) {
          await plan(encrypted(fallback), { values: { phrase: 'a-passphrase-for-this-test' } })
          t.deepEqual(outputsOf(await apply()), { host: 'db.example' })
          t.regex(readFileSync(join(site(), 'state'), 'utf8'), /encrypted_data/)
        }
      },
    )
}

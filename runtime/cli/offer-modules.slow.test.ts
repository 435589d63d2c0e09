import { chmodSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import test, { type ExecutionContext } from 'ava'
import { tempDir } from '../../simulations/kit/temp-dir.test.kit.ts'
import { OFFER_BYTES_MAX } from '../platform/offers/kind.ts'
import type { ManifestSource } from '../core/manifest/manifest-document.ts'
import { manifestBody } from './manifest-files.ts'
import { runKonor } from '../../simulations/kit/spawn-konor.test.kit.ts'

const offerText = (spec = ''): string => `apiVersion: konorkestra/v1
kind: Offer
metadata: { name: db }
spec: { engines: [{ terraform: ./modules/rds/ }, { script: /opt/on-the-runner }]${spec} }
`

function folderWith(t: ExecutionContext, files: Readonly<Record<string, string | Buffer>>): string {
  const folder = tempDir(t)
  for (const [name, content] of Object.entries({ 'db.yaml': offerText(), ...files })) {
    mkdirSync(dirname(join(folder, name)), { recursive: true })
    writeFileSync(join(folder, name), content)
  }
  return folder
}

async function sent(path: string): Promise<readonly ManifestSource[]> {
  return JSON.parse((await manifestBody({ file: [path] }, { note() {} })).text).sources
}

test('an offer includes its module and the modules it calls, but no state, in any file encoding', async t => {
  const folder = folderWith(t, {
    'db.yaml': Buffer.from(`\uFEFF${offerText()}`, 'utf16le'),
    'modules/rds/main.tf': `module "net" {\n  # source = "../old"\n  source = "../net"\n}
resource "x" "y" {\n  source = "../unused"\n}`,
    'modules/rds/policy.json': '{}',
    'modules/rds/terraform.tfstate.backup': 'secret',
    'modules/rds/.terraform/modules/modules.json': '{}',
    'modules/rds/.git/HEAD': '',
    'modules/net/main.tf.json':
      '{ "module": { "back": { "source": "../rds" }, "tags": { "source": "../../tags" } } }',
    'modules/unused/main.tf': '',
    'tags/logo': Buffer.from([0, 255]),
  })
  symlinkSync('../../tags/logo', join(folder, 'modules/rds/logo'))
  const [source, ...others] = await sent(folder)
  t.deepEqual(others, [], 'the JSON files of a module are no manifests')
  const files = source?.offers?.['db'] ?? {}
  t.deepEqual(Object.keys(files).sort(), [
    'modules/net/main.tf.json',
    'modules/rds/logo',
    'modules/rds/main.tf',
    'modules/rds/policy.json',
    'tags/logo',
  ])
  t.is(files['modules/rds/logo'], 'AP8=')
})

test('rejects a missing folder, an escaping symlink and an oversized module by name', async t => {
  await t.throwsAsync(sent(folderWith(t, {})), {
    message: /db\.yaml:1: offer db names the folder .*modules\/rds/,
  })
  const linked = folderWith(t, { 'modules/rds/main.tf': '', key: 'secret' })
  symlinkSync('../../key', join(linked, 'modules/rds/key'))
  await t.throwsAsync(sent(linked), { message: /link that points outside its folders: .*modules\/rds\/key/ })
  const large = folderWith(t, { 'modules/rds/dump': Buffer.alloc(OFFER_BYTES_MAX + 1) })
  await t.throwsAsync(sent(large), { message: /exceeds 8 MiB at .* in the folder .*modules\/rds/ })
})

test('manifests that need no folder are sent unchanged', async t => {
  const inline = offerText(', files: { modules/rds/main.tf: "" }')
  for (const text of [inline, 'kind: Group\n', 'kind: Offer\nspec: [']) {
    const file = join(folderWith(t, { 'db.yaml': text }), 'db.yaml')
    t.deepEqual(await sent(file), [{ file, text }])
  }
})

test('an offer includes files that its module reads or lists, a symlinked Terraform file and file modes', async t => {
  const folder = folderWith(t, {
    'db.yaml': offerText().replace('rds/ }', 'rds/, include: [extra/a.txt] }'),
    'modules/rds/main.tf': `locals {
  a = fileset("\${path.module}/../guardrails", "*.json")
  b = file("../init.sql")
  c = templatefile("\${path.module}/../templates/\${var.name}.tpl", {})
  d = "\${path.module}/../.secrets/key"
  e = "\${path.module}/../.."
  output_path = "\${path.module}/../build/code.zip"
  f = "\${path.module}/../keys/\${var.name}.pem"
}
resource "local_sensitive_file" "key" {
  filename = "\${path.module}/../keys/own.pem"
}`,
    'modules/rds/bootstrap': 'exec app',
    ...Object.fromEntries(
      [
        'guardrails/tls.json',
        'init.sql',
        'templates/a.tpl',
        '.secrets/key',
        'build/code.zip',
        'keys/own.pem',
        'versions.tf',
      ].map(name => [`modules/${name}`, '']),
    ),
    'extra/a.txt': '',
    'extra/b.txt': '',
  })
  symlinkSync('../versions.tf', join(folder, 'modules/rds/versions.tf'))
  chmodSync(join(folder, 'modules/rds/bootstrap'), 0o775)
  const [source] = await sent(join(folder, 'db.yaml'))
  t.deepEqual(Object.keys(source?.offers?.['db'] ?? {}).sort(), [
    'extra/a.txt',
    ...[
      'guardrails/tls.json',
      'init.sql',
      'rds/bootstrap',
      'rds/main.tf',
      'rds/versions.tf',
      'templates/a.tpl',
    ].map(name => `modules/${name}`),
  ])
  t.is(source?.modes?.['db']?.['modules/rds/bootstrap'], '755')
})

test('a path outside the Git repository, or in its own data, is a warning', async t => {
  const root = folderWith(t, {
    private: 'x',
    'repo/.git/config': 'x',
    'repo/shared': 'x',
    'repo/config/modules/rds/main.tf': '',
    'repo/config/db.yaml': offerText().replace(
      'rds/ }',
      'rds/, include: [../shared, ../../private, link, ../.git/config] }',
    ),
  })
  symlinkSync('../../private', join(root, 'repo/config/link'))
  const validate = (...flags: string[]) =>
    runKonor(root, ['validate', '-f', 'config', ...flags], { cwd: join(root, 'repo') })
  const { code, err } = await validate()
  t.is(code, 0, err)
  t.deepEqual(err.match(/(?<=db.yaml uploads )[^,]+/g), ['../private', 'config/link', '.git/config'])
  t.is((await validate('--strict')).code, 2)
})

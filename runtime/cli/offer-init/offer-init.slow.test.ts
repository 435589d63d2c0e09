import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test, { type ExecutionContext } from 'ava'
import { parse } from 'yaml'
import { tempDir } from '../../../simulations/kit/temp-dir.test.kit.ts'
import type { Schema } from '../../core/manifest/json-schema.ts'
import { runKonor } from '../../../simulations/kit/spawn-konor.test.kit.ts'
import { matchesSchema } from './derived-form.ts'
import { initOffer } from './init-offer.ts'

type Files = Readonly<Record<string, string>>

const CHART = { 'Chart.yaml': 'name: cache\ndescription: A cache.\n' }

function folderWith(t: ExecutionContext, files: Files): string {
  const folder = join(tempDir(t), 'My Module')
  mkdirSync(folder)
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text)
  return folder
}

async function derived(t: ExecutionContext, files: Files): Promise<{ form: Schema; text: string }> {
  const { text } = await initOffer(folderWith(t, files), undefined)
  return { form: (parse(text) as { spec: { form: Schema } }).spec.form, text }
}

function chartWith(schema: object, values = ''): Files {
  return { ...CHART, 'values.schema.json': `\uFEFF${JSON.stringify(schema)}`, 'values.yaml': values }
}

const VARIABLES = `
variable "name" {
  type        = string
  description = <<-EOT
    The name,
    in $\${two} lines.
  EOT
}
variable "size" {
  type    = string
  default = 1
  validation {
    condition     = contains(["1", "2"], var.size)
    error_message = "No."
  }
}
variable "server" {
  type = object({
    host  = string # größe
    ports = optional(set(number), [80, 443])
    tags  = optional(map(string), {})
    pair  = optional(tuple([bool, any]))
  })
  default = { host = "a", pair = null }
}
variable "zone" {
  type    = list(string)
  default = null
}
variable "huge" { default = 12345678901234567890 }
variable "marked" { default = { format = "password" } }
variable "computed" { default = 1 + 2 }
variable "konor_path" {}
variable "password" {
  sensitive = true
  default   = "hunter2"
}
variable "session" { ephemeral = true }
`

test('sensitive outputs are urgent, and a variable that is named like a password stays out', async t => {
  const { form, text } = await derived(t, {
    'main.tf': 'variable "password" { default = "hunter2" }\nvariable "create_password" { type = bool }\n',
    'outputs.tf': 'output "host" { value = "a" }\noutput "url" {\n  value = "b"\n  sensitive = true\n}\n',
    'newer.tf': 'output "other" { value = @ }\n',
  })
  t.deepEqual(form['properties'], { create_password: { type: 'boolean' } })
  t.deepEqual((parse(text) as { spec: Schema }).spec['urgentOutputs'], ['url'])
  t.regex(text, /outputs in newer\.tf could not be read[^]*TF_VAR_password/)
})

test('a form has the types, defaults and descriptions of the variables, and no secrets', async t => {
  const { form, text } = await derived(t, { 'variables.tf': `\uFEFF${VARIABLES.replaceAll('\n', '\r\n')}` })
  t.deepEqual(form, {
    properties: {
      computed: {},
      huge: {},
      marked: {},
      name: { description: 'The name, in ${two} lines.', type: 'string' },
      server: {
        type: 'object',
        properties: {
          host: { type: 'string' },
          ports: { type: 'array', items: { type: 'number' }, uniqueItems: true, default: [80, 443] },
          tags: { type: 'object', additionalProperties: { type: 'string' }, default: {} },
          pair: { type: 'array', prefixItems: [{ type: 'boolean' }, {}], minItems: 2, maxItems: 2 },
        },
        required: ['host'],
        additionalProperties: false,
        default: { host: 'a' },
      },
      size: { type: 'string', enum: ['1', '2'], default: '1' },
      zone: { type: ['array', 'null'], items: { type: 'string' }, default: null },
    },
    required: ['name'],
  })
  t.regex(text, /# {3}TF_VAR_password\n# {3}TF_VAR_session \(required\)\n/)
  t.notRegex(text, /hunter2/)
})

test('treats JSON, override and OpenTofu files as the engine does', async t => {
  const { form } = await derived(t, {
    'a_override.tf': 'variable "a" { default = 2 }',
    'main.tf': 'variable "replaced" {}',
    'main.tofu': 'variable "a" { type = number }',
    '.hidden.tf': 'variable "hidden" {}',
    'more.tf.json': JSON.stringify({ variable: [{ b: { type: 'list(string)', default: ['${x}'] } }] }),
  })
  t.deepEqual(form['properties'], {
    a: { type: 'number', default: 2 },
    b: { type: 'array', items: { type: 'string' }, default: ['${x}'] },
  })
  t.false('required' in form)
})

test('converts an older-draft chart schema to a form that requires only what values.yaml lacks', async t => {
  const schema = {
    $schema: 'http://json-schema.org/draft-04/schema#',
    required: ['replicas', 'host', 'adminPassword'],
    properties: {
      replicas: { type: 'integer', minimum: 0, exclusiveMinimum: true, default: 9, form: true },
      host: { $ref: '#/definitions/host', description: 'Where.' },
      pair: { items: [{ type: 'string', nullable: true }], additionalItems: false },
      tls: { dependencies: { cert: ['key'] } },
      adminPassword: { type: 'string' },
      writeOnly: true,
      auth: { properties: { pin: { $ref: '#pin' } } },
      tree: { $ref: '#/definitions/tree' },
      probe: { $ref: 'https://example.org/probe.json' },
    },
    definitions: {
      host: { type: 'string', format: 'unheard-of', pattern: '(?i)a' },
      pin: { id: '#pin', format: 'password' },
      tree: { properties: { child: { $ref: '#/definitions/tree' } } },
    },
  }
  const { form, text } = await derived(t, chartWith(schema, 'replicas: 2\r\nadminPassword: hunter2\r\n'))
  t.deepEqual(form, {
    properties: {
      replicas: { type: 'integer', exclusiveMinimum: 0, default: 2 },
      host: { description: 'Where.', type: 'string' },
      pair: { prefixItems: [{ type: ['string', 'null'] }], items: false },
      tls: { dependentRequired: { cert: ['key'] } },
      writeOnly: {},
      auth: { additionalProperties: false },
      tree: { properties: { child: { additionalProperties: true } } },
      probe: { additionalProperties: true },
    },
    required: ['host'],
  })
  t.regex(text, /# {3}adminPassword\n# {3}auth\.pin\n[^]*# {3}tree\.child\n# {3}probe\n/)
  t.notRegex(text, /hunter2/)
})

test('a form accepts partial inputs that Helm accepts after merging values.yaml', async t => {
  const store = {
    properties: { kind: { enum: ['disk', 'bucket'] }, size: {}, url: {} },
    oneOf: [{ required: ['size'] }, { required: ['url'] }],
    if: { properties: { kind: { const: 'bucket' } } },
    ...Object.fromEntries([['then', { required: ['url'] }]]),
  }
  const { form } = await derived(t, chartWith({ properties: { store } }, 'store: { kind: disk, size: 1 }'))
  t.true(matchesSchema(form, { store: { size: 2 } }))
  t.false(matchesSchema(form, { store: { kind: 'tape' } }))
})

test('a chart without a schema gets a form from values.yaml, read as Helm reads it', async t => {
  const values =
    'tls: yes\nday: 2024-01-01\nimage: &i { tag: "1" }\ncopy: { <<: *i }\nlabels: { a: b }\napiKey:\n'
  const { form } = await derived(t, {
    ...CHART,
    'values.yaml': `${values}mode: 0o755\nblob: !!binary aGk=\n`,
  })
  const image = { type: 'object', properties: { tag: { type: 'string', default: '1' } } }
  t.deepEqual(form['properties'], {
    tls: { type: 'boolean', default: true },
    day: { type: 'string', default: '2024-01-01' },
    image,
    copy: image,
    labels: { type: 'object' },
    mode: { type: 'number', default: 0o755 },
    blob: {},
  })
})

test('truncates a schema with multiplying references to fit in an offer', async t => {
  const level = (next: number): object => ({
    properties: Object.fromEntries(Array.from('abcdefghij', name => [name, { $ref: `#/$defs/${next}` }])),
  })
  const $defs = Object.fromEntries(Array.from({ length: 9 }, (_, index) => [index, level(index + 1)]))
  const { text } = await derived(t, chartWith({ ...level(0), $defs: { ...$defs, 9: {} } }))
  t.regex(text, /too large for an offer/)
})

test('rejects an unreadable folder with the location and the cause', async t => {
  const cases: readonly (readonly [Files, RegExp])[] = [
    [{ 'a.txt': '' }, /neither a Terraform module nor a Helm chart/],
    [{ 'a.tf': 'variable "a" {\n  type = = \n}' }, /a\.tf:2: invalid HCL/],
    [{ 'a.tf': 'variable "a" { type = strng }' }, /variable a: unknown type strng/],
    [{ 'a.tf': 'variable "a" {}', 'b.tf': 'variable "a" {}' }, /already declared in .*a\.tf/],
    [{ 'a.tf.json': '{"variable": hunter2' }, /a\.tf\.json(:1)?: expected valid JSON$/],
    [{ ...CHART, 'values.yaml': 'a: 1\nb: "hunter2' }, /values\.yaml:2: invalid YAML \(\w+\)$/],
    [{ ...CHART, 'values.yaml': 'a: &a [*a]' }, /alias/],
  ]
  for (const [files, message] of cases) await t.throwsAsync(derived(t, files), { message })
})

test('the command needs no central and writes the folder relative to the current directory', async t => {
  const folder = folderWith(t, { 'main.tf': 'variable "a" {}' })
  const { out, err } = await runKonor(join(folder, '..'), ['offer', 'init', `${folder}/`])
  t.like(
    parse(out),
    { metadata: { name: 'my-module' }, spec: { engines: [{ terraform: 'My Module' }] } },
    err,
  )
})

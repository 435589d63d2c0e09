import { join } from 'node:path'
import type { Schema } from '../../core/manifest/json-schema.ts'
import { isSchema } from '../../core/manifest/schema-parts.ts'
import {
  type DerivedForm,
  descriptionField,
  matchesSchema,
  invalidFile,
  isSecretInput,
  readJsonFile,
  readModuleFile,
  withDefault,
} from './derived-form.ts'
import { parse, type Expression, getExpressionAst, type Range } from './hcl-parser.ts'

/** The runner sets this variable. */
const PATH_VARIABLE = 'konor_path'

/** Bare `list` and `map` date from Terraform 0.11. */
const KEYWORDS: ReadonlyMap<string, Schema> = new Map([
  ['string', { type: 'string' }],
  ['number', { type: 'number' }],
  ['bool', { type: 'boolean' }],
  ['any', {}],
  ['list', { type: 'array' }],
  ['map', { type: 'object' }],
])

const OVERRIDE = /(^|_)override\.(tf|tofu)(\.json)?$/

/** A `variable` block. A `default` that is present but undefined is an expression. */
interface Variable {
  readonly file: string
  readonly type?: unknown
  readonly default?: unknown
  readonly description?: unknown
  readonly sensitive?: unknown
  readonly ephemeral?: unknown
  readonly validation?: unknown
}

/** Derives a form from the variables in `names`, the configuration files of the module in `folder`. */
export async function terraformForm(folder: string, names: readonly string[]): Promise<DerivedForm> {
  const properties = new Map<string, Schema>()
  const required: string[] = []
  const secrets: string[] = []
  const { variables, sensitiveOutputs, unread } = await readModule(folder, names)
  for (const [name, variable] of variables) {
    const isRequired = !('default' in variable)
    if (name === PATH_VARIABLE) continue
    if (isSecret(name, variable)) {
      secrets.push(`  TF_VAR_${name}${isRequired ? ' (required)' : ''}`)
      continue
    }
    properties.set(name, await schemaOf(name, variable))
    if (isRequired) required.push(name)
  }
  const advice = [
    'Passwords, and sensitive and ephemeral variables, are not in the form, because inputs are stored in plain text.',
    "Set them in the runner's environment:",
  ]
  return {
    form: { properties: Object.fromEntries(properties), ...(required.length > 0 && { required }) },
    sensitiveOutputs,
    notes: [
      ...unread.map(file => `The outputs in ${file} could not be read.`),
      ...(secrets.length > 0 ? [...advice, ...secrets] : []),
      ...(variables.has(PATH_VARIABLE) ? [`The runner sets ${PATH_VARIABLE} to the deployment's path.`] : []),
    ],
  }
}

function isSecret(name: string, { sensitive, ephemeral, type = 'any', default: value }: Variable): boolean {
  const isText = ['string', 'any'].includes(expressionIn(type)) && typeof value !== 'boolean'
  return isTrue(sensitive) || isTrue(ephemeral) || (isText && isSecretInput(name))
}

function isTrue(flag: unknown): boolean {
  return flag === true || flag === 'true'
}

interface Module {
  readonly variables: ReadonlyMap<string, Variable>
  readonly sensitiveOutputs: readonly string[]
  /** The files with outputs that the parser rejected. */
  readonly unread: readonly string[]
}

/** Override files are merged last. A `.tofu` file replaces the `.tf` file of the same name. */
async function readModule(folder: string, names: readonly string[]): Promise<Module> {
  const files = names
    .filter(
      name => !/\.tf(\.json)?$/.test(name) || !names.includes(name.replace(/\.tf(\.json)?$/, '.tofu$1')),
    )
    .toSorted((a, b) => Number(OVERRIDE.test(a)) - Number(OVERRIDE.test(b)))
  const variables = new Map<string, Variable>()
  const outputs = new Map<string, Schema>()
  const unread: string[] = []
  for (const file of files) {
    const path = join(folder, file)
    const content = file.endsWith('.json') ? readJsonFile(path) : await readHcl(path)
    if (content === undefined) unread.push(file)
    for (const { name, body } of blocksIn(content, 'output'))
      outputs.set(name, { ...outputs.get(name), ...body })
    for (const [name, variable] of variablesIn(path, content)) {
      const earlier = variables.get(name)
      if (earlier !== undefined && !OVERRIDE.test(file))
        throw invalidFile(variable.file, `variable ${name} is already declared in ${earlier.file}`)
      variables.set(name, { ...earlier, ...variable })
    }
  }
  const sensitiveOutputs = [...outputs].flatMap(([name, { sensitive }]) => (isTrue(sensitive) ? name : []))
  return { variables, sensitiveOutputs, unread }
}

function blocksIn(content: unknown, type: 'variable' | 'output'): readonly { name: string; body: Schema }[] {
  return objectsIn(content)
    .flatMap(body => objectsIn(body[type]))
    .flatMap(byName => Object.entries(byName))
    .flatMap(([name, bodies]) => (name === '//' ? [] : objectsIn(bodies).map(body => ({ name, body }))))
}

function variablesIn(file: string, content: unknown): readonly (readonly [string, Variable])[] {
  const isJson = file.endsWith('.json')
  return blocksIn(content, 'variable').map(({ name, body }) => {
    // In JSON files these two arguments are literal values, not templates.
    const literals = ['default', 'description']
      .filter(argument => !isJson && argument in body)
      .map(argument => [argument, literalOf(body[argument])] as const)
    return [name, { ...body, ...Object.fromEntries(literals), file }]
  })
}

async function readHcl(file: string): Promise<unknown> {
  const text = readModuleFile(file)
  const hasVariables = /(^|\*\/)[ \t]*variable[ \t"]/m.test(text)
  if (!hasVariables && !/(^|\*\/)[ \t]*output[ \t"]/m.test(text)) return {}
  try {
    return await parse('', text)
  } catch (thrown) {
    // A file without variables may use syntax that is newer than the parser.
    if (!hasVariables) return undefined
    const { message } = thrown as Error
    const [, line, why] = /:(\d+),[\d,-]+: ([^;]+);/.exec(message) ?? []
    throw invalidFile(line === undefined ? file : `${file}:${line}`, `invalid HCL: ${why ?? message}`)
  }
}

/** Terraform's JSON syntax allows an object or a list of objects at each level of a block. */
function objectsIn(value: unknown): readonly Schema[] {
  return [value].flat().filter(isSchema)
}

async function schemaOf(name: string, variable: Variable): Promise<Schema> {
  const { type = 'any', file } = variable
  const typed = await schemaOfType(expressionIn(type)).catch((thrown: unknown) => {
    throw invalidFile(file, `cannot read the type of variable ${name}: ${(thrown as Error).message}`)
  })
  const choices = variable.default === null ? undefined : await choicesOf(name, variable)
  const isEnum =
    choices !== undefined && choices.length > 0 && choices.every(one => matchesSchema(typed, one))
  const schema = {
    ...descriptionField(variable.description),
    ...typed,
    ...(isEnum && { enum: [...new Set(choices)] }),
  }
  return withConverted(schema, variable.default)
}

/**
 * Returns the list in a `contains([…], var.NAME)` validation. Terraform checks all other validations during the plan.
 */
async function choicesOf(name: string, { validation }: Variable): Promise<readonly unknown[] | undefined> {
  for (const { condition } of objectsIn(validation)) {
    const [, list, subject] =
      /^contains\(\s*(\[[^[\]]*\])\s*,\s*var\.([\w-]+)\s*\)$/.exec(expressionIn(condition)) ?? []
    if (list === undefined || subject !== name) continue
    const choices = await constantOf(list).catch(() => undefined)
    if (Array.isArray(choices)) return choices
  }
  return undefined
}

function expressionIn(argument: unknown): string {
  return String(argument)
    .replace(/^\$\{([^]*)\}$/, '$1')
    .trim()
}

/**
 * Converts a type constraint such as `list(object({ port = optional(number, 80) }))` to JSON Schema. Throws on an
 * unknown type.
 */
async function schemaOfType(constraint: string): Promise<Schema> {
  const source = Buffer.from(constraint)
  const textOf = ({ range }: { readonly range: Range }): string =>
    source.toString('utf8', range.start.byte, range.end.byte)
  const convert = async (node: Expression): Promise<Schema> => {
    const keyword = node.type === 'function' ? undefined : KEYWORDS.get(textOf(node))
    if (keyword !== undefined) return keyword
    const [argument] = node.children
    const name = node.type === 'function' ? node.meta?.name : undefined
    if (argument === undefined) throw new Error(`unknown type ${textOf(node).slice(0, 80)}`)
    if (name === 'list') return { type: 'array', items: await convert(argument) }
    if (name === 'set') return { type: 'array', items: await convert(argument), uniqueItems: true }
    if (name === 'map') return { type: 'object', additionalProperties: await convert(argument) }
    if (name === 'object') return objectOf(argument.children)
    if (name !== 'tuple') throw new Error(`unknown type ${name ?? textOf(node).slice(0, 80)}`)
    const prefixItems = await Promise.all(argument.children.map(convert))
    const { length } = prefixItems
    return { type: 'array', ...(length > 0 && { prefixItems }), minItems: length, maxItems: length }
  }
  /** The parser lists the keys and the values of an object alternately. */
  const objectOf = async (parts: readonly Expression[]): Promise<Schema> => {
    const properties = new Map<string, Schema>()
    const required: string[] = []
    for (const [index, node] of parts.entries()) {
      const key = parts[index - 1]
      if (index % 2 === 0 || key === undefined) continue
      const name = textOf(key).replace(/^"(.*)"$/, '$1')
      const isOptional = node.type === 'function' && node.meta?.name === 'optional'
      const [type = node] = isOptional ? node.children : []
      const range = isOptional ? node.meta?.argsRanges?.[1] : undefined
      const schema = await convert(type)
      properties.set(name, range ? withConverted(schema, await constantOf(textOf({ range }))) : schema)
      if (!isOptional) required.push(name)
    }
    return {
      type: 'object',
      properties: Object.fromEntries(properties),
      ...(required.length > 0 && { required }),
      additionalProperties: false,
    }
  }
  const root = await getExpressionAst('type', constraint)
  if (root === null) throw new Error('its type is empty')
  return convert(root)
}

/** Evaluates an HCL expression. Returns undefined unless it consists of literals. */
async function constantOf(expression: string): Promise<unknown> {
  return literalOf((await parse('value', `value = ${expression}\n`))['value'])
}

/** The parser returns strings as templates: `${…}` is an expression, and `$${` is an escape. */
function literalOf(parsed: unknown): unknown {
  if (typeof parsed === 'string')
    return /(?<!\$)\$\{|(?<!%)%\{/.test(parsed) ? undefined : parsed.replaceAll(/([$%])\1\{/g, '$1{')
  if (typeof parsed !== 'object' || parsed === null) return parsed
  const entries = Object.entries(parsed).map(([key, inner]) => [literalOf(key), literalOf(inner)] as const)
  if (entries.some(entry => entry.includes(undefined))) return undefined
  return Array.isArray(parsed) ? entries.map(([, inner]) => inner) : Object.fromEntries(entries)
}

/** Adds a default, converted to the schema's type as Terraform converts it. A null default makes the type nullable. */
function withConverted(schema: Schema, value: unknown): Schema {
  const { type } = schema
  const nullable = value === null && type !== undefined ? { ...schema, type: [type, 'null'] } : schema
  return withDefault(nullable, converted(schema, value))
}

function converted(schema: Schema, value: unknown): unknown {
  const { type, items, properties, additionalProperties, required } = schema
  if (type === 'string' && (typeof value === 'number' || typeof value === 'boolean'))
    return typeof value === 'boolean' || Number.isSafeInteger(value) ? String(value) : value
  if (type === 'number' && typeof value === 'string' && String(Number(value)) === value) return Number(value)
  if (type === 'boolean' && (value === 'true' || value === 'false')) return value === 'true'
  if (Array.isArray(value)) return isSchema(items) ? value.map(item => converted(items, item)) : value
  if (!isSchema(value)) return value
  // Terraform treats a null optional attribute as absent.
  const entries = Object.entries(value)
    .filter(([name, inner]) => inner !== null || !isSchema(properties) || [required].flat().includes(name))
    .map(([name, inner]) => {
      const own = isSchema(properties) ? properties[name] : additionalProperties
      return [name, isSchema(own) ? converted(own, inner) : inner]
    })
  return Object.fromEntries(entries)
}

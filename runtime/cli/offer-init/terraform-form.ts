import { join } from 'node:path'
import type { Schema } from '../../core/manifest/json-schema.ts'
import { isSchema } from '../../core/manifest/schema-parts.ts'
import {
  type DerivedForm,
  described,
  fits,
  invalidFile,
  readJsonFile,
  readModuleFile,
} from './derived-form.ts'
import { parse } from './hcl-parser.ts'
import { constantOf, literalOf, schemaOfType, withConverted } from './terraform-types.ts'

/** The runner sets this variable. */
const PATH_VARIABLE = 'konor_path'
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
  const variables = await variablesOf(folder, names)
  for (const [name, variable] of variables) {
    const isRequired = !('default' in variable)
    if (name === PATH_VARIABLE) continue
    if ([variable.sensitive, variable.ephemeral].some(flag => flag === true || flag === 'true')) {
      secrets.push(`  TF_VAR_${name}${isRequired ? ' (required)' : ''}`)
      continue
    }
    properties.set(name, await schemaOf(name, variable))
    if (isRequired) required.push(name)
  }
  const advice = [
    'Sensitive and ephemeral variables are not in the form, because inputs are stored in plain text.',
    "Set them in the runner's environment:",
  ]
  return {
    form: { properties: Object.fromEntries(properties), ...(required.length > 0 && { required }) },
    notes: [
      ...(secrets.length > 0 ? [...advice, ...secrets] : []),
      ...(variables.has(PATH_VARIABLE) ? [`The runner sets ${PATH_VARIABLE} to the deployment's path.`] : []),
    ],
  }
}

/** Override files are merged last. A `.tofu` file replaces the `.tf` file of the same name. */
async function variablesOf(folder: string, names: readonly string[]): Promise<ReadonlyMap<string, Variable>> {
  const files = names
    .filter(
      name => !/\.tf(\.json)?$/.test(name) || !names.includes(name.replace(/\.tf(\.json)?$/, '.tofu$1')),
    )
    .toSorted((a, b) => Number(OVERRIDE.test(a)) - Number(OVERRIDE.test(b)))
  const variables = new Map<string, Variable>()
  for (const file of files)
    for (const [name, variable] of await variablesIn(join(folder, file))) {
      const earlier = variables.get(name)
      if (earlier !== undefined && !OVERRIDE.test(file))
        throw invalidFile(variable.file, `variable ${name} is already declared in ${earlier.file}`)
      variables.set(name, { ...earlier, ...variable })
    }
  return variables
}

async function variablesIn(file: string): Promise<readonly (readonly [string, Variable])[]> {
  const isJson = file.endsWith('.json')
  const blocks = objectsIn(isJson ? readJsonFile(file) : await readHcl(file))
    .flatMap(body => objectsIn(body['variable']))
    .flatMap(byName => Object.entries(byName))
    .flatMap(([name, bodies]) => (name === '//' ? [] : objectsIn(bodies).map(body => ({ name, body }))))
  return blocks.map(({ name, body }) => {
    // In JSON files these two arguments are literal values, not templates.
    const literals = ['default', 'description']
      .filter(argument => !isJson && argument in body)
      .map(argument => [argument, literalOf(body[argument])] as const)
    return [name, { ...body, ...Object.fromEntries(literals), file }]
  })
}

async function readHcl(file: string): Promise<unknown> {
  const text = readModuleFile(file)
  // A file without variables may use syntax that is newer than the parser.
  if (!/(^|\*\/)[ \t]*variable[ \t"]/m.test(text)) return {}
  try {
    return await parse('', text)
  } catch (thrown) {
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
  const isEnum = choices !== undefined && choices.length > 0 && choices.every(one => fits(typed, one))
  const schema = {
    ...described(variable.description),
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

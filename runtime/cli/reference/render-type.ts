/** The JSON Schema keywords that determine a value's type. Central checks bounds and patterns. */
export interface TypeSchema {
  readonly $ref?: string
  readonly const?: unknown
  readonly enum?: readonly unknown[]
  readonly anyOf?: readonly TypeSchema[]
  readonly oneOf?: readonly TypeSchema[]
  readonly allOf?: readonly TypeSchema[]
  readonly type?: string | readonly string[]
  readonly items?: TypeSchema
  readonly properties?: Readonly<Record<string, TypeSchema>>
  readonly required?: readonly string[]
  readonly additionalProperties?: TypeSchema | boolean
  readonly description?: string
}

export interface Member {
  readonly name: string
  readonly type: string
  readonly isRequired: boolean
  readonly description?: string | undefined
}

/** Renders the TypeScript type for a schema. */
export function renderType(schema: TypeSchema): string {
  if (schema.$ref !== undefined) return schema.$ref.slice(schema.$ref.lastIndexOf('/') + 1)
  if ('const' in schema) return JSON.stringify(schema.const)
  if (schema.enum !== undefined) return union(schema.enum.map(value => JSON.stringify(value)))
  if (schema.type !== undefined) return union([schema.type].flat().map(type => typeNamed(type, schema)))
  if (schema.allOf !== undefined) return schema.allOf.map(part => `(${renderType(part)})`).join(' & ')
  const choices = schema.anyOf ?? schema.oneOf
  return choices === undefined ? 'unknown' : union(choices.map(renderType))
}

function typeNamed(type: string, schema: TypeSchema): string {
  if (type === 'integer') return 'number'
  if (type === 'array') return `ReadonlyArray<${renderType(schema.items ?? {})}>`
  if (type !== 'object') return type
  const { properties = {}, required = [], additionalProperties: others } = schema
  if (Object.keys(properties).length === 0)
    return `{ readonly [key: string]: ${typeof others === 'object' ? renderType(others) : 'unknown'} }`
  return renderMembers(
    Object.entries(properties).map(([name, member]) => ({
      name,
      type: renderType(member),
      isRequired: required.includes(name),
      description: member.description,
    })),
  )
}

/** Renders an object type with one member per line, so that API changes produce small diffs. */
export function renderMembers(members: readonly Member[]): string {
  return block(
    members.map(({ name, type, isRequired, description }) => {
      const key = /^[a-z_$][\w$]*$/i.test(name) ? name : JSON.stringify(name)
      return `${comment(description)}readonly ${key}${isRequired ? '' : '?'}: ${type}`
    }),
  )
}

export function block(lines: readonly string[]): string {
  return lines.length === 0 ? '{}' : `{\n${lines.join('\n').replaceAll(/^(?=.)/gm, '  ')}\n}`
}

export function comment(text: string | undefined): string {
  return text === undefined ? '' : `/** ${text.replaceAll('*/', '*\\/').replaceAll('\n', ' ')} */\n`
}

export function union(types: readonly string[]): string {
  return types.includes('unknown') ? 'unknown' : [...new Set(types)].join(' | ')
}

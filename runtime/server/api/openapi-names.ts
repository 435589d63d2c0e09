import { SOURCES_MEDIA_TYPE } from '../../core/contract/rest-terms.ts'
import type { Schema } from '../../core/manifest/json-schema.ts'

/** The parts of an OpenAPI document that this package modifies. */
export interface OpenApiDocument {
  readonly paths?: Readonly<Record<string, Readonly<Record<string, Operation>>>>
  readonly components: { readonly schemas: Record<string, Schema> }
}

type Content = Record<string, { schema: Schema }>

export interface Operation {
  operationId?: string
  parameters?: unknown[]
  readonly security?: readonly unknown[]
  readonly requestBody?: { required?: boolean; content: Content }
  readonly responses: Record<string, { description?: string; headers?: object; readonly content?: Content }>
}

export const named = (name: string): { readonly $ref: string } => ({ $ref: `#/components/schemas/${name}` })

/**
 * Moves each inline object schema into the named components, because generators create poor types for anonymous
 * schemas. A page of `Job` becomes `JobPage`, and others get names such as `PostKeysBody` and `PostKeysAnswer`.
 */
export function nameSchemas(document: OpenApiDocument): OpenApiDocument {
  const { schemas } = document.components
  const lift = (schema: Schema, otherwise: string): Schema => {
    const choices = schema['anyOf'] as readonly Schema[] | undefined
    if (choices !== undefined) return { ...schema, anyOf: choices.map(choice => lift(choice, otherwise)) }
    if (schema['properties'] === undefined) return schema
    const name = pageName(schema) ?? otherwise
    if (JSON.stringify((schemas[name] ??= schema)) !== JSON.stringify(schema))
      throw new Error(`two schemas have the name ${name}: move one to the components`)
    return named(name)
  }
  for (const operations of Object.values(document.paths ?? {}))
    for (const { operationId = '', requestBody, responses } of Object.values(operations)) {
      const name = operationId.charAt(0).toUpperCase() + operationId.slice(1)
      for (const [type, body] of Object.entries(requestBody?.content ?? {}))
        body.schema = lift(body.schema, type === SOURCES_MEDIA_TYPE ? 'ManifestSources' : `${name}Body`)
      for (const { content = {} } of Object.values(responses))
        for (const answer of Object.values(content)) answer.schema = lift(answer.schema, `${name}Answer`)
    }
  return document
}

function pageName(schema: Schema): string | undefined {
  const { items, next, ...more } = schema['properties'] as Record<string, { items?: { $ref?: string } }>
  const item = items?.items?.$ref?.split('/').at(-1)
  return item === undefined || next === undefined || Object.keys(more).length > 0 ? undefined : `${item}Page`
}

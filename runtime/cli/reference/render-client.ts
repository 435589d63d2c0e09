import type { Route } from '../../client/route.ts'
import { SOURCES_MEDIA_TYPE } from '../../core/contract/rest-terms.ts'

type Content = Readonly<Record<string, { readonly schema: TypeSchema }>>
type Schemas = Readonly<Record<string, TypeSchema>>

interface Operation {
  readonly method: string
  readonly path: string
  readonly operationId: string
  readonly summary: string
  readonly security?: readonly unknown[]
  readonly parameters?: readonly {
    readonly name: string
    readonly in: string
    readonly required?: boolean
    readonly description?: string
    readonly schema: TypeSchema
  }[]
  readonly requestBody?: { readonly required?: boolean; readonly content: Content }
  readonly responses: Readonly<Record<string, { readonly content?: Content }>>
}

interface Document {
  readonly paths: Readonly<Record<string, Readonly<Record<string, Omit<Operation, 'method' | 'path'>>>>>
  readonly components: { readonly schemas: Schemas }
}

const JSON_TYPE = 'application/json'
const EVENT_STREAM = 'text/event-stream'

/** The JSON Schema keywords that determine a value's type. Central checks bounds and patterns. */
interface TypeSchema {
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

interface Member {
  readonly name: string
  readonly type: string
  readonly isRequired: boolean
  readonly description?: string | undefined
}

/** Generates `runtime/client/api.generated.ts` from the OpenAPI document (ADR 0041). */
export function renderClient(openApi: string): string {
  const { paths, components } = JSON.parse(openApi) as Document
  const operations = Object.entries(paths).flatMap(([path, methods]) =>
    Object.entries(methods).map(([method, rest]): Operation => ({
      ...rest,
      path,
      method: method.toUpperCase(),
    })),
  )
  const calls = operations.filter(one => routeOf(one).answers !== 'stream')
  const streams = operations.filter(one => one.responses['200']?.content?.[EVENT_STREAM] !== undefined)
  const parts = [
    '// Generated from docs/reference/openapi.json by `npm run generate`. Change the routes, not this file.',
    "import type { CallOptions, Route, VersionedWriteOptions, WriteOptions } from './route.ts'",
    ...Object.entries(components.schemas).map(([name, schema]) => declaration(name, schema)),
    ...operations.map(one => `export interface ${parametersName(one)} ${renderMembers(parametersOf(one))}`),
    `export interface Operations ${block(calls.flatMap(signatures))}`,
    `export interface Lists ${block(operations.flatMap(one => listEntry(one, components.schemas)))}`,
    `export interface Streams ${block(streams.map(one => `${one.operationId}: ${parametersName(one)}`))}`,
    `export const ROUTES: Readonly<Record<keyof Operations | keyof Streams, Route>> = ${block(
      operations.map(one => `${one.operationId}: ${JSON.stringify(routeOf(one))},`),
    )}`,
  ]
  return `${parts.join('\n\n')}\n`
}

function declaration(name: string, schema: TypeSchema): string {
  const isInterface = schema.type === 'object'
  return `${comment(schema.description)}export ${isInterface ? `interface ${name}` : `type ${name} =`} ${renderType(schema)}`
}

function parametersName({ operationId }: Operation): string {
  return `${operationId.charAt(0).toUpperCase()}${operationId.slice(1)}Parameters`
}

function parametersOf({ operationId, parameters = [], requestBody }: Operation): Member[] {
  const members: Member[] = parameters
    .filter(one => one.in !== 'header')
    .map(({ name, schema, required = false, description }) => ({
      name,
      type: required ? renderType(schema) : union([renderType(schema), 'undefined']),
      isRequired: required,
      description,
    }))
  if (requestBody !== undefined) {
    const type = union(Object.values(requestBody.content).map(({ schema }) => renderType(schema)))
    members.push({ name: 'body', type, isRequired: requestBody.required === true })
  }
  if (new Set(members.map(({ name }) => name)).size < members.length)
    throw new Error(`${operationId} has two parameters with the same name`)
  return members
}

/** A write that can also be a dry run gets an overload, so that a real write has the type `Job`. */
function signatures(operation: Operation): string[] {
  const { operationId, method, path, summary } = operation
  const optional = parametersOf(operation).some(({ isRequired }) => isRequired) ? '' : '?'
  const write = has(operation, 'If-Match') ? 'VersionedWriteOptions' : 'WriteOptions'
  const options = method === 'GET' ? 'CallOptions' : write
  const answers = responsesOf(operation).flatMap(([, content]) => {
    if (content === undefined) return 'void'
    const schema = content[JSON_TYPE]?.schema
    return schema === undefined ? 'string' : (schema.anyOf ?? [schema]).map(renderType)
  })
  const signature = (only: string, answer: string): string => {
    const head = `${operationId}(parameters${optional}: ${parametersName(operation)}${only}, options?: ${options})`
    return `${comment(`\`${method} ${path}\`: ${summary}`)}${head}: Promise<${answer}>`
  }
  const isApply = operationId === 'postApply'
  // Only an apply with `request` can return a change request.
  const usual = isApply ? answers.filter(one => !one.endsWith('Request')) : answers
  const general = signature('', union(usual))
  if (!has(operation, 'dryRun') || !answers.includes('Job')) return [general]
  return [
    ...(isApply ? [signature(' & { readonly request: boolean }', union(answers))] : []),
    signature(' & { readonly dryRun?: false | undefined }', 'Job'),
    general,
  ]
}

/** Returns the success responses, and other statuses whose JSON body is not a problem document. */
function responsesOf({ responses }: Operation): (readonly [number, Content | undefined])[] {
  return Object.entries(responses)
    .filter(([status, { content }]) => status.startsWith('2') || content?.[JSON_TYPE] !== undefined)
    .map(([status, { content }]) => [Number(status), content] as const)
}

function listEntry(operation: Operation, schemas: Schemas): string[] {
  const answer = operation.responses['200']?.content?.[JSON_TYPE]?.schema
  if (answer === undefined || !has(operation, 'cursor')) return []
  const pages = (answer.anyOf ?? [answer]).map(renderType)
  const isPage = (name: string): boolean => ['items', 'next'].every(key => schemas[name]?.properties?.[key])
  if (!pages.every(isPage)) return []
  const item = union(pages.map(name => `${name}['items'][number]`))
  return [`${operation.operationId}: { parameters: ${parametersName(operation)}; item: ${item} }`]
}

function routeOf(operation: Operation): Route {
  const { method, path, requestBody, responses, security } = operation
  const types = Object.keys(responses['200']?.content ?? { [JSON_TYPE]: {} })
  const alsoAnswers = responsesOf(operation).flatMap(([status]) => (status < 300 ? [] : [status]))
  const isRead = method === 'GET'
  return {
    method,
    path,
    ...(requestBody?.content[SOURCES_MEDIA_TYPE] !== undefined && { takesManifests: true }),
    ...(isRead && security?.length !== 0 && has(operation, 'index') && { takesIndex: true }),
    ...(!isRead && !has(operation, 'Idempotency-Key') && { happensAgain: true }),
    ...(!types.includes(JSON_TYPE) && { answers: types.includes(EVENT_STREAM) ? 'stream' : 'text' }),
    ...(alsoAnswers.length > 0 && { alsoAnswers }),
  }
}

function has({ parameters = [] }: Operation, name: string): boolean {
  return parameters.some(one => one.name === name)
}

/** Renders the TypeScript type for a schema. */
function renderType(schema: TypeSchema): string {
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
function renderMembers(members: readonly Member[]): string {
  return block(
    members.map(({ name, type, isRequired, description }) => {
      const key = /^[a-z_$][\w$]*$/i.test(name) ? name : JSON.stringify(name)
      return `${comment(description)}readonly ${key}${isRequired ? '' : '?'}: ${type}`
    }),
  )
}

function block(lines: readonly string[]): string {
  return lines.length === 0 ? '{}' : `{\n${lines.join('\n').replaceAll(/^(?=.)/gm, '  ')}\n}`
}

function comment(text: string | undefined): string {
  return text === undefined ? '' : `/** ${text.replaceAll('*/', '*\\/').replaceAll('\n', ' ')} */\n`
}

function union(types: readonly string[]): string {
  return types.includes('unknown') ? 'unknown' : [...new Set(types)].join(' | ')
}

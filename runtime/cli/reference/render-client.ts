import type { Route } from '../../client/route.ts'
import { SOURCES_MEDIA_TYPE } from '../../core/contract/rest-terms.ts'
import {
  block,
  comment,
  type Member,
  renderMembers,
  renderType,
  type TypeSchema,
  union,
} from './render-type.ts'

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
  const general = signature('', union(answers))
  if (!has(operation, 'dryRun') || !answers.includes('Job')) return [general]
  return [signature(' & { readonly dryRun?: false | undefined }', 'Job'), general]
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

import { type ErrorObject } from 'ajv'
import type { Schema } from './json-schema.ts'
import { didYouMean } from './nearest-name.ts'
import type { Problem } from './problems.ts'
import { pointerOf } from './json-pointer.ts'

/** Converts schema validation errors into readable problems, one per mistake. */
export function problemsOf(errors: readonly ErrorObject[]): Problem[] {
  let left = errors.filter(error => !isRedundant(error))
  /** The branch errors of each `anyOf` in which no branch matched. */
  const choices = new Map<ErrorObject, readonly ErrorObject[]>()
  for (const choice of left.filter(({ keyword }) => keyword === 'anyOf')) {
    // Array elements share a schema path, so compare the instance path too.
    const branches = left.filter(
      ({ schemaPath, instancePath }) =>
        schemaPath.startsWith(`${choice.schemaPath}/`) &&
        `${instancePath}/`.startsWith(`${choice.instancePath}/`),
    )
    const branchOf = ({ schemaPath }: ErrorObject): string =>
      schemaPath.slice(choice.schemaPath.length + 1).split('/', 1)[0] ?? ''
    const isOfOtherType = ({ keyword, instancePath }: ErrorObject): boolean =>
      keyword === 'type' && instancePath === choice.instancePath
    const others = new Set(branches.filter(isOfOtherType).map(branchOf))
    // If the value has a branch's type, assume that branch was intended and report its errors.
    const typed = branches.filter(error => !others.has(branchOf(error)))
    const meant = typeof choice.data === 'object' ? ofNearestBranch(typed, branchOf) : typed
    const dropped = new Set(
      meant.length > 0 ? [choice, ...branches.filter(one => !meant.includes(one))] : branches,
    )
    left = left.filter(error => !dropped.has(error))
    if (meant.length === 0) choices.set(choice, branches)
  }
  return left.map(error => {
    const branches = choices.get(error)
    if (branches === undefined) return problemOf(error)
    return { pointer: error.instancePath, message: `expected ${describeBranches(branches)}` }
  })
}

/** Assumes that the branch with the fewest errors was intended. */
function ofNearestBranch(
  errors: readonly ErrorObject[],
  branchOf: (error: ErrorObject) => string,
): readonly ErrorObject[] {
  const branches = [...new Set(errors.map(branchOf))].map(name =>
    errors.filter(one => branchOf(one) === name),
  )
  return branches.toSorted((a, b) => a.length - b.length)[0] ?? []
}

export function unknownFieldText(field: string, known: readonly string[]): string {
  return `unknown field; expected one of ${known.join(', ')}${didYouMean(field, known)}`
}

/** Converts one error into a problem at the most helpful pointer. */
function problemOf(error: ErrorObject): Problem {
  const { instancePath: at, params } = error
  switch (error.keyword) {
    case 'additionalProperties': {
      const field = String(params['additionalProperty'])
      const known = Object.keys((error.parentSchema?.['properties'] as object | undefined) ?? {})
      return { pointer: at + pointerOf([field]), message: unknownFieldText(field, known) }
    }
    case 'required':
      return { pointer: at, message: `expected the field "${String(params['missingProperty'])}"` }
    case 'type':
      return { pointer: at, message: `expected ${withArticle(String(params['type']))}` }
    case 'const':
      return { pointer: at, message: `expected ${JSON.stringify(params['allowedValue'])}` }
    case 'enum':
      return { pointer: at, message: `expected one of ${JSON.stringify(params['allowedValues'])}` }
    case 'pattern':
      return { pointer: at, message: `expected ${describe(error)}` }
    case 'not':
      return { pointer: at, message: `expected ${describeAlternative(error.parentSchema)}` }
    case 'propertyNames':
      return {
        pointer: at + pointerOf([String(params['propertyName'])]),
        message: 'expected a valid name as the key',
      }
    case 'minItems':
    case 'minProperties':
    case 'minLength':
      return { pointer: at, message: `expected at least ${String(params['limit'])} ${unit(error.keyword)}` }
    case 'maxItems':
    case 'maxProperties':
    case 'maxLength':
      return { pointer: at, message: `expected at most ${String(params['limit'])} ${unit(error.keyword)}` }
    default:
      return { pointer: at, message: `expected a value that ${error.message ?? error.keyword}` }
  }
}

/** Returns true for an error inside `propertyNames`, which the `propertyNames` error already reports. */
function isRedundant(error: ErrorObject): boolean {
  return error.propertyName !== undefined
}

/** Maximum number of schema examples in a message. */
const EXAMPLES_MAX = 3

/** Describes the expected value after a `not` failure. */
function describeAlternative(schema: Schema = {}): string {
  return (typeof schema['title'] === 'string' ? exampleOf(schema) : undefined) ?? 'a different value'
}

function describe(error: ErrorObject): string {
  const example = exampleOf(error.parentSchema)
  if (example !== undefined) return example
  const description: unknown = error.parentSchema?.['description']
  return typeof description === 'string'
    ? description.replace(/\.$/, '')
    : `a string that matches ${String(error.params['pattern'])}`
}

function describeBranches(branches: readonly ErrorObject[]): string {
  const words = new Set(branches.map(branch => problemOf(branch).message.replace(/^expected /, '')))
  return words.size === 0 ? 'a different value' : listed([...words])
}

/** Returns text like `a duration such as 10m or 1h30m` for a schema with examples. */
export function exampleOf(schema: Schema = {}): string | undefined {
  const { title = 'text', examples = [] } = schema as Described
  return examples.length === 0
    ? undefined
    : `${title} such as ${listed(examples.slice(0, EXAMPLES_MAX).map(String))}`
}

interface Described {
  readonly title?: string
  readonly examples?: readonly unknown[]
}

/** Formats `one, two or three`. */
function listed(words: readonly string[]): string {
  const last = words.at(-1) ?? ''
  return words.length < 2 ? last : `${words.slice(0, -1).join(', ')} or ${last}`
}

function unit(keyword: string): string {
  if (keyword.endsWith('Items')) return 'elements'
  return keyword.endsWith('Length') ? 'characters' : 'fields'
}

function withArticle(type: string): string {
  if (type === 'null') return 'null'
  return /^[aeiou]/.test(type) ? `an ${type}` : `a ${type}`
}

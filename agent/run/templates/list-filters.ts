import { type Context, type Liquid, type Token, toValueSync, Value } from 'liquidjs'
import { isMap } from '../../../actors/domain/is-map.ts'
import { ARITHMETIC_FILTERS } from './arithmetic-filters.ts'
import { isEqual, isTrue, order } from './comparisons.ts'
import { TemplateValueError } from './quoting-filters.ts'
import { isExact, NUMBER, readAs, STRING } from './value-types.ts'

/** The `this` of a filter. */
export interface FilterCall {
  readonly context: Context
  readonly liquid: Liquid
  readonly token: Token & { readonly name: string; readonly args: readonly unknown[] }
}

type List = readonly unknown[]

/** Each of these has a form that tests a property, and a form with the suffix `_exp` that tests an expression. */
const SELECTIONS = {
  where: (list, matches) => list.filter((_, at) => matches[at]),
  reject: (list, matches) => list.filter((_, at) => !matches[at]),
  has: (_, matches) => matches.includes(true),
  find: (list, matches) => list.find((_, at) => matches[at]),
  find_index: (_, matches) => (matches.includes(true) ? matches.indexOf(true) : undefined),
} as const satisfies Record<string, (list: List, matches: readonly boolean[]) => unknown>

export const SELECTION_NAMES = Object.keys(SELECTIONS)

/** Replaces those of Liquid's list filters that skip a missing property, or compare items as JavaScript does. */
export const LIST_FILTERS = {
  ...Object.fromEntries(Object.entries(SELECTIONS).flatMap(bothForms)),
  size: (value: string | object): number =>
    typeof value === 'string' ? Array.from(value).length : Object.keys(value).length,
  first: (value: string | List): unknown => Array.from(value)[0],
  last: (value: string | List): unknown => Array.from(value).at(-1),

  uniq(this: FilterCall, list: List): List {
    return groups(this, list, list).map(({ name }) => name)
  },

  map(this: FilterCall, list: List, path: string): List {
    const isCompacted = /^\s*\|\s*compact\b/.test(this.token.input.slice(this.token.end))
    return isCompacted ? list.map(item => propertyOf(this, item, path)) : properties(this, list, path)
  },

  sum(this: FilterCall, list: List, path?: string): number {
    return properties(this, list, path).reduce<number>(
      (sum, item) =>
        isExact(sum) ? ARITHMETIC_FILTERS.plus(sum, readAs(NUMBER, item, 'the filter sum')) : sum,
      0,
    )
  },

  sort(this: FilterCall, list: List, path?: string): List {
    const keys = properties(this, list, path)
    if (keys.every(key => typeof key === 'number')) return sortedBy(list, keys)
    if (keys.every(key => typeof key === 'string')) return sortedBy(list, keys)
    throw new TemplateValueError(
      'the filter sort needs only numbers or only strings. For maps, name a property',
    )
  },

  sort_natural(this: FilterCall, list: List, path?: string): List {
    const keys = properties(this, list, path).map(key => readAs(STRING, key, 'the filter sort_natural'))
    const lowerCase = keys.map(key => key.toLowerCase())
    return sortedBy(list, lowerCase)
  },

  group_by(this: FilterCall, list: List, path: string): List {
    return groups(this, list, properties(this, list, path))
  },

  group_by_exp(this: FilterCall, list: List, name: string, expression: string): List {
    return groups(this, list, results(this, list, name, expression))
  },
}

function bothForms([filter, select]: [string, (list: List, matches: readonly boolean[]) => unknown]): [
  string,
  (...inputs: never) => unknown,
][] {
  function byProperty(this: FilterCall, list: List, path: string, expected?: unknown): unknown {
    const matches = (value: unknown): boolean =>
      expected === undefined ? isTrue(value) : isEqual(value, expected)
    return select(list, properties(this, list, path).map(matches))
  }
  function byExpression(this: FilterCall, list: List, name: string, expression: string): unknown {
    return select(list, results(this, list, name, expression).map(isTrue))
  }
  return [
    [filter, byProperty],
    [`${filter}_exp`, byExpression],
  ]
}

/** Returns a property of every item, or the items themselves without a `path`. */
function properties(call: FilterCall, list: List, path: string | undefined): List {
  const values = path === undefined ? list : list.map(item => propertyOf(call, item, path))
  if (!values.includes(undefined)) return values
  throw new TemplateValueError(
    `the filter ${call.token.name} needs a property that item ${values.indexOf(undefined) + 1} of the list lacks`,
  )
}

/** `path` is a name, or several as in `tls.port` and `ports[0]`. */
function propertyOf({ context }: FilterCall, item: unknown, path: string): unknown {
  if (isMap(item) && Object.hasOwn(item, path)) return item[path]
  const names = path
    .replaceAll(/\[["']?([^\]"']*)["']?\]/g, '.$1')
    .replace(/^\./, '')
    .split('.')
  return names.reduce((owner, name) => context.readProperty(owner as object, name), item)
}

function results({ context, liquid }: FilterCall, list: List, name: string, expression: string): List {
  const value = new Value(expression, liquid)
  return list.map(item => {
    context.push({ [name]: item })
    const result: unknown = toValueSync(value.value(context))
    context.pop()
    return result
  })
}

function sortedBy(list: List, keys: readonly (string | number)[]): List {
  return keys
    .map((key, at) => ({ key, item: list[at] }))
    .sort((one, other) => order(one.key, other.key))
    .map(({ item }) => item)
}

/** Groups the items whose keys have the same content. */
function groups({ context }: FilterCall, list: List, keys: List): { name: unknown; items: unknown[] }[] {
  const inKeyOrder = (_: string, value: unknown): unknown =>
    isMap(value) ? Object.fromEntries(Object.entries(value).sort(([a], [b]) => order(a, b))) : value
  const byKey = new Map<string, { name: unknown; items: unknown[] }>()
  for (const [at, name] of keys.entries()) {
    const key = JSON.stringify(name ?? null, inKeyOrder)
    if (!byKey.has(key)) {
      context.memoryLimit.use(key.length)
      byKey.set(key, { name, items: [] })
    }
    byKey.get(key)?.items.push(list[at])
  }
  return [...byKey.values()]
}

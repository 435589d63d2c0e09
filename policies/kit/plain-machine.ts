import { childPath, ROOT_TARGET, targetText } from '../../actors/domain/statechart-parts.ts'
import { durationMs, isDuration } from '../../actors/domain/duration.ts'

export type Fields = Readonly<Record<string, unknown>>
/** A path from the root of a statechart. */
export type Path = readonly (string | number)[]

/**
 * Fields without behaviour. They are stripped, so that moving or colouring a box in an editor does not change the
 * policy.
 */
export const IGNORED_TRANSITION_FIELDS = ['meta'] as const
export const IGNORED_STATE_FIELDS = ['id', 'meta', 'tags'] as const
export const IGNORED_MACHINE_FIELDS = ['$schema', 'context', 'version', 'types', 'schemas', 'output'] as const

const UNITS = ['d', 'h', 'm', 's', 'ms']
const OPERATORS = ['and', 'or', 'not']

/**
 * Normalizes an XState machine config to the form that is stored, run and drawn. A normalized config is returned
 * unchanged, including its field order, because its JSON is the statechart's name. Unknown parts are preserved for
 * `checkMachine` to report.
 */
export function plainMachine(written: Fields, options: Fields): Fields {
  const ids = new Map(idsIn(written).map(({ id, path }) => [id, path]))
  return plainState(without(written, IGNORED_MACHINE_FIELDS), '', { ids, options })
}

/** Returns the IDs that a target may start with, each with its state path and its location in the config. */
export function idsIn(state: Fields, path = '', at: Path = []): { id: string; path: string; at: Path }[] {
  const ids = [
    ...(at.length === 0 ? [ROOT_TARGET] : []),
    ...(typeof state['id'] === 'string' ? [`#${state['id']}`] : []),
  ]
  const inner = Object.entries(isFields(state['states']) ? state['states'] : {}).flatMap(([name, child]) =>
    isFields(child) ? idsIn(child, childPath(path, name), [...at, 'states', name]) : [],
  )
  return [...[...new Set(ids)].map(id => ({ id, path, at })), ...inner]
}

/** Maps a path in the normalized config to the config as written, so that a problem gets the right line number. */
export function writtenPath(written: unknown, [step, ...rest]: Path): Path {
  if (step === undefined || typeof written !== 'object' || written === null) return []
  const fields = written as Fields
  const operator = OPERATORS.find(name => Object.hasOwn(fields, name))
  // Operands may be written without `params`, or under the operator's name.
  if (step === 'params' && operator !== undefined) return writtenPath(written, [operator, ...rest.slice(1)])
  if (step === 'params' && !Object.hasOwn(fields, step)) return writtenPath(written, rest)
  const key = Object.hasOwn(fields, step) ? step : Object.keys(fields).find(one => durationOf(one) === step)
  return key === undefined ? [] : [key, ...writtenPath(fields[key], rest)]
}

export function isFields(value: unknown): value is Fields {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}

interface Scope {
  readonly ids: ReadonlyMap<string, string>
  readonly options: Fields
}

function plainState(state: Fields, path: string, scope: Scope): Fields {
  const transitions = (given: unknown): unknown =>
    Array.isArray(given)
      ? given.map(one => plainTransition(one, path, scope))
      : plainTransition(given, path, scope)
  const isUsual = state['type'] === 'atomic' || state['type'] === 'compound'
  return mapValues(
    without(state, [...IGNORED_STATE_FIELDS, ...(isUsual ? ['type'] : [])]),
    (value, field) => {
      if (field === 'always') return transitions(value)
      if (!isFields(value)) return value
      if (field === 'on') return mapValues(value, transitions)
      if (field === 'after') return withDurations(mapValues(value, transitions), scope.options)
      if (field === 'initial')
        return Object.keys(value).join() === 'target' ? unwrapSingle(value['target']) : value
      if (field !== 'states') return value
      return mapValues(value, (child, name) =>
        isFields(child) ? plainState(child, childPath(path, name), scope) : child,
      )
    },
  )
}

function plainTransition(transition: unknown, from: string, scope: Scope): unknown {
  if (!isFields(transition)) return plainTarget(transition, from, scope)
  return mapValues(without(transition, IGNORED_TRANSITION_FIELDS), (value, field) => {
    if (field === 'target') return plainTarget(unwrapSingle(value), from, scope)
    return field === 'guard' ? plainGuard(value) : value
  })
}

/** IDs are not stored, so a target that starts with one is rewritten with state names. */
function plainTarget(target: unknown, from: string, { ids }: Scope): unknown {
  if (typeof target !== 'string') return target
  const [id = '', ...further] = target.split('.')
  const start = ids.get(id)
  if (start === undefined) return target
  const to = further.reduce(childPath, start)
  return to === '' ? ROOT_TARGET : targetText(from, to)
}

/** Normalizes `{ and: […] }` and `{ type: and, guards: […] }` to `{ type, params }`. */
function plainGuard(guard: unknown): unknown {
  if (!isFields(guard)) return guard
  const [only = '', ...others] = Object.keys(guard)
  const isShort = others.length === 0 && OPERATORS.includes(only)
  const type = isShort ? only : guard['type']
  if (typeof type !== 'string' || !OPERATORS.includes(type)) return guard
  const params = isFields(guard['params']) ? guard['params'] : guard
  const given = isShort ? guard[only] : (params['guards'] ?? params['guard'])
  if (given === undefined) return guard
  if (type === 'not') return { type, params: { guard: plainGuard(unwrapSingle(given)) } }
  return { type, params: { guards: Array.isArray(given) ? given.map(plainGuard) : given } }
}

function withDurations(after: Fields, options: Fields): Fields {
  const keyOf = (delay: string): string => {
    const duration = durationOf(delay)
    return Object.hasOwn(options, delay) || Object.hasOwn(after, duration) ? delay : duration
  }
  return Object.fromEntries(Object.entries(after).map(([delay, value]) => [keyOf(delay), value]))
}

/** Converts milliseconds to the largest unit that divides them: `600000` becomes `10m`. Other delays are unchanged. */
function durationOf(delay: string): string {
  if (!/^(0|[1-9][0-9]{0,14})$/.test(delay)) return delay
  const counts = UNITS.map(unit => [Number(delay) / durationMs(`1${unit}`), unit] as const)
  const text = counts.find(([count]) => Number.isInteger(count))?.join('') ?? delay
  return delay === '0' ? '0s' : isDuration(text) ? text : delay
}

function unwrapSingle(value: unknown): unknown {
  return Array.isArray(value) && value.length === 1 ? value[0] : value
}

function without(fields: Fields, names: readonly string[]): Fields {
  return Object.fromEntries(Object.entries(fields).filter(([name]) => !names.includes(name)))
}

function mapValues(fields: Fields, map: (value: unknown, name: string) => unknown): Fields {
  return Object.fromEntries(Object.entries(fields).map(([name, value]) => [name, map(value, name)]))
}

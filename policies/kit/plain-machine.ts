import { childPath, ROOT_TARGET, targetText } from '../../actors/vocabulary/chart-parts.ts'
import { durationMs, isDuration } from '../../actors/vocabulary/duration.ts'

export type Fields = Readonly<Record<string, unknown>>
/** Steps from the root of a machine. */
export type Path = readonly (string | number)[]

/** Fields that decide nothing. Without them a box that is moved or coloured in an editor makes no new policy. */
export const NOTES_OF_TRANSITIONS = ['meta'] as const
export const NOTES_OF_STATES = ['id', 'meta', 'tags'] as const
export const NOTES_OF_MACHINES = ['$schema', 'context', 'version', 'types', 'schemas', 'output'] as const

const UNITS = ['d', 'h', 'm', 's', 'ms']
const OPERATORS = ['and', 'or', 'not']

/**
 * A machine as XState lets people write it, in the one form that is stored, run and drawn. A machine that has this form
 * comes back as it is, with the order of its fields, since its text is the name of its chart. What is not understood
 * stays too: `checkMachine` names it.
 */
export function plainMachine(written: Fields, options: Fields): Fields {
  const ids = new Map(idsIn(written).map(({ id, path }) => [id, path]))
  return plainState(without(written, NOTES_OF_MACHINES), '', { ids, options })
}

/** The ids that a target may begin with, each with the path of its state and the steps to it. */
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

/** Where a place of the plain machine stands in the written one, so that a problem gets its author's line. */
export function writtenPath(written: unknown, [step, ...rest]: Path): Path {
  if (step === undefined || typeof written !== 'object' || written === null) return []
  const fields = written as Fields
  const operator = OPERATORS.find(name => Object.hasOwn(fields, name))
  // Operands may stand without `params` around them, and behind the name of their operator.
  if (step === 'params' && operator !== undefined) return writtenPath(written, [operator, ...rest.slice(1)])
  if (step === 'params' && !Object.hasOwn(fields, step)) return writtenPath(written, rest)
  const key = Object.hasOwn(fields, step) ? step : Object.keys(fields).find(one => durationOf(one) === step)
  return key === undefined ? [] : [key, ...writtenPath(fields[key], rest)]
}

export function isFields(value: unknown): value is Fields {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}

interface Surroundings {
  readonly ids: ReadonlyMap<string, string>
  readonly options: Fields
}

function plainState(state: Fields, path: string, around: Surroundings): Fields {
  const transitions = (given: unknown): unknown =>
    Array.isArray(given)
      ? given.map(one => plainTransition(one, path, around))
      : plainTransition(given, path, around)
  const isUsual = state['type'] === 'atomic' || state['type'] === 'compound'
  return mapValues(without(state, [...NOTES_OF_STATES, ...(isUsual ? ['type'] : [])]), (value, field) => {
    if (field === 'always') return transitions(value)
    if (!isFields(value)) return value
    if (field === 'on') return mapValues(value, transitions)
    if (field === 'after') return withDurations(mapValues(value, transitions), around.options)
    if (field === 'initial') return Object.keys(value).join() === 'target' ? onlyOf(value['target']) : value
    if (field !== 'states') return value
    return mapValues(value, (child, name) =>
      isFields(child) ? plainState(child, childPath(path, name), around) : child,
    )
  })
}

function plainTransition(transition: unknown, from: string, around: Surroundings): unknown {
  if (!isFields(transition)) return plainTarget(transition, from, around)
  return mapValues(without(transition, NOTES_OF_TRANSITIONS), (value, field) => {
    if (field === 'target') return plainTarget(onlyOf(value), from, around)
    return field === 'guard' ? plainGuard(value) : value
  })
}

/** Ids are not stored: a target that begins with one is said by the names of states. */
function plainTarget(target: unknown, from: string, { ids }: Surroundings): unknown {
  if (typeof target !== 'string') return target
  const [id = '', ...further] = target.split('.')
  const start = ids.get(id)
  if (start === undefined) return target
  const to = further.reduce(childPath, start)
  return to === '' ? ROOT_TARGET : targetText(from, to)
}

/** `{ and: […] }` and `{ type: and, guards: […] }` become what every guard is: `{ type, params }`. */
function plainGuard(guard: unknown): unknown {
  if (!isFields(guard)) return guard
  const [only = '', ...others] = Object.keys(guard)
  const isShort = others.length === 0 && OPERATORS.includes(only)
  const type = isShort ? only : guard['type']
  if (typeof type !== 'string' || !OPERATORS.includes(type)) return guard
  const params = isFields(guard['params']) ? guard['params'] : guard
  const given = isShort ? guard[only] : (params['guards'] ?? params['guard'])
  if (given === undefined) return guard
  if (type === 'not') return { type, params: { guard: plainGuard(onlyOf(given)) } }
  return { type, params: { guards: Array.isArray(given) ? given.map(plainGuard) : given } }
}

function withDurations(after: Fields, options: Fields): Fields {
  const keyOf = (delay: string): string => {
    const duration = durationOf(delay)
    return Object.hasOwn(options, delay) || Object.hasOwn(after, duration) ? delay : duration
  }
  return Object.fromEntries(Object.entries(after).map(([delay, value]) => [keyOf(delay), value]))
}

/** A number of milliseconds in the largest unit that divides it: `600000` is `10m`. Any other delay stays. */
function durationOf(delay: string): string {
  if (!/^(0|[1-9][0-9]{0,14})$/.test(delay)) return delay
  const counts = UNITS.map(unit => [Number(delay) / durationMs(`1${unit}`), unit] as const)
  const text = counts.find(([count]) => Number.isInteger(count))?.join('') ?? delay
  return delay === '0' ? '0s' : isDuration(text) ? text : delay
}

function onlyOf(value: unknown): unknown {
  return Array.isArray(value) && value.length === 1 ? value[0] : value
}

function without(fields: Fields, names: readonly string[]): Fields {
  return Object.fromEntries(Object.entries(fields).filter(([name]) => !names.includes(name)))
}

function mapValues(fields: Fields, map: (value: unknown, name: string) => unknown): Fields {
  return Object.fromEntries(Object.entries(fields).map(([name, value]) => [name, map(value, name)]))
}

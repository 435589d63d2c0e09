import { operandsOf, ROOT_TARGET, typeOf } from '../../actors/domain/statechart-parts.ts'
import type { NamedRef, StateConfig, TransitionConfig } from '../../actors/domain/statechart.ts'
import { durationMs, isDuration } from '../../actors/domain/duration.ts'
import type { Fields } from './plain-machine.ts'

const WIDTH = 100

/** A call of `and`, `or` or `not`, which is the only code in a config. */
class Call {
  readonly name: string
  readonly argument: unknown

  constructor(name: string, argument: unknown) {
    this.name = name
    this.argument = argument
  }
}

/**
 * Formats a policy as a `createMachine` call that both Stately's editor and the manifest reader can import. The name
 * becomes `id`, the options become `meta.with`, and durations become milliseconds.
 */
export function xstateCode(name: string, machine: StateConfig, options: Fields): string {
  // XState treats a dot in an ID as a path separator.
  const id = name.replaceAll('.', '-')
  const meta = Object.keys(options).length === 0 ? {} : { meta: { with: options } }
  const imported = new Set(['createMachine'])
  const code = codeOf({ id, ...meta, ...stateOf(machine, id, options) }, '', imported)
  const names = [...imported].sort().join(', ')
  return `import { ${names} } from "xstate";\n\nexport const machine = createMachine(${code});\n`
}

function stateOf(state: StateConfig, id: string, options: Fields): Fields {
  const { always, on, after, states } = state
  const table = (given: NonNullable<StateConfig['on']>, keyOf = (key: string) => key) =>
    Object.fromEntries(Object.entries(given).map(([key, one]) => [keyOf(key), transitionsOf(one, id)]))
  const inner = Object.entries(states ?? {}).map(([name, child]) => [name, stateOf(child, id, options)])
  return {
    ...state,
    ...(always !== undefined && { always: transitionsOf(always, id) }),
    ...(on && { on: table(on) }),
    ...(after && { after: table(after, delay => delayOf(delay, Object.keys(after), options)) }),
    ...(states && { states: Object.fromEntries(inner) }),
  }
}

/** A delay keeps its name if it is an option, or if another delay of the state has the same length. */
function delayOf(delay: string, all: readonly string[], options: Fields): string {
  if (!isDuration(delay) || Object.hasOwn(options, delay)) return delay
  const ms = durationMs(delay)
  return all.filter(one => isDuration(one) && durationMs(one) === ms).length > 1 ? delay : String(ms)
}

function transitionsOf(given: NonNullable<StateConfig['always']>, id: string): unknown {
  if (typeof given === 'string') return given.replace(ROOT_TARGET, `#${id}`)
  if (Array.isArray(given)) return given.map(one => transitionsOf(one, id))
  const transition = given as TransitionConfig
  const { target, guard } = transition
  return {
    ...transition,
    ...(typeof target === 'string' && { target: transitionsOf(target, id) }),
    ...(guard !== undefined && { guard: guardOf(guard) }),
  }
}

function guardOf(guard: NamedRef): unknown {
  const operands = operandsOf(guard)?.map(guardOf)
  if (operands === undefined) return guard
  return new Call(typeOf(guard), typeOf(guard) === 'not' ? operands[0] : operands)
}

/** Formats a value as code, on one line if it fits. Adds the functions that it calls to `imported`. */
function codeOf(value: unknown, indent: string, imported: Set<string>): string {
  if (value instanceof Call) {
    imported.add(value.name)
    return `${value.name}(${codeOf(value.argument, indent, imported)})`
  }
  if (typeof value !== 'object' || value === null) return JSON.stringify(value)
  const isList = Array.isArray(value)
  const items = Object.entries(value).map(([key, one]) => {
    const name = /^([a-zA-Z]\w*|[1-9]\d{0,14})$/.test(key) ? key : JSON.stringify(key)
    return `${isList ? '' : `${name}: `}${codeOf(one, `${indent}  `, imported)}`
  })
  const line = isList ? `[${items.join(', ')}]` : items.length === 0 ? '{}' : `{ ${items.join(', ')} }`
  if (!line.includes('\n') && indent.length + line.length <= WIDTH) return line
  return `${line[0]}\n${items.map(item => `${indent}  ${item},\n`).join('')}${indent}${line.at(-1)}`
}

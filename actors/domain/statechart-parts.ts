import type { NamedRef, StateConfig, TransitionConfig } from './statechart.ts'

/**
 * Helpers shared by all code that traverses a statechart. A state is identified by its path, such as
 * `baking.watching`.
 */

/** XState's default machine ID. `#(machine).undone` is a target relative to the root. */
export const ROOT_TARGET = '#(machine)'

/** Returns the path of a child state. The root's path is empty. */
export function childPath(path: string, name: string): string {
  return path === '' ? name : `${path}.${name}`
}

export function parentPath(path: string): string {
  return path.slice(0, Math.max(0, path.lastIndexOf('.')))
}

/** Resolves a target relative to a state. `.child` is a descendant, and a plain name is a sibling. */
export function targetPath(from: string, target: string): string {
  if (target.startsWith(`${ROOT_TARGET}.`)) return target.slice(ROOT_TARGET.length + 1)
  return target.startsWith('.') ? childPath(from, target.slice(1)) : childPath(parentPath(from), target)
}

/** Returns the shortest target from one state to another. This is the inverse of `targetPath`. */
export function targetText(from: string, to: string): string {
  if (from === '') return `.${to}`
  const around = childPath(parentPath(from), '')
  return to.startsWith(around) ? to.slice(around.length) : `${ROOT_TARGET}.${to}`
}

export function stateAt(chart: StateConfig, path: string): StateConfig | undefined {
  const names = path === '' ? [] : path.split('.')
  return names.reduce<StateConfig | undefined>((outer, name) => outer?.states?.[name], chart)
}

/** Normalizes transitions to a list. */
export function transitionsIn(given: StateConfig['always']): readonly TransitionConfig[] {
  const all = [given ?? []].flat() as readonly (string | TransitionConfig)[]
  return all.map(one => (typeof one === 'string' ? { target: one } : one))
}

export function typeOf(ref: NamedRef): string {
  return typeof ref === 'string' ? ref : ref.type
}

/** Returns the operands of an `and`, `or` or `not` guard, or undefined for any other guard. */
export function operandsOf(ref: NamedRef): readonly NamedRef[] | undefined {
  if (typeof ref === 'string') return undefined
  if (ref.type === 'not') return [ref.params?.['guard'] as NamedRef]
  return ref.type === 'and' || ref.type === 'or' ? (ref.params?.['guards'] as readonly NamedRef[]) : undefined
}

/** Formats a guard or action for display: `verdict-is passed and not (no-nodes or any-rejected)`. */
export function refText(ref: NamedRef): string {
  if (typeof ref === 'string') return ref
  const operands = operandsOf(ref)?.map(one =>
    ['and', 'or'].includes(typeOf(one)) ? `(${refText(one)})` : refText(one),
  )
  if (operands !== undefined)
    return ref.type === 'not' ? `not ${operands[0]}` : operands.join(` ${ref.type} `)
  const params = Object.values(ref.params ?? {})
  return [ref.type, ...params.map(one => (typeof one === 'string' ? one : JSON.stringify(one)))].join(' ')
}

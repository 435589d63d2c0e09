import type { NamedRef, StateConfig, TransitionConfig } from './chart.ts'

/** What everything that walks a chart has to read alike. A state is named by its path: `baking.watching`. */

/** XState's id of a machine that has none. `#(machine).undone` is a target that counts from the root. */
export const ROOT_TARGET = '#(machine)'

/** The path of a state within another; that of the root is empty. */
export function childPath(path: string, name: string): string {
  return path === '' ? name : `${path}.${name}`
}

export function parentPath(path: string): string {
  return path.slice(0, Math.max(0, path.lastIndexOf('.')))
}

/** Where a target leads from a state: `.child` is below that state, a plain name beside it. */
export function targetPath(from: string, target: string): string {
  if (target.startsWith(`${ROOT_TARGET}.`)) return target.slice(ROOT_TARGET.length + 1)
  return target.startsWith('.') ? childPath(from, target.slice(1)) : childPath(parentPath(from), target)
}

/** The shortest target that leads from one state to another: the inverse of `targetPath`. */
export function targetText(from: string, to: string): string {
  if (from === '') return `.${to}`
  const around = childPath(parentPath(from), '')
  return to.startsWith(around) ? to.slice(around.length) : `${ROOT_TARGET}.${to}`
}

/** Transitions as a list, however they were written. */
export function transitionsIn(given: StateConfig['always']): readonly TransitionConfig[] {
  const all = [given ?? []].flat() as readonly (string | TransitionConfig)[]
  return all.map(one => (typeof one === 'string' ? { target: one } : one))
}

export function typeOf(ref: NamedRef): string {
  return typeof ref === 'string' ? ref : ref.type
}

/** The guards that `and`, `or` and `not` are made of; undefined for every other guard. */
export function operandsOf(ref: NamedRef): readonly NamedRef[] | undefined {
  if (typeof ref === 'string') return undefined
  if (ref.type === 'not') return [ref.params?.['guard'] as NamedRef]
  return ref.type === 'and' || ref.type === 'or' ? (ref.params?.['guards'] as readonly NamedRef[]) : undefined
}

/** A guard or an action as people read it: `verdict-is passed and not (no-nodes or any-rejected)`. */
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

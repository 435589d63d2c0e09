import { type AnyNode, parse } from 'acorn'

export type Operator = 'flip-comparison' | 'drop-transition' | 'drop-action' | 'change-constant'

/** A range of offsets in a compiled module. */
export interface Span {
  readonly start: number
  readonly end: number
}

/** One possible change to a module: `after` replaces the span. */
export interface Mutation extends Span {
  readonly operator: Operator
  /** Names of the enclosing declarations and properties, joined by dots. */
  readonly within: string
  readonly after: string
  /** The smallest expression that contains the span. The change has no effect until it is evaluated. */
  readonly expression: Span
}

/** Replaces a dropped member. It is valid and empty both in an array and in an object. */
export const NOTHING = '...[]'

const NEGATED: Readonly<Record<string, string>> = {
  '===': '!==',
  '!==': '===',
  '<': '>=',
  '<=': '>',
  '>': '<=',
  '>=': '<',
}

/** Returns every mutation of a JavaScript module, outer nodes first. */
export function mutationsOf(source: string): Mutation[] {
  const found: Mutation[] = []
  const visit = (node: AnyNode, parent: AnyNode | undefined, outer: readonly string[]): void => {
    const name = nameOf(node)
    const names = name === undefined ? outer : [...outer, name]
    const add = (operator: Operator, { start, end }: Span, after: string): void => {
      const expression = { start: node.start, end: node.end }
      found.push({ operator, within: names.join('.'), start, end, after, expression })
    }
    if (node.type === 'BinaryExpression' && node.operator in NEGATED) {
      const between = source.slice(node.left.end, node.right.start)
      const flipped = between.replace(node.operator, NEGATED[node.operator] ?? '')
      const [left, right] = [
        source.slice(node.start, node.left.end),
        source.slice(node.right.start, node.end),
      ]
      add('flip-comparison', node, left + flipped + right)
    }
    if (node.type === 'Literal' && !(parent?.type === 'Property' && parent.key === node)) {
      if (typeof node.value === 'number') add('change-constant', node, String(node.value + 1))
      if (typeof node.value === 'boolean') add('change-constant', node, String(!node.value))
    }
    for (const [operator, member] of droppable(node, parent, names)) add(operator, member, NOTHING)
    for (const child of childrenOf(node)) visit(child, node, names)
  }
  visit(parse(source, { ecmaVersion: 'latest', sourceType: 'module' }), undefined, [])
  return found
}

export function mutated(source: string, { start, end, after }: Mutation): string {
  return source.slice(0, start) + after + source.slice(end)
}

/** Returns the module with each `call` inserted so that it runs just before its expression. */
export function instrumented(source: string, probes: readonly (Span & { readonly call: string })[]): string {
  return probes
    .flatMap(({ start, end, call }) => [
      { at: start, text: `(${call}, ` },
      { at: end, text: ')' },
    ])
    .toSorted((a, b) => b.at - a.at)
    .reduce((result, { at, text }) => result.slice(0, at) + text + result.slice(at), source)
}

/** Returns the members of an array or object literal that are transitions or actions. */
function droppable(
  node: AnyNode,
  parent: AnyNode | undefined,
  names: readonly string[],
): (readonly [Operator, AnyNode])[] {
  const key = parent?.type === 'Property' ? nameOf(parent) : undefined
  if (node.type === 'ArrayExpression') {
    const elements = node.elements.filter(element => element !== null)
    if (isActionKey(key)) return elements.map(element => ['drop-action', element])
    const isInTable = key !== undefined && isTableKey(names.at(-2))
    if (key === 'always' || isInTable || elements.some(isTransition))
      return elements.map(element => ['drop-transition', element])
    return elements.filter(isInstruction).map(element => ['drop-action', element])
  }
  if (node.type !== 'ObjectExpression') return []
  return node.properties.flatMap((member): (readonly [Operator, AnyNode])[] => {
    // The case above drops the elements of a list one by one.
    if (member.type === 'Property' && member.value.type === 'ArrayExpression') return []
    if (isTableKey(key)) return [['drop-transition', member]]
    if (member.type !== 'Property') return []
    if (nameOf(member) === 'always' || isTransition(member.value)) return [['drop-transition', member]]
    return isActionKey(nameOf(member)) && !member.shorthand ? [['drop-action', member]] : []
  })
}

function isTableKey(key: string | undefined): boolean {
  return key === 'on' || key === 'after'
}

function isActionKey(key: string | undefined): boolean {
  return key === 'actions' || key === 'entry' || key === 'exit'
}

function isTransition(node: AnyNode): boolean {
  if (node.type !== 'ObjectExpression') return false
  return node.properties.some(member => ['target', 'guard', 'actions'].includes(nameOf(member) ?? ''))
}

function isInstruction(node: AnyNode): boolean {
  if (node.type !== 'CallExpression' || node.callee.type !== 'Identifier') return false
  return ['send', 'emit', 'spawn'].includes(node.callee.name)
}

/** Returns the name that a declaration or a property introduces. */
function nameOf(node: AnyNode): string | undefined {
  const name = 'key' in node ? node.key : 'id' in node ? node.id : undefined
  if (name?.type === 'Identifier') return name.name
  return name?.type === 'Literal' ? String(name.value) : undefined
}

function childrenOf(node: AnyNode): AnyNode[] {
  const values: unknown[] = Object.values(node).flat()
  return values.filter((value): value is AnyNode => value instanceof Object && 'type' in value)
}

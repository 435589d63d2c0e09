import { childPath, parentPath, refText, targetPath } from '../../../actors/domain/statechart-parts.ts'
import type { NamedRef, StateConfig } from '../../../actors/domain/statechart.ts'
import { currentTransitions } from './statechart-arcs.ts'

/** A transition, or actions that a state runs without leaving. */
export interface Edge {
  readonly from: string
  readonly event: string
  readonly guard: string
  /** Path of the target state, or empty if there is none. */
  readonly to: string
  readonly actions: readonly string[]
  readonly description: string
}

/**
 * Renders a statechart as a Mermaid `stateDiagram-v2` code block, with all states and all transitions that have a
 * target.
 */
export function drawStatechart(config: StateConfig): string {
  return `\`\`\`mermaid\n${statechartText(config)}\`\`\`\n`
}

/** Returns the Mermaid source without the code fence. */
export function statechartText(config: StateConfig): string {
  // Mermaid puts a state in the box that first mentions it, so arrows that leave a box come after all boxes.
  const leaving = edgesOf(config, '').filter(leavesParentState)
  return [
    'stateDiagram-v2',
    ...drawStates(config, '', 1),
    ...leaving.map(one => `  ${arrowOf(one)}`),
    '',
  ].join('\n')
}

function leavesParentState({ from, to }: Edge): boolean {
  return to !== '' && !to.startsWith(childPath(parentPath(from), ''))
}

function arrowOf({ from, to, event, guard }: Edge): string {
  return `${idOf(from)} --> ${idOf(to)}${labelOf(event, guard)}`
}

/** Renders a statechart as a table of transitions. It includes guard order and actions, which the diagram omits. */
export function tabulateStatechart(config: StateConfig): string {
  const rows = edgesOf(config, '').map(({ from, event, guard, to, actions, description }) =>
    row([
      from === '' ? '*any*' : code(from),
      event,
      guard === '' ? '' : code(guard),
      to === '' ? '' : code(to),
      [...actions.map(code), description].filter(part => part !== '').join(' '),
    ]),
  )
  return [
    row(['state', 'event', 'guard', 'target', 'actions']),
    row(['---', '---', '---', '---', '---']),
    ...rows,
    '',
  ].join('\n')
}

function drawStates(config: StateConfig, path: string, depth: number): string[] {
  const indent = '  '.repeat(depth)
  const lines: string[] = []
  if (config.initial !== undefined) lines.push(`${indent}[*] --> ${idOf(childPath(path, config.initial))}`)
  const children = Object.entries(config.states ?? {})
  for (const [index, [name, state]] of children.entries()) {
    const own = childPath(path, name)
    if (config.type === 'parallel' && index > 0) lines.push(`${indent}--`)
    const nested = state.states !== undefined
    if (nested || idOf(own) !== name) lines.push(`${indent}state "${name}" as ${idOf(own)}`)
    if (nested)
      lines.push(`${indent}state ${idOf(own)} {`, ...drawStates(state, own, depth + 1), `${indent}}`)
    for (const edge of ownEdges(state, own)) {
      if (edge.to !== '' && !leavesParentState(edge)) lines.push(`${indent}${arrowOf(edge)}`)
    }
    if (state.type === 'final') lines.push(`${indent}${idOf(own)} --> [*]`)
  }
  return lines
}

/** Returns all transitions and entry and exit actions of a statechart. States are identified by path. */
export function edgesOf(config: StateConfig, path = ''): readonly Edge[] {
  return [
    ...ownEdges(config, path),
    ...Object.entries(config.states ?? {}).flatMap(([name, state]) => edgesOf(state, childPath(path, name))),
  ]
}

function ownEdges(state: StateConfig, path: string): readonly Edge[] {
  const edges: Edge[] = []
  const done = (event: string, refs: StateConfig['entry']) => {
    if (refs !== undefined)
      edges.push({ from: path, event, guard: '', to: '', actions: namesOf(refs), description: '' })
  }
  const taken = (event: string, transitions: StateConfig['always']) => {
    for (const one of currentTransitions(transitions)) {
      const { target, guard, actions, description = '' } = one
      const to = typeof target === 'string' ? targetPath(path, target) : ''
      const named = actions === undefined ? [] : namesOf(actions)
      edges.push({
        from: path,
        event,
        guard: guard === undefined ? '' : refText(guard),
        to,
        actions: named,
        description,
      })
    }
  }
  done('*entry*', state.entry)
  taken('*always*', state.always)
  for (const [event, transitions] of Object.entries(state.on ?? {})) taken(event, transitions)
  for (const [delay, transitions] of Object.entries(state.after ?? {})) taken(`after ${delay}`, transitions)
  done('*exit*', state.exit)
  return edges
}

function namesOf(refs: NamedRef | readonly NamedRef[]): readonly string[] {
  return (Array.isArray(refs) ? refs : [refs]).map(refText)
}

function labelOf(event: string, guard: string): string {
  const named = event === '*always*' ? '' : event
  const label = [named, guard === '' ? '' : `[${guard}]`].filter(part => part !== '').join(' ')
  return label === '' ? '' : `: ${label}`
}

function idOf(path: string): string {
  return path.replaceAll(/[^a-z0-9]/gi, '_')
}

function code(text: string): string {
  return `\`${text}\``
}

function row(cells: readonly string[]): string {
  return `| ${cells.join(' | ')} |`
}

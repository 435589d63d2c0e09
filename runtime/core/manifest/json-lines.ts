import { LineCounter } from 'yaml'
import { stepsOf } from './json-pointer.ts'
import { endOfString } from './read-json.ts'

/** Where a member or an element starts, and where its value does. */
type Offsets = readonly [start: number, value: number]

/**
 * Returns a function that finds the 1-based line of a pointer's target in valid JSON text: a member's key, an element's
 * start, or the nearest existing ancestor. Each map or list is scanned once, when a pointer first leads into it.
 */
export function jsonLines(text: string): (pointer: string) => number {
  const containers = new Map<number, ReadonlyMap<string, Offsets>>()
  const lines = new LineCounter()
  lines.addNewLine(0)
  for (const { index, 0: end } of text.matchAll(/\r\n?|\n/g)) lines.addNewLine(index + end.length)
  const root = skipSpace(text, 0)
  return pointer => {
    let found: Offsets = [root, root]
    for (const step of stepsOf(pointer)) {
      const children = containers.get(found[1]) ?? childrenAt(text, found[1])
      containers.set(found[1], children)
      const child = children.get(step)
      if (child === undefined) break
      found = child
    }
    return lines.linePos(found[0]).line
  }
}

function childrenAt(text: string, open: number): ReadonlyMap<string, Offsets> {
  const children = new Map<string, Offsets>()
  if (text[open] !== '{' && text[open] !== '[') return children
  for (let at = open; at === open || text[at] === ',';) {
    const start = skipSpace(text, at + 1)
    if (text[start] === '}' || text[start] === ']') break
    let [step, value] = [String(children.size), start]
    if (text[open] === '{') {
      const keyEnd = endOfString(text, start) + 1
      step = JSON.parse(text.slice(start, keyEnd)) as string
      value = skipSpace(text, text.indexOf(':', keyEnd) + 1)
    }
    children.set(step, [start, value])
    at = endOfValue(text, value)
  }
  return children
}

/** Returns the offset of the comma or bracket that follows a value. */
function endOfValue(text: string, start: number): number {
  let depth = 0
  for (let at = start; at < text.length; at++) {
    const character = text[at]
    if (character === '"') at = endOfString(text, at)
    else if (character === '{' || character === '[') depth++
    else if (character === '}' || character === ']' ? depth-- === 0 : character === ',' && depth === 0)
      return at
  }
  return text.length
}

function skipSpace(text: string, start: number): number {
  let at = start
  while (text.charCodeAt(at) <= 0x20) at++
  return at
}

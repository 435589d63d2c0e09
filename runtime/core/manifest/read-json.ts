import { tryParseJson } from '../../lib/text/try-parse-json.ts'
import { LEXEMES_MAX, SYNTAX_DEPTH_MAX } from './manifest-bounds.ts'
import type { ReadValue } from './to-json.ts'

/**
 * A fast path, about ten times faster than the YAML parser on a large bundle. Parses a JSON object or array that has
 * none of the values that `toJson` rejects. Returns undefined otherwise, and the YAML parser then accepts the text or
 * reports the location.
 */
export function readJson(text: string): ReadValue | undefined {
  if (!/^\s*[{[]/.test(text)) return undefined
  const value = tryParseJson(text) as ReadValue | undefined
  if (value === undefined) return undefined
  const walk = { nodes: 0, members: 0 }
  if (!isPlain(value, 0, walk)) return undefined
  // `JSON.parse` silently keeps the last duplicate key. The text then has more members than the value.
  return countMembers(text) === walk.members ? value : undefined
}

function isPlain(value: ReadValue, depth: number, walk: { nodes: number; members: number }): boolean {
  if (++walk.nodes > LEXEMES_MAX || depth > SYNTAX_DEPTH_MAX) return false
  if (typeof value === 'string') return value.isWellFormed()
  if (typeof value === 'number') return isExact(value)
  if (typeof value !== 'object' || value === null) return true
  if (Array.isArray(value)) return value.every(item => isPlain(item, depth + 1, walk))
  const keys = Object.keys(value)
  walk.members += keys.length
  return keys.every(key => key.isWellFormed() && isPlain(value[key] ?? null, depth + 1, walk))
}

export function isExact(value: number): boolean {
  if (!Number.isFinite(value) || Object.is(value, -0)) return false
  return Number.isSafeInteger(value) || !Number.isInteger(value)
}

const QUOTE = 0x22
const COLON = 0x3a
const BACKSLASH = 0x5c
const OPEN_ARRAY = 0x5b
const CLOSE_ARRAY = 0x5d
const OPEN_OBJECT = 0x7b
const CLOSE_OBJECT = 0x7d

/** Returns false if the JSON text for `value` has duplicate keys, which `JSON.parse` silently drops. */
export function hasEachKeyOnce(text: string, value: unknown): boolean {
  return countMembers(text) === membersOf(value)
}

function membersOf(value: unknown): number {
  if (typeof value !== 'object' || value === null) return 0
  let members = Array.isArray(value) ? 0 : Object.keys(value).length
  for (const member of Object.values(value)) members += membersOf(member)
  return members
}

/** Counts the colons outside strings in valid JSON text. */
export function countMembers(text: string): number {
  let members = 0
  for (let at = 0; at < text.length; at++) {
    const code = text.charCodeAt(at)
    if (code === COLON) members++
    else if (code === QUOTE) at = endOfString(text, at)
  }
  return members
}

/**
 * Returns true if JSON text nests too deeply. Checks the text before parsing, because every traversal of the value
 * recurses.
 */
export function isTooDeep(text: string, depthMax: number = SYNTAX_DEPTH_MAX): boolean {
  let depth = 0
  for (let at = 0; at < text.length; at++) {
    const code = text.charCodeAt(at)
    if (code === QUOTE) at = endOfString(text, at)
    else if (code === OPEN_ARRAY || code === OPEN_OBJECT) {
      if (++depth > depthMax) return true
    } else if (code === CLOSE_ARRAY || code === CLOSE_OBJECT) depth--
  }
  return false
}

/** Returns the index of the closing quote, which is the first quote after an even number of backslashes. */
export function endOfString(text: string, start: number): number {
  let at = start
  for (;;) {
    at = text.indexOf('"', at + 1)
    if (at < 0) return text.length
    let slashes = 0
    while (text.charCodeAt(at - 1 - slashes) === BACKSLASH) slashes++
    if (slashes % 2 === 0) return at
  }
}

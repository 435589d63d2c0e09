import { NAME_LENGTH_MAX } from '../../../actors/domain/names.ts'
import { isFields } from '../../../policies/kit/plain-machine.ts'
import { CODE_LENGTH_MAX } from './manifest-bounds.ts'
import type { ReadDocument } from './read-document.ts'
import { API_VERSION } from './schemas.ts'
import type { ReadValue } from './to-json.ts'

/** Matches a comment, string literal, number, identifier or any other character. Tolerates unterminated tokens. */
const TOKEN =
  /\/\/.*|\/\*[^]*?(?:\*\/|$)|"(?:[^"\\\n]|\\.)*"?|'(?:[^'\\\n]|\\.)*'?|`(?:[^`\\]|\\[^])*`?|-?\d[\w.]*|[\w$]+|\n|\S/g
const ESCAPE = /\\(?:u([0-9a-fA-F]{4})|([^]))/g
const ESCAPED: Readonly<Record<string, string>> = { n: '\n', t: '\t', r: '\r' }
/** XState's guard combinators, and the parameter that each one's argument becomes. */
const OPERANDS = new Map([
  ['and', 'guards'],
  ['or', 'guards'],
  ['not', 'guard'],
])

interface Token {
  readonly text: string
  readonly line: number
}

/** Why no statechart could be read from the code. */
export interface CodeProblem {
  readonly line: number
  readonly message: string
}

/** Returns true for JavaScript or TypeScript. No manifest starts like this. */
export function isCode(text: string): boolean {
  const code = text.replace(/^#!.*/, '').trimStart()
  if (/^(['"]use strict|(import|export|const|let|type)\s+[\w{*'"]|(createMachine|setup)\()/.test(code))
    return true
  // JSON with a leading comment is not code.
  return /^\/[/*]/.test(code) && /createMachine\(|definePolicy\(|^(import|export) /m.test(code)
}

const NOT_RUN =
  'konor does not run TypeScript or JavaScript. Print the result of definePolicy with console.log(JSON.stringify(policy)), and pipe it to this command, as in: node policy.ts | konor policy check -'

/**
 * Extracts the argument of `createMachine` as JSON, preserving line numbers. Runs no code, so the argument must be
 * plain data except for calls to `and`, `or` and `not`. Ignores the surrounding code.
 */
export function machineInCode(code: string): string | CodeProblem {
  if (code.length > CODE_LENGTH_MAX)
    return { line: 1, message: `expected code of at most ${CODE_LENGTH_MAX} characters` }
  const tokens = tokensOf(code)
  const [call, another] = tokens.filter(
    ({ text }, at) => text === 'createMachine' && tokens[at + 1]?.text === '(',
  )
  if (call === undefined) return { line: 1, message: NOT_RUN }
  if (another !== undefined)
    return { line: another.line, message: 'expected exactly one createMachine call in the file' }
  const argument = tokens.slice(tokens.indexOf(call) + 2)
  if (argument[0]?.text !== '{')
    return { line: call.line, message: 'expected an object literal as the argument: createMachine({ … })' }
  let [json, line, depth] = ['', 1, 0]
  for (const [at, token] of argument.entries()) {
    const part = jsonOf(token.text, argument[at - 1]?.text ?? '', argument[at + 1]?.text ?? '')
    if (part === undefined) {
      const found = token.text === '(' || token.text === 'function' ? 'a function' : token.text.slice(0, 64)
      const message = `expected plain data, found ${found}: a policy cannot run code, so reference guards and actions by name`
      return { line: token.line, message }
    }
    json += `${token.line > line ? `${'\n'.repeat(token.line - line)} ` : ''}${part}`
    line = token.line
    if (token.text === '{') depth++
    if (token.text === '}' && --depth === 0) return json
  }
  return { line: call.line, message: 'expected a closing `}` for this machine' }
}

function tokensOf(code: string): readonly Token[] {
  const tokens: Token[] = []
  let line = 1
  for (const [text] of code.matchAll(TOKEN)) {
    if (!/^(\n|\/\/|\/\*)/.test(text)) tokens.push({ text, line })
    line += text.split('\n').length - 1
  }
  return tokens
}

/** Translates a token to JSON, using its neighbors. Returns undefined for a token that is not data. */
function jsonOf(text: string, before: string, next: string): string | undefined {
  if (/^["'`]/.test(text)) return quoted(text)
  if (next === ':' && /^[\w$]+$/.test(text))
    return JSON.stringify(/^\d/.test(text) ? (numberOf(text) ?? text) : text)
  if (/^-?\d/.test(text)) return numberOf(text)
  if (next === '(' && OPERANDS.has(text)) return `{"type": "${text}", "params": {"${OPERANDS.get(text)}": `
  if (text === '(') return OPERANDS.has(before) ? '' : undefined
  if (text === ')') return '}}'
  if (text === ',') return /^[}\])]$/.test(next) ? '' : ', '
  if (text === ':') return ': '
  return /^([{}[\]]|true|false|null)$/.test(text) ? text : undefined
}

function numberOf(text: string): string | undefined {
  const number = Number(text.replaceAll('_', ''))
  return Number.isFinite(number) ? String(number) : undefined
}

function quoted(text: string): string | undefined {
  const isClosed = text.length > 1 && text.at(-1) === text[0]
  if (!isClosed || (text.startsWith('`') && text.includes('${'))) return undefined
  const plain = text
    .slice(1, -1)
    .replaceAll(ESCAPE, (_, code: string | undefined, letter: string) =>
      code === undefined ? (ESCAPED[letter] ?? letter) : String.fromCharCode(Number.parseInt(code, 16)),
    )
  return JSON.stringify(plain)
}

const MACHINE = '/spec/machine'
const OPTIONS = '/spec/with'

/**
 * Wraps a bare statechart, as exported by an editor, in a Policy document. The name comes from its `id` or else the
 * file name, and the options from `meta.with`. Returns any other document unchanged.
 */
export function machineAsDocument(read: ReadDocument, file: string): ReadDocument {
  const { value } = read
  if (!isFields(value) || !('states' in value) || 'kind' in value) return read
  const { id, meta } = value as Readonly<Record<string, ReadValue>>
  const options = isFields(meta) ? (meta as Readonly<Record<string, ReadValue>>)['with'] : undefined
  const stem = file.split(/[\\/]/).at(-1)?.split('.')[0] ?? ''
  const name = (typeof id === 'string' && nameFrom(id)) || nameFrom(stem.replaceAll('_', '-')) || 'machine'
  const spec = { machine: value, ...(options === undefined ? {} : { with: options }) }
  const written = (pointer: string): string => {
    if (pointer.startsWith(MACHINE)) return pointer.slice(MACHINE.length)
    if (pointer.startsWith(OPTIONS)) return `/meta/with${pointer.slice(OPTIONS.length)}`
    return pointer === '/metadata/name' && id !== undefined ? '/id' : ''
  }
  return {
    ...read,
    value: { apiVersion: API_VERSION, kind: 'Policy', metadata: { name }, spec },
    lineOf: pointer => read.lineOf(written(pointer)),
    written,
  }
}

function nameFrom(text: string): string {
  const plain = text.slice(0, NAME_LENGTH_MAX).toLowerCase()
  return plain.replaceAll(/[^a-z0-9_]+/g, '-').replaceAll(/^[-_]+|[-_]+$/g, '')
}
